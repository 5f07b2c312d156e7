import { randomBytes } from 'node:crypto';
import { chmod, chown, mkdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { appsAndWorkers, SSH_HOST, sshUser } from '../../mocks/upsun/deployments';
import type { App, Deployment, Environment, Mount, ProjectState } from '../../mocks/upsun/model';
import { runtimeVariables, storeVariable, type VariableInput } from '../../mocks/upsun/variables';
import { PATH } from '../databases/base';
import { removeFolder } from '../folders';
import { run, startProcess, type RunningProcess } from '../processes';
import { waitFor } from '../wait';
import { platformScript } from './containerRoot';
import { shellWords, type SshGateway } from './gateway';
import { schemasOf } from './layout';
import { DATABASE_SERVICES, isUpsunDatabase, type UpsunDatabase } from './services';

const WEB_USER = 10000;
const SERVER_USER = 999;
/** The container of all database servers. */
const SERVERS = '_servers';

const encode = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString('base64');
const applicationOf = ({ name }: App): string => name.replace(/--.*/, '');

/** The containers of one environment. They share a network that has no route out. */
export class UpsunEnvironment {
  readonly #password = `password-${randomBytes(8).toString('hex')}`;
  /** All processes of the environment end with this one. */
  readonly #holder = startProcess('unshare', [
    ...['--net', '--pid', '--fork', '--kill-child', 'sh', '-ec'],
    'ip link set lo up; echo ready; sleep infinity & wait',
  ]);
  readonly #servers: RunningProcess[] = [];

  constructor(
    private readonly host: { root: string; folder: string; gateway: SshGateway },
    private readonly state: ProjectState,
    /** The mock's data. After a change of the applications or mounts, call `redeploy`. */
    readonly resource: Environment,
    readonly deployment: Deployment,
  ) {}

  get id(): string {
    return this.resource.id;
  }

  get project(): string {
    return this.resource.project;
  }

  /** `USER@HOST` */
  sshAddress(app = 'app'): string {
    return `${sshUser(this.resource, app)}@${SSH_HOST}`;
  }

  /** MariaDB's is empty, like that of the platform's default endpoint. */
  password(database: UpsunDatabase): string {
    return database === 'mariadb' ? '' : this.#password;
  }

  /** Runs a command as a session does, in /app, and returns its output without the last line break. */
  async shell(command: string, { app = 'app', input = '' } = {}): Promise<string> {
    const [program, ...args] = this.#enter(app);
    return (await run(program, [...args, command], { input })).replace(/\n$/, '');
  }

  /** Runs statements as the application's user. MongoDB takes an expression with its driver's `db`, and returns JSON. */
  sql(
    database: UpsunDatabase,
    input: string,
    { schema = 'main', superuser = false } = {},
  ): Promise<string> {
    const { admin, client } = DATABASE_SERVICES[database];
    const command = superuser ? admin(schema) : client(this.password(database), schema);
    return this.shell(command, { app: SERVERS, input });
  }

  /** Stores a variable, and deploys it. */
  async setVariable(
    input: VariableInput,
    level: 'environment' | 'project' = 'environment',
  ): Promise<void> {
    storeVariable(this.state, level === 'project' ? undefined : this.id, input);
    await this.redeploy();
  }

  /** @param parent the environment whose data is copied */
  async start(parent?: UpsunEnvironment): Promise<void> {
    await waitForOutput(this.#holder, /ready/);
    for (const name of ['data', 'mounts']) await mkdir(this.#at(name), { recursive: true });
    // This link is deleted with the environment, so no login can enter a later process with the same ID.
    await symlink(`/proc/${this.#holder.pid}/ns`, this.#at('namespaces'));
    await this.#writeContainer(SERVERS, SERVER_USER, [this.#at('data'), '/data'], {});
    const databases = Object.keys(this.deployment.services).filter(isUpsunDatabase);
    await Promise.all(databases.map((name) => this.#startDatabase(name, parent)));
    if (parent !== undefined) await run('cp', ['-a', parent.#at('mounts'), this.#at()]);
    await this.redeploy();
  }

  async redeploy(): Promise<void> {
    for (const app of appsAndWorkers(this.deployment)) {
      const mounts: string[] = [];
      for (const [path, mount] of Object.entries(app.mounts)) {
        const source = this.#sourceOf(app, mount);
        await mkdir(source, { recursive: true });
        await chown(source, WEB_USER, WEB_USER);
        await mkdir(this.#at('containers', app.name, 'app', path), { recursive: true });
        mounts.push(source, join('/app', path));
      }
      await this.#writeContainer(app.name, WEB_USER, mounts, this.#variablesOf(app));
      await this.host.gateway.addUser(sshUser(this.resource, app.name), this.#enter(app.name));
    }
  }

  async delete(): Promise<void> {
    await this.#holder.stop('SIGKILL');
    await Promise.all(this.#servers.map(({ end }) => end));
    await removeFolder(this.#at());
  }

  #at(...names: string[]): string {
    return join(this.host.folder, ...names);
  }

  #sourceOf(app: App, { source, source_path, service }: Mount): string {
    return this.#at('mounts', source, service ?? app.name, source_path);
  }

  #enter(container: string): [string, ...string[]] {
    const namespaces = this.#at('namespaces');
    return [
      'nsenter',
      ...[`--net=${namespaces}/net`, `--pid=${namespaces}/pid_for_children`, 'unshare', '--mount'],
      ...['bash', platformScript('container.sh'), this.#at('containers', container)],
    ];
  }

  async #writeContainer(
    name: string,
    user: number,
    mounts: string[],
    variables: Record<string, string>,
  ): Promise<void> {
    const folder = this.#at('containers', name);
    for (const part of ['app', 'tmp']) await mkdir(join(folder, part), { recursive: true });
    await chmod(join(folder, 'tmp'), 0o1777);
    const all = Object.entries({ PATH, HOME: '/app', LANG: 'C.UTF-8', ...variables });
    const sources = mounts.filter((_, at) => at % 2 === 0);
    const deployed = await run('stat', ['-c', '%i %w %n', folder, ...sources]);
    const settings = [
      `deployed=${shellWords([deployed])}`,
      `root=${shellWords([this.host.root])} user=${user}`,
      `mounts=(${shellWords(mounts)})`,
      `variables=(${shellWords(all.map((pair) => pair.join('=')))})`,
    ];
    await writeFile(join(folder, 'settings'), settings.join('\n'));
  }

  /** Variables with the prefix `env:` become variables of the process, and are not in PLATFORM_VARIABLES. */
  #variablesOf(app: App): Record<string, string> {
    const exported: Record<string, string> = {};
    const others: Record<string, unknown> = {};
    for (const { name, value, is_json } of runtimeVariables(
      this.state,
      this.id,
      applicationOf(app),
    )) {
      if (name.startsWith('env:')) exported[name.slice('env:'.length)] = value;
      else others[name] = is_json ? JSON.parse(value) : value;
    }
    const relationships = Object.entries(app.relationships).map(
      ([name, { service, endpoint }]) => [name, [this.#credentials(service, endpoint)]] as const,
    );
    return {
      ...exported,
      USER: 'web',
      PLATFORM_APP_DIR: '/app',
      PLATFORM_APPLICATION: encode(app),
      PLATFORM_APPLICATION_NAME: app.name,
      PLATFORM_BRANCH: this.id,
      PLATFORM_ENVIRONMENT: this.resource.machine_name,
      PLATFORM_PROJECT: this.project,
      PLATFORM_RELATIONSHIPS: encode(Object.fromEntries(relationships)),
      PLATFORM_VARIABLES: encode(others),
    };
  }

  #credentials(service: string, rel: string): object {
    const type = this.deployment.services[service]?.type;
    const common = { service, rel, type, host: `${service}.internal`, ip: '127.0.0.1' };
    if (!isUpsunDatabase(service)) {
      return { ...common, scheme: rel, port: 6379, username: null, password: null, path: null };
    }
    const { scheme, port, endpoint, username: defaultUser } = DATABASE_SERVICES[service];
    // A test creates the user of any other endpoint itself.
    const username = rel === endpoint ? defaultUser : rel;
    const [path] = schemasOf(this.deployment, service);
    const password = this.password(service);
    return { ...common, scheme, port, username, password, path, query: { is_master: true } };
  }

  async #startDatabase(name: UpsunDatabase, parent: UpsunEnvironment | undefined): Promise<void> {
    const { server: command, admin, setUp, dump, load } = DATABASE_SERVICES[name];
    await run('cp', ['-a', join(this.host.root, 'empty', name), this.#at('data')]);
    const [program, ...args] = this.#enter(SERVERS);
    const server = startProcess(program, [...args, command]);
    this.#servers.push(server);
    await waitForOutput(server, /(ready to accept|ready for|Waiting for) connections/);
    const schemas = schemasOf(this.deployment, name);
    await this.shell(admin(), { app: SERVERS, input: setUp(this.password(name), schemas) });
    if (parent === undefined) return;
    for (const schema of schemas) {
      const from = shellWords([...parent.#enter(SERVERS), dump(schema)]);
      const to = shellWords([...this.#enter(SERVERS), load(schema)]);
      await run('bash', ['-o', 'pipefail', '-c', `${from} | ${to}`]);
    }
  }
}

export async function waitForOutput(program: RunningProcess, text: RegExp): Promise<void> {
  await waitFor(text.source, () => text.test(program.output()) || undefined, {
    timeoutMs: 120_000,
    everyMs: 20,
    giveUp: () => (program.ended() ? program.output() : undefined),
  });
}
