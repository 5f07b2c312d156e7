import assert from 'node:assert/strict';
import { loadDatabaseImages, type DatabaseImage } from '../../programs/databases/images';
import { startEngine, type RunningEngine } from '../../programs/docker/engine';
import { startUpsunPlatform, type UpsunPlatform } from '../../programs/upsun/platform';
import type { UpsunDatabase } from '../../programs/upsun/services';
import { printedBlock } from '../../support/printedCommands';
import { runPrinted } from '../cli/support/docsCommands';
import { exportWorkspace, type ExportWorkspace } from './exportWorkspace';

/** Each stand-in, and the official image of the service's version. */
const IMAGES: Record<UpsunDatabase, [DatabaseImage, string]> = {
  postgresql: ['postgres:17', 'postgres:17'],
  mariadb: ['mariadb:11', 'mariadb:11.8'],
  mysql: ['mysql:8', 'mysql:8.4'],
  mongodb: ['mongo:8', 'mongo:8.0'],
};
const CUSTOMERS = `CREATE TABLE customers (id int PRIMARY KEY, name varchar(20)); CREATE INDEX by_name ON customers (name);
  INSERT INTO customers VALUES (1, 'Ada'), (2, 'Grace'); CREATE TABLE orders (id int PRIMARY KEY);`;

/** A project with one export, and a Docker engine. Its hooks belong to the current suite. */
export class ExportedShop {
  platform!: UpsunPlatform;
  engine!: RunningEngine;
  shop!: ExportWorkspace;
  id = '';
  readonly dump: string;
  readonly path: string;

  constructor(
    readonly database: UpsunDatabase,
    fill: (platform: UpsunPlatform) => Promise<unknown>,
  ) {
    this.dump = `dump/${database}/main`;
    this.path = `${this.dump}/customers`;
    before(async () => {
      this.engine = await startEngine();
      const [standIn, official] = IMAGES[database];
      await loadDatabaseImages(this.engine, standIn);
      await this.engine.docker('tag', standIn, official);
      this.platform = await startUpsunPlatform({ databases: [database], apps: { app: {} } });
      const fields = { docker: { host: this.engine.host } };
      this.shop = await exportWorkspace(this.platform, { fields });
      await fill(this.platform);
      this.id = await this.shop.backUp();
    });
    after(async () => {
      const containers = await this.engine.docker('ps', '--all', '--quiet');
      await this.engine.stop();
      await this.platform.stop();
      await this.shop.remove();
      assert.equal(containers.trim(), '');
      assert.deepEqual(this.platform.mock.violations, []);
    });
  }

  sql(input: string, environment = 'main'): Promise<string> {
    return this.platform.environment(environment).sql(this.database, input);
  }

  restore(options = '', expected = 0): Promise<string> {
    return this.shop.run(
      `restore ${this.id} --only ${this.path} --yes ${options}`.trim(),
      expected,
    );
  }

  /** Restores the safety backup that a restore has named last. */
  goBack(output: string): Promise<string> {
    const [, id] = /.*cluster-backup restore (\w+)/.exec(output) ?? assert.fail(output);
    return this.shop.run(`restore ${id} --go-back --yes`);
  }
}

/** Adds the tests that all SQL services share. */
export function testSqlTables(
  database: UpsunDatabase,
  addObjects: (platform: UpsunPlatform) => Promise<unknown>,
  definitionQuery: string,
): ExportedShop {
  const at = new ExportedShop(database, async (platform) => {
    await platform.main.sql(database, CUSTOMERS);
    await addObjects(platform);
  });
  const names = async (environment = 'main', table = 'customers') =>
    (await at.sql(`SELECT name FROM ${table} ORDER BY id`, environment)).replaceAll('\n', ' ');

  it('is listed and printed', async () => {
    assert.match(await at.shop.run(`ls ${at.id} ${at.dump}/`), /customers/);
    assert.match(await at.shop.run(`cat ${at.id} ${at.path}`), /Grace/);
  });

  it('comes back after a drop, and newer rows of other tables stay', async () => {
    const definition = await at.sql(definitionQuery);
    await at.sql('DROP TABLE customers; INSERT INTO orders VALUES (7)');
    assert.match(await at.restore(), /The export of main is restored into main/);
    assert.equal(await names(), 'Ada Grace');
    assert.equal(await at.sql(definitionQuery), definition);
    assert.equal(await at.sql('SELECT id FROM orders'), '7');
  });

  it('gets its missing rows, or a copy', async () => {
    await at.sql("DELETE FROM customers WHERE id = 1; UPDATE customers SET name = 'Edith'");
    await at.restore('--conflict add');
    await at.restore(`--rename ${at.path}=earlier`);
    assert.equal(await names(), 'Ada Edith');
    assert.equal(await names('main', 'earlier'), 'Ada Grace');
  });

  it('is replaced in another environment, and going back changes only that', async () => {
    await at.platform.addEnvironment('staging');
    await at.sql(`${CUSTOMERS} UPDATE customers SET name = 'Test'`, 'staging');
    await at.sql("UPDATE customers SET name = 'Real'");
    const command = printedBlock('docs/upsun.md', 'Restore a table', {
      'dump/db/': `dump/${database}/`,
    });
    const output = await runPrinted(at.shop.cli, [`${command.trim()} --conflict replace`]);
    assert.equal(await names('staging'), 'Ada Grace');
    await at.goBack(output);
    assert.equal(await names('staging'), 'Test Test');
    assert.equal(await names(), 'Real Real');
  });

  it('goes into a database with another name only if that is selected', async () => {
    const layout = { databases: [database], schemas: ['store'], apps: { app: {} } };
    const next = await at.platform.addEnvironment('next', layout);
    assert.match(await at.restore('--answer target=next', 3), /store@next/);
    await at.restore(`--into ${database}/store@next`);
    assert.equal(
      await next.sql(database, 'SELECT count(*) FROM customers', { schema: 'store' }),
      '2',
    );
  });
  return at;
}
