import { coreErrors, fromErrorInfo, hasCode } from '../../core/errors';
import { openHead, type StoredSource } from '../../core/operations/storedSource';
import { verifySource } from '../../core/operations/verifySource';
import type { DecryptionSecrets, RunContext } from '../../core/ports';
import { loadEncryptor } from '../cluster/createClusterDependencies';
import { formatOfSource } from '../cluster/sourceFormat';

/**
 * Returns an incremental backup as the plain bytes of a backup in one file, or undefined for any other backup. Its
 * `size` is an estimate, and reading it reports its own progress.
 *
 * @throws the damage of the backup's file; its stream fails with `restic.*`
 */
export async function selfContainedSource(
  stored: StoredSource,
  { decryption, compresses }: { decryption: DecryptionSecrets; compresses: boolean },
  context: RunContext,
): Promise<StoredSource | undefined> {
  if (stored.backup?.manifest.incremental === undefined) return undefined;
  const format = await formatOfSource(stored);
  const { selfContained } = format;
  if (selfContained === undefined) return undefined;
  const keys = { encryptor: await loadEncryptor(), decryption };
  const { error, report } = await verifySource(stored, { ...keys, format }, context);
  if (error !== undefined) throw fromErrorInfo(error);
  const data = await stored.openData?.(keys);
  // Before the first byte, so that a copy can still be read instead.
  for (const content of report.incremental?.contents ?? [])
    await data?.assertPresent(content, context.signal);
  const request = { open: () => openHead(stored, keys, context), data, compresses };
  return { name: stored.name, size: report.totalSize, open: () => selfContained(request, context) };
}

/** As `selfContainedSource`, but encrypted with the passphrase of the backup's file. */
export async function selfContainedExport(
  stored: StoredSource,
  decryption: DecryptionSecrets,
  context: RunContext,
): Promise<StoredSource | undefined> {
  const plain = await selfContainedSource(stored, { decryption, compresses: true }, context);
  if (plain === undefined && stored.backup?.manifest.incremental)
    context.log.warn(
      'The exported file lacks the data of volumes and dumps. To move those too, copy the backup to a location.',
    );
  if (plain === undefined) return undefined;
  const passphrase = await passphraseOf(stored, decryption, context);
  const encryptor = await loadEncryptor();
  const open = async () =>
    (await encryptor.encrypt(await plain.open(), { kind: 'passphrase', passphrase })).stream;
  return { ...plain, open };
}

async function passphraseOf(
  stored: StoredSource,
  { passphrase: current, previousPassphrases = [] }: DecryptionSecrets,
  context: RunContext,
): Promise<string> {
  const encryptor = await loadEncryptor();
  for (const passphrase of [current ?? [], previousPassphrases].flat()) {
    try {
      (await openHead(stored, { encryptor, decryption: { passphrase } }, context)).destroy();
      return passphrase;
    } catch (error) {
      if (!hasCode(error, /^openpgp\./)) throw error;
    }
  }
  throw coreErrors.needsPassphrase({
    message: `${stored.name} is incremental, so exporting it needs its passphrase.`,
  });
}
