import { coreErrors } from '../../core/errors';
import type { StoredSource } from '../../core/operations/storedSource';
import type { DatabaseUser, DecryptionSecrets, PrintedTable, RunContext } from '../../core/ports';
import { loadSystem } from '../../systems/catalog';
import type { SourceRef } from '../storage/sourceRef';
import { readSource } from '../reading/readSource';
import {
  databaseSourceOf,
  type RehearsedCluster,
  verifiedReport,
} from '../rehearsal/databaseSource';
import type { Runtime } from './runtime';
import { sendBytes, type WriteBytes } from './sendBytes';

interface BackupParams {
  source: SourceRef;
  decryption: DecryptionSecrets;
}

type StartParams = BackupParams & { cluster: RehearsedCluster };

function cannotStartError({ cluster }: StartParams, stored: StoredSource) {
  return coreErrors.unsupported({
    message: `The cluster "${cluster.name}" can't start a database from ${stored.name}.`,
    next: 'Select a backup that has the dump of a database, and a cluster of the same type.',
  });
}

/** Returns the tables of each server. It reads the backup's file to its end. */
export function backupTables({ source, decryption }: BackupParams, context: RunContext) {
  return readSource(source, context, async (stored) => {
    const { databases, tables } = await verifiedReport(stored, decryption, context);
    return { databases, tables };
  });
}

/** Operations that look into the databases of a backup. */
export function createDatabaseOperations({ options }: Runtime) {
  async function prepare(stored: StoredSource, params: StartParams, context: RunContext) {
    const definition = await loadSystem(params.cluster.system);
    const databases = await definition?.loadDatabases?.();
    const report = databases && (await verifiedReport(stored, params.decryption, context));
    if (databases === undefined || report?.format !== definition?.format?.id || !report)
      throw cannotStartError(params, stored);
    return { databases, from: await databaseSourceOf(stored, report, params, options, context) };
  }

  return {
    backupTables,

    /**
     * Starts a temporary database from a backup, runs its client, and removes it.
     *
     * @throws `database.*`, `core.unsupported`, and the errors of `inspect`
     */
    async openDatabase(params: StartParams & DatabaseUser, context: RunContext) {
      let hasBegun = false;
      const read = () => {
        hasBegun = true;
        return params.read();
      };
      const open = async (stored: StoredSource) => {
        const { databases, from } = await prepare(stored, params, context);
        await databases.open(from, { ...params, read }, context);
      };
      return readSource(params.source, context, open, { hasOutput: () => hasBegun });
    },

    /**
     * Sends one table as a file for other programs. The bytes are complete only if this resolves.
     *
     * @throws `contents.notThere`, and the errors of `openDatabase`
     */
    async saveTable(
      params: StartParams & Omit<PrintedTable, 'write'> & { to: WriteBytes },
      context: RunContext,
    ) {
      const { path, format } = params;
      let hasBegun = false;
      const to: WriteBytes = (bytes) => {
        hasBegun = true;
        return params.to(bytes);
      };
      const save = (stored: StoredSource) =>
        sendBytes(to, context, async (write) => {
          const { databases, from } = await prepare(stored, params, context);
          if (!databases.printTable) throw cannotStartError(params, stored);
          await databases.printTable(from, { path, format, write }, context);
        });
      return readSource(params.source, context, save, { hasOutput: () => hasBegun });
    },
  };
}
