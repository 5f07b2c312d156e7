import type { OpenDataReader } from '../../core/contents/data/repositoryFiles';
import { noRepositoriesError } from '../../core/contents/errors';
import type { StoredSource } from '../../core/operations/storedSource';
import type { DataReader, DecryptionSecrets, RunContext } from '../../core/ports';
import { loadEncryptor } from '../cluster/createClusterDependencies';
import type { SourceRef } from '../storage/sourceRef';
import { readSource } from '../reading/readSource';
import { dataDamageBehind } from '../reading/dataVerifier';

/** Opens the repositories next to a stored file. */
export async function openDataOf(
  { openData }: StoredSource,
  decryption: DecryptionSecrets,
): Promise<DataReader> {
  if (openData === undefined) throw noRepositoriesError();
  return openData({ encryptor: await loadEncryptor(), decryption });
}

/**
 * The same for contents that stay open after their file was read. If its repositories lack a snapshot, those of a copy
 * are used.
 */
export function openDataOrCopy(
  stored: StoredSource,
  source: SourceRef,
  decryption: DecryptionSecrets,
  context: RunContext,
): OpenDataReader {
  // The call that opened the contents has ended by then.
  const { signal } = new AbortController();
  if (source.kind !== 'backup') return () => openDataOf(stored, decryption);
  const open = (file: StoredSource) => openRecordingDamage(file, decryption, context);
  return (contents) => {
    const openComplete = async (file: StoredSource) => {
      const reader = await open(file);
      for (const content of contents) await reader.assertPresent(content.stored, signal);
      return reader;
    };
    return (
      openComplete(stored)
        .catch(() => readSource(source, { ...context, signal }, openComplete))
        // The other contents can still be read, and the missing ones fail with their own reason.
        .catch(() => open(stored))
    );
  };
}

/** `readSource` has ended when open contents are read. With the damage recorded, the next reader uses a copy. */
async function openRecordingDamage(
  stored: StoredSource,
  decryption: DecryptionSecrets,
  { log, clock }: RunContext,
): Promise<DataReader> {
  const reader = await openDataOf(stored, decryption);
  const file = { stored, path: stored.backup?.path ?? stored.name, decryption };
  let isRecorded = false;
  async function* watched<T>(output: AsyncIterable<T>, signal: AbortSignal) {
    try {
      yield* output;
    } catch (error) {
      const damage = isRecorded
        ? undefined
        : await dataDamageBehind(error, file, { log, clock, signal });
      if (damage !== undefined) {
        isRecorded = true;
        await stored.onDamage?.(damage);
      }
      throw error;
    }
  }
  return {
    ...reader,
    exactEntries: (at, signal) => watched(reader.exactEntries(at, signal), signal),
    dump: (at, signal) => watched(reader.dump(at, signal), signal),
  };
}
