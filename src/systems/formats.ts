import { stat } from 'node:fs/promises';
import { basename } from 'node:path';
import type { ClusterBackupError } from '../core/errors';
import type {
  FileKind,
  FormatInfo,
  Packing,
  SnapshotFormat,
  SystemDefinition,
} from '../core/ports';
import { open } from '../host/fs/retryingFs';
import { systems } from './registry';
import { describeGenericFile, isText } from './shared/genericFiles';
import { identifyOtherProduct, otherProductError } from './shared/otherProducts';
import { detectArchiveProduct, isRaftProduct, otherSnapshotError } from './shared/raft/product';
import { snapshotErrors } from '../archives/snapshotErrors';
import { isTar } from '../archives/tar/tarHeaders';
import { tablesFormatInfo } from '../databases/safety/formatInfo';
import { skimText } from '../core/util/textEncoding';

const formats = [tablesFormatInfo, ...systems.flatMap(({ format }) => format ?? [])];

/** Maps each backup editor to the format that it assumes for unrecognized files: the first that names it. */
export const editors: ReadonlyMap<string, string> = new Map(
  formats
    .flatMap(({ id, editors: own = [] }) => own.map((editor) => [editor, id] as const))
    .filter(([editor], at, all) => all.findIndex(([first]) => first === editor) === at),
);

/** The format assumed for unrecognized files. Its checker reports what is wrong. */
export const defaultFormatId = fallbackFormatId('any') ?? '';

function fallbackFormatId(packing: Packing | 'any'): string | undefined {
  return formats.find(({ fallbackFor }) => fallbackFor?.includes(packing))?.id;
}

/** The number of bytes needed to detect the kind of a file. */
export const DETECT_HEAD_BYTES = 64 * 1024;

/**
 * Detects the kind of a file from its first bytes, never from its name alone.
 *
 * @param head the first `DETECT_HEAD_BYTES`, or the whole file if it is shorter
 * @param name used only if the bytes are ambiguous, as for the state.bin of a Raft folder
 */
export function detectFileKind(head: Uint8Array, name = ''): FileKind {
  const bytes = Buffer.from(head.buffer, head.byteOffset, head.byteLength);
  if (isOpenPgp(bytes)) return { id: 'openpgp', title: 'OpenPGP message' };
  const lowerName = name.toLowerCase();
  const kind = identifyFormat(bytes, lowerName)?.kind ?? identifyOtherProduct(bytes, lowerName);
  if (kind !== undefined) return { id: kind.id, title: kind.title };
  const packing = packingOf(bytes);
  if (packing === 'gzip') return { id: 'gzip', title: 'gzip file' };
  if (packing === 'tar') return { id: 'tar', title: 'tar archive' };
  return { id: 'unknown', title: 'file of an unknown kind' };
}

/**
 * Returns the error that says what a file is, if its first bytes show that it is no backup, and no damaged one either.
 * The parameters are those of `detectFileKind`.
 */
export function otherFileError(head: Buffer, name = ''): ClusterBackupError | undefined {
  const lowerName = name.toLowerCase();
  if (identifyFormat(head, lowerName) !== undefined) return undefined;
  const product = identifyOtherProduct(head, lowerName);
  if (product !== undefined) return otherProductError(product);
  if (formats.some((format) => format.mayBeDamaged?.(head))) return undefined;
  if (!isOpenPgp(head)) return otherProductError(describeGenericFile(head));
  return otherProductError({
    title: 'second OpenPGP message inside the first',
    next: 'Decrypt it once with "gpg --output NEW --decrypt FILE", and use that file.',
  });
}

function identifyFormat(
  head: Buffer,
  name: string,
): { kind: FileKind; format: FormatInfo } | undefined {
  for (const format of formats) {
    const kind = format.identify(head, name);
    if (kind !== undefined) return { kind, format };
  }
  return undefined;
}

/** Returns the format to which a file of a vendor's tool is converted. */
export function formatOfVendorFile(head: Buffer): FormatInfo | undefined {
  return formats.find(({ vendorFile }) => vendorFile?.matches(head));
}

/** Detects the kind of a file on disk. Rejects with the error of the file system. */
export async function detectFile(path: string): Promise<FileKind> {
  return detectFileKind(await readHead(path), basename(path));
}

/** As `otherFileError`, for a file on disk. An encrypted file may be a backup. */
export async function detectOtherFile(path: string): Promise<ClusterBackupError | undefined> {
  const head = await readHead(path);
  return isOpenPgp(head) ? undefined : otherFileError(head, basename(path));
}

/** Whether a file is a backup that no text editor can show. It may be encrypted, or damaged. */
export async function isBinaryBackup(path: string): Promise<boolean> {
  const head = await readHead(path);
  if (head.length === 0 || isText(head)) return false;
  return isOpenPgp(head) || otherFileError(head, basename(path)) === undefined;
}

/** Whether a file is surely a backup, although many programs use its ending. */
export async function isSurelyBackup(path: string): Promise<boolean> {
  const { format } = identifyFormat(await readHead(path), basename(path).toLowerCase()) ?? {};
  return format?.hasOwnSize?.((await stat(path)).size) === true;
}

export async function readHead(path: string): Promise<Buffer> {
  const file = await open(path);
  try {
    const head = Buffer.alloc(DETECT_HEAD_BYTES);
    const { bytesRead } = await file.read(head, 0, head.length, 0);
    return head.subarray(0, bytesRead);
  } finally {
    await file.close();
  }
}

/** Loads a format by the ID used in manifests and system definitions. Throws `snapshot.unknownFormat`. */
export async function formatById(id: string): Promise<SnapshotFormat> {
  const format = formats.find((known) => known.id === id);
  if (format !== undefined)
    return format.load(() => Promise.resolve({ detectFileKind, formatById }));
  throw snapshotErrors.unknownFormat({
    message: `The snapshot format ${JSON.stringify(id)} is not known to this version.`,
  });
}

/** Whether a backup in this format is a single text file. */
export function isTextFormat(id: string | undefined): boolean {
  return formats.some((known) => known.id === id && known.packing === 'text');
}

/** Returns the IDs of the formats with the file's extension, ignoring an encryption extension. */
function formatsByName(name: string): string[] {
  const plain = name.toLowerCase().replace(/\.(gpg|pgp|asc)$/, '');
  return formats.filter(({ ending }) => plain.endsWith(ending)).map(({ id }) => id);
}

/** Returns the ID of the format that the file extension suggests. @param preferred if several formats share it */
export function formatOfFile(name: string, preferred = defaultFormatId): string | undefined {
  const ids = formatsByName(name);
  return ids.includes(preferred) ? preferred : ids[0];
}

/** Returns the ID of a Raft snapshot's format, or undefined for other files and for encrypted ones. */
export async function detectSnapshotFormat(path: string) {
  const product = detectArchiveProduct(await readHead(path));
  return isRaftProduct(product) ? product : undefined;
}

/** Returns the IDs of the formats that a file may have. Its name counts only if its content does not decide. */
export async function possibleFormats(path: string): Promise<string[]> {
  // An unreadable file is reported by the operation that needs it.
  const head = await readHead(path).catch(() => Buffer.alloc(0));
  const product = detectArchiveProduct(head);
  if (isRaftProduct(product)) return [product];
  const format = formatOfVendorFile(head) ?? identifyFormat(head, '')?.format;
  const byName = formatsByName(path);
  const isUndecided = format === undefined || (product === 'unknown' && byName.length > 0);
  return isUndecided ? byName : [format.id];
}

export function readsFormat({ format, capabilities }: SystemDefinition, id: string): boolean {
  return format?.id === id || capabilities.otherFormats?.includes(id) === true;
}

/** Returns the cluster types that restore all of these objects from a file in one of these formats. */
export function typesRestoring(
  ids: readonly string[],
  paths: readonly string[],
): SystemDefinition[] {
  return systems.filter(
    (type) =>
      paths.length > 0 &&
      ids.some((id) => readsFormat(type, id)) &&
      paths.every((path) => type.capabilities.inside?.restores?.(path)),
  );
}

/** Returns the error that names a snapshot, if a cluster with this format can't use it. */
export async function detectOtherSnapshot(
  path: string,
  format: string | undefined,
): Promise<ClusterBackupError | undefined> {
  const product = await detectSnapshotFormat(path);
  return product && product !== format ? otherSnapshotError(product, format) : undefined;
}

/**
 * Returns the ID of the format that can read these bytes, or best explain what is wrong with them. Returns undefined if
 * the bytes do not contradict the assumed format.
 */
export function detectFormatId(head: Buffer, assumed: string): string | undefined {
  // A header that is new or cut off says nothing about the product.
  if (isRaftProduct(assumed) && detectArchiveProduct(head) === 'unknown') return assumed;
  const packing = packingOf(head);
  const format = identifyFormat(head, '')?.format;
  if (format?.packing === packing || format?.packing === 'binary') return format.id;
  const fitsAssumed = formats.some((known) => known.id === assumed && known.packing === packing);
  return fitsAssumed ? undefined : fallbackFormatId(packing);
}

/** Returns the ID of the format that recognized the file, which need not be a backup of that system. */
export function recognizingFormatId(head: Buffer, name: string): string | undefined {
  return identifyFormat(head, name.toLowerCase())?.format.id;
}

function packingOf(bytes: Buffer): Packing {
  if (bytes[0] === 0x1f && bytes[1] === 0x8b) return 'gzip';
  return isTar(bytes) ? 'tar' : 'text';
}

/**
 * Recognizes an encrypted OpenPGP message (RFC 9580, 4.2 and 5): armored, or starting with an encrypted session key
 * packet.
 */
function isOpenPgp(bytes: Buffer): boolean {
  if (/^\s*-----BEGIN PGP MESSAGE-----/.test(skimText(bytes.subarray(0, 64)))) return true;
  const [first = 0, second = 0] = bytes;
  if ((first & 0x80) === 0) return false;
  const isNew = (first & 0x40) !== 0;
  const tag = isNew ? first & 0x3f : (first >> 2) & 0x0f;
  const lengthType = first & 3;
  const lengthBytes = isNew ? (second < 192 ? 1 : second < 224 ? 2 : 5) : [1, 2, 4, 0][lengthType];
  const version = bytes[1 + (lengthBytes ?? 0)] ?? 0;
  // Public-key and symmetric-key encrypted session keys, with the versions there are.
  if (tag === 1) return version === 3 || version === 6;
  return tag === 3 && version >= 4 && version <= 6;
}
