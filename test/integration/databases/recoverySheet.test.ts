import assert from 'node:assert/strict';
import { removeStack } from '../../programs/docker/stacks';
import { ensureRestic, useQuickResticKeys } from '../../programs/storage/restic';
import { waitFor } from '../../programs/wait';
import { DatabaseMachine } from './support/databaseMachine';
import { sqlIn } from './support/postgres';
import { followSheetOn } from './support/sheet';

const SHOP = `services:
  db:
    image: postgres:17
    environment: { POSTGRES_USER: boss, POSTGRES_PASSWORD: secret }
    volumes: ['./data:/var/lib/postgresql/data']
`;
const STACK = `services: { cache: { image: 'redis:8', volumes: ['cache:/data'] } }
volumes: { cache: {} }
`;
const withoutLoad = (sheet: string) => sheet.replace(/^Load the databases.*?\n```$/ms, '');

describe('The recovery sheet of a cluster with dumps', () => {
  useQuickResticKeys();
  let at: DatabaseMachine;
  before(async () => (at = await DatabaseMachine.make('postgres:17', 'redis:8')));
  after(() => at.remove());

  it('loads an incremental backup into a folder before anything starts, and keeps a database', async () => {
    const programs = [await ensureRestic()];
    await at.configureIncremental();
    await at.machine.up('shop', SHOP);
    const sql = sqlIn(at, 'shop-db-1');
    await sql('boss', 'CREATE TABLE orders AS SELECT 7 n');
    await at.backUp();
    await at.machine.lose();

    await assert.rejects(
      followSheetOn(at, { programs, edit: withoutLoad }),
      /Not loaded: dumps\/shop-db-1\/postgres\.log/,
    );
    assert.deepEqual(await at.machine.containers(), []);
    assert.match(await followSheetOn(at, { programs }), /^Loaded: /m);
    await sql('boss', 'INSERT INTO orders VALUES (8)');
    assert.match(await followSheetOn(at, { programs }), /^Kept: \/var\/lib\/postgresql\/data/m);
    assert.equal(await sql('boss', 'SELECT sum(n) FROM orders'), '15');
  });

  it('loads the dump of a stack, and starts nothing if it was printed without dumps', async () => {
    const { engine } = at.machine;
    const cli = (command: string) =>
      waitFor(
        command,
        async () => {
          const task = (await engine.docker('ps', '-q', '-f', 'name=^app_cache')).trim();
          return at.exec(task, `redis-cli ${command}`);
        },
        { timeoutMs: 120_000 },
      );
    await at.machine.lose();
    await at.machine.sh(`rm -rf ${at.cli.backupFolder}/*`);
    await at.machine.initSwarm();
    await at.configure({ system: 'swarm' });
    await at.machine.write({ 'stack.yaml': STACK });
    const file = at.machine.path('stack.yaml');
    await engine.docker('stack', 'deploy', '--resolve-image=never', '-c', file, 'app');
    await cli('set a 7');
    await at.backUp();
    await removeStack(engine, 'app');
    const timeoutMs = 120_000;
    await waitFor('no volume', () => engine.docker('volume', 'rm', 'app_cache'), { timeoutMs });

    // A sheet may be older than the backups that it is used for.
    await at.configure({ system: 'swarm', databases: false });
    assert.match(await followSheetOn(at), /^Loaded: \/data/m);
    assert.equal(await cli('get a'), '7\n');
  });
});
