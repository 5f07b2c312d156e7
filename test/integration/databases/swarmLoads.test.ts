import assert from 'node:assert/strict';
import { useQuickResticKeys } from '../../programs/storage/restic';
import { waitFor } from '../../programs/wait';
import { DatabaseMachine } from './support/databaseMachine';
import { sqlIn } from './support/postgres';

const SERVICE = `service create --name db --quiet --detach --no-resolve-image
  --config source=words,target=/usr/share/own/words --secret source=key,uid=999,mode=0400
  --env POSTGRES_USER=boss --env POSTGRES_PASSWORD=secret --mount source=db,target=/var/lib/postgresql/data postgres:17`;
const STACK_SERVICE = `service create --name shop_db --quiet --detach --no-resolve-image
  --label com.docker.stack.namespace=shop --container-label com.docker.stack.namespace=shop
  --env POSTGRES_USER=boss --env POSTGRES_PASSWORD=secret --mount source=rows,target=/var/lib/postgresql/data postgres:17`;

describe('The load of a dump in a swarm', function () {
  this.timeout(400_000);
  useQuickResticKeys();
  let at: DatabaseMachine;
  after(() => at.remove());

  it('has the configs of the service, and the secrets that the backup contains', async () => {
    at = await DatabaseMachine.make('postgres:17');
    const { engine } = at.machine;
    const sql = async (text: string) => {
      const findTask = async () =>
        (await engine.docker('ps', '-q', '-f', 'name=^db')).trim() || undefined;
      return sqlIn(at, await waitFor('a task', findTask, { timeoutMs: 120_000 }))('boss', text);
    };
    await at.machine.initSwarm();
    await at.configure({ system: 'swarm', encryption: { passphrase: { env: 'PASSPHRASE' } } });
    await at.machine.write({ words: 'known', key: 'made up' });
    await engine.docker('config', 'create', 'words', at.machine.path('words'));
    await engine.docker('secret', 'create', 'key', at.machine.path('key'));
    await engine.docker(...SERVICE.split(/\s+/));
    await sql(`CREATE TABLE picky (word text CHECK (word = pg_read_file('/usr/share/own/words')),
      key text CHECK (key = pg_read_file('/run/secrets/key'))); INSERT INTO picky VALUES ('known', 'made up')`);
    const backup = await at.backUp('--part', 'secrets');
    await sql('DELETE FROM picky');
    await at.restore(backup, '--only', 'dump/db/postgres', '--no-safety-backup');
    assert.equal(await sql('TABLE picky'), 'known|made up');

    await engine.docker(
      'service',
      'update',
      '--detach',
      '--env-add',
      'POSTGRES_PASSWORD=n3wer',
      'db',
    );
    const { out, err } = await at.tryRestore(
      backup,
      '--only',
      'volume/db',
      '--conflict',
      'replace',
      '--dry-run',
    );
    assert.match(err + out, /db gets its old password back/);
  });

  it('goes into the clone of a stack, whose rows are counted, and never into the original', async () => {
    const { engine } = at.machine;
    const sql = async (service: string, text: string) => {
      const findTask = async () =>
        (await engine.docker('ps', '-q', '-f', `name=^${service}`)).trim() || undefined;
      return sqlIn(at, await waitFor('a task', findTask, { timeoutMs: 120_000 }))('boss', text);
    };
    await engine.docker('service', 'rm', 'db');
    await engine.docker(...STACK_SERVICE.split(/\s+/));
    await sql('shop_db', 'CREATE TABLE orders AS SELECT 1 AS id');
    await at.configureIncremental({ system: 'swarm' });
    const backup = await at.backUp('--only', 'stack/shop');
    await sql('shop_db', 'INSERT INTO orders VALUES (2)');
    const clone = ['--rename', 'stack/shop=staging'];
    assert.match(await at.restore(backup, ...clone), /staging_db.*answers/i);
    assert.equal(await sql('staging_db', 'TABLE orders'), '1');

    await sql('staging_db', 'INSERT INTO orders VALUES (3), (4), (5)');
    assert.match(await at.restore(backup, ...clone, '--conflict', 'replace'), /3 newer rows/);
    assert.equal(await sql('staging_db', 'TABLE orders'), '1');
    const table = ['--only', 'dump/shop_db/postgres/boss/orders', '--conflict', 'replace'];
    assert.match((await at.tryRestore(backup, ...clone, ...table)).err, /use --into/);
    await sql('staging_db', 'DELETE FROM orders');
    await at.restore(backup, ...table, '--into', 'staging');
    assert.equal(await sql('staging_db', 'TABLE orders'), '1');
    assert.equal(await sql('shop_db', 'SELECT count(*) FROM orders'), '2');
  });
});
