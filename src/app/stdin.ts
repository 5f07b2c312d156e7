import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { StoredSource } from '../core/operations/source';
import type { Scratch } from '../core/ports';
import { openScratch } from './state/scratch';
import { userFolders } from './userFolders';
import { atMinimumRate } from '../vault/reader';

/** The file name that means standard input, on the command line and in a `SourceRef`. */
export const STDIN = '-';

const PIECE = 1 << 18;

/** The input so far. Standard input can be read only once, but a restore reads its backup twice. */
interface Kept {
  scratch: Scratch;
  size: number;
  ended: boolean;
  rest: AsyncIterator<Uint8Array>;
}

let known: Kept | undefined;

/** Returns standard input as a source. Its size is known only after it was read completely. */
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
