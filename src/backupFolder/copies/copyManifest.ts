import { basename, dirname } from 'node:path/posix';
import { advise, commandPart, nextStep } from '../../core/advice';
import { joinAddress } from '../../core/copies/copyAddress';
import { fromErrorInfo, isCancellation } from '../../core/errors';
import type { Manifest } from '../../core/model/model';
import type { CopiedFile, CopyStore } from '../../core/ports';
import { backupFolderError, backupFolderErrors } from '../../host/fs/errors';
import { parseManifest, type StoredManifest } from '../manifestFile';
import { backupFileOf } from '../manifestReader';
import { MANIFEST_SUFFIX } from '../names';

/** The largest possible manifest, with some margin. */
export const MAX_MANIFEST_BYTES = 4 << 20;
const DAMAGED_MANIFEST_ADVICE = advise`If the backup is still in the backup folder, run ${commandPart('copy')}: the backup is then copied again.`;

export async function readCopyManifest(
  store: CopyStore,
  { name, bytes, version }: CopiedFile,
  path: string,
  signal: AbortSignal,
): Promise<StoredManifest> {
  const assertManifestSize = (size: number): void => {
    if (size <= MAX_MANIFEST_BYTES) return;
    const message = `The manifest ${path} has more than ${MAX_MANIFEST_BYTES} bytes, which is too large.`;
    throw backupFolderErrors.damagedManifest({ message, next: DAMAGED_MANIFEST_ADVICE });
  };
  assertManifestSize(bytes);
  const chunks: Buffer[] = [];
  let size = 0;
  try {
    for await (const chunk of (await store.read(
      name,
      signal,
      undefined,
      version,
    )) as AsyncIterable<Buffer>) {
      // A location may send more than it lists.
      assertManifestSize((size += chunk.length));
      chunks.push(chunk);
    }
  } catch (error) {
    throw isCancellation(error)
      ? error
      : backupFolderError(error, 'Reading the manifest', path, 'read');
  }
  const text = Buffer.concat(chunks).toString('utf8');
  const read = parseManifest(path, text, basename(dirname(name)), backupFileOf(basename(name)));
  if ('error' in read) {
    const { code } = read.error;
    throw fromErrorInfo({
      ...read.error,
      ...(code === 'vault.damagedManifest' && nextStep(DAMAGED_MANIFEST_ADVICE)),
    });
  }
  // If the address is one cluster's folder, the file names don't contain the cluster's name.
  const { cluster } = read.raw;
  return name.includes('/') || typeof cluster !== 'string'
    ? read
    : { ...read, manifest: { ...read.manifest, cluster } };
}

/** Replaces members of a copy's manifest, and keeps all others, also those that this version does not know. */
export async function updateCopyManifest(
  store: CopyStore,
  { address, name, signal }: { address: string; name: string; signal: AbortSignal },
  members: Partial<Manifest>,
): Promise<void> {
  const file = { name: name + MANIFEST_SUFFIX, bytes: 0 };
  const { raw } = await readCopyManifest(store, file, joinAddress(address, file.name), signal);
  await store.write(file.name, `${JSON.stringify({ ...raw, ...members }, null, 2)}\n`, signal);
}
