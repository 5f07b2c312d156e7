import { mkdir, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { importDatabases } from './databaseImage';
import { unpackFromSuite } from '../debianSuite';
import type { RunningEngine } from './engine';
import { cacheFolder, ensureCachedFolder, removeFolder } from '../folders';
import { type Log, noLog } from '../log';
import { MissingPart } from '../missingPart';

/** Additions to the database image: Redis with its libraries, and MariaDB's dump program. */
const packages = [
  'redis-server',
  'redis-tools',
  'libjemalloc2',
  'liblzf1',
  'libatomic1',
  'mariadb-client',
];

/**
 * Start scripts that imitate the vendors' images: the same folders, sockets and variables, and a PostgreSQL password
 * that applies only over the network (docker-entrypoint.sh in docker-library/postgres and MariaDB/mariadb-docker).
 */
const START_SCRIPTS = {
  'postgres:17': `
data=/var/lib/postgresql/data
as='setpriv --reuid=postgres --regid=postgres --clear-groups'
mkdir -p $data /var/run/postgresql
chown postgres:postgres $data /var/run/postgresql
chmod 700 $data
test -e $data/PG_VERSION || {
  install -o postgres -m 400 "$POSTGRES_PASSWORD_FILE" /tmp/password
  $as initdb -D $data --auth-host=scram-sha-256 --auth-local=trust --pwfile=/tmp/password --locale=C -E UTF8
  rm /tmp/password
}
exec $as postgres -D $data -k /var/run/postgresql
`,
  'mariadb:11': `
data=/var/lib/mysql
small='--innodb-log-file-size=8M --innodb-buffer-pool-size=32M'
mkdir -p $data /run/mysqld
chown mysql:mysql $data /run/mysqld
test -e $data/made || {
  mariadb-install-db --no-defaults --user=mysql --datadir=$data --skip-name-resolve --skip-test-db \\
    --auth-root-authentication-method=normal $small
  echo "ALTER USER root@localhost IDENTIFIED BY '$(cat "$MARIADB_ROOT_PASSWORD_FILE")';" > /run/mysqld/first.sql
  chown mysql /run/mysqld/first.sql
  touch $data/made
  set -- --init-file=/run/mysqld/first.sql
}
exec mariadbd --no-defaults --user=mysql --datadir=$data --socket=/run/mysqld/mysqld.sock $small "$@"
`,
  'redis:8': `
cd /data
exec redis-server --protected-mode no
`,
};

/** Builds images named like the vendors' (`postgres:17`, `mariadb:11` and `redis:8`) from Debian's packages. */
export async function importVendorImages(engine: RunningEngine, log: Log = noLog): Promise<void> {
  await importDatabases(engine, 'databases:1', log);
  const tools = await downloadDatabaseTools(log);
  const scripts = join(engine.folder, 'start');
  await mkdir(scripts);
  const container = (await engine.docker('create', 'databases:1', 'true')).trim();
  await engine.docker('cp', `${tools}/.`, `${container}:/usr`);
  for (const [image, script] of Object.entries(START_SCRIPTS)) {
    await writeFile(join(scripts, image.replace(/:.*/, '')), script);
  }
  await engine.docker('cp', scripts, `${container}:/usr/start`);
  const path = '/usr/sbin:/usr/bin:/sbin:/bin:/usr/lib/postgresql/15/bin';
  for (const image of Object.keys(START_SCRIPTS)) {
    const command = JSON.stringify(['sh', '-e', `/usr/start/${image.replace(/:.*/, '')}`]);
    await engine.docker(
      'commit',
      '--change',
      `ENV PATH=${path}`,
      '--change',
      `CMD ${command}`,
      container,
      image,
    );
  }
  await engine.docker('rm', container);
}

async function downloadDatabaseTools(log: Log): Promise<string> {
  try {
    return await ensureCachedFolder(join(cacheFolder(), 'database-tools'), async (made) => {
      log("Fetching Debian's Redis");
      const work = join(made, 'apt');
      const root = await unpackFromSuite('bookworm', packages, work);
      for (const name of ['bin', 'lib']) await rename(join(root, 'usr', name), join(made, name));
      await removeFolder(work);
    });
  } catch (error) {
    throw new MissingPart('redis', `Debian's could not be had: ${String(error)}`);
  }
}
