/** Follows the Dockerfiles of docker-library/postgres, pgvector/pgvector and bitnami/containers. */
import { BASE, PATH } from './base';
import type { Image, Layer } from './layers';

const CLIENTS =
  `psql pg_dump pg_dumpall pg_restore pg_isready pg_basebackup pgbench createdb createuser dropdb dropuser
  reindexdb vacuumdb`.split(/\s+/);
const OTHERS = 'postgres initdb pg_ctl pg_amcheck pg_checksums pg_controldata pg_resetwal'.split(
  ' ',
);

/**
 * conda-forge's libpq looks for the socket in /tmp. Its file is changed to this link, whose name must have the same
 * length, so that clients find the socket of each image without PGHOST.
 */
const SOCKET_LINK = '/Tmp';

/** A value for POSTGRES_INITDB_ARGS. The default segments of 16 MB would be up to half of a small server's backup. */
export const SMALL_LOG = '--wal-segsize=1 --no-sync';

const prefixOf = (major: number): string => `/usr/lib/postgresql/${major}`;

const programs = (major: number): Layer => ({
  conda: { specs: [`postgresql=${major}`], prefix: prefixOf(major) },
  build: `
home=.${prefixOf(major)}
modules=$(cd "$from" && grep -l Pg_magic_func lib/*.so)
take $home ${[...CLIENTS, ...OTHERS].map((name) => `bin/${name}`).join(' ')} $modules
LC_ALL=C sed -i 's|/tmp|${SOCKET_LINK}|g' $home/lib/libpq.so.5
mkdir $home/share
for name in extension timezonesets tsearch_data zoneinfo '*.sql' '*.sample' '*.txt' '*.bki'; do
  cp -a "$from"/share/$name $home/share
done
sed -i "s/^#listen_addresses = 'localhost'/listen_addresses = '*'/" $home/share/postgresql.conf.sample
echo "unix_socket_directories = '/var/run/postgresql'" >> $home/share/postgresql.conf.sample
`,
});

export function postgres(major: number): Image {
  const home = '/var/lib/postgresql';
  const [data, volume] =
    major < 18 ? [`${home}/data`, `${home}/data`] : [`${home}/${major}/docker`, home];
  const start: Layer = {
    scripts: { 'usr/local/bin/docker-entrypoint.sh': 'postgres.sh' },
    build: `
account postgres ${home}
owned 1777 .${home} .${volume}
owned 3777 run/postgresql
ln -s /run/postgresql .${SOCKET_LINK}
mkdir usr/bin
for name in ${CLIENTS.join(' ')}; do ln -s ${prefixOf(major)}/bin/$name usr/bin; done
`,
  };
  return {
    layers: [BASE, programs(major), start],
    config: {
      Entrypoint: ['docker-entrypoint.sh'],
      Cmd: ['postgres'],
      Env: [
        `PATH=${PATH}:${prefixOf(major)}/bin`,
        'LANG=en_US.utf8',
        `PG_MAJOR=${major}`,
        `PGDATA=${data}`,
      ],
      Volumes: { [volume]: {} },
      ExposedPorts: { '5432/tcp': {} },
      StopSignal: 'SIGINT',
    },
  };
}

export function pgvector(major: number): Image {
  const { layers, config } = postgres(major);
  const extension: Layer = {
    conda: { specs: ['pgvector', `postgresql=${major}`], prefix: prefixOf(major) },
    build: `
home=.${prefixOf(major)}
mkdir -p $home/lib $home/share/extension
cp "$from"/lib/vector.so $home/lib
cp "$from"/share/extension/vector* $home/share/extension
`,
  };
  return { layers: [...layers, extension], config };
}

export function bitnamiPostgres(major: number): Image {
  const scripts = '/opt/bitnami/scripts/postgresql';
  const start: Layer = {
    scripts: {
      [`${scripts}/entrypoint.sh`]: 'bitnami.sh',
      [`${scripts}/run.sh`]: 'bitnamiRun.sh',
    },
    build: `
home=opt/bitnami/postgresql
mkdir -p -m 775 $home/conf $home/tmp bitnami/postgresql
ln -s ${prefixOf(major)}/bin $home/bin
ln -s /tmp .${SOCKET_LINK}
`,
  };
  return {
    layers: [BASE, programs(major), start],
    config: {
      User: '1001',
      Entrypoint: [`${scripts}/entrypoint.sh`],
      Cmd: [`${scripts}/run.sh`],
      Env: [
        `PATH=/opt/bitnami/postgresql/bin:${PATH}`,
        'HOME=/',
        'LANG=en_US.UTF-8',
        'BITNAMI_APP_NAME=postgresql',
      ],
      Volumes: {
        '/bitnami/postgresql': {},
        '/docker-entrypoint-initdb.d': {},
        '/docker-entrypoint-preinitdb.d': {},
      },
      ExposedPorts: { '5432/tcp': {} },
    },
  };
}
