import { join } from 'node:path';
import { encryptionAdvice } from '../../core/advice';
import { openBackupFolder } from '../../backupFolder/backupFolder';
import { listCopies } from '../../backupFolder/copies/listCopies';
import { openFolderStore } from '../../backupFolder/copies/folderStore';
import { withCopyTimeouts } from '../../backupFolder/copies/timeouts';
import type { CopyTarget } from '../../core/config/policy';
import { locationText, writableLocations } from '../../core/copies/copyAddress';
import { coreErrors } from '../../core/errors';
import { applyEncryption } from '../../core/operations/encrypt/applyEncryption';
import type {
  EncryptionDependencies,
  EncryptionPlan,
} from '../../core/operations/encrypt/encryptionTypes';
import { assertSafePassphrase, planEncryption } from '../../core/operations/encrypt/planEncryption';
import type { RunContext } from '../../core/ports';
import { backupFolderOptions } from '../storage/backupFolderOptions';
import type { ResolvedCluster } from '../cluster/resolvedCluster';
import { loadEncryptor } from '../cluster/createClusterDependencies';
import { storeConfiguration } from '../newMachine/storeConfiguration';
import { assertLocationResponds } from '../storage/listLocation';
import { openCopyLocation } from '../storage/copyLocation';
import { assertNotBackupFolder, dataAt } from './copyOperations';
import { runWithLock } from '../../core/operations/optionalWrite';
import type { BackupFolderLocation } from './policyOperations';
import { encryptedEndingOf, withTemporaryFolder } from '../cluster/encryptedFiles';

export interface EncryptionParams {
  cluster: ResolvedCluster;
  /** The configured locations for copies. */
  targets: readonly CopyTarget[];
  /** The user has just entered the passphrase, so it need not open an earlier backup. */
  knownPassphrase?: boolean | undefined;
}

/** Brings all files of a cluster to its configured encryption. */
export function createEncryptionOperations() {
  return {
    /** @throws as `assertSafePassphrase` and `planEncryption` */
    async planEncryption(params: EncryptionParams, context: RunContext) {
      const deps = await dependenciesOf(params, context);
      const plan = await planEncryption(deps, context);
      await assertSafePassphrase(deps, plan, params.knownPassphrase === true);
      return plan;
    },

    async applyEncryption(
      params: EncryptionParams & { plan: EncryptionPlan },
      context: RunContext,
    ) {
      const deps = await dependenciesOf(params, context);
      await storeConfiguration(params.cluster, context);
      return applyEncryption(deps, params.plan, context);
    },

    /** Whether new backups go to a repository that a previous passphrase opens. */
    hasExposedRepository: async (
      { cluster }: Pick<EncryptionParams, 'cluster'>,
      { signal }: RunContext,
    ) => (await (await passphraseChangeOf(cluster))?.isExposed(signal)) ?? false,

    /** Makes the next backup start new repositories. @throws `vault.locked` */
    async retireRepositories({ backupFolder, cluster }: BackupFolderLocation, context: RunContext) {
      const { retireRepositories } = await import('../../restic/passphraseChange');
      const folder = openBackupFolder(backupFolderOptions(backupFolder, context.log));
      return runWithLock(await folder.lock(cluster, 'encrypting'), context, () =>
        retireRepositories(join(backupFolder, cluster)),
      );
    },
  };
}

async function passphraseChangeOf({
  backupFolder,
  connected,
  encryption,
  decryption,
}: ResolvedCluster) {
  if (encryption.kind !== 'passphrase') return undefined;
  const { PassphraseChange } = await import('../../restic/passphraseChange');
  const keys = { encryptor: await loadEncryptor(), decryption, passphrase: encryption.passphrase };
  return new PassphraseChange(join(backupFolder, connected.name), keys);
}

async function dependenciesOf(
  { cluster: resolved, targets }: EncryptionParams,
  { log, clock, signal }: RunContext,
): Promise<EncryptionDependencies> {
  const { encryption, decryption, backupFolder: folder } = resolved;
  const cluster = resolved.connected.name;
  if (encryption.kind === 'none') {
    throw coreErrors.unsupported({
      message: `Encryption is off for "${cluster}", so its backups can't be encrypted.`,
      next: encryptionAdvice(cluster),
    });
  }
  return {
    cluster,
    locations: writableLocations(targets).map(({ to }) => to),
    encryption,
    decryption,
    encryptor: await loadEncryptor(),
    backupFolder: openBackupFolder(backupFolderOptions(folder, log)),
    passwords: await passphraseChangeOf(resolved),
    allFiles: openFolderStore(folder),
    endingOf: encryptedEndingOf,
    open: async (to) => {
      assertNotBackupFolder(to, folder);
      await assertLocationResponds(to, cluster, signal);
      const lock = targets.find((target) => target.to === to)?.lock;
      return withCopyTimeouts(await openCopyLocation(to, lock), locationText(to));
    },
    dataAt,
    list: (store, { to: address, folders }, c) =>
      listCopies(store, { address, folders, signal: c.signal }),
    withTemporaryFolder: (to, work) => withTemporaryFolder(join(folder, cluster), to, clock, work),
  };
}
