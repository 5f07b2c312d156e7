import assert from 'node:assert/strict';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { temporaryFolder } from '../../programs/folders';
import { keysContent, writeBackupOfDay } from '../../support/snapshots/inBackupFolder';
import { swarmArchive, tarWith } from '../../support/snapshots/swarm';
import { CliWorkspace } from './support/cliWorkspace';
import { type Answer, onTerminal } from './support/onTerminal';

const PASSWORD = 'correct-horse';
const UNLOCKED = { PASS: 'open sesame' };

const backup = z.strictObject({ id: z.string(), created: z.string() });
const documentSchema = z.strictObject({
  found: z.array(
    z.strictObject({
      cluster: z.string(),
      path: z.string(),
      kind: z.string(),
      by: z.enum(['path', 'value']),
      periods: z.array(z.strictObject({ first: backup, last: backup })),
      inNewest: z.boolean().nullable(),
    }),
  ),
  notSearched: z.array(z.looseObject({ cluster: z.string(), reason: z.string() })),
});

describe('Searching all backups from the command line', function () {
  this.timeout(120_000);
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let at: CliWorkspace;
  const ids: string[] = [];

  before(async () => {
    folder = await temporaryFolder('find');
    at = new CliWorkspace(folder.path);
    // No cluster is contacted.
    const consul = { system: 'consul', address: 'unix:///nobody/consul.sock' };
    await at.configure({
      sealed: { ...consul, encryption: { passphrase: { env: 'PASS' } } },
      prod: consul,
      shop: { system: 'swarm', host: 'unix:///nobody/docker.sock' },
    });
    for (const [day, url] of ['db.old', 'db.old:1', 'db.new', 'db.old', 'db.new'].entries()) {
      const gone = day < 2 && { 'app/gone': 'x' };
      const content = await keysContent({ 'app/url': url, 'db/password': PASSWORD, ...gone });
      ids.push((await writeBackupOfDay([at.backupFolder, 'prod'], day + 1, content)).id);
    }
    const sealed = await keysContent({ dsn: `me:${PASSWORD}@db.old`, token: 'x' });
    await writeBackupOfDay([at.backupFolder, 'sealed'], 1, sealed, { passphrase: UNLOCKED.PASS });
    const tar = await tarWith([
      { name: './app.conf', content: `db.old ${PASSWORD}` },
      { name: './data.bin', content: '\0' },
    ]);
    const bytes = await swarmArchive({ volumes: [{ node: 'n', name: 'v', tar }] });
    await writeBackupOfDay([at.backupFolder, 'shop'], 1, { format: 'swarm', bytes });
  });
  after(() => folder.remove());

  it('prints when each path matched, and what was not searched', async () => {
    const { code, out, err } = await at.run(['find', '--cluster', 'prod', 'db.old']);
    assert.equal(code, 0, err);
    assert.deepEqual(out.split('\n'), [
      'prod  kv/app/url  (in its value; not in the newest backup)',
      `  from 2026-03-01 12:00:00Z (${ids[0]}) to 2026-03-02 12:00:00Z (${ids[1]})`,
      `  only 2026-03-04 12:00:00Z (${ids[3]})`,
      '',
    ]);
    assert.doesNotMatch(err, /deleted/);
    assert.match(err, /prod: masked secrets in 1 object \(kv\/db\/password\).*--show-secrets/);
  });

  it('searches the other clusters if one is locked, and exits with 1', async () => {
    const { code, out, err } = await at.run(['find', '--all', 'db.old']);
    assert.equal(code, 1);
    assert.match(out, /^prod {2}kv\/app\/url.*^shop {2}volume\/n\/v\/app\.conf/ms);
    assert.match(err, /Not searched in sealed: 1 locked backup .*PASS is not set/);
    assert.match(err, /Not searched in shop: 1 binary file \(volume\/n\/v\/data\.bin\)/);
  });

  it('says which cluster and backup get a deleted object back, after one line on secrets', async () => {
    const hint = `prod: To get back the deleted kv/app/gone from the backup of 2026-03-02 12:00:00Z, run:\n  cluster-backup restore ${ids[1]} `;
    const { err } = await at.run(['find', '--all', 'app/gone'], UNLOCKED);
    assert.ok(err.includes(hint), err);
    assert.equal(err.match(/--show-secrets/g)?.length, 1, err);
    assert.match(err, /^Not searched: secrets in \d objects \(add --show-secrets\)\.$/m);
    assert.ok((await at.run(['history', 'prod', 'kv/app/gone'])).err.includes(hint));
  });

  it('finds where else a password occurs, and stores and prints it nowhere', async () => {
    const args = ['find', '--all', '-', '--show-secrets', '--json', '--verbose'];
    const { child, result } = at.start(args, { env: UNLOCKED, stdio: 'pipe' });
    child.stdin?.end(`${PASSWORD}\n`);
    const { code, out, err } = await result;
    assert.equal(code, 0, err);
    const { found, notSearched } = documentSchema.parse(JSON.parse(out));
    assert.deepEqual(
      found.map(({ cluster, path, inNewest }) => `${cluster} ${path} ${inNewest}`),
      ['sealed kv/dsn true', 'prod kv/db/password true', 'shop volume/n/v/app.conf true'],
    );
    assert.deepEqual(notSearched, [
      { cluster: 'shop', reason: 'binary', paths: ['volume/n/v/data.bin'] },
    ]);
    assert.ok(!(out + err).includes(PASSWORD));
    for (const file of await readdir(folder.path, { recursive: true, withFileTypes: true })) {
      if (!file.isFile() || file.name.endsWith('.swarm.tar')) continue;
      assert.ok(!(await readFile(join(file.parentPath, file.name))).includes(PASSWORD), file.name);
    }
  });

  it('asks for the text and a passphrase on a terminal, and shows neither', async () => {
    const line = 'cluster-backup find --all --show-secrets --config asking.jsonc';
    const config = await readFile(at.config, 'utf8');
    await writeFile(join(at.folder, 'asking.jsonc'), config.replace('"env"', '"secret"'));
    const search: Answer = [/Text to find \(not shown\): /, PASSWORD];
    const prompt = /Passphrase for backups of cluster "sealed": /;
    const { code, text } = await onTerminal(at, line, [search, [prompt, UNLOCKED.PASS]]);
    assert.equal(code, 0, text);
    assert.match(text, /sealed {2}kv\/dsn/);
    assert.ok(!text.includes(PASSWORD) && !text.includes(UNLOCKED.PASS), text);

    const skipped = await onTerminal(at, line, [search, [prompt, '']]);
    assert.equal(skipped.code, 1, skipped.text);
    assert.match(skipped.text, /prod {2}kv\/db\/password.*Not searched in sealed/s);
    assert.equal((await onTerminal(at, line, [search, [prompt, '\x03']])).code, 130);
  });

  it('wraps messages at words on a terminal, but not in a pipe', async () => {
    const line = 'cluster-backup find --cluster prod db.old';
    const { text } = await onTerminal(at, `stty cols 40; ${line} --config ${at.config}`, []);
    assert.match(text, /Not searched in prod: masked secrets in\r\n {2}1 object/);
    const { err } = await at.run(line.split(' ').slice(1));
    assert.match(err, /^Not searched in prod: .* add --show-secrets\.$/m);
  });

  it('refuses a missing or a second text, and still needs both arguments without --all', async () => {
    const cases = [
      [['--all'], /no text to find/],
      [['--all', 'prod', 'text'], /the only argument is the text/],
      [['--cluster', 'other', 'text'], /no cluster "other"/],
      [['text'], /required argument 'text'/],
    ] as const;
    for (const [args, message] of cases) {
      const { code, err } = await at.run(['find', ...args]);
      assert.equal(code, 2, err);
      assert.match(err, message);
    }
  });
});
