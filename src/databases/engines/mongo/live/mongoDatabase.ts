import { text } from 'node:stream/consumers';
import { withoutComments, type ScriptVariables } from '../../../../text/script';
import type { DumpStream, ScriptInput, ServerConnection } from '../../../serverConnection';
import { ScriptOutput } from '../../../scripts';
import common from '../common.script.js';
import read from './read.script.js';
import tools from './tools.sh';

/** The beginning of the names under which a load writes, until all has arrived. */
export const STAGING = 'cluster_backup_load_';

export const programOf = (...files: string[]): string =>
  withoutComments([common, read, ...files].join('\n'), '//');

/** As `known_login` of `mongo.sh`. */
const knownLogins = new WeakMap<ServerConnection, string | undefined>();

/** Calls the functions of `tools.sh` for one database. */
export class MongoDatabase {
  constructor(
    private readonly connection: ServerConnection,
    readonly name: string
  ) {}

  run(calls: string, more: ScriptVariables = {}, input?: ScriptInput): AsyncIterable<Buffer> {
    const variables = {
      database: this.name,
      staging: STAGING,
      program_js: programOf(),
      known_login: knownLogins.get(this.connection),
      ...more,
    };
    return this.connection.run(`${tools}\n${calls}`, variables, input);
  }

  async ask(calls: string, more?: ScriptVariables, input?: DumpStream): Promise<ScriptOutput> {
    return new ScriptOutput(await text(this.run(calls, more, input)));
  }

  /** Asks what the server allows now. Later calls use the same login, without trying it first. */
  async survey(): Promise<ScriptOutput> {
    const said = await this.ask('survey', { known_login: '' });
    knownLogins.set(this.connection, said.first('login'));
    return said;
  }

  /** Is empty for a missing collection. @param collection default: the whole database */
  archive(collection: string | undefined): AsyncIterable<Buffer> {
    return this.run('archive "$collection"', { collection });
  }

  async has(collection: string): Promise<boolean> {
    const said = await this.ask('! has_collection "$collection" || say found yes', { collection });
    return said.first('found') !== undefined;
  }
}

/** Reads what `sayCounts` has printed. */
export function countsIn(said: ScriptOutput): { name: string; rows: number }[] {
  return said
    .rows('count')
    .map(([name = '', rows]) => ({ name: decodeURIComponent(name), rows: Number(rows) }));
}

export const totalRows = (collections: readonly { rows: number }[]): number =>
  collections.reduce((sum, { rows }) => sum + rows, 0);
