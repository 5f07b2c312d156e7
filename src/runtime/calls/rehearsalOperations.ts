import { advise, perCaller } from '../../core/advice';
import { coreErrors, throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { HostedRef, Rehearsal } from '../../core/model/model';
import { writeIfPossible } from '../../core/operations/optionalWrite';
import { planRestore } from '../../core/operations/restore/planRestore';
import type { DecryptionSecrets, RunContext } from '../../core/ports';
import { defined } from '../../core/util/defined';
import { VERSION } from '../../core/version';
import { loadSystem } from '../../systems/catalog';
import type { SourceRef } from '../storage/sourceRef';
import type { ResolvedCluster } from '../cluster/resolvedCluster';
import { findBackupFiles } from '../reading/backupFiles';
import { readFiles } from '../reading/readSource';
import type { RehearsedCluster } from '../rehearsal/databaseSource';
import { cannotRehearseError, isBackupFault, rehearseBackup } from '../rehearsal/rehearseBackup';
import type { Runtime, ActivityParams } from './runtime';

interface RehearseParams extends ActivityParams {
  source: SourceRef;
  decryption: DecryptionSecrets;
  cluster?: RehearsedCluster | undefined;
  /** For a cluster type with a `rehearsalCost`, which the user has confirmed. */
  paidBy?: ResolvedCluster | undefined;
  scheduled?: boolean | undefined;
}

/** Operations that restore a backup into a temporary system, to prove that it can be restored. */
export function createRehearsalOperations({
  options,
  record,
  onCluster,
  asActivity,
  threaded,
}: Runtime) {
  return {
    /**
     * Starts an empty system, restores the backup into it, compares the contents of both, and deletes the system. Then
     * it starts the backup's databases, which may happen in the cluster. The result is saved in the backup's manifest.
     *
     * @throws `core.unsupported` if the system can't run on this machine, or the error that kept it from starting
     */
    async rehearse(params: RehearseParams, context: RunContext) {
      const { activityId, source, decryption, cluster: config, scheduled } = params;
      const files = source.kind === 'backup' ? await findBackupFiles(source, context) : undefined;
      const { backup, inFolder } = (await files?.any()) ?? {};
      const definition = backup && (await loadSystem(backup.manifest.system.kind));
      if (files === undefined || backup === undefined || definition === undefined) {
        throw coreErrors.unsupported({
          message: 'Only backups in a backup folder can be rehearsed.',
          next: advise`${perCaller('Choose a backup from "cluster-backup list".', 'Choose a backup in the Clusters view.')} To import a snapshot file, first copy it into its cluster's folder in the backup folder.`,
        });
      }
      if (definition.loadRehearsal === undefined) throw cannotRehearseError(definition);
      const runRehearsal = async (c: RunContext): Promise<Rehearsal> => {
        const elapsedSeconds = startStopwatch();
        const found = { at: c.clock.now().toISOString(), by: VERSION };
        try {
          const connected = params.paidBy?.connected;
          const request = {
            connected,
            source,
            decryption,
            cluster: config,
            definition,
            options,
            threaded,
          };
          const all = await readFiles(files, c, (stored) => rehearseBackup(stored, request, c));
          const { notes, restored, partial, databases, untested } = all;
          const earlier = backup.manifest.drill;
          if (earlier?.code !== undefined && untested.includes(earlier.code)) {
            c.log.warn(
              'An earlier rehearsal failed at a step that this one left out, so its result is kept.',
            );
            return { ...earlier, ...found };
          }
          const message = notes.join(' ') || undefined;
          return {
            ...found,
            result: 'ok',
            seconds: elapsedSeconds(),
            restored,
            ...defined({ message, partial }),
            ...(databases.length > 0 && { databases }),
          };
        } catch (error) {
          throwIfCancelled(c.signal);
          if (!isBackupFault(error)) throw error;
          const { code, message } = toErrorInfo(error);
          return { ...found, result: 'damaged', seconds: elapsedSeconds(), code, message };
        }
      };
      const { cluster, file: subject } = backup.manifest;
      return record(
        { kind: 'rehearse', id: activityId, cluster, subject, scheduled },
        context,
        async (c) => {
          const rehearsal = await runRehearsal(c);
          if (files.backupFolder !== undefined && inFolder !== undefined) {
            const saving = files.backupFolder.update(inFolder.manifest.id, (manifest) => ({
              ...manifest,
              drill: rehearsal,
            }));
            await writeIfPossible(saving, 'The result could not be saved.', c.log);
          }
          return rehearsal;
        },
        () => backup.manifest.id,
        ({ result, message = '' }) =>
          result === 'ok' ? undefined : toErrorInfo(coreErrors.notRestorable({ message })),
      );
    },

    /**
     * Plans the `restore` of a backup on the platform into a new environment, which stays until it is removed. That may
     * cost money, so it is never scheduled.
     *
     * @param p.ref if absent, the platform's default backup for a rehearsal
     * @throws `core.unsupported` if the platform can only replace existing data
     */
    planHostedRehearsal: onCluster(async (deps, p: { ref?: HostedRef | undefined }, context) => {
      const rehearse = deps.definition.capabilities.hosted?.rehearse;
      const rehearsal = await rehearse?.prepare(deps.adapter.connections, p.ref, context);
      if (rehearsal === undefined) throw cannotRehearseError(deps.definition);
      const { ref, place: livePath, answers } = rehearsal;
      const choices = { answers };
      const plan = await planRestore(ref, deps, { choices, safetyBackup: false }, context);
      return { ...plan, rehearsedIn: livePath };
    }),

    /** What the user has to agree to before any rehearsal on a platform. */
    rehearsalRisks: onCluster(async (deps, { group }: { group?: string | undefined }, context) => {
      const rehearse = deps.definition.capabilities.hosted?.rehearse;
      return (await rehearse?.risks?.(deps.adapter.connections, group, context)) ?? [];
    }),

    /** Removes an environment that a rehearsal created. */
    removeRehearsal: asActivity(
      async (deps, { place: livePath }: { place: string }, c) => {
        const rehearse = deps.definition.capabilities.hosted?.rehearse;
        if (rehearse === undefined) throw cannotRehearseError(deps.definition);
        await rehearse.cleanUp(deps.adapter.connections, livePath, c);
      },
      ({ place: livePath }) => ({ kind: 'delete', subject: livePath }),
    ),
  };
}

/** Returns a function that gives the elapsed seconds, rounded to a tenth. */
function startStopwatch(): () => number {
  const begun = performance.now();
  return () => Math.round((performance.now() - begun) / 100) / 10;
}
