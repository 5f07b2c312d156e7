import { join } from 'node:path';
import { isRemote } from '../core/copyAddress';
import { throwIfCancelled } from '../core/errors';
import type { HostedRef } from '../core/model';
import { backUp, planBackup, fetchHosted } from '../core/operations/backup';
import type { BackupOptions } from '../core/operations/backup';
import { hostedOf } from '../core/operations/context';
import { noteCopy } from '../core/operations/copyNotes';
import type { CopyNote } from '../core/operations/copyNotes';
import type { RestoreOptions } from '../core/operations/itemisedRestore';
import { planRestore } from '../core/operations/planRestore';
import type { PlanOptions } from '../core/operations/planRestore';
import { isStored, remove } from '../core/operations/remove';
import { notingRestore, restore } from '../core/operations/restore';
import { verifyBackup } from '../core/operations/verify';
import { verifySource } from '../core/operations/verifySource';
import { isHosted } from '../core/plan';
import type { AnyPlan, RemovePlan } from '../core/plan';
import { isHostedMode } from '../core/policy/hosted';
import type { DecryptionSecrets, RunContext, Scratch } from '../core/ports';
import { openFolderVault } from '../vault/folderVault';
import { openVault } from './anyVault';
import { createClusterOperations } from './clusterOperations';
import { createContents } from './contents';
import { createCopyOperations } from './copyOperations';
import { inspections } from './inspections';
import type { OperationsOptions } from './messages/workerMessages';
import { encryptor, formatOf, openSource, withParts } from './parts';
import type { SourceRef } from './parts';
import { createPassphraseOperations } from './passphraseOperations';
import { plainBytes } from './plainBytes';
import { planWithDifferences } from './planWithDifferences';
import { createPolicyOperations } from './policyOperations';
import { createRehearsal } from './rehearsal';
import type { ResolvedCluster } from './resolvedCluster';
import { createRuntime } from './runtime';
import type { Recorded } from './runtime';
import { createVaultOperations } from './vaultOperations';
import { vaultOptions } from './vaultOptions';

export type { Recorded } from './runtime';
export type { OperationsOptions } from './messages/workerMessages';

/** All operations that a caller can request. Each can run in any process. */
export type Operations = ReturnType<typeof createOperations>;

interface BackupParams extends BackupOptions {
  cluster: ResolvedCluster;
  /** The answer to `vault.notMounted`: start a vault in this folder, or accept the one that is there. */
  newVault?: boolean | undefined;
}

interface RestoreSource {
  source: SourceRef;
  cluster: ResolvedCluster;
  /** Set if the source is encrypted differently from the target cluster's own backups. */
  decryption?: DecryptionSecrets | undefined;
}

type PlanParams = RestoreSource & Omit<PlanOptions, 'known'> & { known?: AnyPlan | undefined };
type RestoreParams = Recorded & RestoreSource & RestoreOptions;
type VerifyParams = Recorded & { source: SourceRef; decryption: DecryptionSecrets };
type FetchParams = Pick<RestoreSource, 'decryption'> & { id: string; label?: string | undefined };

interface RemoveParams extends Recorded {
  plans: readonly RemovePlan[];
  /** For backups on a platform. */
  cluster?: ResolvedCluster | undefined;
  /** For all others. */
  vault: string;
  /** Disposes of a vault file, for example into the trash. By default, it is deleted permanently. */
  discard?: ((path: string) => Promise<void>) | undefined;
}

/** Puts adapters, formats, encryption and vaults together behind one table of operations. */
export function createOperations(options: OperationsOptions) {
  const runtime = createRuntime(options);
  const { record, onCluster, asActivity, threaded } = runtime;
  return {
    ...createClusterOperations(runtime),
    ...createVaultOperations(runtime),
    ...inspections,
    ...createContents(runtime),
    ...createCopyOperations(runtime),
    ...createRehearsal(runtime),
    ...createPassphraseOperations(),
    ...createPolicyOperations(runtime),

    /** Returns what a backup would do to the cluster, if its system has anything to report. */
    planBackup: onCluster(planBackup),

    /** Backs up into the vault, or on the platform if the mode is `hosted`. */
    backup: asActivity(
      async (parts, { cluster, newVault, ...of }: BackupParams, c) => {
        if (newVault && !isHostedMode(parts, of.mode))
          await openFolderVault(vaultOptions(cluster.vault, c.log)).begin();
        return backUp(threaded(parts), of, c);
      },
      ({ label, on }) => ({ kind: 'backup', subject: label ?? on }),
      ({ backup }) => backup?.manifest.id,
    ),

    /** Downloads a backup from the platform to the vault. */
    fetchHosted: asActivity(
      (parts, { id, label, decryption }: FetchParams, c) =>
        fetchHosted(threaded(parts, decryption), { id, label }, c),
      ({ id }) => ({ kind: 'fetch', subject: id }),
      ({ manifest }) => manifest.id,
    ),

    /** Plans the deletion of a backup on the platform. */
    planHostedRemove: onCluster((parts, p: { ref: HostedRef }, c) =>
      hostedOf(parts, 'planRemove').planRemove(p.ref, c),
    ),

    async verify({ activityId, source, decryption }: VerifyParams, context: RunContext) {
      const stored = await openSource(source, context.log);
      const format = await formatOf(stored);
      const parts = threaded({ encryptor: await encryptor(), decryption, format });
      const { backup, copy } = stored;
      if (source.kind !== 'backup' || backup === undefined || isRemote(source.vault)) {
        return verifySource(stored, parts, context);
      }
      if (copy !== undefined) {
        // Only the copy is verified, so the recorded result for the vault's own file stays.
        const found = await verifySource(stored, parts, context);
        const vault = openFolderVault(vaultOptions(source.vault, context.log));
        if (found.error === undefined) {
          const checked = (now: string, { unreadable: _, ...before }: Partial<CopyNote> = {}) => ({
            ...before,
            checked: now,
          });
          await noteCopy(vault, source.id, copy, checked, context);
        }
        return found;
      }
      return record(
        { kind: 'verify', id: activityId, cluster: backup.manifest.cluster, subject: stored.name },
        context,
        (c) => {
          const vault = openFolderVault(vaultOptions(source.vault, c.log));
          return verifyBackup({ ...stored, backup }, { ...parts, vault }, c);
        },
        () => backup.manifest.id,
        ({ error }) => error,
      );
    },

    /** Plans the restore of a backup in the vault, of a file, or of a backup on the platform. */
    async planRestore(params: PlanParams, context: RunContext): Promise<AnyPlan> {
      const { source, cluster, decryption = cluster.decryption, known, ...wish } = params;
      if (source.kind === 'hosted') {
        const { kind: _, ...ref } = source;
        return withParts(cluster, options, context.log, (parts) =>
          planRestore(ref, parts, wish, context),
        );
      }
      const plan = { ...wish, known: known && !isHosted(known) ? known : undefined };
      const stored = await openSource(source, context.log);
      const reads = (scratch: () => Scratch) =>
        plainBytes(stored, source, decryption, scratch, context);
      const folder = join(options.state, 'scratch');
      return withParts(cluster, options, context.log, (parts) =>
        planWithDifferences(stored, threaded(parts, decryption), plan, { reads, folder }, context),
      );
    },

    /**
     * Deletes the planned backups one by one. Each deletion is an activity, and `activityId` is the ID of the first.
     */
    async remove(params: RemoveParams, context: RunContext) {
      const { plans, cluster, vault: location, discard } = params;
      const vault = await openVault(location, context.log);
      for (const [done, plan] of plans.entries()) {
        throwIfCancelled(context.signal);
        context.progress({ phase: 'Deleting', done, total: plans.length });
        const { backup } = plan;
        const [of, subject, backupId] = isStored(backup)
          ? [backup.manifest.cluster, backup.manifest.file, backup.manifest.id]
          : [cluster, backup.name];
        if (of === undefined) throw new Error(`Whose platform keeps ${subject}?`);
        const run = (c: RunContext) =>
          typeof of === 'string'
            ? remove({ vault, cluster: of }, plan, c, discard)
            : withParts(of, options, c.log, (platform) =>
                remove({ vault: platform.vault, cluster: platform.name, platform }, plan, c),
              );
        const id = done === 0 ? params.activityId : undefined;
        await record({ kind: 'delete', id, cluster: of, subject }, context, run, () => backupId);
      }
    },

    async restore({ source, decryption, ...given }: RestoreParams, context: RunContext) {
      const { plan } = given;
      const from = isHosted(plan) ? plan.backup : await openSource(source, context.log);
      const isHere = 'open' in from && source.kind === 'backup' && !isRemote(source.vault);
      const isRehearsal = isHosted(plan) && plan.rehearsedIn !== undefined;
      const run = asActivity(
        (parts, _, c) => {
          const vault = isHere ? openFolderVault(vaultOptions(source.vault, c.log)) : parts.vault;
          return notingRestore(isHere ? from.backup : undefined, vault, c, () =>
            restore(from, threaded(parts, decryption), given, c),
          );
        },
        () => ({ kind: isRehearsal ? 'rehearse' : 'restore', subject: from.name }),
        // The activity log links only to backups in a vault.
        ({ hosted, safetyBackup }) => (hosted ? undefined : safetyBackup),
      );
      return run(given, context);
    },
  };
}
