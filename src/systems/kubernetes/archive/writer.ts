import { createHash } from 'node:crypto';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { pack } from 'tar-stream';
import type { ObjectRef } from '../objects/paths';
import { HEADER_FILE } from './formatInfo';
import { checksumLine, fileOf, type Header, type Summary, SUMMARY_FILE } from './layout';

/** Each write to zlib is a round trip to another thread. */
const BATCH_BYTES = 256 * 1024;

/** Resolves when there is room for more. Several callers may add at once. */
export type AddObject = (ref: ObjectRef, json: Buffer) => Promise<void>;

/**
 * Writes an archive with the objects that `fill` adds, and the summary that it returns.
 *
 * @param store gets the compressed bytes
 */
export async function writeArchive(
  header: Header,
  fill: (add: AddObject) => Promise<Omit<Summary, 'sha256'>>,
  store: (chunk: Buffer) => Promise<void> | void,
): Promise<void> {
  const tar = pack();
  const hash = createHash('sha256');
  const mtime = new Date(header.created);
  const addFile = (name: string, bytes: Buffer) =>
    new Promise<void>((resolve, reject) => {
      hash.update(checksumLine(name, bytes.length)).update(bytes);
      tar
        .entry({ name, mode: 0o600, mtime }, bytes, (error) => {
          if (error) reject(error);
          else resolve();
        })
        .on('error', reject);
    });
  const addDocument = (name: string, value: object) =>
    addFile(name, Buffer.from(`${JSON.stringify(value, undefined, 2)}\n`));
  const addAll = async () => {
    await addDocument(HEADER_FILE, header);
    const summary = await fill((ref, json) => addFile(fileOf(ref), json));
    await addDocument(SUMMARY_FILE, { ...summary, sha256: hash.copy().digest('hex') });
    tar.finalize();
  };
  const storing = pipeline(
    inBatches(tar as AsyncIterable<Buffer>),
    createGzip({ level: 3, chunkSize: BATCH_BYTES }),
    async (chunks: AsyncIterable<Buffer>) => {
      for await (const chunk of chunks) await store(chunk);
    },
  );
  addAll().catch((error: unknown) => tar.destroy(error as Error));
  try {
    await storing;
  } finally {
    tar.destroy();
  }
}

async function* inBatches(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const batch: Buffer[] = [];
  let size = 0;
  for await (const chunk of chunks) {
    batch.push(chunk);
    size += chunk.length;
    if (size < BATCH_BYTES) continue;
    yield Buffer.concat(batch.splice(0));
    size = 0;
  }
  yield Buffer.concat(batch);
}
