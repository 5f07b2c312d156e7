import { join } from 'node:path';
import { isRemote } from '../core/copyAddress';
import { throwIfCancelled } from '../core/errors';
import type { MadeBackup, HostedRef } from '../core/model';
import { backUp, planBackup, createHosted, fetchHosted } from '../core/operations/backup';
import type { BackupOptions } from '../core/operations/backup';
import { noteCopy } from '../core/operations/copyNotes';
import type { CopyNote } from '../core/operations/copyNotes';
import { planHostedRestore, restoreHosted } from '../core/operations/hostedRestore';
import type { RestoreOptions } from '../core/operations/itemisedRestore';
import type { PlanOptions } from '../core/operations/planRestore';
import { isStored, removeHosted, removeStored, planHostedRemove } from '../core/operations/remove';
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

/** Everything that a caller can ask for; each one runs in any process. */
export type Operations = ReturnType<typeof createOperations>;

interface BackupParams extends BackupOptions {
  cluster: ResolvedCluster;
  /** The answer to `vault.notMounted`: a vault begins there, or it is the one. */
  newVault?: boolean | undefined;
}

interface RestoreSource {
  source: SourceRef;
  cluster: ResolvedCluster;
  /** Where the source is encrypted otherwise than the target cluster's own backups. */
  decryption?: DecryptionSecrets | undefined;
}

type PlanParams = RestoreSource & Omit<PlanOptions, 'known'> & { known?: AnyPlan | undefined };
type RestoreParams = Recorded & RestoreSource & Omit<RestoreOptions, 'plan'> & { plan: AnyPlan };
type VerifyParams = Recorded & { source: SourceRef; decryption: DecryptionSecrets };
type FetchParams = Pick<RestoreSource, 'decryption'> & { id: string; label?: string | undefined };

interface RemoveParams extends Recorded {
  plans: readonly RemovePlan[];
  /** For backups on a platform. */
  cluster?: ResolvedCluster | undefined;
  /** For all others. */
  vault: string;
  /** How to put a file of the vault away, e.g. into the system's trash; default: for good. */
  discard?: ((path: string) => Promise<void>) | undefined;
}

/** Puts adapters, formats, encryption and vaults together behind one table of operations. */
export function createOperations(options: OperationsOptions) {
  const runtime = createRuntime(options);
  const { record, onCluster, asActivity, threaded } = runtime;
  const removeOnPlatform = asActivity(removeHosted, ({ plan }) => ({
    kind: 'delete',
    subject: plan.backup.name,
  }));
  const restoreOnPlatform = asActivity(restoreHosted, ({ plan }) => ({
    kind: plan.rehearsedIn === undefined ? 'restore' : 'rehearse',
    subject: plan.source,
  }));
  return {
    ...createClusterOperations(runtime),
    ...createVaultOperations(runtime),
    ...inspections,
    ...createContents(runtime),
    ...createCopyOperations(runtime),
    ...createRehearsal(runtime),
    ...createPassphraseOperations(),
    ...createPolicyOperations(runtime),

    /** What a backup would do to the cluster; nothing where its system has nothing to say. */
    planBackup: onCluster(planBackup),

    /** Into the vault, or on the platform where the mode is `hosted`. */
    backup: asActivity(
      async (parts, { cluster, newVault, ...of }: BackupParams, c): Promise<MadeBackup> => {
        if (isHostedMode(parts, of.mode)) return { hosted: await createHosted(parts, of, c) };
        if (newVault) await openFolderVault(vaultOptions(cluster.vault, c.log)).begin();
        return { backup: await backUp(threaded(parts), of, c) };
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

    /** What has to be known before a backup on the platform is deleted. */
    planHostedRemove: onCluster((parts, p: { ref: HostedRef }, c) =>
      planHostedRemove(parts, p.ref, c),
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
        // What is known of the file in the vault stays true.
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

    /** Of a backup of the vault, of a file, or of one that the platform keeps and restores itself. */
    async planRestore(params: PlanParams, context: RunContext): Promise<AnyPlan> {
      const { source, cluster, decryption = cluster.decryption, known, ...wish } = params;
      if (source.kind === 'hosted') {
        const { kind: _, ...ref } = source;
        return onCluster(planHostedRestore)({ ...wish, cluster, ref }, context);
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

    /** Deletes what was planned, one after the other. Each is an activity; `activityId` is that of the first. */
    async remove(params: RemoveParams, context: RunContext) {
      const { plans, cluster, vault: location, discard } = params;
      const vault = await openVault(location, context.log);
      for (const [done, { backup, items }] of plans.entries()) {
        throwIfCancelled(context.signal);
        context.progress({ phase: 'Deleting', done, total: plans.length });
        const activityId = done === 0 ? params.activityId : undefined;
        if (isStored(backup)) {
          const { id, cluster: name, file } = backup.manifest;
          const about = { kind: 'delete', id: activityId, cluster: name, subject: file } as const;
          const run = ({ log }: RunContext) => removeStored(backup, vault, log, discard);
          await record(about, context, run, () => id);
        } else {
          if (cluster === undefined) throw new Error(`Whose platform keeps ${backup.name}?`);
          await removeOnPlatform({ activityId, cluster, plan: { backup, items } }, context);
        }
      }
    },

    async restore({ source, decryption, plan, ...given }: RestoreParams, context: RunContext) {
      if (isHosted(plan)) return restoreOnPlatform({ ...given, plan }, context);
      const stored = await openSource(source, context.log);
      const isHere = source.kind === 'backup' && !isRemote(source.vault);
      const run = asActivity(
        (parts, _, c) => {
          const vault = isHere ? openFolderVault(vaultOptions(source.vault, c.log)) : parts.vault;
          return notingRestore(isHere ? stored.backup : undefined, vault, c, () =>
            restore(stored, threaded(parts, decryption), { ...given, plan }, c),
          );
        },
        () => ({ kind: 'restore', subject: stored.name }),
        (result) => result.safetyBackup,
      );
      return run(given, context);
    },
  };
}
