import { Readable } from 'node:stream';
import { type ErrorInfo, isCancellation, throwIfCancelled } from '../errors';
import type { BackupFile, Manifest } from '../model/model';
import type { BackupReader, DataReader, DecryptionSecrets, Encryptor, RunContext } from '../ports';
import { BackgroundHash } from '../util/backgroundHash';

/** Stored bytes to be read: a backup of a backup folder, or any file. */
export interface StoredSource {
  /** For people: the backup's file name or the file's path. */
  name: string;
  /** The absolute path of a file that is named by its path. */
  path?: string;
  /** Bytes as stored. */
  size: number;
  /** The file that is read, with its own manifest. */
  backup?: BackupFile;
  /** The file in the backup folder whose manifest records the backup's restores, rehearsals and copies. */
  inFolder?: BackupFile | undefined;
  /** The manifest next to a file that is named by its path, e.g. a copy in a folder. */
  manifest?: Manifest | undefined;
  /** The same, if it states another size: the file was overwritten or damaged. */
  outdatedManifest?: Manifest | undefined;
  /** The address of the location, if a copy is read. */
  copy?: string;
  /** See `rivalsText`. Only set for a backup that is only a copy. */
  rivals?: string | undefined;
  open(): Promise<Readable>;
  /** Changes when the file is written or replaced. Undefined if it is not on a disk or share of this machine. */
  version?: () => Promise<string | undefined>;
  /** Opens the repositories next to the file, for an incremental backup. Absent for standard input. */
  openData?: (keys: { encryptor: Encryptor; decryption: DecryptionSecrets }) => Promise<DataReader>;
  /** Called by a reader that finds these bytes damaged. */
  onDamage?: ((damage: ErrorInfo) => Promise<void>) | undefined;
}

/** Returns exactly this file of a backup folder as a source. */
export function folderSource(
  backupFolder: Pick<BackupReader, 'read'>,
  backup: BackupFile,
): StoredSource & { backup: BackupFile } {
  const { file: name, bytes: size } = backup.manifest;
  return { name, size, backup, open: () => backupFolder.read(backup) };
}

/** Returns the manifest that describes a source's bytes. A file without one next to it has none. */
export function manifestOf(source: StoredSource): Manifest | undefined {
  return source.backup?.manifest ?? source.manifest;
}

/** The plain bytes of a stored source, with the checksum and size of the stored bytes. */
export interface PlainSource {
  encryption: { kind: 'none' | 'passphrase' | 'openpgp'; keyIds: string[] };
  stream: Readable;
  /** SHA-256 of the stored bytes; complete once the stream has ended. */
  storedSha256(): Promise<string>;
  /** How many stored bytes were read so far. */
  storedBytes(): number;
}

/** Enough to recognize an OpenPGP message or a gzip header. */
const HEAD_BYTES = 4096;

/**
 * Reads a stored source once. It decrypts it if needed, and hashes the stored bytes as they pass.
 *
 * @param shouldHash false if the checksum of the stored bytes is not needed
 * @throws `core.needsPassphrase`, `core.needsKey`, `openpgp.*`
 */
export async function openPlain(
  source: StoredSource,
  encryptor: Encryptor,
  secrets: DecryptionSecrets,
  context: RunContext,
  phase: string,
  shouldHash = true,
): Promise<PlainSource> {
  const stored = await source.open();
  const hash = shouldHash ? new BackgroundHash('sha256') : undefined;
  let bytes = 0;
  const iterator = (stored as AsyncIterable<Uint8Array>)[Symbol.asyncIterator]();
  const head: Uint8Array[] = [];
  let headBytes = 0;
  while (headBytes < HEAD_BYTES) {
    const next = await iterator.next();
    if (next.done) break;
    head.push(next.value);
    headBytes += next.value.length;
  }
  const encryption = await encryptor.detect(Buffer.concat(head));

  async function* countedChunks(): AsyncGenerator<Uint8Array> {
    const take = async (chunk: Uint8Array) => {
      throwIfCancelled(context.signal);
      await hash?.update(chunk);
      bytes += chunk.length;
      if (!stream.destroyed)
        context.progress({ phase, done: bytes, total: source.size, unit: 'bytes' });
      return chunk;
    };
    try {
      for (const chunk of head) yield await take(chunk);
      for (;;) {
        const next = await iterator.next();
        if (next.done) return;
        yield await take(next.value);
      }
    } finally {
      stored.destroy();
    }
  }

  // A generator that was never read does not run its `finally`.
  const counting = Readable.from(countedChunks()).once('close', () => stored.destroy());
  let stream = counting;
  if (encryption.kind !== 'none') {
    try {
      stream = await encryptor.decrypt(counting, secrets);
    } catch (error) {
      counting.destroy();
      stored.destroy();
      if (isCancellation(error)) throwIfCancelled(context.signal);
      throw error;
    }
  }

  return {
    encryption,
    stream,
    storedSha256: async () => (await hash?.digest()) ?? '',
    storedBytes: () => bytes,
  };
}

/** Opens a source's plain bytes without reporting progress, for a reader that needs only their beginning. */
export async function openHead(
  source: StoredSource,
  { encryptor, decryption }: { encryptor: Encryptor; decryption: DecryptionSecrets },
  context: RunContext,
): Promise<Readable> {
  const withoutProgress = { ...context, progress: () => undefined };
  const { stream } = await openPlain(source, encryptor, decryption, withoutProgress, '');
  return stream;
}

/** Names a source so that any machine can find it again. The ID alone finds a backup of the backup folder. */
export function sourceAddress(source: StoredSource): { backup: string; path?: string } {
  const path = source.inFolder ? undefined : (source.backup?.path ?? source.path);
  return { backup: manifestOf(source)?.id ?? source.name, ...(path !== undefined && { path }) };
}
