import * as z from 'zod';
import { dumpWalker } from '../../archives/tar/fileWalker';
import { walkerOfChecker } from '../../core/contents/checkedWalk';
import { SOME_TABLES_VERSION } from '../../core/model/formatVersions';
import type { DumpTables, TablesByServer } from '../../core/model/snapshot';
import { databasePath, tablePath, type DumpShape } from '../../core/model/tablePaths';
import type {
  CoverageRule,
  SnapshotChecker,
  SnapshotFormat,
  SnapshotReport,
  WalkAlong,
} from '../../core/ports';
import { defined } from '../../core/util/defined';
import { HEAD_MEMBER, TABLES_KIND } from './formatInfo';
import { headSchema, NO_COVERAGE, savedServers, type SavedExtract } from './layout';
import { TablesReader } from './reader';

export const tablesFormat: SnapshotFormat = {
  ...TABLES_KIND,
  checker: () => new TablesChecker(),
  walker: (visitor) => walkerOfChecker(new TablesChecker(), visitor),
};

/** The pieces are no objects of the cluster, so only their tables are compared. */
const PIECES: CoverageRule = {
  prefix: 'saved/',
  depth: 0,
  isCovered: true,
  server: { part: 'files', hasDump: false },
};

const factsSchema = z.object({
  checksum: z.string(),
  /** Of the tables and databases that can be restored. */
  paths: z.array(z.string()),
  answers: z.string().transform((json) => headSchema.shape.answers.parse(JSON.parse(json))),
});

export const savedFactsOf = ({ facts }: SnapshotReport) => factsSchema.parse(facts);

class TablesChecker implements SnapshotChecker {
  readonly #reader = new TablesReader();
  #contentBytes = 0;

  /** Each piece is a file, so that a search finds its rows. */
  readonly walkAlong: WalkAlong = (visitor, step) => {
    let file: ReturnType<typeof dumpWalker> | undefined;
    this.#reader.onMember = (bytes, { path, isLast }, position) =>
      step(() => {
        file ??= dumpWalker(visitor, path);
        file.push(bytes, 0, position);
        if (!isLast) return;
        file.finish();
        file = undefined;
      });
    return () => {
      const { head = {} } = this.#reader;
      visitor.raw?.({ path: HEAD_MEMBER, value: Buffer.from(JSON.stringify(head)) });
      return { coverage: [PIECES, ...NO_COVERAGE] };
    };
  };

  push(chunk: Uint8Array): Promise<void> {
    this.#contentBytes += chunk.length;
    return new Promise((resolve) => {
      this.#reader.push(chunk);
      resolve();
    });
  }

  finish(): Promise<SnapshotReport> {
    return new Promise((resolve) => {
      this.#reader.finish();
      resolve(this.partial());
    });
  }

  partial(): SnapshotReport {
    const { head, checksum, unpackedBytes: totalSize } = this.#reader;
    const { extracts = [], answers = {} } = head ?? {};
    return {
      format: TABLES_KIND.id,
      manifestVersion: SOME_TABLES_VERSION,
      identity: defined({ time: head?.created, formatVersion: head?.version, size: totalSize }),
      leftOut: { scope: { only: savedServers(extracts) } },
      ...tablesOf(extracts),
      totalSize,
      counts: {},
      facts: { checksum, paths: extracts.flatMap(pathsOf), answers: JSON.stringify(answers) },
      contentBytes: this.#contentBytes,
    };
  }

  destroy(): void {
    // It has only memory.
  }
}

function shapeOf({ type, database }: SavedExtract['server']): DumpShape {
  return database === undefined ? {} : { single: { type, database } };
}

function pathsOf({ server, database, selected }: SavedExtract): string[] {
  if (selected === undefined) return [databasePath(server.id, database)];
  return selected.map((name) => tablePath(server.id, { database, name }, shapeOf(server)));
}

function tablesOf(extracts: readonly SavedExtract[]): Pick<SnapshotReport, 'databases' | 'tables'> {
  const databases: Record<string, DumpTables> = {};
  const servers: TablesByServer = {};
  for (const { server, database, tables, pieces } of extracts) {
    const dump = (databases[server.id] ??= { databases: [], tables: [] });
    if (!dump.databases.includes(database)) dump.databases.push(database);
    // Only the engine can tell which bytes belong to a table, so they are divided by rows.
    const allBytes = pieces.reduce((sum, { bytes }) => sum + bytes, 0);
    const allRows = tables.reduce((sum, { rows }) => sum + rows, 0);
    for (const { name, rows } of tables)
      dump.tables.push({
        database,
        name,
        rows,
        bytes: Math.round((allBytes * rows) / (allRows || 1)),
      });
    servers[server.id] = {
      ...shapeOf(server),
      place: server.place,
      tables: dump.tables,
      isSelection: true,
    };
  }
  return { databases, tables: servers };
}
