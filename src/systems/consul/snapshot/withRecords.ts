import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createGzip } from 'node:zlib';
import { extract, type Pack, pack } from 'tar-stream';
import { RaftChecker } from './checker';

/**
 * Returns a snapshot with further records at the end of its state.bin. The new checksums are written only after the
 * original's have matched, so a damaged snapshot never becomes an intact one.
 */
export function withRecords(snapshot: Readable, records: Buffer): Readable {
  const archive = pack();
  const result = createGzip();
  // The reader may start after an error, and still gets it.
  result.on('error', () => undefined).on('close', () => snapshot.destroy());
  pipeline(archive, result).catch(() => undefined);
  repack(snapshot, records, archive).catch((error: unknown) => result.destroy(error as Error));
  return result;
}

async function repack(snapshot: Readable, records: Buffer, archive: Pack): Promise<void> {
  const members = extract();
  const checker = new RaftChecker();
  const copying = copyMembers(members, records, archive);
  copying.catch((error: unknown) => members.destroy(error as Error));
  let inputError: Error | undefined;
  async function* verified() {
    try {
      for await (const chunk of snapshot as AsyncIterable<Buffer>) {
        await checker.push(chunk);
        yield chunk;
      }
      await checker.finish();
    } catch (error) {
      inputError = error as Error;
      throw error;
    }
  }
  try {
    await pipeline(verified, createGunzip(), members);
    archive.entry({ name: 'SHA256SUMS', mode: 0o600 }, await copying);
    archive.finalize();
  } catch (error) {
    throw inputError ?? error;
  } finally {
    checker.destroy();
  }
}

/** Returns the new content of SHA256SUMS (hashicorp/consul snapshot/archive.go). */
async function copyMembers(members: ReturnType<typeof extract>, records: Buffer, archive: Pack) {
  let sums = '';
  for await (const member of members) {
    const { name, size, mtime } = member.header;
    const add = async (parts: AsyncIterable<Buffer>, newSize: number) => {
      const hash = createHash('sha256');
      const entry = archive.entry({ name, mode: 0o600, mtime, size: newSize });
      await pipeline(async function* () {
        for await (const part of parts) {
          hash.update(part);
          yield part;
        }
      }, entry);
      sums += `${hash.digest('hex')}  ${name}\n`;
    };
    if (name === 'state.bin')
      await add(followedBy(member as AsyncIterable<Buffer>, records), size + records.length);
    else if (name === 'meta.json') {
      // The index can be too large for `JSON.parse`.
      const grown = (await text(member)).replace(
        /("Size":\s*)(\d+)/,
        (_, field: string, bytes: string) => field + String(Number(bytes) + records.length),
      );
      await add(Readable.from(Buffer.from(grown)), Buffer.byteLength(grown));
    } else member.resume();
  }
  return sums;
}

async function* followedBy(first: AsyncIterable<Buffer>, last: Buffer): AsyncGenerator<Buffer> {
  yield* first;
  yield last;
}
