import { join } from 'node:path';
import { openBackupFolder } from '../../backupFolder/backupFolder';
import { addRefilledFolders } from '../../backupFolder/clusterRecords';
import { withCopyTimeouts } from '../../backupFolder/copies/timeouts';
import { isStored } from '../../core/backups/backup';
import type { UnknownPart } from '../../core/backups/backupList';
import { locationText } from '../../core/copies/copyAddress';
import {
  coreErrors,
  type ErrorInfo,
  fromErrorInfo,
  messageOf,
  throwIfCancelled,
} from '../../core/errors';
import { refill, type RefillDependencies } from '../../core/operations/refill/refill';
import {
  type Copy,
  intactCopiesOf,
  planRefill,
  type RefillData,
  type RefillPlan,
  withLackingData,
} from '../../core/operations/refill/refillPlan';
import { verificationOfDamage } from '../../core/operations/verify/recordDamage';
import type { DecryptionSecrets, RunContext } from '../../core/ports';
import { applicableEntries } from '../../core/model/sheet';
import { backupFolderOptions } from '../storage/backupFolderOptions';
import { backupsOfCluster, type ListedCluster } from '../cluster/clusterBackups';
import { isProtection } from '../../core/backups/restorable';
import { rivalsText, severalLinesText } from '../../core/backups/rivals';
import { listLocation } from '../storage/listLocation';
import { openCopyLocation } from '../storage/copyLocation';
import { openCopy } from '../reading/backupFiles';
import { recordCopyResult } from '../reading/copyResults';
import { createPolicyOperations } from './policyOperations';
import type { ActivityParams, Runtime } from './runtime';

export interface FolderRefillPlan extends RefillPlan {
  /** Where there may be more copies. */
  unknown: UnknownPart[];
  /** Set if the backup folder is gone, which may also mean that its disk is not mounted. */
  notMounted: ErrorInfo | undefined;
}

/** `bucket` is the configured repository of its incremental backups. */
export type RefilledCluster = ListedCluster & { bucket?: string | undefined };

async function withRefillData<T>(
  { backupFolder, name, bucket }: RefilledCluster,
  work: (data: RefillData) => Promise<T>,
): Promise<T> {
  const { RepositoryRefill } = await import('../../restic/copies/refillData');
  const data = new RepositoryRefill({ backups: join(backupFolder, name), bucket }, async (at) =>
    withCopyTimeouts(await openCopyLocation(at), locationText(at)),
  );
  return work(data).finally(() => data.close());
}

export function createRefillOperations(runtime: Runtime) {
  const { record } = runtime;
  const policyOperations = createPolicyOperations(runtime);
  return {
    /** Changes nothing. Throws if the backup folder exists, but can't be read. */
    async planRefill(
      { cluster, all }: { cluster: RefilledCluster; all?: boolean | undefined },
      context: RunContext,
    ): Promise<FolderRefillPlan> {
      const backupFolder = openBackupFolder(backupFolderOptions(cluster.backupFolder, context.log));
      const { backups, unknown } = await backupsOfCluster(cluster, 'always', context, {
        listLocation: (at, request) =>
          listLocation(at, { ...request, cluster: cluster.name, isNeeded: true }, context.signal),
      });
      const notMounted = unknown.find(({ what }) => what === 'backupFolder')?.error;
      if (notMounted && notMounted.code !== 'vault.notMounted') throw fromErrorInfo(notMounted);
      const own = backups.filter(({ otherMachine }) => otherMachine === undefined);
      const stored = (own.some(isProtection) ? own : backups).filter(isStored);
      const files = stored.flatMap((backup) => backup.files);
      const several = severalLinesText(cluster.name, files);
      if (several !== undefined && !own.some(isProtection)) {
        const next = 'First restore a backup of the right machine, by its ID. Then refill.';
        throw coreErrors.unknownBackup({ message: several, next });
      }
      const rivals = rivalsText(cluster.name, files);
      if (rivals !== undefined)
        context.log.warn(`${rivals} A refill downloads the backups of all of them.`);
      const ofFiles = planRefill(stored, { folderId: await backupFolder.id(), all });
      const onUnknown = ({ path }: Copy, error: ErrorInfo) =>
        void unknown.push({ what: 'copy', where: path, error });
      const plan = await withRefillData(cluster, (data) =>
        withLackingData(ofFiles, { backups: stored, data }, onUnknown, context),
      );
      return {
        ...plan,
        unknown: unknown.filter(({ what }) => what === 'location' || what === 'copy'),
        notMounted,
      };
    },

    /** If the plan has `notMounted`, the user must have confirmed a new backup folder. */
    refill(
      params: ActivityParams & {
        cluster: RefilledCluster;
        plan: FolderRefillPlan;
        decryption: DecryptionSecrets;
      },
      context: RunContext,
    ) {
      const { activityId: id, plan, decryption } = params;
      const { name: cluster, backupFolder: folder } = params.cluster;
      const run = async (c: RunContext) => {
        const backupFolder = openBackupFolder(backupFolderOptions(folder, c.log));
        if (plan.notMounted === undefined) await backupFolder.assertWritable();
        // With the ID of the lost backup folder, the new one also deletes that folder's copies when they expire.
        const lostIds = plan.wanted.flatMap(intactCopiesOf).map(({ manifest }) => manifest.vault);
        await backupFolder.begin(lostIds[0]);
        await addRefilledFolders(join(folder, cluster), applicableEntries(lostIds));
        const deps: Omit<RefillDependencies, 'data'> = {
          backupFolder,
          cluster,
          open: (copy) => openCopy(copy.location, copy),
          replace: (backupId, chunks) => backupFolder.replaceDamaged(backupId, chunks),
          verify: (backupId, inner) =>
            policyOperations
              .scheduledCheck({ backupFolder: folder, cluster, id: backupId, decryption }, inner)
              .catch((error: unknown) => {
                throwIfCancelled(inner.signal);
                inner.log.warn(
                  `Backup ${backupId} was only compared by checksum: ${messageOf(error)}`,
                );
                return undefined;
              }),
          onDamage: (backup, damage) =>
            recordCopyResult(
              { backup, copy: backup.location },
              verificationOfDamage(damage, c.clock.now()),
              backupFolder,
              c,
            ),
        };
        return withRefillData(params.cluster, (data) => refill({ ...deps, data }, plan, c));
      };
      const about = { kind: 'refill', id, cluster } as const;
      return record(about, context, run, undefined, ({ failed }) => failed[0]?.error);
    },
  };
}
