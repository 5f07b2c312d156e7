import {
  childName,
  EMPTY_NAME,
  type RawName,
  rawToText,
  type TextName,
} from '../../core/util/fileName';
import { snapshotErrors } from '../snapshotErrors';
import type { TarEntry } from './tarHeaders';

/** Limits above which a tar counts as an attack. */
export interface EntryLimits {
  entries: number;
  /** The number of links. They are tracked so that nothing is written through a link. */
  links: number;
  /** The total size of holes in sparse files, which a restore may write as zeros. */
  holes: number;
  /** Allows all devices, for callers that select single entries and check each one. */
  devices?: boolean;
}

export const DEFAULT_ENTRY_LIMITS: EntryLimits = {
  entries: 10_000_000,
  links: 1_000_000,
  holes: 64 * 2 ** 30,
};

/** Marks a tar that could not be completed. It is a device entry: restores reject this name, and `tar -t` shows it. */
export const INCOMPLETE_MARK = './THIS-VOLUME-IS-INCOMPLETE';

/**
 * Whether a device gives anyone who can write to the volume access to the node's hardware, such as a disk or memory.
 * Safe devices are null, zero, full, random, urandom, terminals, and 0:0, which marks a deleted file in an overlay.
 */
export function isHardwareDevice({
  type,
  device = '',
}: Pick<TarEntry, 'type' | 'device'>): boolean {
  return type === 'block' || (type === 'character' && !/^(0:0|1:[35789]|5:[02])$/.test(device));
}

/** PATH_MAX and NAME_MAX of Linux. */
const MAX_PATH_BYTES = 4096;
const MAX_NAME_BYTES = 255;
/** The limit for the paths of all links together, which stay in memory. */
const MAX_LINK_BYTES = 192 << 20;

/**
 * Validates the entries of a volume's tar before a restore. Links that point outside the volume are allowed, because
 * real volumes have them. Writing or linking *through* a link is rejected. An engine's tar has no entries below a link,
 * so link targets need not be resolved.
 */
export class EntryChecker {
  private entries = 0;
  private holes = 0;
  private linkBytes = 0;
  private readonly links = new Set<RawName>();

  /** @param what for messages: `volumes/node1/data` */
  constructor(
    private readonly what: string,
    private readonly limits = DEFAULT_ENTRY_LIMITS,
  ) {}

  /**
   * Throws `snapshot.escapes`, `snapshot.deviceNode`, `snapshot.badName`, `snapshot.bomb`.
   *
   * @returns the normalized path; empty for the root
   */
  check(entry: TarEntry): RawName {
    if (++this.entries > this.limits.entries) {
      throw this.bombError(`has over ${this.limits.entries} entries`);
    }
    this.holes += Math.max(0, entry.size - entry.stored);
    if (this.holes > this.limits.holes) {
      throw this.bombError(`claims sparse files of ${this.holes} bytes that are not in the file`);
    }
    const path = this.normalizeSafePath(entry, entry.rawPath, 'its path');
    if (this.links.has(path)) {
      throw this.escapesError(entry, 'it would overwrite a link of the same name');
    }
    if (
      (isHardwareDevice(entry) && this.limits.devices !== true) ||
      entry.path === INCOMPLETE_MARK
    ) {
      throw snapshotErrors.deviceNode({
        message: `${this.what} contains the device ${quotePath(entry.path)}.`,
      });
    }
    if (entry.type === 'symlink') this.checkSymlink(entry, path);
    else if (entry.type === 'hardlink') this.checkHardLink(entry, path);
    return path;
  }

  private checkSymlink(entry: TarEntry, path: RawName): void {
    if (entry.rawLink === '' || entry.rawLink.length >= MAX_PATH_BYTES || hasNul(entry.rawLink)) {
      throw this.badNameError(entry, 'leads to no possible name');
    }
    this.trackLink(path);
  }

  private checkHardLink(entry: TarEntry, path: RawName): void {
    const target = this.normalizeSafePath(entry, entry.rawLink, 'the file it is a hard link to');
    if (target === '' || path === '') throw this.escapesError(entry, 'a hard link to a folder');
    // A hard link to a symbolic link is itself a symbolic link.
    if (this.links.has(target)) this.trackLink(path);
  }

  private trackLink(path: RawName): void {
    this.linkBytes += path.length;
    if (this.linkBytes > MAX_LINK_BYTES) {
      throw this.bombError(`has links whose paths have over ${MAX_LINK_BYTES >> 20} MiB together`);
    }
    this.links.add(path);
    if (this.links.size > this.limits.links) {
      throw this.bombError(`has over ${this.limits.links} links`);
    }
  }

  /** Returns the path without empty parts and dots. Throws if it leaves the volume or goes through a link. */
  private normalizeSafePath(entry: TarEntry, raw: RawName, subject: string): RawName {
    if (hasNul(raw)) throw this.badNameError(entry, `${subject} contains a NUL character`);
    if (raw.length > MAX_PATH_BYTES) throw this.badNameError(entry, `${subject} is too long`);
    if (raw.startsWith('/')) throw this.escapesError(entry, `${subject} is absolute`);
    let path = EMPTY_NAME;
    for (const part of raw.split('/')) {
      if (part === '' || part === '.') continue;
      if (part === '..') throw this.escapesError(entry, `${subject} leads up with ".."`);
      if (part.length > MAX_NAME_BYTES) throw this.badNameError(entry, `${subject} is too long`);
      if (path !== '' && this.links.has(path)) {
        throw this.escapesError(
          entry,
          `${subject} leads through the link ${quotePath(rawToText(path))}`,
        );
      }
      path = childName(path, part);
    }
    return path;
  }

  private escapesError(entry: TarEntry, reason: string) {
    return snapshotErrors.escapes({
      message: `${this.what} holds ${quotePath(entry.path)}: ${reason}.`,
    });
  }

  private badNameError(entry: TarEntry, reason: string) {
    return snapshotErrors.badName({
      message: `${this.what} holds ${quotePath(entry.path)}: ${reason}.`,
    });
  }

  private bombError(reason: string) {
    return snapshotErrors.bomb({ message: `${this.what} ${reason}.` });
  }
}

function hasNul(raw: string): boolean {
  return raw.includes('\0');
}

function quotePath(path: TextName): string {
  return JSON.stringify(path.length > 200 ? `${path.slice(0, 200)}…` : path);
}
