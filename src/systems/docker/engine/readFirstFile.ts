import type { Readable } from 'node:stream';
import { extract, type Header } from 'tar-stream';
import { isClusterBackupError } from '../../../core/errors';
import { dockerErrors } from './errors';

/** Allows for tar headers and read-ahead, in addition to the content. */
const MAX_OVERHEAD_BYTES = 8 << 20;

interface SmallFile {
  header: { Mode: number; UID: number; GID: number };
  modified: Date;
  bytes: Buffer;
}

/**
 * Reads the first entry of a tar from an engine. Returns undefined if it is not a file or is too large.
 *
 * @param maxBytes 0 reads only the header
 * @throws `docker.badAnswer`, or the error of the stream
 */
export async function readFirstTarFile(
  body: Readable,
  maxBytes: number,
): Promise<SmallFile | undefined> {
  const tar = extract();
  let received = 0;
  body.on('error', (error) => tar.destroy(error));
  body.pipe(tar);
  // Any number of extended headers can come before the first entry.
  body.on('data', (chunk: Buffer) => {
    received += chunk.length;
    if (received > maxBytes + MAX_OVERHEAD_BYTES)
      tar.destroy(new Error('its headers are too large'));
  });
  try {
    for await (const entry of tar) {
      const { type, size, mode, uid, gid, mtime: modified }: Header = entry.header;
      if (type !== 'file' || (maxBytes > 0 && size > maxBytes)) return undefined;
      const header = { Mode: mode & 0o7777, UID: uid, GID: gid };
      if (maxBytes === 0) return { header, modified, bytes: Buffer.alloc(0) };
      const bytes = Buffer.alloc(size);
      let filled = 0;
      for await (const chunk of entry as AsyncIterable<Buffer>) filled += chunk.copy(bytes, filled);
      if (filled < size) throw new Error('it ends early');
      return { header, modified, bytes };
    }
    return undefined;
  } catch (cause) {
    if (isClusterBackupError(cause) || !(cause instanceof Error)) throw cause;
    const message = `The engine returned a file in a tar that can't be read (${cause.message}).`;
    throw dockerErrors.badAnswer({ message, cause });
  } finally {
    body.unpipe(tar);
    body.destroy();
  }
}
