import assert from 'node:assert/strict';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { BackupRequest } from '../../../../src/core/ports';
import { ensureCompose } from '../../../programs/docker/compose';
import { type RunningEngine, startEngine } from '../../../programs/docker/engine';
import { noLog } from '../../../programs/log';
import { run } from '../../../programs/processes';
import { changeOf, SwarmFixture } from '../support/swarmFixture';
import { context, AdapterFixture } from '../support/adapterFixture';
import { swarm as swarmDefinition } from '../../../../src/systems/docker/swarmDefinition';
import { listContents, planBackupOf } from '../../../support/capabilities';

const PROJECT = `
name: shop
services:
  web:
    image: shell:1
    command: sleep 100000
    depends_on: [db]
    ports: ['8080:80']
    stop_grace_period: 1s
    networks: { default: {}, rows: { aliases: [front] } }
    configs: [{ source: site, target: /etc/site.conf }]
    secrets: [key]
  db:
    image: shell:1
    command: sleep 100000
    restart: unless-stopped
    stop_grace_period: 1s
    environment: { USER: app }
    networks: { rows: { ipv4_address: 172.31.7.9 } }
    volumes: ['data:/data']
networks:
  rows: { ipam: { config: [{ subnet: 172.31.7.0/24 }] } }
volumes:
  data: {}
configs:
  site: { file: ./site.conf }
secrets:
  key: { file: ./key.txt }
`;

describe('Docker Compose on an engine without a swarm @repeatable', function () {
  this.timeout(300_000);
  let source: RunningEngine;
  let target: RunningEngine;
  let site: SwarmFixture;
  let folder: string;
  let program: string;

  const compose = (engine: RunningEngine, ...args: string[]) =>
    run(program, args, {
      cwd: folder,
      env: { PATH: process.env['PATH'], HOME: engine.folder, DOCKER_HOST: engine.host },
    });
  const ids = (engine: RunningEngine) =>
    engine.docker('ps', '-a', '--no-trunc', '--format', '{{.Names}} {{.ID}} {{.State}}');

  before(async () => {
    program = await ensureCompose(noLog);
    site = await SwarmFixture.make();
    folder = join(site.folder, 'shop');
    await mkdir(folder);
    await writeFile(join(folder, 'compose.yaml'), PROJECT);
    await writeFile(join(folder, 'site.conf'), 'listen 80;\n');
    await writeFile(join(folder, 'key.txt'), 'hush, a secret');
    [source, target] = await Promise.all([
      startEngine({ hostname: 'alpha' }),
      startEngine({ hostname: 'beta' }),
    ]);
    await Promise.all([source.importBusybox('shell:1'), target.importBusybox('shell:1')]);
    await compose(source, 'up', '-d');
    await source.docker('exec', 'shop-db-1', 'sh', '-c', 'echo rows > /data/table');
  });
  after(async () => {
    await source.stop();
    await target.stop();
    await site.remove();
  });

  it('shows a project as a stack with its containers, mounted files and networks', async () => {
    const station = await AdapterFixture.make();
    try {
      const groups = await listContents(
        swarmDefinition,
        station.adapter({ host: source.host }),
        context(),
      );
      const stack = groups.flatMap(({ items }) => items).find(({ id }) => id === 'stack/shop');
      assert.deepEqual(
        stack?.children?.map(({ id }) => id),
        [
          'container/alpha/shop-db-1',
          'container/alpha/shop-web-1',
          `folder/alpha${folder}/key.txt`,
          `folder/alpha${folder}/site.conf`,
          'network/alpha/shop_default',
          'network/alpha/shop_rows',
        ],
      );
      assert.deepEqual([stack.description, stack.state], ['2 containers', 'good']);
      const plan = async (encryption: BackupRequest['encryption']) =>
        (
          await planBackupOf(
            swarmDefinition,
            station.adapter({ host: source.host }),
            { mode: 'live', encryption },
            context(),
          )
        )?.items;
      const [secrets, line] = (await plan({ kind: 'none' })) ?? [];
      assert.ok(secrets?.detail?.includes(`${folder}/key.txt`), secrets?.detail);
      assert.equal(line?.code, 'swarm.plainFiles');
      assert.ok(line.detail?.includes(`${folder}/site.conf on alpha.`), line.detail);
      assert.deepEqual(await plan({ kind: 'passphrase', passphrase: 'a' }), []);
    } finally {
      await station.remove();
    }
  });

  it('restores a project so that Compose has nothing to change', async () => {
    const backup = await site.backUp(source, { only: [{ kind: 'stack', name: 'shop' }] });
    // Engines of this test share a disk.
    for (const file of ['compose.yaml', 'site.conf', 'key.txt']) await rm(join(folder, file));
    const secret = `secret/alpha${folder}/key.txt`;
    const plan = await site.plan(backup, target);
    assert.equal(changeOf(plan, secret).code, 'payloadMissing');
    const config = changeOf(plan, `config/alpha${folder}/site.conf`);
    assert.equal(config.reason, `The file ${folder}/site.conf is written on beta.`);
    const payloads = { [secret]: Buffer.from('hush, a secret').toString('base64') };
    const results = await site.restore(backup, target, { payloads });
    assert.deepEqual(
      results.filter(({ result }) => result !== 'done'),
      [],
    );
    assert.equal(await target.docker('exec', 'shop-db-1', 'cat', '/data/table'), 'rows\n');
    assert.equal(
      await target.docker('exec', 'shop-web-1', 'cat', '/etc/site.conf'),
      'listen 80;\n',
    );
    assert.equal(await readFile(join(folder, 'key.txt'), 'utf8'), 'hush, a secret');
    const before = await ids(target);
    assert.match(before, /shop-web-1 \S+ running/);
    await compose(target, 'up', '-d');
    assert.equal(await ids(target), before);
  });
});
