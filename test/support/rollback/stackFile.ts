/** The stack `news`: Miniflux with its PostgreSQL, a migration job, a file server and a mailer. */

export const ADMIN = { name: 'admin', password: 'made-up-admin-password' };
const DATABASE_PASSWORD = 'made-up-db-password';
const DATABASE_URL = `postgres://postgres:${DATABASE_PASSWORD}@db/news?sslmode=disable`;
export const PUBLISHED_PORT = 8080;

/** What differs between two deploys of the stack. */
export interface Release {
  /** The tag of Miniflux's image. */
  tag: string;
  /** Further variables, by the service. */
  variables: Partial<Record<'db' | 'web' | 'files' | 'mailer', Record<string, string>>>;
  webReplicas: number;
  /** Part of the name and of the content of the file server's config. */
  configVersion: string;
  /** The same for its secret. */
  secretVersion: string;
  /** SQL that the job runs after Miniflux's own migrations. */
  migration?: string;
  hasMailer: boolean;
  /** A service that deletes rows for as long as it runs. */
  hasSweeper: boolean;
  /** A second file server, on the same volume. */
  hasEdge: boolean;
  publisher: 'files' | 'mailer' | 'edge';
}

export const GOOD_RELEASE: Release = {
  tag: 'stable',
  variables: {},
  webReplicas: 1,
  configVersion: 'good',
  secretVersion: 'good',
  hasMailer: true,
  hasSweeper: false,
  hasEdge: false,
  publisher: 'files',
};

export interface StackFile {
  services: Record<string, object>;
  volumes?: object;
  configs?: object;
  secrets?: object;
}

/** A virtual IP needs IPVS, which not every kernel has. */
const BY_DNS = { endpoint_mode: 'dnsrr' };

const policies = (order: 'start-first' | 'stop-first') => ({
  update_config: { order, failure_action: 'rollback', monitor: '2s' },
  restart_policy: { delay: '1s' },
});

const healthcheck = (...command: string[]) => ({
  test: ['CMD', ...command],
  interval: '10s',
  start_period: '2m',
  start_interval: '500ms',
});

const psql = (statement: string): string =>
  `psql "$$(cat /run/secrets/database_url)" -v ON_ERROR_STOP=1 -qc "${statement}"`;

/** Returns the files that the stack's file names, by their names. */
export function sourceFiles({ configVersion, secretVersion }: Release): Record<string, string> {
  return {
    db_password: DATABASE_PASSWORD,
    database_url: DATABASE_URL,
    page: `The page of release ${configVersion}\n`,
    token: `made-up-token-${secretVersion}`,
  };
}

export function stackFile(release: Release, registry: string): StackFile {
  const { variables, migration } = release;
  const [page, token] = [`page_${release.configVersion}`, `token_${release.secretVersion}`];
  const application = { image: `${registry}/miniflux:${release.tag}`, secrets: ['database_url'] };
  const environment = { DATABASE_URL_FILE: '/run/secrets/database_url' };
  const shell = (name: Release['publisher']) => ({
    image: `${registry}/shell:1`,
    deploy: { replicas: 1, ...policies('start-first') },
    ...(release.publisher === name && { ports: [`${PUBLISHED_PORT}:80`] }),
  });
  const fileServer = {
    command: ['httpd', '-f', '-h', '/www'],
    healthcheck: healthcheck('wget', '-qO-', 'http://127.0.0.1/'),
    volumes: ['uploads:/www/uploads'],
    configs: [{ source: page, target: '/www/index.html' }],
    secrets: [{ source: token, target: 'token' }],
  };

  const db = {
    image: `${registry}/postgres:17`,
    environment: {
      POSTGRES_DB: 'news',
      POSTGRES_PASSWORD_FILE: '/run/secrets/db_password',
      POSTGRES_INITDB_ARGS: '--no-sync',
      ...variables.db,
    },
    secrets: ['db_password'],
    volumes: ['db:/var/lib/postgresql/data'],
    healthcheck: healthcheck('pg_isready', '-h', '127.0.0.1', '-U', 'postgres'),
    deploy: { ...BY_DNS, ...policies('stop-first') },
  };
  const migrate = {
    ...application,
    environment,
    command: ['sh', '-ec', `miniflux -migrate; ${migration === undefined ? '' : psql(migration)}`],
    deploy: {
      ...BY_DNS,
      mode: 'replicated-job',
      restart_policy: { condition: 'on-failure', delay: '1s' },
    },
  };
  const web = {
    ...application,
    environment: {
      ...environment,
      CREATE_ADMIN: '1',
      ADMIN_USERNAME: ADMIN.name,
      ADMIN_PASSWORD: ADMIN.password,
      DISABLE_SCHEDULER_SERVICE: '1',
      ...variables.web,
    },
    healthcheck: healthcheck('miniflux', '-healthcheck', 'auto'),
    deploy: { ...BY_DNS, replicas: release.webReplicas, ...policies('start-first') },
  };
  const files = { ...shell('files'), ...fileServer, environment: { ...variables.files } };
  const mailer = {
    ...shell('mailer'),
    command: ['sleep', '2147483647'],
    environment: { ...variables.mailer },
  };
  const sweep = psql('DELETE FROM entries WHERE id % 2 = 0');
  const sweeper = {
    ...application,
    command: ['sh', '-c', `while :; do ${sweep}; sleep 0.5; done`],
    stop_signal: 'SIGKILL',
    deploy: BY_DNS,
  };

  return {
    services: {
      db,
      migrate,
      web,
      files,
      ...(release.hasMailer && { mailer }),
      ...(release.hasSweeper && { sweeper }),
      ...(release.hasEdge && { edge: { ...shell('edge'), ...fileServer } }),
    },
    volumes: { db: {}, uploads: {} },
    configs: { [page]: { file: './page' } },
    secrets: {
      db_password: { file: './db_password' },
      database_url: { file: './database_url' },
      [token]: { file: './token' },
    },
  };
}

/** A stack of one service with a volume. */
export function otherStackFile(registry: string, edition: string): StackFile {
  const web = {
    image: `${registry}/shell:1`,
    command: ['sleep', '2147483647'],
    labels: { edition },
    volumes: ['pages:/pages'],
    deploy: BY_DNS,
  };
  return { services: { web }, volumes: { pages: {} } };
}
