import assert from 'node:assert/strict';
import { DatabaseMachine } from './support/databaseMachine';

const DB = 'shop-db-1';
const PSQL = 'psql -h db -U postgres -Atc';
const IDLE = "trap 'exit 0' TERM INT; sleep 9999 & wait";

const client = (script: string, more: object = {}) => ({
  image: 'postgres:17',
  entrypoint: ['sh', '-c', script],
  environment: { PGPASSWORD: 'secret' },
  tmpfs: ['/var/lib/postgresql/data'],
  ...more,
});

/** `app` has no `depends_on` for its database, and ends unless that answers. JSON is YAML, too. */
const project = (more: object = {}) =>
  JSON.stringify({
    services: {
      db: {
        image: 'postgres:17',
        environment: { POSTGRES_PASSWORD: 'secret' },
        volumes: ['db:/var/lib/postgresql/data'],
      },
      seed: client(
        `until ${PSQL} 'CREATE TABLE IF NOT EXISTS runs (n int); INSERT INTO runs VALUES (1)'; do sleep 0.2; done`,
      ),
      app: client(`${PSQL} 'SELECT 1' || exit 1; ${IDLE}`, {
        depends_on: { seed: { condition: 'service_completed_successfully' } },
      }),
      ...more,
    },
    volumes: { db: {} },
  });

describe('The rollback of a Compose project with PostgreSQL', function () {
  this.timeout(300_000);
  let at: DatabaseMachine;
  const sql = async (text: string) => (await at.exec(DB, `psql -U postgres -Atc '${text}'`)).trim();
  const running = async () =>
    (await at.machine.engine.docker('ps', '--format', '{{.Names}}')).trim().split('\n').sort();

  before(async () => void (at = await DatabaseMachine.make('postgres:17')));
  after(() => at.remove());

  it('starts the database first, runs no migration again, and deletes what was added until going back', async () => {
    await at.machine.up('shop', project());
    await sql('CREATE TABLE orders AS SELECT generate_series(1, 100) n');
    const backup = await at.backUp();
    const sweeper = client(
      `trap 'exit 0' TERM INT; while :; do ${PSQL} 'DELETE FROM orders'; sleep 0.3; done`,
    );
    await at.machine.write({ 'shop/compose.yaml': project({ sweeper }) });
    await at.machine.compose('shop', ['up', '-d', 'sweeper']);
    await at.until(DB, `test $(psql -U postgres -Atc 'SELECT count(*) FROM orders') = 0`);

    const rollBack = ['--only', 'project/shop', '--conflict', 'replace'];
    const printed = await at.restore(backup, ...rollBack);

    assert.match(printed, /Deletes +container\/\S+\/shop-sweeper-1/);
    assert.deepEqual(await running(), ['shop-app-1', DB]);
    assert.doesNotMatch((await at.machine.containers()).join(), /sweeper/);
    assert.equal(await sql('SELECT count(*) FROM orders'), '100');
    assert.equal(await sql('SELECT count(*) FROM runs'), '1');

    const [, safety = ''] = /restore (\w+) [^\n]*--go-back/.exec(printed) ?? [];
    await at.restore(safety, '--go-back');
    assert.deepEqual(await running(), ['shop-app-1', DB, 'shop-sweeper-1']);

    await at.restore(backup, ...rollBack, '--answer', 'runFinished=yes');
    assert.equal(await sql('SELECT count(*) FROM runs'), '2');
  });
});
