/* Each table of a database that others have designed is damaged and restored, and the vendor's dump must be as before. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { ensureApplications, ensureSamples } from '../../../../programs/databases/samples';
import { testsAllCrashes } from '../../../../support/crash/points';
import { requestOf, requestWithRelated, restore, save, type Site } from './site';

interface Application {
  name: string;
  read(isPostgres: boolean): Promise<string>;
  /** The tables that are tried, unless all are. */
  sample: string[];
}

async function readAll(folder: string, ...files: string[]): Promise<string> {
  const contents = files.map(async (file) => {
    const bytes = await readFile(join(folder, file));
    return (file.endsWith('.gz') ? gunzipSync(bytes) : bytes).toString();
  });
  return (await Promise.all(contents)).join('\n');
}

const APPLICATIONS: Application[] = [
  {
    name: 'Zabbix',
    read: async (isPostgres) =>
      readAll(
        join(await ensureApplications(), `zabbix-server-${isPostgres ? 'pgsql' : 'mysql'}`),
        'schema.sql.gz',
        'images.sql.gz',
        'data.sql.gz',
      ),
    sample: ['items', 'media_type'],
  },
  {
    name: 'MediaWiki',
    read: async (isPostgres) =>
      readAll(
        join(await ensureApplications(), 'mediawiki/maintenance', isPostgres ? 'postgres' : ''),
        'tables-generated.sql',
      ),
    sample: ['page'],
  },
  {
    name: 'Roundcube',
    read: async (isPostgres) =>
      readAll(await ensureSamples(), `${isPostgres ? 'postgres' : 'mysql'}.initial.sql`),
    sample: ['users', 'system'],
  },
];

export function realSchemaTrials(site: Site): void {
  const isPostgres = site.type === 'postgres';
  const quoted = (table: string) => (isPostgres ? `"${table}"` : `\`${table}\``);
  const listTables = async () => {
    const schema = isPostgres ? 'public' : 'shop';
    const query = `SELECT table_name FROM information_schema.tables WHERE table_schema = '${schema}' ORDER BY 1`;
    return (await site.sql(query)).split('\n');
  };

  /** Returns false if a foreign key forbids it, or the table is empty. */
  async function deleteRows(table: string): Promise<boolean> {
    const deletion = isPostgres
      ? `DELETE FROM ${quoted(table)} WHERE ctid IN (SELECT ctid FROM ${quoted(table)} LIMIT 20) RETURNING 1`
      : `DELETE FROM ${quoted(table)} LIMIT 20; SELECT 1 FROM DUAL WHERE ROW_COUNT() > 0`;
    try {
      return (await site.sql(deletion)) !== '';
    } catch (error) {
      assert.match(String(error), /foreign key constraint/);
      return false;
    }
  }

  async function damageAndRestore(table: string): Promise<void> {
    if (await deleteRows(table)) {
      await restore(site, await requestWithRelated(site, table, 'replace'));
      return;
    }
    const extract = await save(site, [table]);
    const unchecked = isPostgres ? '' : 'SET foreign_key_checks = 0;';
    await site.sql(`${unchecked} DROP TABLE ${quoted(table)} CASCADE`);
    await restore(site, requestOf(extract));
  }

  for (const application of APPLICATIONS) {
    it(`brings the tables of ${application.name} back exactly`, async function () {
      if (testsAllCrashes()) this.timeout(0);
      const statements = await application.read(isPostgres);
      for (const database of ['saved', 'shop']) await site.create(database, statements);
      // Zabbix has triggers that record each deletion, which is no part of the damaged tables.
      const state = async () => {
        if (application.name === 'Zabbix')
          await site.sql(`TRUNCATE changelog ${isPostgres ? 'RESTART IDENTITY' : ''}`);
        return site.dump();
      };
      const before = new Set(await state());
      for (const table of testsAllCrashes() ? await listTables() : application.sample) {
        await damageAndRestore(table);
        const after = await state();
        assert.deepEqual(after.filter((line) => !before.has(line)).slice(0, 5), [], table);
        assert.equal(new Set(after).size, before.size, table);
      }
    });
  }
}
