import { createHash, type Hash } from 'node:crypto';
import { counted, countText } from '../../text/figures';
import type { RawName } from '../../core/util/fileName';
import { isExtraAttribute } from './extraAttributes';
import { HoleCounter, mayBeSparse } from './holes';
import type { TarEntry, TarEntryType } from './tarHeaders';
import { TarReader } from './tarReader';

/** The properties of a file, folder or link that an engine exports and restores. */
export interface EntryState {
  type: TarEntryType;
  /** Bytes. */
  size: number;
  /** SHA-256 of the content, in base64. */
  sum: string;
  mode: number;
  uid: number;
  gid: number;
  /** Seconds since 1970; 0 for a time that the engine can't set. */
  time: number;
  /** Set if the engine can't set its time. Never compared. */
  hasLostTime?: true;
  /** As `HoleCounter.savedBytes`. */
  savedBytes?: number | undefined;
  /** The target of a symbolic link, or the first path of a hard-linked file. */
  link: RawName;
  /** `major:minor`. */
  device: string;
  /** The extended attributes that Docker reports, such as file capabilities. */
  attributes: string;
}

/** The year 2262, the latest time that Go can represent in nanoseconds. */
const MAX_TIME_SECONDS = 9_223_372_036;

/** Whether an engine can set this time. It replaces all others with 1 January 1970 (moby pkg/archive, chtimes). */
export function isRestorableTime(seconds: number): boolean {
  return seconds >= 0 && seconds <= MAX_TIME_SECONDS;
}

/** Removes a leading `./` and a trailing slash from a raw entry path or hard link target. */
export function normalizeEntryPath(raw: RawName): RawName {
  return raw.replace(/^(\.?\/)+|^\.$/, '').replace(/\/$/, '');
}

interface Options {
  /** For messages: "The tar of volumes/node1/data". */
  what: string;
  /** Other entries are not reported, and their content is not hashed. */
  isWanted?: (path: RawName, entry: TarEntry) => boolean;
}

/** Reads a streamed tar, and reports the `EntryState` of each entry. */
export class EntryStateReader {
  private readonly reader: TarReader;
  private entry: { path: RawName; entry: TarEntry; hash: Hash | undefined } | undefined;
  private holes: HoleCounter | undefined;

  constructor(
    private readonly onEntry: (path: RawName, state: EntryState) => void,
    { what, isWanted = () => true }: Options,
  ) {
    this.reader = new TarReader(
      {
        entry: (entry) => {
          const path = normalizeEntryPath(entry.rawPath);
          const hash = entry.stored > 0 ? createHash('sha256') : undefined;
          this.entry = isWanted(path, entry) ? { path, entry, hash } : undefined;
          this.holes = this.entry && mayBeSparse(entry) ? new HoleCounter() : undefined;
        },
        data: (buffer, start, end) => {
          this.entry?.hash?.update(buffer.subarray(start, end));
          this.holes?.push(buffer, start, end);
        },
        entryEnd: () => {
          if (this.entry === undefined) return;
          const { path, entry, hash } = this.entry;
          const state = tarEntryStateOf(entry, hash?.digest('base64') ?? '');
          if (this.holes) state.savedBytes = this.holes.savedBytes;
          this.onEntry(path, state);
        },
      },
      { what, allowTrailingZeros: true },
    );
  }

  push(bytes: Buffer): void {
    this.reader.push(bytes);
  }

  /** Throws `snapshot.truncated` if the tar is incomplete. */
  finish(): void {
    this.reader.finish();
  }
}

function tarEntryStateOf(entry: TarEntry, sum: string): EntryState {
  const { type, size, mode, uid, gid, mtime, rawLink, device = '', xattrs } = entry;
  return {
    type,
    size,
    sum,
    mode: mode & 0o7777,
    uid,
    gid,
    device,
    ...(isRestorableTime(mtime) ? { time: Math.floor(mtime) } : { time: 0, hasLostTime: true }),
    link: type === 'hardlink' ? normalizeEntryPath(rawLink) : rawLink,
    attributes: [...(xattrs ?? [])]
      .filter(([name]) => !isExtraAttribute(name))
      .map(([name, value]) => `${name}=${value.toString('hex')}`)
      .sort()
      .join(' '),
  };
}

const TYPES: Readonly<Record<TarEntryType, string>> = {
  file: 'a file',
  directory: 'a folder',
  symlink: 'a symbolic link',
  hardlink: 'a hard link',
  character: 'a device',
  block: 'a device',
  fifo: 'a pipe',
};

/** `a folder`. */
export function entryTypeText(type: TarEntryType): string {
  return TYPES[type];
}

const FIELDS = ['mode', 'uid', 'gid', 'time', 'link', 'device', 'attributes'] as const;

/** Describes how an existing file differs from the one in the backup. */
export function describeEntryDifferences(saved: EntryState, now: EntryState): string[] {
  if (saved.type !== now.type) {
    return [`type: ${TYPES[now.type]} now, ${TYPES[saved.type]} in the backup`];
  }
  const isSame = saved.size === now.size && saved.sum === now.sum;
  const sizes =
    saved.size === now.size
      ? 'other bytes of the same size'
      : `${counted(now.size, 'byte')} now, ${countText(saved.size)} in the backup`;
  return [
    ...(isSame ? [] : [`content: ${sizes}`]),
    ...FIELDS.filter((field) => saved[field] !== now[field]),
  ];
}
