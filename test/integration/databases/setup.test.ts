import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { DatabaseMachine } from './support/databaseMachine';
import { sqlIn } from './support/postgres';
import { reasonsOf } from './support/sqlite';

const SHOP = `services:
  db:
    image: postgres:17
    environment: { POSTGRES_USER: boss, POSTGRES_DB: shop, POSTGRES_PASSWORD: secret }
    volumes: ['db:/var/lib/postgresql/data']
volumes: { db: {} }
`;

describe('Setting up dumps', () => {
  let at: DatabaseMachine;
  const codes = async () => (await reasonsOf(at)).map(({ code }) => code);

  before(async () => {
    at = await DatabaseMachine.make('postgres:17');
    await at.machine.up('shop', SHOP);
    await sqlIn(at, 'shop-db-1')('shop', 'CREATE TABLE orders (n int)');
  });
  after(() => at.remove());

  it('is done by init, which names the databases and sets a weekly rehearsal', async () => {
    await at.cli.configure({});
    const host = `host=${at.machine.engine.host}`;
    const args = ['init', 'shop', '--no-encrypt', '--system', 'docker', '--set', host];
    const { out, err } = await at.cli.run(args);
    assert.match(out, /PostgreSQL +\S* ?files and log +shop-db-1 +volume\/node1\/shop_db/, err);
    const text = (await readFile(at.cli.config, 'utf8')).replace(/\s/g, '');
    assert.doesNotMatch(text, /"databases"|"pause"/);
    assert.match(text, /"policy":\{"rehearse":\{"every":"1w"\}/);
  });

  it('ends the risk of a configuration that declines them, and keeps its comments', async () => {
    await at.configure({ databases: false, pause: false });
    await writeFile(at.cli.config, `// mine\n${await readFile(at.cli.config, 'utf8')}`);
    await at.backUp();
    assert.deepEqual(await codes(), ['liveDatabase']);
    const { out } = await at.cli.run(['manage', 'databases', 'shop']);
    assert.deepEqual(out.match(/PostgreSQL.*read live/g)?.length, 1, out);
    await at.cli.json(['manage', 'databases', 'shop', '--dump']);
    assert.match(await readFile(at.cli.config, 'utf8'), /^\/\/ mine/);
    await at.backUp();
    assert.deepEqual(await codes(), []);
  });

  it('allows the pause only on request, and says what is paused', async () => {
    await at.configure({ databases: false, pause: false });
    await at.cli.json(['manage', 'databases', 'shop', '--dump']);
    assert.doesNotMatch(await readFile(at.cli.config, 'utf8'), /"pause": ?true/);
    const { code, err } = await at.cli.run(['manage', 'databases', 'shop', '--pause']);
    assert.equal(code, 0, err);
    assert.match(err, /briefly pause databases/);
    assert.match(await readFile(at.cli.config, 'utf8'), /"pause": ?true/);
  });

  it('says why a server was not dumped, which is no risk if its files are safe', async () => {
    await at.configure();
    await sqlIn(at, 'shop-db-1')('shop', 'CREATE DATABASE closed ALLOW_CONNECTIONS false');
    const { out } = await at.cli.run(['show', await at.backUp(), '--json']);
    assert.match(out, /was not dumped\. A database .* allows no connections/);
    assert.deepEqual(await codes(), []);
  });
});
