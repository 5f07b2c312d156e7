import assert from 'node:assert/strict';
import { startUpsunPlatform, type UpsunPlatform } from '../../programs/upsun/platform';
import type { UpsunDatabase } from '../../programs/upsun/services';
import { exportWorkspace, type ExportWorkspace } from './exportWorkspace';

const superuser = { superuser: true };
const FLOATS = `CREATE TABLE points (id bigint, tag varchar(9) CHARSET latin1, raw binary(2), day date, x float, y float,
    seen timestamp DEFAULT '2020-01-01' ON UPDATE CURRENT_TIMESTAMP, PRIMARY KEY (id, tag, raw, day));
  INSERT INTO points (id, tag, raw, day, x, y) VALUES (1, 'é''', 0xff00, '2020-02-02', 1234567.8, 1.2345678e-20), (2, '', '', '2020-02-02', 0.1, NULL);
  CREATE TABLE prices (price float) ENGINE MyISAM; INSERT INTO prices VALUES (9.99);`;
const POINTS = 'SELECT x + 0e0, y + 0e0, seen FROM points ORDER BY id;';

describe('The databases of an Upsun export', () => {
  let platform: UpsunPlatform;
  let shop: ExportWorkspace;
  let database: UpsunDatabase;
  const sql = (input: string, options = {}) => platform.main.sql(database, input, options);
  const project = () => platform.mock.project(platform.main.project);

  async function start(name: UpsunDatabase): Promise<void> {
    database = name;
    const files = { source: 'storage', source_path: 'files' } as const;
    platform = await startUpsunPlatform({ databases: [name], apps: { app: { files } } });
    project().backups = [];
    shop = await exportWorkspace(platform);
  }
  afterEach(async () => {
    await platform.stop();
    await shop.remove();
    assert.deepEqual(platform.mock.violations, []);
  });

  for (const name of ['mariadb', 'mysql'] as const)
    it(`keep the digits of FLOAT in ${name}, and name what they lack`, async () => {
      await start(name);
      await sql(FLOATS);
      const exported = await sql(POINTS);
      const id = await shop.backUp();
      await sql(`DELETE FROM points; INSERT INTO prices VALUES (1234567.8);
        CREATE TABLE gone (i int); CREATE VIEW broken AS SELECT i FROM gone; DROP TABLE gone;`);
      const inexact = await shop.backUp('', 4);
      const status = await shop.run('status shop', 4);
      for (const lack of [/digits of FLOAT/, /broken views/]) assert.match(status, lack);
      assert.match(
        await shop.run(`restore ${inexact} --dry-run`),
        /not come back exactly.*prices.price/,
      );
      assert.match(await shop.run(`restore ${id} --yes`), /safety backup lacks the digits/);
      assert.equal(await sql(POINTS), exported);
      assert.equal(project().backups.length, 1);
    });

  it('keep history and sequences in an empty database with another name', async () => {
    await start('mariadb');
    await sql(`CREATE TABLE hist (i int) WITH SYSTEM VERSIONING; INSERT INTO hist VALUES (1); UPDATE hist SET i = 2;
      CREATE SEQUENCE sq NOCACHE; CREATE TABLE a (i int DEFAULT nextval(sq)); INSERT INTO a VALUES ();
      CREATE VIEW numbered AS SELECT i, nextval(sq) AS n FROM a;`);
    await sql('CREATE DEFINER = gone@localhost VIEW orphan AS SELECT i FROM a', superuser);
    const id = await shop.backUp();
    const next = await platform.addProject('Next', { databases: [database], schemas: ['store'] });
    await shop.useProject(next.project);
    const restore = `restore ${id} --only dump/mariadb/main`;
    assert.doesNotMatch(
      await shop.run(`${restore} --dry-run --json`),
      /destructive|platformBackup/,
    );
    await shop.run(`${restore} --yes`);
    const query =
      'SELECT i, row_start, row_end FROM hist FOR SYSTEM_TIME ALL ORDER BY i; INSERT INTO a VALUES (); SELECT * FROM numbered;';
    assert.equal(await next.sql(database, query, { schema: 'store' }), await sql(query));
  });

  it('are backed up on the platform before they are emptied, and push out no backup without consent', async () => {
    await start('mariadb');
    await sql(
      'CREATE TABLE t (i int CHECK (i > 0)); SET check_constraint_checks = 0; INSERT INTO t VALUES (0)',
    );
    const good = await shop.backUp();
    const output = await shop.run(`restore ${good} --yes`);
    assert.equal(output.match(/Tables that the export lacks/g)?.length, 1, output);
    assert.equal(project().backups.length, 0);

    // Only a superuser can create this view again.
    await sql('CREATE VIEW plugins AS SELECT name FROM mysql.plugin', superuser);
    const restore = `restore ${await shop.backUp()} --yes`;
    for (let count = 0; count < 4; count++) await shop.run('backup shop --mode live --yes');
    const refusal = await shop.run(restore, 3);
    assert.equal(await sql('SELECT i FROM t'), '0');
    assert.match(
      await shop.run(`restore ${good} --dry-run --answer platformBackup=skip`),
      /back exactly as it is now/,
    );
    const consent = /replace:[\w+]+/.exec(refusal)?.[0] ?? assert.fail(refusal);
    const failure = await shop.run(`${restore} --answer platformBackup=${consent}`, 1);
    const named = /Error: .*has main exactly as it was .*?restore main\/(\w+)/.exec(failure)?.[1];
    assert.match(
      await shop.run('repair shop --go-back --yes', 1),
      /backup on the platform from before/,
    );
    assert.ok(
      project().backups.some(({ id }) => id === named),
      failure,
    );
    const [, goBack, repair] =
      /run "cluster-backup (restore.*?)", and then "cluster-backup (.*?)"/.exec(failure) ??
      assert.fail(failure);
    // Its own safety backup may push out a backup too.
    const blocked = await shop.run(`${goBack} --yes`, 3);
    await shop.run(
      /run: cluster-backup (restore .*limitUnknown)/.exec(blocked)?.[1] ?? assert.fail(blocked),
    );
    await shop.run(`${repair} --yes`);
    assert.doesNotMatch(await shop.run('repair shop', 4), /unfinished/);
    assert.match(await shop.run('status shop', 4), /no rehearsal has proved/);
    const listed = await shop.run('list shop --platform');
    assert.equal(listed.match(/HALF RESTORED/g)?.length, 1, listed);
    assert.ok(listed.includes(`${named} ready`), listed);
  });

  it('report MyISAM tables that change during the dump', async () => {
    await start('mariadb');
    await sql('CREATE TABLE hits (i int) ENGINE MyISAM; CREATE TABLE stop (i int)');
    const writing = sql(
      'DELIMITER //\nWHILE NOT EXISTS (SELECT 1 FROM stop) DO INSERT INTO hits VALUES (1); DO SLEEP(0.002); END WHILE//',
    );
    const output = await shop
      .run('backup shop --mode export')
      .finally(() => sql('INSERT INTO stop VALUES (1)'));
    await writing;
    assert.match(output, /tables without transactions/);
  });

  it('keep the privileges of PostgreSQL, and name missing roles', async () => {
    await start('postgresql');
    await sql(
      'CREATE ROLE reporter; ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO reporter',
      superuser,
    );
    await sql(`ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT SELECT ON TABLES TO reporter, pg_monitor;
      CREATE TABLE shown (i int); GRANT UPDATE (i) ON shown TO reporter; CREATE TABLE hidden (); REVOKE ALL ON hidden FROM reporter, pg_monitor;
      CREATE FUNCTION secret() RETURNS int RETURN 1; REVOKE ALL ON FUNCTION secret FROM PUBLIC;`);
    const id = await shop.backUp();
    assert.doesNotMatch(await shop.run(`restore ${id} --yes`), /platformBackup/);
    const privileges = `CREATE TABLE later (); SELECT has_table_privilege('reporter', 'shown', 'SELECT'),
      has_column_privilege('reporter', 'shown', 'i', 'UPDATE'), has_table_privilege('reporter', 'later', 'SELECT'),
      has_table_privilege('reporter', 'hidden', 'SELECT'), has_function_privilege('reporter', 'secret()', 'EXECUTE'),
      has_table_privilege('pg_monitor', 'hidden', 'SELECT')`;
    assert.equal(await sql(privileges), 't|t|t|f|f|f');
    assert.match(await shop.run('status shop', 4), /no rehearsal has proved/);
    await shop.run(`verify ${id} --restore --yes`);
    await shop.run('backup shop --mode live --yes');
    assert.match(await shop.run('status shop'), /Restorable/);
    await sql('DROP OWNED BY reporter; DROP ROLE reporter', superuser);
    assert.match(await shop.run(`restore ${id} --yes`), /privileges of reporter are not restored/);
  });

  it('stay as they were if a load of 300 tables into PostgreSQL fails', async () => {
    await start('postgresql');
    await sql(`SELECT format('CREATE TABLE t%s (i int)', generate_series(1, 300)) \\gexec
      CREATE FUNCTION fits() RETURNS bool RETURN true; CREATE TABLE a (i int CHECK (fits())); INSERT INTO a VALUES (1);
      CREATE OR REPLACE FUNCTION fits() RETURNS bool RETURN false;`);
    assert.doesNotMatch(await shop.run(`restore ${await shop.backUp()} --yes`, 1), /Half restored/);
    assert.equal(await sql('TABLE a'), '1');
  });

  for (const name of ['postgresql', 'mariadb', 'mysql'] as const)
    it(`are those that any login to ${name} can use, whatever the deployment says`, async () => {
      await start(name);
      const { main } = platform;
      const password = main.password(name);
      await sql('CREATE TABLE t AS SELECT 1 AS i');
      await sql(
        name === 'postgresql'
          ? `CREATE USER reader PASSWORD '${password}'; GRANT SELECT ON t TO reader; CREATE DATABASE extra OWNER main; CREATE DATABASE internal;`
          : `CREATE USER reader IDENTIFIED BY '${password}'; GRANT SELECT, EVENT ON main.* TO reader; CREATE DATABASE extra; GRANT ALL ON extra.* TO user; CREATE DATABASE internal;`,
        superuser,
      );
      await sql('CREATE TABLE t AS SELECT 1 AS i', { schema: 'extra' });
      const app = main.deployment.webapps['app'] ?? assert.fail();
      app.relationships = { first: { service: name, endpoint: 'reader' }, ...app.relationships };
      await main.redeploy();
      const id = await shop.backUp();
      assert.doesNotMatch(await shop.run(`ls ${id} dump/${name}`), /internal/);
      for (const schema of ['main', 'extra']) await sql('DROP TABLE t', { schema });
      await shop.run(`restore ${id} --yes --no-safety-backup`);
      for (const schema of ['main', 'extra'])
        assert.equal(await sql('SELECT i FROM t', { schema }), '1');

      app.relationships['first'] = { service: name, endpoint: 'unknown' };
      await main.redeploy();
      assert.match(await shop.run('backup shop', 4), /a login has failed/);

      delete app.relationships['first'];
      Object.assign(main.deployment.services[name]?.configuration ?? {}, {
        schemas: ['main', 'internal'],
      });
      await sql('CREATE TABLE t (i int)', { ...superuser, schema: 'internal' });
      await main.redeploy();
      assert.match(await shop.run('backup shop', 4), /internal \(no relationship can dump it/);
    });

  it('name another database of a MongoDB user', async () => {
    await start('mongodb');
    await sql(
      'db.command({ grantRolesToUser: "main", roles: [{ role: "readWrite", db: "extra" }] })',
      superuser,
    );
    await sql('db.collection("carts").insertOne({})', { schema: 'extra' });
    assert.match(await shop.run('backup shop', 4), /dump\/mongodb\/extra/);
  });

  it('skip the tables of an extension that the app may not write, and name those with rows', async () => {
    await start('postgresql');
    // What pg_extension_config_dump does in the script of an extension such as PostGIS.
    await sql(
      `CREATE EXTENSION citext; CREATE TABLE "Fixed" (i int); CREATE TABLE open (i int PRIMARY KEY); CREATE SEQUENCE counter;
      INSERT INTO "Fixed" VALUES (1); INSERT INTO open VALUES (1), (2); GRANT SELECT ON "Fixed", counter TO main; GRANT ALL ON open TO main;
      ALTER EXTENSION citext ADD TABLE "Fixed"; ALTER EXTENSION citext ADD TABLE open; ALTER EXTENSION citext ADD SEQUENCE counter;
      UPDATE pg_extension SET extconfig = '{\\"Fixed\\", open, counter}'::regclass[]::oid[], extcondition = ARRAY['WHERE i > 1', 'WHERE i > 1', ''] WHERE extname = 'citext'`,
      superuser,
    );
    await sql('CREATE TABLE t (i serial); INSERT INTO t DEFAULT VALUES');
    const id = await shop.backUp();
    await sql('DELETE FROM t; INSERT INTO open VALUES (3)');
    assert.doesNotMatch(await shop.run(`restore ${id} --yes`), /are not restored/);
    assert.equal(await sql('INSERT INTO t DEFAULT VALUES; TABLE t; TABLE open'), '1\n2\n1\n2');
    await sql('INSERT INTO "Fixed" VALUES (2)', superuser);
    const withRows = await shop.backUp('', 4);
    assert.match(await shop.run(`restore ${withRows} --yes`, 3), /--accept upsun.extensionRows/);
    assert.match(
      await shop.run(`restore ${withRows} --yes --accept upsun.extensionRows`, 4),
      /rows of public.Fixed .* not restored/,
    );
  });

  it('name the rows that row-level security hides, and do not delete them unasked', async () => {
    await start('postgresql');
    await sql(`CREATE TABLE t AS SELECT generate_series(1, 2) AS i; CREATE POLICY one ON t USING (i = 1);
      ALTER TABLE t ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY`);
    const partial = await shop.backUp('', 4);
    assert.match(await shop.run(`restore ${partial} --yes`, 3), /row-level security hides/);
    await shop.run(`restore ${partial} --dry-run --accept upsun.inexact`);
    await sql('CREATE POLICY everything ON t FOR SELECT TO main USING (true)');
    await shop.run(`restore ${await shop.backUp()} --yes`);
    assert.equal(await sql('TABLE t'), '1\n2');
  });

  it('fail alone, as mounts do, but then stop a restore over them', async () => {
    await start('postgresql');
    const { main } = platform;
    await main.shell('echo old > files/note');
    const complete = await shop.backUp();
    await sql(`CREATE TABLE a AS SELECT repeat('x', 20000000); CREATE TABLE t AS SELECT 1 AS i;
      CREATE POLICY tenant ON t USING (i = current_setting('app.tenant')::int);
      ALTER TABLE t ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY`);
    const id = await shop.backUp('', 4);
    assert.match(await shop.run(`show ${id}`), /app.tenant.*export again/);
    assert.match(await shop.run('status shop', 4), /dump\/postgresql\/main/);
    assert.match(await shop.run(`find ${id} old`), /files\/note/);
    assert.match(await shop.run(`cat ${id} mount/app/files/note`), /\bold /);
    assert.match(await shop.run(`ls ${id} dump/postgresql`), /main\.failed/);
    assert.match(await shop.run(`restore ${complete} --yes`, 3), /safety backup is incomplete/);
    await main.shell('echo new > files/note');
    assert.match(await shop.run(`restore ${id} --yes`, 4), /Missing: dump\/postgresql\/main/);
    assert.equal(await main.shell('cat files/note'), 'old');

    await sql('DROP TABLE a, t');
    await main.shell('chmod 0 files');
    assert.match(await shop.run('backup shop --mode export', 4), /Missing: mount\/app\/files\./);
  });

  it('load into MongoDB without the right to bypass validation, and keep a time series that they lack', async () => {
    await start('mongodb');
    await sql('db.command({ updateUser: "main", roles: ["readWrite"] })', superuser);
    await sql(`db.createCollection("series", { timeseries: { timeField: "t" } })
      .then((series) => series.insertOne({ t: new Date() })).then(() => db.collection("carts").insertOne({}))`);
    const id = await shop.backUp('', 4);
    await sql('db.collection("carts").deleteMany({})');
    assert.match(await shop.run(`restore ${id} --yes`, 4), /may not dump \(series\)/);
    const counts =
      'Promise.all(["carts", "series"].map((name) => db.collection(name).countDocuments()))';
    assert.equal(await sql(counts), '[1,1]');
    assert.doesNotMatch(await sql('db.listCollections().toArray()'), /probe/);
  });
});
