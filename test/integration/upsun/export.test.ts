import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import {
  startUpsunPlatform,
  type UpsunEnvironment,
  type UpsunPlatform,
} from '../../programs/upsun/platform';
import { linesOf, printedBlock } from '../../support/printedCommands';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { runPrinted } from '../cli/support/docsCommands';
import { ALL_FILES, PASSPHRASE, exportWorkspace, type ExportWorkspace } from './exportWorkspace';

const SQL = ['postgresql', 'mariadb', 'mysql'] as const;
const databases = [...SQL, 'mongodb'] as const;

const TABLES = `CREATE TABLE customers (id int PRIMARY KEY, name text);
  INSERT INTO customers VALUES (1, 'Zoë O''Neil 🙂'), (2, NULL), (3, 'DEFINER=\`a\`@\`b\`');
  CREATE TABLE orders (id serial, customer int, FOREIGN KEY (customer) REFERENCES customers (id));
  INSERT INTO orders (customer) VALUES (1), (3);`;
const VIEW =
  'CREATE VIEW buyers AS SELECT name FROM customers, orders WHERE customer = customers.id;';
const POSTGRES = `${VIEW} CREATE SCHEMA audit; CREATE TYPE audit.mood AS ENUM ('good'); CREATE TYPE pair AS (a int, b int);
  CREATE TABLE audit.log (id int GENERATED ALWAYS AS IDENTITY, mood audit.mood, who citext) PARTITION BY RANGE (id);
  CREATE TABLE audit.rest PARTITION OF audit.log DEFAULT; INSERT INTO audit.log (mood, who) VALUES ('good', 'Me');
  CREATE STATISTICS audit.both ON id, mood FROM audit.rest; SELECT lo_from_bytea(4711, 'large');
  CREATE FUNCTION twice(n int) RETURNS int RETURN 2 * n;`;
const MYSQL = `CREATE FUNCTION twice(n int) RETURNS int DETERMINISTIC RETURN 2 * n;
  CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY DO SELECT 1;`;
const TRIGGER =
  'CREATE TRIGGER trimmed BEFORE INSERT ON customers FOR EACH ROW SET NEW.name = TRIM(NEW.name);';

const addExtension = (environment: UpsunEnvironment, schema = 'main') =>
  environment.sql('postgresql', 'CREATE EXTENSION citext', { schema, superuser: true });

function dataOf(environment: UpsunEnvironment, schema = 'main'): Promise<string[]> {
  const rows =
    'SELECT * FROM customers ORDER BY id; SELECT * FROM buyers ORDER BY 1; SELECT twice(2);';
  const postgres =
    'SELECT *, lo_get(4711) FROM audit.log; SELECT relname FROM pg_stat_user_tables ORDER BY 1;';
  const mysql =
    'SHOW TABLES; SELECT event_name FROM information_schema.events; SELECT trigger_name FROM information_schema.triggers;';
  return Promise.all([
    ...SQL.map((name) =>
      environment.sql(name, rows + (name === 'postgresql' ? postgres : mysql), { schema }),
    ),
    environment.sql(
      'mongodb',
      'db.collections().then((all) => Promise.all(all.map((one) => one.find().toArray())))',
    ),
    environment.shell(ALL_FILES),
  ]);
}

describe('An Upsun export with all four databases', () => {
  let platform: UpsunPlatform;
  let shop: ExportWorkspace;
  let id: string;
  let exported: string[];

  before(async () => {
    platform = await startUpsunPlatform({ databases });
    shop = await exportWorkspace(platform, { isEncrypted: true });
    const { main } = platform;
    await addExtension(main);
    await main.sql('postgresql', TABLES + POSTGRES);
    for (const name of ['mariadb', 'mysql'] as const)
      await main.sql(name, TABLES + MYSQL + VIEW + TRIGGER);
    await main.sql('mariadb', `DROP VIEW buyers; DROP TRIGGER trimmed; ${VIEW} ${TRIGGER}`, {
      superuser: true,
    });
    await main.sql(
      'mongodb',
      'db.collection("carts").insertMany([{ _id: 1, item: "tea" }, { _id: 2 }]).then(() => db.command({ collMod: "carts", validator: { item: { $exists: true } } }))',
    );
    await main.shell(`set -e; echo paid > private/invoice; chmod 600 private/invoice; cd public/uploads
      mkdir empty locked; head -c 2500000 /dev/urandom > 'locked/größe 1'; chmod 555 locked; ln -s locked latest`);
    await main.setVariable({ name: 'env:STRIPE', value: 'sk-1\n"2"', is_sensitive: true });
    await main.setVariable(
      { name: 'mail', value: '{"key":"k-3"}', is_json: true, is_sensitive: true },
      'project',
    );
    exported = await dataOf(main);
    id = await shop.backUp();
  });
  afterEach(() => assert.deepEqual(platform.mock.violations, []));
  after(async () => {
    await platform.stop();
    await shop.remove();
  });

  it('is at risk until it is rehearsed, and shows no secret', async () => {
    assert.match(await shop.run('status shop', 4), /no rehearsal has proved/);
    assert.doesNotMatch(await shop.run(`show ${id}`), /sk-1/);
    assert.doesNotMatch(platform.commands().join(), /password-/);
  });

  it('replaces changed data, and deletes newer tables and files', async () => {
    const { main } = platform;
    for (const name of SQL)
      await main.sql(name, 'DELETE FROM orders; CREATE TABLE newer (id int);');
    await main.sql('mongodb', 'db.collection("newer").insertOne({})');
    await main.shell('rm private/invoice; touch public/uploads/.newer');
    const output = await shop.run('restore shop --yes --answer platformBackup=skip');
    assert.match(output, /apps of main keep running/);
    assert.deepEqual(await dataOf(main), exported);
  });

  it('outlives its project and its machine, and fills a new project whose databases have other names', async () => {
    await platform.deleteProject();
    const next = await platform.addProject('Next', { databases, schemas: ['store'] });
    next.resource.head_commit = 'f'.repeat(40);
    await addExtension(next, 'store');
    const { apiAddress, authAddress, apiToken } = platform.mock;
    const bare = new CliWorkspace(join(shop.cli.folder, 'new'), {
      ...platform.env,
      UPSUN_CLI_TOKEN: apiToken,
      PASSPHRASE,
      CLUSTER_BACKUP_CONFIG: '',
    });
    await mkdir(bare.folder);
    const output = await runPrinted(
      bare,
      linesOf(printedBlock('docs/disaster-recovery.md', 'Upsun')),
      {
        ' prod': ' shop',
        's3://BUCKET/PREFIX': shop.cli.backupFolder,
        NEW_PROJECT_ID: `${next.project} --set apiAddress=${apiAddress} --set authAddress=${authAddress}`,
      },
    );
    assert.match(output, /main runs commit ffff/);
    assert.deepEqual(await dataOf(next, 'store'), exported);
    assert.equal(await next.shell('echo "$STRIPE"'), 'sk-1\n"2"');
    assert.match(
      await next.shell('echo "$PLATFORM_VARIABLES" | base64 -d'),
      /"mail":\{"key":"k-3"\}/,
    );
  });
});
