import { createOperations } from '../../../src/runtime/operations';
import { withClusterDependencies } from '../../../src/runtime/cluster/createClusterDependencies';
import { backupFolderOptions } from '../../../src/runtime/storage/backupFolderOptions';
import { backUp } from '../../../src/core/operations/backup/backup';
import { planRestore } from '../../../src/core/operations/restore/planRestore';
import { restore } from '../../../src/core/operations/restore/restore';
import type { RunContext, ClusterDependencies } from '../../../src/core/ports';
import { openBackupFolder } from '../../../src/backupFolder/backupFolder';
import { clusterAt } from '../../integration/operations/support';

// Runs one operation and kills itself before its Nth step. Arguments: folder, address, operation, N. A step is any call
// of the backup folder, its writer or the cluster, or any progress report of an import.

const [, , folder = '', address = '', operation = '', limit = '0'] = process.argv;
let stepsLeft = Number(limit);

function step(): void {
  if (--stepsLeft === 0) process.kill(process.pid, 'SIGKILL');
}

/** Counts every method call as a step, also on the writers and locks that are returned. */
function countCalls<T extends object>(target: T): T {
  return new Proxy(target, {
    get(object, key, receiver) {
      const value: unknown = Reflect.get(object, key, receiver);
      if (typeof value !== 'function') return value;
      return async (...args: unknown[]) => {
        step();
        const result: unknown = await (value as (...a: unknown[]) => unknown).apply(object, args);
        const isWriter = key === 'create' || key === 'lock';
        return isWriter && typeof result === 'object' && result !== null
          ? countCalls(result)
          : result;
      };
    },
  });
}

async function main(): Promise<void> {
  const place = {
    folder,
    backupFolder: `${folder}/vault`,
    activities: `${folder}/activities`,
    remove: () => Promise.resolve(),
  };
  const log = { debug() {}, info() {}, warn() {}, error() {} };
  const context: RunContext = {
    signal: new AbortController().signal,
    progress: () => undefined,
    log,
    clock: { now: () => new Date() },
  };
  if (operation === 'take') {
    const options = { activities: place.activities, state: `${folder}/state`, by: 'test', env: {} };
    await createOperations(options).importFile(
      {
        backupFolder: place.backupFolder,
        cluster: { name: 'prod', system: 'consul' },
        path: `${folder}/large.snap`,
      },
      { ...context, progress: step },
    );
    process.stdout.write('done');
    return;
  }
  const cluster = await clusterAt(place, address);
  await withClusterDependencies(
    cluster,
    { env: {}, state: `${folder}/state` },
    log,
    async (deps) => {
      const watched: ClusterDependencies = {
        ...deps,
        backupFolder: countCalls(deps.backupFolder),
        adapter: countCalls(deps.adapter),
      };
      if (operation === 'backup') {
        await backUp(watched, { origin: { kind: 'manual' } }, context);
        return;
      }
      const backupFolder = openBackupFolder(backupFolderOptions(place.backupFolder, log));
      const [backup] = await backupFolder.list('prod');
      if (backup === undefined) throw new Error('no backup');
      if (operation === 'delete') {
        const lock = await watched.backupFolder.lock('prod', 'delete');
        await watched.backupFolder.remove(backup.manifest.id);
        await lock.release();
        return;
      }
      const source = {
        name: backup.manifest.file,
        size: backup.manifest.bytes,
        backup,
        open: () => watched.backupFolder.read(backup),
      };
      const plan = await planRestore(source, deps, { safetyBackup: true }, context);
      await restore(source, watched, { plan }, context);
    },
  );
  // The operation finished before the Nth step.
  process.stdout.write('done');
}

void main();
