import type { Readable } from 'node:stream';
import { advise, commandPart } from '../../advice';
import { isUsableFile } from '../../backups/backup';
import { copyName } from '../../copies/copyNames';
import { coreErrors, hasCode } from '../../errors';
import type { BackupFile, Manifest } from '../../model/model';
import type { BackupFolder, CopyCheck, CopyStore, RunContext, StoredCopy } from '../../ports';
import { defined } from '../../util/defined';
import { sha256Of } from '../streams';
import type { OpenLocation } from './copyTypes';

export const MANIFEST_SUFFIX = '.manifest.json';

export const isIntactCopy = ({ backup }: StoredCopy): boolean => isUsableFile(backup);

/** A hidden copy can be restored, but a lifecycle rule may delete it at any time. */
export const isVisibleCopy = (copy: StoredCopy): boolean =>
  isIntactCopy(copy) && copy.backup.hidden === undefined;

/** A manifest without its file is left over from an interrupted deletion. */
export const isManifestOnly = ({ backup }: StoredCopy): boolean => backup.state === 'missing';

export const manifestText = (manifest: Manifest): string =>
  `${JSON.stringify(manifest, null, 2)}\n`;

/** Sends the data of an incremental backup, which has to arrive before its file gets this name. */
export async function putData(
  { data }: OpenLocation,
  name: string,
  manifest: Manifest,
): Promise<void> {
  if (manifest.incremental === undefined) return;
  if (data !== undefined) return data.copy({ name, backup: { manifest } });
  throw coreErrors.unsupported({
    message: `${manifest.file} is incremental, and this command can't copy its data.`,
    next: advise`Run ${commandPart('copy')}.`,
  });
}

/** Copies a local file, and writes its manifest after the location has confirmed the checksum. */
export async function putCopy(
  location: OpenLocation,
  { path, manifest }: Pick<BackupFile, 'path' | 'manifest'>,
  context: RunContext,
): Promise<{ copy: StoredCopy; verified: CopyCheck | undefined }> {
  const { store, backupFolder, cluster } = location;
  const name = `${cluster}/${copyName(manifest)}`;
  await putData(location, name, manifest);
  const local = { path, bytes: manifest.bytes, sha256: manifest.sha256.stored };
  const verified = await store.put(name, local, context);
  const written = await manifestOfCopy(backupFolder, manifest);
  await writeCopyManifest(store, name, written, context.signal);
  return { copy: { name, backup: { manifest: written, path: name, state: 'present' } }, verified };
}

/** Returns the manifest that the copy of a file of the backup folder gets. */
export async function manifestOfCopy(
  backupFolder: Pick<BackupFolder, 'id' | 'records'>,
  manifest: Manifest,
): Promise<Manifest> {
  // The end of a restore does not reach the copies, so they would be kept forever.
  const { copies: _, neededBy: __, takenOver: ___, ...rest } = manifest;
  const takenOver = (await backupFolder.records.takeover.read(manifest.cluster))?.at;
  const { continues } = await backupFolder.records.lineage.read(manifest.cluster);
  return {
    ...rest,
    file: copyName(manifest),
    ...defined({ vault: await backupFolder.id(), takenOver }),
    ...(continues.length > 0 && { continues }),
  };
}

/** If several versions may contain the copy, they are first read to find the one with its checksum. */
export async function readCopy(
  store: CopyStore,
  { name, backup: { manifest, versions = [], hidden } }: StoredCopy,
  signal: AbortSignal,
): Promise<Readable> {
  const read = (version?: string) => store.read(name, signal, manifest.bytes, version);
  if (versions.length > 1) {
    for (const version of versions) {
      const sha256 = await read(version)
        .then((stream) => sha256Of(stream, signal))
        .catch((error: unknown) => {
          if (!hasCode(error, /^copies\.(denied|notThere|archived)$/)) throw error;
        });
      if (sha256 === manifest.sha256.stored) return read(version);
    }
  }
  return read(hidden && versions[0]);
}

/** Reads a copy to its end, and compares it with its manifest. */
export async function hasChecksum(
  store: CopyStore,
  copy: StoredCopy,
  signal: AbortSignal,
): Promise<boolean> {
  const sha256 = await sha256Of(await readCopy(store, copy, signal), signal);
  return sha256 === copy.backup.manifest.sha256.stored;
}

export function writeCopyManifest(
  store: CopyStore,
  name: string,
  manifest: Manifest,
  signal: AbortSignal,
): Promise<void> {
  return store.write(name + MANIFEST_SUFFIX, manifestText(manifest), signal);
}

export async function removeCopy(
  store: CopyStore,
  copy: StoredCopy,
  signal: AbortSignal,
): Promise<void> {
  // A bucket may have versions and markers of a file that is missing.
  if (!isManifestOnly(copy) || store.listVersions) await store.remove(copy.name, signal);
  await store.remove(copy.name + MANIFEST_SUFFIX, signal);
}

/** Some credentials may add copies, but not delete them. Some locations lock them. */
export function isRefusal({ code }: { code: string }): boolean {
  return code === 'copies.denied' || code === 'copies.locked' || code === 'vault.notWritable';
}

/** Whether a file is exactly this text. Reading stops at the first difference. */
export async function hasText(file: AsyncIterable<Buffer>, text: string): Promise<boolean> {
  let rest = Buffer.from(text);
  for await (const chunk of file) {
    if (!rest.subarray(0, chunk.length).equals(chunk)) return false;
    rest = rest.subarray(chunk.length);
  }
  return rest.length === 0;
}
