import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { StoredSource } from '../core/operations/source';
import type { Scratch } from '../core/ports';
import { openScratch } from './state/scratch';
import { userFolders } from './userFolders';
import { atMinimumRate } from '../vault/reader';

/** Means standard input where a file is named, on the command line and in a `SourceRef`. */
export const STDIN = '-';

/** Bytes that are read again at once. */
const PIECE = 1 << 18;

/** What came of it so far: it comes once, and a restore reads its backup twice. */
interface Kept {
  scratch: Scratch;
  size: number;
  ended: boolean;
  rest: AsyncIterator<Uint8Array>;
}

let known: Kept | undefined;

/** Standard input as a source. Its size is known once all of it was read. */
export function stdinSource(): StoredSource {
  const kept = (known ??= {
    scratch: openScratch(join(userFolders(process.env).state, 'scratch')),
    size: 0,
    ended: false,
    rest: atMinimumRate('standard input', process.stdin as AsyncIterable<Uint8Array>),
  });
  return {
    name: 'standard input',
    get size() {
      return kept.ended ? kept.size : 0;
    },
    open: () => Promise.resolve(Readable.from(fromBeginning(kept))),
  };
}

async function* fromBeginning(kept: Kept): AsyncGenerator<Buffer, undefined> {
  for (let at = 0; ;) {
    if (at < kept.size) {
      const length = Math.min(PIECE, kept.size - at);
      yield kept.scratch.read(at, length);
      at += length;
    } else if (kept.ended) return;
    else {
      const next = await kept.rest.next();
      if (next.done === true) kept.ended = true;
      else {
        const bytes = Buffer.from(next.value);
        kept.scratch.write(bytes);
        kept.size += bytes.length;
      }
    }
  }
}
