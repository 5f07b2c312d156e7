import { type RawName, rawToText } from '../../../core/util/fileName';
import type { PlacedEntry } from '../../../core/ports';
import { helperError } from './helperFiles';
import type { LiveEntry } from './liveEntries';
import type { SavedEntry } from './packedEntries';

/** What a place and a snapshot have at one path. */
export interface Pair {
  name: RawName;
  live: LiveEntry | undefined;
  saved: SavedEntry | undefined;
}

/** Follows every name, because these have one character for each byte. */
const END = '\u0100';

async function nextOf<T extends PlacedEntry>(entries: AsyncIterator<T, undefined>, last?: string) {
  const { value } = await entries.next();
  const key = value?.name.replaceAll('/', '\0') ?? END;
  if (value !== undefined && last !== undefined && key < last)
    throw helperError('list the files', `${JSON.stringify(rawToText(value.name))} is out of order`);
  return { key, value };
}

/** Merges two listings that are depth first and by name. */
export async function* pairsOf(
  lives: AsyncGenerator<LiveEntry, undefined>,
  saveds: AsyncGenerator<SavedEntry, undefined>,
): AsyncGenerator<Pair> {
  try {
    let [left, right] = await Promise.all([nextOf(lives), nextOf(saveds)]);
    for (;;) {
      const live = left.key <= right.key ? left.value : undefined;
      const saved = right.key <= left.key ? right.value : undefined;
      const name = (live ?? saved)?.name;
      if (name === undefined) return;
      yield { name, live, saved };
      if (live) left = await nextOf(lives, left.key);
      if (saved) right = await nextOf(saveds, right.key);
    }
  } finally {
    await Promise.all([lives.return(undefined), saveds.return(undefined)]);
  }
}
