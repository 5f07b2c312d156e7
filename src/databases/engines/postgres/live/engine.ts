import type { ServerConnection } from '../../../serverConnection';
import type { LiveEngine, LoadRequest } from '../../../liveEngine';
import { Client } from './client';
import { findRelated } from './findRelated';
import { examineTables, loadTables } from './loadTables';
import { extractTables, printTable } from './savedTables';
import { somePostgresFiles } from './someFiles';
import { examineDatabase, extractDatabase, loadDatabase } from './wholeDatabase';

const clientFor = (to: ServerConnection, { database, lockSeconds }: LoadRequest) =>
  new Client(to, database, lockSeconds);

export const postgresEngine: LiveEngine = {
  extract(from, { database, tables }, store) {
    const client = new Client(from, database);
    return tables ? extractTables(client, tables, store) : extractDatabase(client, store);
  },
  findRelated,
  someFiles: somePostgresFiles,
  async examine(to, request) {
    if (request.extract.tables) return examineTables(clientFor(to, request), request);
    return [await examineDatabase(to, request)];
  },
  async load(to, request) {
    if (request.extract.tables) return loadTables(clientFor(to, request), request);
    return [await loadDatabase(to, request)];
  },
  print: (from, { database, name }, format) => printTable(new Client(from, database), name, format),
};
