import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import type { SourceRef } from '../../../src/runtime/storage/sourceRef';
import { asVersion1 } from '../../support/snapshots/swarmVersion1';
import { changeOf } from '../swarm/support/swarmFixture';
import { ComposeMachine } from './support/composeMachine';

const PROJECT = `
include: [db/compose.yaml]
services:
  app:
    image: shell:1
    command: sleep 100000
    stop_signal: SIGKILL
    network_mode: none
    env_file: ['\${STAGE}.vars', {path: absent.vars, required: false}]
    volumes: ['./data:/data', './site.conf:/etc/site.conf:ro']
    secrets: [empty, {source: deploy, target: /root/id}, {source: token, uid: '70', mode: 0400}]
    configs: [{source: banner, target: /etc/banner}]
    post_start: [{command: 'true'}]
  certbot:
    image: shell:1
    profiles: [tools]
    security_opt: ['seccomp:./seccomp.json']
    volumes: ['./certs:/certs', './dns.key:/dns.key', './never:/never', '~/mine:/mine']
secrets:
  deploy: {file: ./keys/id}
  empty: {file: ./keys/empty}
  unused: {file: ./data/unused}
  token: {environment: TOKEN}
configs:
  banner: {content: 'stage \${STAGE}'}
`;
const FILES = {
  'shop/.env': 'STAGE=prod\nNOTE=hush-env\n',
  'shop/data/real.vars': '# hush-link\nMODE=fast\n',
  'shop/data/unused': 'hush-unused',
  'shop/data/rows': 'plain rows',
  'shop/db/compose.yaml': 'services: {}\n',
  'shop/keys/id': Buffer.from('\0\xffhush-key', 'latin1'),
  'shop/keys/empty': '',
  'shop/certs/site': 'a certificate',
  'shop/dns.key': 'hush-dns',
  'shop/seccomp.json': '{}',
  'shop/site.conf': 'listen 80;',
};
const LISTING = `find shop -type f ! -name prod.vars -exec stat -c '%n %a %u:%g %Y' {} + -exec cksum {} + | sort
  stat -c '%n %a %u:%g' shop shop/keys; cat shop/prod.vars`;
const INLINE =
  'stat -c "%n %a %u" /etc/banner /run/secrets/token; cat /etc/banner /run/secrets/token';
const TOKEN = { TOKEN: 'hush-token' };

describe('the files and secrets of a Compose project', function () {
  this.timeout(600_000);
  let machine: ComposeMachine;
  let plain: SourceRef;
  let encrypted: SourceRef;
  let original: { files: string; inline: string };

  const inline = () => machine.engine.docker('exec', 'shop-app-1', 'sh', '-c', INLINE);
  const idOf = (kind: string, name: string) => `${kind}/node1${machine.path('shop', name)}`;
  const textOf = (name: string) => readFile(machine.path('shop', name), 'utf8');
  const notesOf = async (ref: SourceRef) =>
    (await machine.site.open(ref)).backup?.manifest.notes?.join('\n') ?? '';
  const withEncryption = () => machine.cluster({ isEncrypted: true });

  before(async () => {
    machine = await ComposeMachine.make();
    await machine.write({ ...FILES, 'shop/compose.yaml': PROJECT });
    await machine.sh(`cd shop; ln -s data/real.vars prod.vars; chown -R 1000:1001 .; chown 300000 .env
      chmod 700 keys; chmod 640 .env; touch -d 2020-02-02 compose.yaml keys/id`);
    await machine.compose('shop', ['up', '-d'], TOKEN);
    original = { files: await machine.sh(LISTING), inline: await inline() };
    plain = await machine.site.backUp(machine.cluster());
    encrypted = await machine.site.backUp(withEncryption());
  });
  after(() => machine.remove());

  it('leaves all secrets out of an unencrypted backup, and names them', async () => {
    const bytes = await asVersion1(await buffer(await (await machine.site.open(plain)).open()));
    assert.ok(bytes.includes('plain rows'));
    assert.ok(!bytes.includes('hush-'));
    assert.ok(!bytes.includes(FILES['shop/keys/id'].toString('base64')));
    const notes = await notesOf(plain);
    for (const name of ['.env', 'prod.vars', 'keys/id', 'data/unused', 'token in shop-app-1']) {
      assert.ok(notes.includes(name), `${name}: ${notes}`);
    }
    assert.match(notes, /depends on your shell.*docker compose create certbot/);
    assert.match(notes, /cluster-backup manage passphrase prod --turn-on/);
    assert.match(notes, /environments, Compose files, configs and data are stored in plain/);
    assert.doesNotMatch(await notesOf(encrypted), /secret|plain|Not in the backup/);
  });

  it('brings all files back from an encrypted backup, so that Compose has nothing to change', async () => {
    await machine.lose();
    await machine.site.restore(encrypted, withEncryption(), {
      choices: { only: [{ kind: 'stack', name: 'shop' }] },
    });
    assert.deepEqual({ files: await machine.sh(LISTING), inline: await inline() }, original);
    const before = await machine.containers();
    await machine.compose('shop', ['up', '-d'], TOKEN);
    assert.deepEqual(await machine.containers(), before);
    assert.ok(!machine.site.log.all.join().includes('hush'));
  });

  it('names a changed secret that a restored container mounts', async () => {
    await machine.write({ 'shop/keys/id': 'newer' });
    await machine.engine.docker('rm', '--force', 'shop-app-1');
    const only = [{ kind: 'container', name: 'node1/shop-app-1' }];
    const { items } = await machine.site.plan(encrypted, withEncryption(), { choices: { only } });
    const titles = items
      .filter(({ code }) => code === 'core.afterRestore')
      .map(({ title }) => title);
    assert.deepEqual(titles, [`Changed since the backup: ${idOf('secret', 'keys/id')}`]);
  });

  it('starts containers without their env files, and says what is missing', async () => {
    await machine.lose();
    await machine.write({ 'shop/keys/empty': '' });
    const payloads = { [idOf('secret', 'keys/id')]: Buffer.from('given').toString('base64') };
    const plan = await machine.site.plan(plain, machine.cluster(), { payloads });
    const lines = plan.items.map(({ title, detail }) => `${title} ${detail}`).join('\n');
    assert.match(lines, /The backup lacks \S+\/shop\/\.env/);
    assert.match(lines, /lacks \/run\/secrets\/token .*--force-recreate/);
    assert.match(lines, /without their post_start hooks shop-app-1\./);
    assert.doesNotMatch(lines, /never reveals/);
    const { changes = [] } = await machine.site.runPlan(plain, machine.cluster(), plan, {
      payloads,
    });
    assert.match(changes.map(({ problem }) => problem).join(), /without some of its files/);
    const shown = await machine.engine.docker(
      'exec',
      'shop-app-1',
      'cat',
      '/root/id',
      '/etc/banner',
    );
    assert.equal(shown, 'givenstage prod');
  });

  it('saves a replaced secret file with the backup’s encryption, also when no container has it', async () => {
    await machine.lose();
    await machine.write({ 'shop/.env': 'NEW=1', 'shop/site.conf': 'new' });
    const ids = [idOf('secret', '.env'), idOf('config', 'site.conf')];
    const only = ids.map((id) => ({ kind: id.slice(0, 6), name: id.slice(7) }));
    const kept = await machine.site.plan(encrypted, withEncryption(), { choices: { only } });
    assert.deepEqual(
      ids.map((id) => changeOf(kept, id).action),
      ['conflict', 'conflict'],
    );
    const given = { choices: { only, conflict: 'replace' as const }, safetyBackup: true };
    const plain = machine.cluster();
    const plan = await machine.site.plan(encrypted, plain, given);
    const { safetyBackup: id = '' } = await machine.site.runPlan(encrypted, plain, plan);
    assert.equal(await textOf('.env'), FILES['shop/.env']);
    const safety = { ...encrypted, id } as SourceRef;
    await machine.site.restore(safety, withEncryption(), { choices: given.choices });
    assert.deepEqual([await textOf('.env'), await textOf('site.conf')], ['NEW=1', 'new']);
  });

  it('names the files of a deleted project, and creates nothing on the machine', async () => {
    await machine.lose();
    await machine.write({ ...FILES, 'shop/prod.vars': '', 'shop/compose.yaml': PROJECT });
    await machine.compose('shop', ['create'], TOKEN);
    await rm(machine.path('shop/site.conf'));
    const lacking = await notesOf(await machine.site.backUp(withEncryption()));
    assert.match(lacking, /Not in the backup: \/etc\/banner in the container shop-app-1/);
    assert.equal(existsSync(machine.path('shop/site.conf')), false);
    await rm(machine.path('shop'), { recursive: true });
    const notes = await notesOf(await machine.site.backUp(withEncryption()));
    assert.match(notes, /shop\/compose\.yaml does not exist on the engine’s machine/);
    assert.equal(existsSync(machine.path('shop')), false);
  });
});
