import { readLiveContents } from '../../core/operations/liveContents';
import { throwIfCancelled } from '../../core/errors';
import {
  type OpenedBackup,
  planUndo,
  undoerOf,
  type UndoOptions,
  type UndoSources,
} from '../../core/operations/undo/planUndo';
import { undo } from '../../core/operations/undo/undo';
import type { UndoResult } from '../../core/operations/undo/undoResult';
import type { UndoPlan } from '../../core/model/plan';
import type { DecryptionSecrets, RunContext, ClusterDependencies } from '../../core/ports';
import { withSafetyEncryption } from '../../core/operations/restore/safetyEncryption';
import type { ResolvedCluster } from '../cluster/resolvedCluster';
import type { SourceRef } from '../storage/sourceRef';
import { type CopyHandOver, copyIfCallerIsGone } from './copyHandOver';
import { openBackupContents, type OpenContents, withTempFiles } from './openContents';
import type { ActivityParams, Runtime } from './runtime';

export interface UndoBackup {
  source: SourceRef;
  /** Default: that of the cluster. */
  decryption?: DecryptionSecrets | undefined;
}

/** The two backups may be given in either order. */
export interface UndoTarget {
  cluster: ResolvedCluster;
  from: UndoBackup;
  /** Default: the cluster as it is now. */
  to?: UndoBackup | undefined;
}

/** Operations that revert what changed between two backups, or since a backup. */
export function createUndoOperations(runtime: Runtime) {
  const { options, onCluster, record, threaded } = runtime;
  async function withSources<T>(
    { cluster, from, to }: UndoTarget,
    configured: ClusterDependencies,
    context: RunContext,
    work: (sources: UndoSources, deps: ClusterDependencies) => Promise<T>,
  ): Promise<T> {
    let deps = configured;
    // Refuses other cluster types before anything is read.
    await undoerOf(deps);
    const toClose: OpenContents[] = [];
    const open = async (backup: UndoBackup, c: RunContext): Promise<OpenedBackup> => {
      const { source, decryption = cluster.decryption } = backup;
      const read = await openBackupContents(source, decryption, options, c);
      toClose.push(read);
      const { stored, reader, contents } = read;
      deps = await withSafetyEncryption(deps, stored, decryption);
      const manifest = stored.backup?.manifest ?? stored.manifest;
      return { name: stored.name, manifest, report: await reader.partial(), contents };
    };
    try {
      const sources: UndoSources = {
        backups: to
          ? [await open(from, context), await open(to, context)]
          : [await open(from, context)],
        lendsEncryption: deps !== configured,
        async readCluster(c) {
          const scope = deps.definition.capabilities.undo?.scope;
          const read = await withTempFiles(options, async (openTempFile) => ({
            contents: await readLiveContents(deps, openTempFile, c, scope),
          }));
          toClose.push(read);
          return read.contents;
        },
        async openBackup(id, c) {
          const source = { kind: 'backup', backupFolder: cluster.backupFolder, id } as const;
          const opened = await open({ source, decryption: deps.decryption }, c).catch(() => {
            throwIfCancelled(c.signal);
            // A private key is not part of the configuration, but it was given for the other backups.
            return open({ ...(to ?? from), source }, c);
          });
          return opened.contents;
        },
      };
      return await work(sources, deps);
    } finally {
      for (const { close } of toClose) close();
    }
  }

  return {
    /** @throws the damage of a backup, `core.unsupported`, and the errors of a backup */
    planUndo: onCluster((deps, params: UndoTarget & UndoOptions, context): Promise<UndoPlan> =>
      withSources(params, deps, context, (sources, on) => planUndo(sources, on, params, context)),
    ),

    /** Carries out a confirmed plan. If some objects can't be written, the result has an `error`. */
    async undo(
      params: ActivityParams & CopyHandOver & UndoTarget & { plan: UndoPlan },
      context: RunContext,
    ): Promise<UndoResult> {
      const { activityId: id, cluster, plan } = params;
      const subject = `from ${plan.from.name} to ${plan.to.name}`;
      const run = onCluster((deps, _, c) =>
        withSources(params, deps, c, (sources, on) => undo(sources, threaded(on), plan, c)),
      );
      const result = await record(
        { kind: 'undo', id, cluster, subject },
        context,
        (c) => run(params, c),
        ({ safetyBackup }) => safetyBackup,
        ({ error }) => error,
      );
      if (result.safetyBackup !== undefined) await copyIfCallerIsGone(runtime, params, context);
      return result;
    },
  };
}
