import { Readable } from 'node:stream';
import { backupsOf } from '../../core/backups/backup';
import { locationText } from '../../core/copies/copyAddress';
import { coreErrors, messageOf, throwIfCancelled } from '../../core/errors';
import type { BackupFile } from '../../core/model/model';
import type {
  DecryptionSecrets,
  EncryptionRequest,
  Encryptor,
  KeySource,
  RunContext,
  BackupReader,
} from '../../core/ports';
import { openBackupFolder } from '../../backupFolder/backupFolder';
import { readStart } from '../../core/util/chunks';
import { canDecryptHead } from '../secrets/previousPassphrases';
import { loadEncryptor } from '../cluster/createClusterDependencies';
import type { BackupFolderLocation } from './policyOperations';
import { backupFolderOptions } from '../storage/backupFolderOptions';

/** A backup with a passphrase, and which passphrase decrypts it. */
export interface PassphraseTestResult {
  id: string;
  file: string;
  /** ISO 8601. */
  created: string;
  opens: 'present' | 'former' | 'neither';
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
     * @param params.locations with `newest`, their copies stand in for the backups of a cluster that was just recovered
     */
    async tryPassphrases(
      params: BackupFolderLocation & {
        decryption: DecryptionSecrets;
        newest?: boolean;
        locations?: readonly string[];
      },
      context: RunContext,
    ) {
      const { backupFolder: folder, cluster, decryption, newest, locations = [] } = params;
      const backupFolder = openBackupFolder(backupFolderOptions(folder, context.log));
      const decryptor = await loadEncryptor();
      const encrypted = (await backupFolder.list(cluster)).filter(hasPassphrase);
      if (newest && encrypted.length === 0 && (await backupFolder.records.takeover.read(cluster)))
        return findOpenedCopy({ cluster, locations, decryption }, context);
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
  };
}

function hasPassphrase({ manifest, state }: BackupFile): boolean {
  return manifest.encryption.kind === 'passphrase' && state === 'present';
}

/**
 * Returns the newest copy at a location, if the passphrase opens it. A copy can only prove a passphrase, and never
 * refutes one, because it may be that of another machine's cluster.
 */
async function findOpenedCopy(
  params: { cluster: string; locations: readonly string[]; decryption: DecryptionSecrets },
  { signal, log }: RunContext,
): Promise<PassphraseTestResult[]> {
  const { cluster, locations, decryption } = params;
  const { listLocation } = await import('../storage/listLocation');
  const { withLocationReader } = await import('../storage/copyLocation');
  const decryptor = await loadEncryptor();
  for (const at of locations) {
    try {
      const { files } = await listLocation(at, { cluster, inFolder: [], isNeeded: true }, signal);
      const copy = backupsOf(files.filter(hasPassphrase))[0]?.files[0];
      if (copy === undefined) continue;
      const opens = await withLocationReader(at, log, (copies) =>
        whichPassphraseOpens(copies, copy, decryptor, decryption),
      );
      const { id, file, created } = copy.manifest;
      return opens === 'present' ? [{ id, file, created, opens }] : [];
    } catch (error) {
      throwIfCancelled(signal);
      log.info(`The passphrase was not tested at ${locationText(at)}: ${messageOf(error)}`);
    }
  }
  return [];
}

async function whichPassphraseOpens(
  reader: BackupReader,
  backup: BackupFile,
  decryptor: Encryptor,
  { previousPassphrases = [], ...present }: DecryptionSecrets,
): Promise<PassphraseTestResult['opens']> {
  const head = await readBackupHead(reader, backup);
  if (await canDecryptHead(decryptor, head, present)) return 'present';
  for (const passphrase of previousPassphrases) {
    if (await canDecryptHead(decryptor, head, { passphrase })) return 'former';
  }
  return 'neither';
}

async function readBackupHead(reader: BackupReader, backup: BackupFile): Promise<Buffer> {
  const stream = await reader.read(backup);
  return readStart(stream, 64 * 1024);
}
