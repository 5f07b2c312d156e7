import type { RawName, TextName } from '../../../../../core/util/fileName';
import type { DataEntry } from '../../../../../core/ports';
import { resticErrors } from '../../../../../restic/errors';

/** An entry of a content, with all that its tar needs. */
export interface DataItem extends Omit<DataEntry, 'path' | 'ctime'> {
  /** The path below the content's root. Empty for the root. */
  name: RawName;
  /** `major:minor`. */
  device?: string;
  xattrs?: ReadonlyMap<string, Buffer> | undefined;
}

/** Items in the order of a sorted walk. Each file is followed by its bytes. */
export type DataItems = AsyncIterable<DataItem | Buffer>;

/** Removes what stands for bytes that are not UTF-8, because Go and Node count these differently. */
export const legiblePart = (text: TextName): TextName => text.replaceAll('\uFFFD', '');

/** An engine cuts off the fraction, while restic's tar rounds it. */
export const secondsOf = (time: string): number => Math.floor(Date.parse(time) / 1000) || 0;

/**
 * Returns what all names of a file share, or undefined if it has only one. An inode can be used again during a live
 * backup, so it is not enough. restic does not count the names of a pipe.
 */
export function linkKeyOf(entry: Omit<DataItem, 'name'>): string | undefined {
  const { type, links, inode, size, mtime } = entry;
  const mayBeLinked = type === 'fifo' || (type !== 'directory' && links > 1);
  return mayBeLinked && !inode.endsWith(':') ? [type, inode, size, mtime].join() : undefined;
}

export function mismatchError(id: string, problem: string): Error {
  return resticErrors.failed({
    message: `restic did not return ${id} as it was backed up: ${problem}.`,
  });
}
