import assert from 'node:assert/strict';
import { DatabaseMachine } from './support/databaseMachine';
import { sqlIn } from './support/postgres';

const shopWith = (password: string) => `services:
  db:
    image: bitnami/postgresql:17
    environment: { POSTGRESQL_PASSWORD: ${password} }
    volumes: ['db:/bitnami/postgresql']
volumes: { db: {} }
`;
const WIKI = `services:
  pages: { image: 'bitnami/postgresql:17', entrypoint: [sleep, '1000'] }
networks: { default: { name: shop_default, external: true } }
`;

describe('The restore of the volume of a PostgreSQL by Bitnami', () => {
  let at: DatabaseMachine;
  after(() => at.remove());

  it('names the old password and the other project, and begins a new timeline', async () => {
    at = await DatabaseMachine.make('bitnami/postgresql:17');
    await at.machine.up('shop', shopWith('secret'));
    const sql = sqlIn(at, 'shop-db-1', 'postgres');
    await sql('postgres', `SELECT pg_create_physical_replication_slot('standby', true)`);
    const backup = await at.backUp();
    await sql('postgres', `ALTER ROLE postgres PASSWORD 'n3wer'`);
    await at.machine.up('shop', shopWith('n3wer'));
    await at.machine.up('wiki', WIKI);
    const { out, err } = await at.tryRestore(
      backup,
      '--only',
      'volume/shop_db',
      '--conflict',
      'replace',
    );
    const printed = (err + out).replace(/\s+/g, ' ');
    assert.match(printed, /shop-db-1 gets its old password back.*POSTGRESQL_PASSWORD/);
    assert.match(printed, /shop-db-1 shares a network with wiki/);
    assert.doesNotMatch(printed, /n3wer/);
    assert.equal(await sql('postgres', 'SELECT timeline_id FROM pg_control_checkpoint()'), '2');
  });
});
