import type { Readable } from 'node:stream';
import { isUsableFile } from '../../backups/backup';
import { copyName } from '../../copies/copyNames';
import type { BackupFile, Manifest } from '../../model';
import type { CopyCheck, CopyStore, RunContext } from '../../ports';
import { defined } from '../../util/defined';
import { sha256Of } from '../streams';
import type { OpenLocation, StoredCopy } from './copyTypes';

export const MANIFEST_SUFFIX = '.manifest.json';

export const isIntactCopy = ({ backup }: StoredCopy): boolean => isUsableFile(backup);

/** A manifest without its file is left over from an interrupted deletion. */
export const isManifestOnly = ({ backup }: StoredCopy): boolean => backup.state === 'missing';

export const manifestText = (manifest: Manifest): string =>
  `${JSON.stringify(manifest, null, 2)}\n`;

/** Copies a local file, and writes its manifest after the location has confirmed the checksum. */
export async function putCopy(
  { store, backupFolder, cluster }: OpenLocation,
  { path, manifest }: Pick<BackupFile, 'path' | 'manifest'>,
  context: RunContext,
): Promise<{ copy: StoredCopy; verified: CopyCheck | undefined }> {
  const file = copyName(manifest);
  const name = `${cluster}/${file}`;
  const local = { path, bytes: manifest.bytes, sha256: manifest.sha256.stored };
  const verified = await store.put(name, local, context);
  const { copies: _, ...rest } = manifest;
  const written = { ...rest, file, ...defined({ vault: await backupFolder.id?.() }) };
  await writeCopyManifest(store, name, written, context.signal);
  return { copy: { name, backup: { manifest: written, path: name, state: 'present' } }, verified };
}

export function readCopy(
  store: CopyStore,
  copy: StoredCopy,
  signal: AbortSignal,
): Promise<Readable> {
  return store.read(copy.name, signal, copy.backup.manifest.bytes);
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
  if (!isManifestOnly(copy)) await store.remove(copy.name, signal);
  await store.remove(copy.name + MANIFEST_SUFFIX, signal);
}

/** Some credentials may add copies, but not delete them. Some locations lock them. */
export function isRefusal({ code }: { code: string }): boolean {
  return code === 'copies.denied' || code === 'copies.locked' || code === 'vault.notWritable';
}
