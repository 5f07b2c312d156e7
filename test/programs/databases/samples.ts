import { copyFile, cp } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { unpackFromSuite } from '../debianSuite';
import { cacheFolder, ensureCachedFolder, temporaryFolder } from '../folders';
import { MissingPart } from '../missingPart';

const PACKAGES = ['roundcube-core', 'iso-codes'];
const FILES = [
  'roundcube/SQL/postgres.initial.sql',
  'roundcube/SQL/mysql.initial.sql',
  'iso-codes/json/iso_3166-1.json',
  'iso-codes/json/iso_3166-2.json',
];

/** Returns a folder with the schema of Roundcube, and the countries and regions of ISO 3166. */
export async function ensureSamples(): Promise<string> {
  const folder = join(cacheFolder(), 'sample-schemas');
  await ensureCachedFolder(folder, async (draft) => {
    const work = await temporaryFolder('samples');
    const root = await unpackFromSuite('trixie', PACKAGES, work.path).catch((error: unknown) => {
      throw new MissingPart(PACKAGES.join(', '), `They come from Debian: ${String(error)}`);
    });
    for (const file of FILES)
      await copyFile(join(root, 'usr/share', file), join(draft, basename(file)));
    await work.remove();
  });
  return folder;
}

const APPLICATIONS = ['zabbix-server-pgsql', 'zabbix-server-mysql', 'mediawiki'];
const APPLICATION_FILES = [
  'zabbix-server-pgsql',
  'zabbix-server-mysql',
  'mediawiki/maintenance/tables-generated.sql',
  'mediawiki/maintenance/postgres/tables-generated.sql',
];

/** Returns a folder like /usr/share, with the schema and the data of Zabbix, and the schema of MediaWiki. */
export async function ensureApplications(): Promise<string> {
  const folder = join(cacheFolder(), 'application-schemas');
  await ensureCachedFolder(folder, async (draft) => {
    const work = await temporaryFolder('applications');
    const root = await unpackFromSuite('trixie', APPLICATIONS, work.path).catch(
      (error: unknown) => {
        throw new MissingPart(APPLICATIONS.join(', '), `They come from Debian: ${String(error)}`);
      },
    );
    for (const path of APPLICATION_FILES)
      await cp(join(root, 'usr/share', path), join(draft, path), { recursive: true });
    await work.remove();
  });
  return folder;
}
