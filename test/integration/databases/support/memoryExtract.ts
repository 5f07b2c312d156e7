import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import {
  type Extract,
  type LoadRequest,
  overwrittenBy,
  type ReadExtract,
  type Selection,
} from '../../../../src/databases/liveEngine';

export async function memoryExtract(selection: Selection, readAll: ReadExtract): Promise<Extract> {
  const pieces = new Map<string, Buffer>();
  await readAll(async (piece, chunks) => {
    pieces.set(piece, await buffer(Readable.from(chunks)));
  });
  const read = (piece: string) => {
    const bytes = pieces.get(piece) ?? assert.fail(piece);
    return {
      chunks: Readable.from([bytes.subarray(0, 7), bytes.subarray(7)]),
      bytes: bytes.length,
    };
  };
  return { ...selection, pieces: [...pieces.keys()], read };
}

/** Gives a load a safety backup in memory. @param whileHeld runs after that is read */
export function withSafety(
  request: LoadRequest,
  whileHeld: (safety: Extract) => unknown = () => undefined,
): LoadRequest {
  const selection = overwrittenBy(request);
  if (selection === undefined) return request;
  async function save(read: ReadExtract) {
    const safety = await memoryExtract(selection ?? assert.fail(), read);
    await whileHeld(safety);
    return safety;
  }
  return { ...request, save };
}

/** Returns an extract in which one text has become another of the same length. */
export function withChangedText(extract: Extract, from: string, to: string): Extract {
  return {
    ...extract,
    read(piece) {
      const { chunks, bytes } = extract.read(piece);
      async function* changed() {
        const all: Buffer[] = [];
        for await (const chunk of chunks) all.push(chunk);
        yield Buffer.from(Buffer.concat(all).toString('latin1').replace(from, to), 'latin1');
      }
      return { chunks: changed(), bytes };
    },
  };
}
