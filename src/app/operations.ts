import { join } from 'node:path';
import { throwIfCancelled } from '../core/errors';
import type { MadeBackup, RestoreChoices } from '../core/model';
import { isRemote } from '../core/copyAddress';
import { backUp, planBackup } from '../core/operations/backup';
import type { BackupOptions } from '../core/operations/backup';
import { noteCopy } from '../core/operations/copyNotes';
import type { CopyNote } from '../core/operations/copyNotes';
import { createHosted, planHostedRestore, restoreHosted } from '../core/operations/hosted';
import { isStored, removeHosted, removeStored } from '../core/operations/remove';
import { notingRestore, restore } from '../core/operations/restore';
import type { RestoreResult } from '../core/operations/itemisedRestore';
import { verifyBackup } from '../core/operations/verify';
import { verifySource } from '../core/operations/verifySource';
import type { VerifyResult } from '../core/operations/verifySource';
import { isHosted } from '../core/plan';
import type { AnyPlan, RemovePlan } from '../core/plan';
import { isHostedMode } from '../core/policy/hosted';
import type { BackupPlan, DecryptionSecrets, RunContext } from '../core/ports';
import { openFolderVault } from '../vault/folderVault';
import { openVault } from './anyVault';
import { createClusterOperations } from './clusterOperations';
import type { ClusterOperations } from './clusterOperations';
import { createContents } from './contents';
import type { ContentsOperations } from './contents';
import { inspections } from './inspections';
import type { Inspections } from './inspections';
import { encryptor, formatOf, openSource, withParts } from './parts';
import type { SourceRef } from './parts';
import type { ResolvedCluster } from './resolvedCluster';
import { createCopyOperations } from './copyOperations';
import type { CopyOperations } from './copyOperations';
import { createHostedOperations } from './hostedOperations';
import type { HostedOperations } from './hostedOperations';
import { createPassphraseOperations } from './passphraseOperations';
import type { PassphraseOperations } from './passphraseOperations';
import { plainBytes } from './plainBytes';
import { planWithDifferences } from './planWithDifferences';
import { createPlace } from './place';
import type { Recorded } from './place';
import type { OperationsOptions } from './messages/workerMessages';
import { createPolicyOperations } from './policyOperations';
import type { PolicyOperations } from './policyOperations';
import { createRehearsal } from './rehearsal';
import type { RehearsalOperations } from './rehearsal';
import { createVaultOperations } from './vaultOperations';
import type { VaultOperations } from './vaultOperations';
import { vaultOptions } from './vaultOptions';

export type { Recorded } from './place';
export type { OperationsOptions } from './messages/workerMessages';

/** Everything that a caller can ask for; each one runs in any process. */
export interface Operations
  extends
    ClusterOperations,
    VaultOperations,
    HostedOperations,
    Inspections,
    ContentsOperations,
    CopyOperations,
    RehearsalOperations,
    PassphraseOperations,
    PolicyOperations {
  /** What a backup would do to the cluster; nothing where its system has nothing to say. */
  planBackup(
    p: Omit<BackupOptions, 'label' | 'origin'> & { cluster: ResolvedCluster },
    c: RunContext,
  ): Promise<BackupPlan>;
  /** Into the vault, or on the platform where the mode is `hosted`. */
  backup(
    p: Recorded &
      BackupOptions & {
        cluster: ResolvedCluster;
        /** The answer to `vault.notMounted`: a vault begins there, or it is the one. */
        newVault?: boolean | undefined;
      },
    c: RunContext,
  ): Promise<MadeBackup>;
  verify(
    p: Recorded & { source: SourceRef; decryption: DecryptionSecrets },
    c: RunContext,
  ): Promise<VerifyResult>;
  /** Of a backup of the vault, of a file, or of one that the platform keeps and restores itself. */
  planRestore(
    p: {
      source: SourceRef;
      cluster: ResolvedCluster;
      /** Where the source is encrypted otherwise than the target cluster's own backups. */
      decryption?: DecryptionSecrets | undefined;
      safetyBackup: boolean;
      /** What of it, where it is restored object by object; answers to what the plan asks. */
      choices?: RestoreChoices | undefined;
      payloads?: Record<string, string> | undefined;
      /** A plan of the same source made with other choices: the source is not read again. */
      known?: AnyPlan | undefined;
    },
    c: RunContext,
  ): Promise<AnyPlan>;
  /** Deletes what was planned, one after the other. Each is an activity; `activityId` is that of the first. */
  remove(
    p: Recorded & {
      plans: readonly RemovePlan[];
      /** Whose platform keeps what lies in no vault. */
      cluster?: ResolvedCluster | undefined;
      /** Where all others lie. */
      vault: string;
      /** How to put a file of the vault away, e.g. into the system's trash; default: for good. */
      discard?: ((path: string) => Promise<void>) | undefined;
    },
    c: RunContext,
  ): Promise<void>;
  restore(
    p: Recorded & {
      source: SourceRef;
      cluster: ResolvedCluster;
      decryption?: DecryptionSecrets | undefined;
      plan: AnyPlan;
      checkSecrets?: Record<string, string> | undefined;
      payloads?: Record<string, string> | undefined;
    },
    c: RunContext,
  ): Promise<RestoreResult>;
}

/** Puts adapters, formats, encryption and vaults together behind one table of operations. */
export function createOperations(options: OperationsOptions): Operations {
  const place = createPlace(options);
  const { record, beside } = place;
  return {
    ...createClusterOperations(place),
    ...createVaultOperations(place),
    ...createHostedOperations(place),
    ...inspections,
    ...createContents(place),
    ...createCopyOperations(place),
    ...createRehearsal(place),
    ...createPassphraseOperations(),
    ...createPolicyOperations(place),

    planBackup: ({ cluster, ...of }, context) =>
      withParts(cluster, options, context.log, (parts) => planBackup(parts, of, context)),

    backup: ({ activityId, cluster, newVault, ...of }, context) =>
      record(
        {
          ...{ kind: 'backup', id: activityId, cluster: cluster.connected.name },
          subject: of.label ?? of.on,
        },
        cluster,
        context,
        (c) =>
          withParts(cluster, options, c.log, async (parts) => {
            if (isHostedMode(parts, of.mode)) {
              return { hosted: await createHosted(parts, of, c) };
            }
            if (newVault) await openFolderVault(vaultOptions(cluster.vault, c.log)).begin();
            return { backup: await backUp(beside(parts), of, c) };
          }),
        ({ backup }) => backup?.manifest.id,
      ),

    async verify({ activityId, source, decryption }, context) {
      const stored = await openSource(source, context.log);
      const format = await formatOf(stored);
      const parts = beside({ encryptor: await encryptor(), decryption, format });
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
        undefined,
        context,
        (c) => {
          const vault = openFolderVault(vaultOptions(source.vault, c.log));
          return verifyBackup({ ...stored, backup }, { ...parts, vault }, c);
        },
        () => backup.manifest.id,
        ({ error }) => error,
      );
    },

    async planRestore({ source, cluster, decryption, known, ...wish }, context) {
      if (source.kind === 'hosted') {
        const { kind: _, ...ref } = source;
        return withParts(cluster, options, context.log, (parts) =>
          planHostedRestore(parts, { ...wish, ref }, context),
        );
      }
      const plan = { ...wish, known: known && !isHosted(known) ? known : undefined };
      const stored = await openSource(source, context.log);
      return withParts(cluster, options, context.log, (parts) =>
        planWithDifferences(
          stored,
          beside({ ...parts, decryption: decryption ?? parts.decryption }),
          plan,
          {
            reads: (scratch) =>
              plainBytes(stored, source, decryption ?? parts.decryption, scratch, context),
            folder: join(options.state, 'scratch'),
          },
          context,
        ),
      );
    },

    async remove({ activityId, plans, cluster, vault: location, discard }, context) {
      const vault = await openVault(location, context.log);
      for (const [done, { backup, items }] of plans.entries()) {
        throwIfCancelled(context.signal);
        context.progress({ phase: 'Deleting', done, total: plans.length });
        const activity = { kind: 'delete', id: done === 0 ? activityId : undefined } as const;
        if (isStored(backup)) {
          const { id, cluster: name, file } = backup.manifest;
          const about = { ...activity, cluster: name, subject: file };
          const run = ({ log }: RunContext) => removeStored(backup, vault, log, discard);
          await record(about, undefined, context, run, () => id);
        } else {
          if (cluster === undefined) throw new Error(`Whose platform keeps ${backup.name}?`);
          const about = { ...activity, cluster: cluster.connected.name, subject: backup.name };
          await record(about, cluster, context, (c) =>
            withParts(cluster, options, c.log, (parts) =>
              removeHosted(parts, { plan: { backup, items } }, c),
            ),
          );
        }
      }
    },

    async restore({ activityId, source, cluster, decryption, plan, ...given }, context) {
      if (isHosted(plan)) {
        const kind = plan.rehearsedIn === undefined ? 'restore' : 'rehearse';
        return record(
          { kind, id: activityId, cluster: cluster.connected.name, subject: plan.source },
          cluster,
          context,
          (c) => withParts(cluster, options, c.log, (parts) => restoreHosted(parts, { plan }, c)),
        );
      }
      const stored = await openSource(source, context.log);
      return record(
        { kind: 'restore', id: activityId, cluster: cluster.connected.name, subject: stored.name },
        cluster,
        context,
        (c) =>
          withParts(cluster, options, c.log, (parts) => {
            const isHere = source.kind === 'backup' && !isRemote(source.vault);
            const vault = isHere ? openFolderVault(vaultOptions(source.vault, c.log)) : parts.vault;
            return notingRestore(isHere ? stored.backup : undefined, vault, c, () =>
              restore(
                stored,
                beside({ ...parts, decryption: decryption ?? parts.decryption }),
                { ...given, plan },
                c,
              ),
            );
          }),
        (result) => result.safetyBackup,
      );
    },
  };
}
