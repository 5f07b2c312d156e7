import { pipeline, Transform, type Readable } from 'node:stream';
import { snapshotErrors } from '../snapshotErrors';
import type { TarEntry } from './tarHeaders';
import { TarReader } from './tarReader';

/** The only file in a tar. */
interface SingleFile {
  /** Bytes. */
  size: number;
  /** The first bytes that arrived. Empty for an empty file. */
  head: Buffer;
  /** The whole content, including `head`. Fails if the tar is damaged or incomplete. */
  stream: Readable;
}

const AHEAD = 256 * 1024;

/**
 * Streams the only file in a tar, which is what an engine returns for the path of a file.
 *
 * @param tar destroyed together with the file's stream
 * @param what for messages: "The tar of manager1:/backups/a.tar"
 * @throws `snapshot.badTar`, `snapshot.truncated`, the error of the stream, or `snapshot.unexpectedMember` unless the
 *   tar contains exactly one file
 */
export async function singleFile(tar: Readable, what: string): Promise<SingleFile> {
  const pieces: Buffer[] = [];
  let found: TarEntry | undefined;
  const strange = (said: string) =>
    snapshotErrors.unexpectedMember({
      message: `${what} does not contain exactly one file: ${said}.`,
    });
  const reader = new TarReader(
    {
      entry: (entry) => {
        if (found !== undefined) throw strange('there are several entries');
        if (entry.type !== 'file') throw strange(`it contains a ${entry.type}`);
        if (entry.sparse) throw strange('it contains a sparse file');
        found = entry;
      },
      data: (buffer, start, end) => void pieces.push(buffer.subarray(start, end)),
    },
    { what, filled: true },
  );
  const file = new Transform({
    highWaterMark: AHEAD,
    transform(chunk: Buffer, _encoding, done) {
      try {
        reader.push(chunk);
        for (const piece of pieces.splice(0)) this.push(piece);
        done();
      } catch (error) {
        done(error as Error);
      }
    },
    flush(done) {
      try {
        reader.finish();
        if (found === undefined) throw strange('it is empty');
        done();
      } catch (error) {
        done(error as Error);
      }
    },
  });
  // Errors reach the reader through the file's stream.
  pipeline(tar, file, () => undefined);
  await new Promise<void>((resolve, reject) => {
    file.once('readable', resolve);
    file.once('error', reject);
  });
  const head = (file.read() as Buffer | null) ?? Buffer.alloc(0);
  if (head.length > 0) file.unshift(head);
  return { size: found?.size ?? 0, head, stream: file };
}
