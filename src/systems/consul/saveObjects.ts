import { Readable } from 'node:stream';
import { createGzip, gzipSync } from 'node:zlib';
import type { BackupSource, RunContext } from '../../core/ports';
import type { ConsulClient } from './api/client';
import { keyOfPath, keyPath } from './contents/records';
import { readKeys } from './keys/readKeys';
import { isKeyPath } from './keys/savedKeys';
import { readRecords } from './records/readRecords';
import { SAVED_OBJECTS_MARK } from './snapshot/savedObjectsMark';
import type { SavedLine } from './contents/savedObjects';

/** Each piece is a round trip to zlib's thread. */
const PIECE_LENGTH = 256 * 1024;

/** Starts a backup of the objects at these paths, which also records the ones that don't exist. */
export function saveObjects(
  client: ConsulClient,
  paths: readonly string[],
  { signal, clock }: RunContext,
): BackupSource {
  const head = { format: SAVED_OBJECTS_MARK, version: 1, created: clock.now().toISOString() };
  const lineOf = (line: SavedLine | typeof head) => `${JSON.stringify(line)}\n`;

  async function* lines(): AsyncGenerator<string> {
    const missingKeys = new Set(paths.filter(isKeyPath));
    const keys = [...missingKeys].map((path) => keyOfPath(path).toString());
    for await (const { Key, ...key } of readKeys(client, keys, signal)) {
      const path = keyPath(Buffer.from(Key), {});
      missingKeys.delete(path);
      yield lineOf({ path, key });
    }
    for (const path of missingKeys) yield lineOf({ path });
    const recordPaths = paths.filter((path) => !isKeyPath(path));
    for (const { path, json } of await readRecords(client, recordPaths, signal))
      yield lineOf({ path, record: json });
    yield lineOf({ objects: paths.length });
  }

  async function* members(): AsyncGenerator<Buffer> {
    yield gzipSync(lineOf(head), { level: 0 });
    yield* Readable.from(joined(lines())).compose(createGzip({ level: 1 }));
  }
  return { stream: Readable.from(members(), { objectMode: false }), notes: [] };
}

async function* joined(lines: AsyncIterable<string>): AsyncGenerator<string> {
  let piece = '';
  for await (const line of lines) {
    piece += line;
    if (piece.length < PIECE_LENGTH) continue;
    yield piece;
    piece = '';
  }
  yield piece;
}
