import { coreErrors, isCancellation, throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { ErrorInfo } from '../../core/errors';
import type { Backup } from '../../core/model';
import { reencryptBackup } from '../../core/operations/backup/reencrypt';
import { runWithLock } from '../../core/operations/optionalWrite';
import type {
  DecryptionSecrets,
  EncryptionRequest,
  Encryptor,
  RunContext,
  Vault,
} from '../../core/ports';
import { systemById } from '../../systems/registry';
import { openFolderVault } from '../../vault/folderVault';
import { canDecryptHead } from '../previousPassphrases';
import { loadEncryptor } from '../createClusterParts';
import type { VaultLocation } from './policyOperations';
import type { ResolvedCluster } from '../config/resolvedCluster';
import { vaultOptions } from '../vaultOptions';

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

    /**
     * Tries passphrases on a cluster's backups, newest first. Only their first bytes are read.
     *
     * @param params.newest tries only the newest backup
     */
    async tryPassphrases(
      params: VaultLocation & { decryption: DecryptionSecrets; newest?: boolean },
      context: RunContext,
    ) {
      const { vault: folder, cluster, decryption, newest } = params;
      const vault = openFolderVault(vaultOptions(folder, context.log));
      const decryptor = await loadEncryptor();
      const encrypted = (await vault.list(cluster)).filter(hasPassphrase);
      const tried: PassphraseTestResult[] = [];
      for (const backup of newest ? encrypted.slice(0, 1) : encrypted) {
        throwIfCancelled(context.signal);
        const { id, file, created } = backup.manifest;
        const opens = await whichPassphraseOpens(vault, backup, decryptor, decryption);
        tried.push({ id, file, created, opens });
        const done = (100 * tried.length) / (newest ? 1 : encrypted.length);
        context.progress({ phase: 'Testing the passphrase', done, unit: 'percent' });
      }
      return tried;
    },

    /**
     * Re-encrypts the backups that the current passphrase does not decrypt, with the cluster's configured encryption.
     */
    async encryptAgain({ cluster }: { cluster: ResolvedCluster }, context: RunContext) {
      const { encryption, decryption, connected } = cluster;
      if (encryption.kind === 'none') {
        throw coreErrors.unsupported({
          message: `Encryption is off for "${connected.name}", so its backups can't be re-encrypted.`,
          next: 'First set "encryption" for this cluster in the configuration.',
        });
      }
      const vault = openFolderVault(vaultOptions(cluster.vault, context.log));
      const decryptor = await loadEncryptor();
      const lock = await vault.lock(connected.name, 're-encrypting');
      const result: ReencryptResult = { done: [], left: [] };
      return runWithLock(lock, context, async (locked) => {
        const backups = await vault.list(connected.name);
        for (const backup of backups.filter(hasPassphrase)) {
          throwIfCancelled(locked.signal);
          const { manifest } = backup;
          if ((await whichPassphraseOpens(vault, backup, decryptor, decryption)) === 'present')
            continue;
          try {
            const duplicate = backups.find((other) => isDuplicate(other, backup));
            if (
              duplicate &&
              (await whichPassphraseOpens(vault, duplicate, decryptor, decryption)) === 'present'
            ) {
              // An earlier run was interrupted after it wrote the new file and before it deleted the old one.
              await vault.remove(manifest.id);
            } else {
              const plain = systemById(manifest.system.kind)?.format?.ending ?? '.snap';
              const ending = `${plain}.gpg`;
              const parts = { vault, encryptor: decryptor, decryption, encryption, ending };
              await reencryptBackup(backup, parts, locked);
            }
            result.done.push(manifest.file);
          } catch (error) {
            if (isCancellation(error)) throw error;
            const { detail, ...info } = toErrorInfo(error);
            context.log.warn(`${manifest.file}: ${info.message}`);
            if (detail !== undefined) context.log.debug(detail);
            result.left.push({ file: manifest.file, error: info });
          }
        }
        return result;
      });
    },
  };
}

function hasPassphrase({ manifest, state }: Backup): boolean {
  return manifest.encryption.kind === 'passphrase' && state === 'present';
}

/** Whether two backups have the same content and creation time. */
function isDuplicate({ manifest: a }: Backup, { manifest: b }: Backup): boolean {
  const { content } = b.sha256;
  return (
    a.id !== b.id &&
    a.created === b.created &&
    content !== undefined &&
    a.sha256.content === content
  );
}

async function whichPassphraseOpens(
  vault: Vault,
  backup: Backup,
  decryptor: Encryptor,
  { previousPassphrases = [], ...present }: DecryptionSecrets,
): Promise<PassphraseTestResult['opens']> {
  const head = await readBackupHead(vault, backup);
  if (await canDecryptHead(decryptor, head, present)) return 'present';
  for (const passphrase of previousPassphrases) {
    if (await canDecryptHead(decryptor, head, { passphrase })) return 'former';
  }
  return 'neither';
}

async function readBackupHead(vault: Vault, backup: Backup): Promise<Buffer> {
  const stream = await vault.read(backup);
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
