import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { backupsOf } from '../../core/backups/backup';
import { coreErrors, isCancellation, throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { ErrorInfo } from '../../core/errors';
import type { BackupFile } from '../../core/model';
import {
  assertPassphraseFollowsRule,
  assertPassphraseOpensNewest,
} from '../../core/operations/backup/passphraseCheck';
import { reencryptBackup } from '../../core/operations/backup/reencrypt';
import type { ReencryptDependencies } from '../../core/operations/backup/reencrypt';
import { cleanUpKilledBackup } from '../../core/operations/interruptedRuns';
import { runWithLock } from '../../core/operations/optionalWrite';
import type {
  DecryptionSecrets,
  EncryptionRequest,
  Encryptor,
  KeySource,
  RunContext,
  BackupFolder,
} from '../../core/ports';
import { isUnencrypted } from '../../sheets/encryption';
import { systemById } from '../../systems/registry';
import { openBackupFolder } from '../../backupFolder/backupFolder';
import { canDecryptHead } from '../previousPassphrases';
import { loadEncryptor } from '../createClusterDependencies';
import type { BackupFolderLocation } from './policyOperations';
import type { ResolvedCluster } from '../config/resolvedCluster';
import { backupFolderOptions } from '../backupFolderOptions';

/** A backup with a passphrase, and which passphrase decrypts it. */
export interface PassphraseTestResult {
  id: string;
  file: string;
  /** ISO 8601. */
  created: string;
  opens: 'present' | 'former' | 'neither';
}

export interface ReencryptResult {
  /** The files that the current passphrase or key now decrypts. */
  done: string[];
  /** The files that were not changed, and why. */
  left: { file: string; error: Omit<ErrorInfo, 'detail'> }[];
}

/** Operations on the passphrases of existing backups. */
export function createPassphraseOperations() {
  return {
    /** Returns current and upcoming problems with the keys that backups are encrypted for. */
    encryptionWarnings: async ({ encryption }: { encryption: EncryptionRequest }, _: RunContext) =>
      (await (await loadEncryptor()).warnings?.(encryption)) ?? [],

    /** Encrypts an empty message. @throws `openpgp.badKey`, `openpgp.keyExpired` */
    async tryPublicKeys({ publicKeys }: { publicKeys: KeySource[] }, _: RunContext) {
      const request = { kind: 'openpgp', publicKeys } as const;
      const { stream } = await (await loadEncryptor()).encrypt(Readable.from([]), request);
      stream.destroy();
    },

    /**
     * Tries passphrases on a cluster's backups, newest first. Only their first bytes are read.
     *
     * @param params.newest tries only the newest backup
     */
    async tryPassphrases(
      params: BackupFolderLocation & { decryption: DecryptionSecrets; newest?: boolean },
      context: RunContext,
    ) {
      const { backupFolder: folder, cluster, decryption, newest } = params;
      const backupFolder = openBackupFolder(backupFolderOptions(folder, context.log));
      const decryptor = await loadEncryptor();
      const encrypted = (await backupFolder.list(cluster)).filter(hasPassphrase);
      const tried: PassphraseTestResult[] = [];
      for (const backup of newest ? encrypted.slice(0, 1) : encrypted) {
        throwIfCancelled(context.signal);
        const { id, file, created } = backup.manifest;
        const opens = await whichPassphraseOpens(backupFolder, backup, decryptor, decryption);
        tried.push({ id, file, created, opens });
        const done = (100 * tried.length) / (newest ? 1 : encrypted.length);
        context.progress({ phase: 'Testing the passphrase', done, unit: 'percent' });
      }
      return tried;
    },

    /** Whether a passphrase or key opens a backup. Only its first bytes are read. */
    async canDecrypt(
      params: BackupFolderLocation & { id: string; decryption: DecryptionSecrets },
      { log }: RunContext,
    ) {
      const backupFolder = openBackupFolder(backupFolderOptions(params.backupFolder, log));
      const backup = (await backupFolder.list(params.cluster)).find(
        (b) => b.manifest.id === params.id,
      );
      if (backup === undefined)
        throw coreErrors.unknownBackup({
          message: `Backup ${params.id} is not in the backup folder.`,
        });
      const head = await readBackupHead(backupFolder, backup);
      return canDecryptHead(await loadEncryptor(), head, params.decryption);
    },

    /**
     * Re-encrypts the backups that the current passphrase does not decrypt, with the cluster's configured encryption.
     */
    encryptAgain: ({ cluster }: { cluster: ResolvedCluster }, context: RunContext) =>
      replaceBackups(cluster, context, async (deps, backups) => {
        const old: BackupFile[] = [];
        for (const backup of backups.filter(hasPassphrase)) {
          throwIfCancelled(context.signal);
          if (!(await hasCurrentEncryption(deps, backup))) old.push(backup);
        }
        return old;
      }),

    /**
     * Encrypts the unencrypted backups of a cluster, with its configured encryption.
     *
     * @param params.knownPassphrase the user has just entered the passphrase, so it need not open an earlier backup
     * @throws `config.otherPassphrase`, `config.weakPassphrase`, `vault.locked`
     */
    encryptExisting: (
      { cluster, knownPassphrase }: { cluster: ResolvedCluster; knownPassphrase?: boolean },
      context: RunContext,
    ) =>
      replaceBackups(cluster, context, async (deps, backups) => {
        await assertPassphraseFollowsRule(deps);
        if (!knownPassphrase) await assertPassphraseOpensNewest(deps, 'Nothing was encrypted.');
        return backups.filter(isUnencrypted);
      }),
  };
}

type Dependencies = Omit<ReencryptDependencies, 'ending'> & { name: string };

/** Replaces the selected backups one by one, under the cluster's lock. A backup that fails is kept unchanged. */
async function replaceBackups(
  { encryption, decryption, connected: { name }, backupFolder: folder }: ResolvedCluster,
  context: RunContext,
  select: (deps: Dependencies, backups: BackupFile[]) => Promise<BackupFile[]>,
): Promise<ReencryptResult> {
  if (encryption.kind === 'none') {
    throw coreErrors.unsupported({
      message: `Encryption is off for "${name}", so its backups can't be encrypted.`,
      next: `Turn encryption on: cluster-backup passphrase ${name} --turn-on`,
    });
  }
  const backupFolder = openBackupFolder(backupFolderOptions(folder, context.log));
  const deps = { name, backupFolder, encryptor: await loadEncryptor(), decryption, encryption };
  return runWithLock(await backupFolder.lock(name, 'encrypting'), context, async (locked) => {
    await cleanUpKilledBackup(deps, locked);
    const backups = await backupFolder.list(name);
    const selected = await select(deps, backups);
    const result: ReencryptResult = { done: [], left: [] };
    for (const [at, backup] of selected.entries()) {
      throwIfCancelled(locked.signal);
      const { file } = backup.manifest;
      const phase = `Backup ${at + 1} of ${selected.length}`;
      try {
        await replaceBackup(deps, backup, backups, {
          ...locked,
          progress: (update) => locked.progress({ ...update, phase }),
        });
        result.done.push(file);
      } catch (error) {
        if (isCancellation(error)) throw error;
        const { detail, ...info } = toErrorInfo(error);
        context.log.warn(`${file}: ${info.message}`);
        if (detail !== undefined) context.log.debug(detail);
        result.left.push({ file, error: info });
      }
    }
    return result;
  });
}

async function replaceBackup(
  deps: Dependencies,
  backup: BackupFile,
  all: BackupFile[],
  context: RunContext,
) {
  const { id, system } = backup.manifest;
  for (const other of all.filter((one) => isDuplicate(one, backup))) {
    if ((await hasCurrentEncryption(deps, other)) && (await isIntact(deps, other, context))) {
      // An earlier run was interrupted after it wrote the new file and before it deleted the old one.
      await deps.backupFolder.remove(id);
      return;
    }
  }
  const ending = `${systemById(system.kind)?.format?.ending ?? '.snap'}.gpg`;
  const otherIds = backupsOf(all).find(({ ids }) => ids.includes(id))?.ids ?? [];
  await reencryptBackup(backup, { ...deps, ending, otherIds }, context);
}

async function hasCurrentEncryption(
  { backupFolder, encryptor, encryption, decryption }: Dependencies,
  backup: BackupFile,
): Promise<boolean> {
  const { state, manifest } = backup;
  if (state !== 'present' || manifest.encryption.kind !== encryption.kind) return false;
  if (encryption.kind === 'openpgp') return true;
  return (await whichPassphraseOpens(backupFolder, backup, encryptor, decryption)) === 'present';
}

/** Compares the stored file with its checksum, which needs no private key. */
async function isIntact(
  { backupFolder }: Dependencies,
  backup: BackupFile,
  { signal }: RunContext,
) {
  const hash = createHash('sha256');
  for await (const chunk of (await backupFolder.read(backup)) as AsyncIterable<Uint8Array>) {
    throwIfCancelled(signal);
    hash.update(chunk);
  }
  return hash.digest('hex') === backup.manifest.sha256.stored;
}

function hasPassphrase({ manifest, state }: BackupFile): boolean {
  return manifest.encryption.kind === 'passphrase' && state === 'present';
}

/** Whether two backups have the same content and creation time. */
function isDuplicate({ manifest: a }: BackupFile, { manifest: b }: BackupFile): boolean {
  const { content } = b.sha256;
  return (
    a.id !== b.id &&
    a.created === b.created &&
    content !== undefined &&
    a.sha256.content === content
  );
}

async function whichPassphraseOpens(
  backupFolder: BackupFolder,
  backup: BackupFile,
  decryptor: Encryptor,
  { previousPassphrases = [], ...present }: DecryptionSecrets,
): Promise<PassphraseTestResult['opens']> {
  const head = await readBackupHead(backupFolder, backup);
  if (await canDecryptHead(decryptor, head, present)) return 'present';
  for (const passphrase of previousPassphrases) {
    if (await canDecryptHead(decryptor, head, { passphrase })) return 'former';
  }
  return 'neither';
}

async function readBackupHead(backupFolder: BackupFolder, backup: BackupFile): Promise<Buffer> {
  const stream = await backupFolder.read(backup);
  try {
    const chunks: Uint8Array[] = [];
    let bytes = 0;
    for await (const chunk of stream as AsyncIterable<Uint8Array>) {
      chunks.push(chunk);
      bytes += chunk.length;
      if (bytes >= 64 * 1024) break;
    }
    return Buffer.concat(chunks);
  } finally {
    stream.destroy();
  }
}
