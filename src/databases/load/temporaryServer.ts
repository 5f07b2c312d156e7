import { randomUUID } from 'node:crypto';
import { Readable } from 'node:stream';
import type { ServerAnswer } from '../../core/ports';
import { maskSharePasswords } from '../../core/util/redact';
import type { ScriptVariables } from '../../text/script';
import { connectionThrough, type DumpStream, type ServerConnection } from '../serverConnection';
import type { DatabaseType } from '../databaseType';
import { scannedDump } from '../dumpContents';
import { databaseErrors } from '../errors';
import { type Server, type Table, isLog } from '../record';
import { rowsOf, runCommand, ScriptOutput, scriptCommand, type Shell } from '../scripts';
import mysqlLacking from '../engines/mysql/lacking.sh';
import postgresLacking from '../engines/postgres/lacking.sh';
import checkImage from '../scripts/checkImage.sh';
import prepareFolder from '../scripts/prepareFolder.sh';
import { ASK_SCRIPTS, parseAnswer } from '../serverAnswer';
import { databaseTypeOf } from '../engines/types';
import { asError } from '../../core/util/catchErrors';

/** A container with the server's image and no network, in which nothing else runs. */
export interface TemporaryContainer {
  /** Runs commands as this user. Where the container's user is fixed, it may ignore the argument. */
  shellOf(user: string): Shell;
}

const LACKING_SCRIPTS: Readonly<Record<string, string>> = {
  postgres: postgresLacking,
  mysql: mysqlLacking,
  mariadb: mysqlLacking,
};

const NOT_LOADED = 'did not load the dump';
const NOT_UNPACKED = 'did not unpack its stored files';

export function settingVariables({ settings }: Server): Record<string, string> {
  const entries = Object.entries(settings);
  return Object.fromEntries(entries.map(([name, value]) => [`setting_${name}`, value]));
}

/** A database server that only we can reach. Its methods throw `database.*`, and the errors of the shell. */
export class TemporaryServer {
  readonly type: DatabaseType;

  private constructor(
    private readonly shell: Shell,
    private readonly server: Server,
    private readonly paths: { data: string; run: string },
    private readonly signal: AbortSignal,
    /** `UID:GID`, as which its commands run. */
    readonly user: string,
  ) {
    this.type = databaseTypeOf(server);
  }

  /**
   * Prepares the data folder, and starts nothing.
   *
   * @param where.within the folder of the container that has the volume
   * @param where.folder default: the folder that the server had, or that a newer image uses instead
   */
  static async in(
    container: TemporaryContainer,
    server: Server,
    { within, folder }: { within: string; folder?: string },
    signal: AbortSignal,
  ): Promise<TemporaryServer> {
    const { uid, gid } = server;
    const variable = folder === undefined ? server.folderVariable : undefined;
    const variables = { data: folder ?? server.folder, variable, within, uid, gid };
    const command = scriptCommand(databaseTypeOf(server), variables, prepareFolder);
    const { code, output, errors } = await runCommand(container.shellOf('0:0'), command, signal);
    const [user, data] = rowsOf(output)[0] ?? [];
    if (code !== 0 || user === undefined || data === undefined)
      throw databaseErrors.failed({ message: `The data folder can't be prepared. ${errors}` });
    const run = `/tmp/cluster-backup-${randomUUID().slice(0, 8)}`;
    return new TemporaryServer(container.shellOf(user), server, { data, run }, signal, user);
  }

  get owner(): Pick<Server, 'uid' | 'gid'> {
    const [uid = 0, gid = 0] = this.user.split(':').map(Number);
    return { uid, gid };
  }

  get connection(): ServerConnection {
    const commandOf = (script: string, variables: ScriptVariables) =>
      this.#command(`enter\n${script}`, { ...variables, site: 'temporary' });
    return connectionThrough({ type: this.type, shell: this.shell, commandOf }, this.signal);
  }

  /** Fails for a wrong mount. Any empty volume can stand in for the real one. */
  static async checkMount(
    container: TemporaryContainer,
    server: Server,
    within: string,
    signal: AbortSignal,
  ): Promise<void> {
    const trial = await TemporaryServer.in(container, server, { within }, signal);
    await trial.#run("can't be loaded here", `\n${checkImage}`, { within });
  }

  /** Lists what the server had installed, and this image lacks. It changes nothing, and fails for a wrong mount. */
  async checkImage(within: string): Promise<string[]> {
    const calls = ['', LACKING_SCRIPTS[this.type.id] ?? '', checkImage].join('\n');
    const { output } = await this.#run("can't be loaded here", calls, { within });
    return new ScriptOutput(output).all('lacks');
  }

  /**
   * Starts the server on the files in its folder.
   *
   * @param options.isScratch the files are deleted afterwards, so they need not reach the disk
   */
  async start({ isScratch = false } = {}): Promise<void> {
    await this.#run('did not start', 'start', { is_scratch: isScratch ? 'yes' : '' });
  }

  /**
   * Deletes the server's files, starts an empty server, and loads a dump into it.
   *
   * @param isLenient `verbatim` ignores errors too, but never changes the dump to avoid one
   * @param isFinal only `stop` follows, so a dump that is a data file needs no server
   * @returns with `isLenient`, the end of the errors that it has ignored
   */
  async load(
    { chunks, bytes }: DumpStream,
    isLenient: boolean | 'verbatim' = false,
    isFinal = false,
  ): Promise<string> {
    await this.#run('did not start', 'delete_data_files && create');
    const read: { isComplete?: true; failure?: Error } = {};
    const scanned = scannedDump(this.type, chunks, () => (read.isComplete = true));
    // The last chunk waits for the verdict, so that a cut dump never ends like a whole one.
    async function* checked() {
      let held: Buffer | undefined;
      try {
        for await (const chunk of scanned) {
          if (held !== undefined) yield held;
          held = chunk;
        }
      } catch (error) {
        read.failure = asError(error);
        throw error;
      }
      if (held !== undefined) yield held;
    }
    const variables = {
      lenient: isLenient === true ? 'yes' : isLenient || '',
      is_final: isFinal ? 'yes' : '',
    };
    const input = Readable.from(checked(), { objectMode: false });
    const calls = `first_bytes ${bytes} | load`;
    const { errors } = await this.#run(
      isLog(this.server) ? NOT_UNPACKED : NOT_LOADED,
      calls,
      variables,
      input,
    ).catch((error: unknown) => {
      throw read.failure ?? error;
    });
    if (!read.isComplete)
      throw read.failure ?? this.#failure('did not read all of the dump', errors);
    return isLenient ? errors : '';
  }

  /** Call it after the load of a log that `hasUnloggedRows`. */
  async fillUnlogged(): Promise<void> {
    await this.#run('did not fill its unlogged tables', 'fill_unlogged');
  }

  /** Counts the rows of all tables. */
  async tables(): Promise<Omit<Table, 'bytes'>[]> {
    const { output } = await this.#run('did not count its rows', 'tables');
    return rowsOf(output).map(([database = '', name = '', rows]) => ({
      database,
      name,
      rows: Number(rows),
    }));
  }

  /** Asks what a restore asks at its end. Returns undefined for a type without a server. */
  async ask(): Promise<ServerAnswer | undefined> {
    const script = ASK_SCRIPTS[this.type.id];
    if (script === undefined) return undefined;
    const calls = ['enter', this.type.backupScript ?? '', script.functions, 'ask'].join('\n');
    const { output } = await this.#run('did not answer', calls, { questions: script.questions });
    return parseAnswer(new ScriptOutput(output));
  }

  async check(): Promise<void> {
    await this.#run('has found damage', 'check');
  }

  /** @returns what the client has printed */
  async query(text: string, database: string | undefined): Promise<string> {
    return (await this.#run('did not run the query', 'query', { text, database })).output.trim();
  }

  /** Returns the command of the vendor's own client. Run it as `user`. */
  clientCommand(database: string | undefined): string[] {
    return this.#command('client', { database });
  }

  /**
   * Replaces one database with that of another server in the same container.
   *
   * @returns sentences about what did not come back
   */
  async copyFrom(source: TemporaryServer, database: string, target: string): Promise<string[]> {
    const variables = { database, target, source_run: source.paths.run };
    const { output } = await this.#run(`did not load ${database}`, 'copy', variables);
    return new ScriptOutput(output).all('problem');
  }

  /** Dumps a stopped server in the same container. This server's folder must be empty. */
  dumpFilesOf(source: TemporaryServer): AsyncIterable<Buffer> {
    return this.connection.run('dump_files', { source_data: source.paths.data });
  }

  async stop(): Promise<void> {
    await this.#run('did not stop', 'stop');
  }

  #command(calls: string, variables: ScriptVariables): string[] {
    const all = { ...settingVariables(this.server), ...this.paths, ...variables };
    return scriptCommand(this.type, all, `use_run_folder; ${calls}`);
  }

  async #run(failure: string, calls: string, variables = {}, input?: Readable) {
    // A client that asks for something must not wait for an answer.
    const command = this.#command(input ? calls : `exec </dev/null; ${calls}`, variables);
    const result = await runCommand(this.shell, command, this.signal, input);
    if (result.code === 0) return result;
    throw this.#failure(failure, result.errors || `Its exit code was ${result.code}.`);
  }

  #failure(failure: string, errors: string) {
    const said = maskSharePasswords(errors.replace(/\s+/g, ' ')).slice(-600);
    const error = failure === NOT_LOADED ? databaseErrors.loadFailed : databaseErrors.failed;
    return error({ message: `${this.type.title} ${failure}: ${said}` });
  }
}
