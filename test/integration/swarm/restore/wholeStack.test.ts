import assert from 'node:assert/strict';
import { copyFile, mkdir, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { importDatabases } from '../../../programs/docker/databaseImage';
import { ensureCompose } from '../../../programs/docker/compose';
import { type RunningEngine, startEngine } from '../../../programs/docker/engine';
import { type RunningRegistry, startRegistry } from '../../../programs/docker/registry';
import { temporaryFolder } from '../../../programs/folders';
import { noLog } from '../../../programs/log';
import { run } from '../../../programs/processes';
import { waitFor } from '../../../programs/wait';
import { ExposureWatch, findFilesContaining, encodingsOf } from '../../../support/exposure';
import { outputSchemas } from '../../cli/support/outputSchemas';
import { CliWorkspace } from '../../cli/support/cliWorkspace';

const PASSPHRASE = 'correct-horse-71c2';
/** By the names of their files. */
const SECRETS = {
  'db_password.txt': 'hush-db-4b1f90',
  'web_key.txt': 'hush-key-"8d2e"\nsecond line\n',
  'api_token.txt': 'hush-token-c06a5',
};
/** Texts that must not appear anywhere. Only the start of each value, as its end may be escaped in several ways. */
const HIDDEN = [PASSPHRASE, 'hush-db-4b1f90', 'hush-key-', 'hush-token-c06a5'];

/** A PostgreSQL whose password comes from a secret; it starts only with its config and its secret. */
const START_DATABASE = `
PATH=$PATH:/usr/lib/postgresql/15/bin
as='setpriv --reuid=postgres --regid=postgres --clear-groups'
mkdir -p /run/db && chown postgres:postgres /run/db /data && chmod 700 /data
test -e /data/PG_VERSION || {
  install -o postgres -m 400 /run/secrets/db_password /run/db/password
  $as initdb -D /data -A scram-sha-256 --pwfile=/run/db/password --locale=C -E UTF8
  rm /run/db/password
}
exec $as postgres -D /data -k /run/db -c listen_addresses=
`;
const PAGE = 'Welcome to the shop.\n';

/** The same file for a swarm and for Compose. */
const composeFile = (registry: string) => `
services:
  db:
    image: ${registry}/database:1
    command: sh -e /etc/start.sh
    stop_grace_period: 5s
    configs: [{ source: start, target: /etc/start.sh }]
    secrets: [db_password]
    volumes: ['rows:/data']
  web:
    image: ${registry}/web:1
    command: httpd -f -p 8080 -h /www
    stop_grace_period: 1s
    configs: [{ source: page, target: /www/index.html }]
    secrets: [web_key, api_token]
volumes:
  rows: {}
configs:
  start: { file: ./start.sh }
  page: { file: ./index.html }
secrets:
  db_password: { file: ./db_password.txt }
  web_key: { file: ./web_key.txt }
  api_token: { file: ./api_token.txt }
`;

describe('A complete stack, from one encrypted file and a registry @repeatable', function () {
  this.timeout(300_000);
  let registry: RunningRegistry | undefined;
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  /** The engine on which the images were made. */
  let first: RunningEngine;
  let running: RunningEngine[] = [];

  const start = async (hostname: string) => {
    const engine = await startEngine({ hostname, args: registry?.trusted ?? [] });
    running.push(engine);
    return engine;
  };
  /** Deletes an engine with all its data. */
  const remove = async (engine: RunningEngine) => {
    running = running.filter((one) => one !== engine);
    await engine.stop();
  };

  before(async () => {
    folder = await temporaryFolder('whole-stack');
    registry = await startRegistry();
    first = await start('first');
    const database = `${registry.address}/database:1`;
    const web = `${registry.address}/web:1`;
    await Promise.all([importDatabases(first, database), first.importBusybox(web)]);
    await Promise.all([first.docker('push', database), first.docker('push', web)]);
  });
  after(async () => {
    await Promise.all(running.map((engine) => engine.stop()));
    await registry?.stop();
    await folder.remove();
  });

  /** Writes the project's files, as its owner has them. */
  const writeProject = async (name: string): Promise<string> => {
    const project = join(folder.path, name);
    await mkdir(project);
    const files = { ...SECRETS, 'start.sh': START_DATABASE, 'index.html': PAGE };
    for (const [file, text] of Object.entries(files)) await writeFile(join(project, file), text);
    await writeFile(join(project, 'compose.yaml'), composeFile(registry?.address ?? ''));
    return project;
  };

  const inContainer = async (engine: RunningEngine, service: string, command: string) => {
    const filter = `name=^shop[_-]${service}[.-]1`;
    const id = (await engine.docker('ps', '-q', '--filter', filter)).trim();
    assert.notEqual(id, '', `${service} runs`);
    return engine.docker('exec', id, 'sh', '-c', command);
  };
  const sql = (engine: RunningEngine, statement: string) =>
    waitFor(
      'the database',
      () =>
        inContainer(
          engine,
          'db',
          `PGPASSWORD="$(cat /run/secrets/db_password)" psql -h /run/db -U postgres -XAtqc "${statement}"`,
        ),
      { timeoutMs: 60_000 },
    );
  const fill = (engine: RunningEngine) =>
    sql(engine, 'CREATE TABLE orders AS SELECT n FROM generate_series(1, 5000) n');

  /** Checks that everything runs with its original rows, configs and secrets. */
  const checkShop = async (engine: RunningEngine) => {
    assert.equal(await sql(engine, 'SELECT count(*), sum(n) FROM orders'), '5000|12502500\n');
    assert.equal(await inContainer(engine, 'web', 'wget -qO- http://127.0.0.1:8080/'), PAGE);
    const read = 'cat /run/secrets/web_key /run/secrets/api_token';
    const values = SECRETS['web_key.txt'] + SECRETS['api_token.txt'];
    assert.equal(await inContainer(engine, 'web', read), values);
  };

  /** Backs up an engine, deletes it, and restores the only file of the backup on an empty one. */
  const moveToEmptyEngine = async (
    name: string,
    source: RunningEngine,
    project: string,
    options: (target: RunningEngine) => string[],
  ): Promise<RunningEngine> => {
    const work = join(folder.path, `${name}-work`);
    const temporary = join(work, 'tmp');
    await mkdir(temporary, { recursive: true });
    const watch = new ExposureWatch(HIDDEN, work, join(folder.path, `${name}-kept`), [
      'backup',
      'restore',
    ]);
    const env = { TMPDIR: temporary, CLUSTER_BACKUP_SECRET_BACKUPS: PASSPHRASE };
    const at = new CliWorkspace(join(work, 'before'), env);
    at.usesProcesses = true;
    await at.configure({
      prod: {
        system: 'swarm',
        host: source.host,
        encryption: { passphrase: { secret: 'backups' } },
      },
    });
    const create = ['backup', 'prod', '--part', 'secrets', '--mode', 'consistent', '--json'];
    const made = await at.run(create);
    assert.equal(made.code, 0, made.err + made.out);
    const { path } = outputSchemas.create.parse(JSON.parse(made.out)).backup;
    const logs = [made.out, made.err, source.output()];

    await remove(source);
    assert.equal(
      (await findFilesContaining(HIDDEN, project)).length,
      3,
      'the search finds the values',
    );
    for (const file of [...Object.keys(SECRETS), 'start.sh', 'index.html']) {
      await rm(join(project, file));
    }
    const target = await start('empty');
    const other = new CliWorkspace(join(work, 'after'), env);
    other.usesProcesses = true;
    await other.configure({ next: { system: 'swarm', host: target.host } });
    const file = join(other.folder, basename(path));
    await copyFile(path, file);
    const restored = await other.run([
      'restore',
      file,
      '--to',
      'next',
      '--passphrase-env',
      'CLUSTER_BACKUP_SECRET_BACKUPS',
      ...options(target),
      '--yes',
    ]);
    assert.equal(restored.code, 0, restored.err + restored.out);
    logs.push(restored.out, restored.err, target.output());

    assert.deepEqual(await watch.stop(), [], 'no file has a value');
    assert.deepEqual([...watch.inArguments], [], 'no program has a value in its arguments');
    assert.deepEqual([...watch.seen].sort(), ['backup', 'restore']);
    for (const form of encodingsOf(HIDDEN))
      assert.ok(!logs.join('\n').includes(form), 'no log has it');
    return target;
  };

  it('runs again on an empty engine with its database rows, without asking for a secret', async () => {
    const source = first;
    await source.docker('swarm', 'init', '--advertise-addr', source.address);
    const project = await writeProject('stack');
    const file = join(project, 'compose.yaml');
    await source.docker('stack', 'deploy', '--detach=true', '-c', file, 'shop');
    await fill(source);
    await checkShop(source);
    const target = await moveToEmptyEngine('swarm', source, project, ({ address }) => [
      '--init-swarm',
      address,
    ]);
    await checkShop(target);
    const replicas = await target.docker('service', 'ls', '--format', '{{.Name}} {{.Replicas}}');
    assert.deepEqual(replicas.trim().split('\n').sort(), ['shop_db 1/1', 'shop_web 1/1']);
    await remove(target);
  });

  it('also runs again as a Compose project without a swarm, and Compose changes nothing', async () => {
    const program = await ensureCompose(noLog);
    const source = await start('second');
    const project = await writeProject('shop');
    const up = (engine: RunningEngine) =>
      run(program, ['up', '-d'], {
        cwd: project,
        env: { PATH: process.env['PATH'], HOME: engine.folder, DOCKER_HOST: engine.host },
      });
    await up(source);
    await fill(source);
    await checkShop(source);
    const target = await moveToEmptyEngine('compose', source, project, () => []);
    await checkShop(target);
    const list = () => target.docker('ps', '-a', '--no-trunc', '--format', '{{.ID}} {{.State}}');
    const before = await list();
    assert.match(before, /^\S+ running\n\S+ running\n$/);
    await up(target);
    assert.equal(await list(), before);
  });
});
