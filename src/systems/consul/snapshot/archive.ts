import { createHash, type Hash } from 'node:crypto';
import { isClusterBackupError } from '../../../core/errors';
import { snapshotErrors } from '../../shared/snapshotErrors';
import type { TarEntry, TarEntryType } from '../../shared/tar/tarHeaders';
import type { TarListener } from '../../shared/tar/tarReader';
import { STATE_HEAD_BYTES, detectStateProduct } from './format';
import { MAX_META_BYTES, parseMeta, type RaftMeta } from './meta';
import type { RecordSink } from './recordTypes';
import { RecordWalker } from './recordWalker';

/** Largest SHA256SUMS that is read; real ones have 152 bytes. */
const MAX_SUMS_BYTES = 64 * 1024;

/**
 * Parses SHA256SUMS like Consul: lines of `<64 hex>  <name>`, in any order (hashicorp/consul snapshot/archive.go,
 * DecodeAndVerify).
 *
 * @param names exactly the members that must be listed
 * @returns pairs of name and lower-case hex. If a name appears twice, both checksums must match.
 * @throws `snapshot.badSums`
 */
function parseSums(bytes: Buffer, names: readonly string[]): [string, string][] {
  const lines = bytes.toString('latin1').replace(/\n$/, '').split('\n');
  const sums = lines.map((line): [string, string] => {
    const match = /^([0-9a-fA-F]{64}) {2}(\S+)\r?$/.exec(line);
    const [, sum, name] = match ?? [];
    if (sum === undefined || name === undefined) {
      throw snapshotErrors.badSums({
        message: 'SHA256SUMS of the snapshot has a line that is not a checksum.',
      });
    }
    return [name, sum.toLowerCase()];
  });
  for (const [name] of sums) {
    if (!names.includes(name)) {
      throw snapshotErrors.badSums({
        message: 'SHA256SUMS of the snapshot lists a file that the snapshot does not have.',
      });
    }
  }
  const missing = names.find((name) => !sums.some(([listed]) => listed === name));
  if (missing !== undefined) {
    throw snapshotErrors.badSums({
      message: `SHA256SUMS of the snapshot does not list ${missing}.`,
    });
  }
  return sums;
}

const PRODUCTS = { nomad: 'a Nomad', vault: 'a Vault or OpenBao' } as const;

/** Reads a state.bin as a stream, after checking that Consul wrote it. */
export class StateReader {
  private readonly walker: RecordWalker;
  private head: Buffer | undefined = Buffer.alloc(0);

  /** @param size bytes of the whole state.bin */
  constructor(
    sink: RecordSink,
    private readonly size: number,
  ) {
    this.walker = new RecordWalker(sink, size);
  }

  /** Bytes up to the end of the last complete record. */
  get walked(): number {
    return this.walker.walked;
  }

  /** Reads `buffer[start, end)`. Throws `snapshot.otherProduct`, `snapshot.badRecord`. */
  push(buffer: Buffer, start: number, end: number): void {
    if (this.head === undefined) {
      this.walker.push(buffer, start, end);
      return;
    }
    const wanted = Math.min(STATE_HEAD_BYTES, this.size);
    const take = Math.min(end, start + wanted - this.head.length);
    this.head = Buffer.concat([this.head, buffer.subarray(start, take)]);
    if (this.head.length < wanted) return;
    const head = this.head;
    this.head = undefined;
    assertConsulState(head);
    this.walker.push(head, 0, head.length);
    this.walker.push(buffer, take, end);
  }

  /** Ends the input. Throws `snapshot.badRecord` if the last record is incomplete. */
  finish(): void {
    if (this.size === 0) assertConsulState(Buffer.alloc(0));
    this.walker.finish();
  }
}

function assertConsulState(head: Buffer): void {
  const product = detectStateProduct(head);
  if (product === 'consul') return;
  if (product === 'unknown') {
    throw snapshotErrors.badRecord({
      message: 'state.bin of the snapshot does not begin with the header that Consul writes.',
    });
  }
  throw snapshotErrors.otherProduct({
    message: `This is ${PRODUCTS[product]} snapshot; its records are not Consul's.`,
  });
}

const CHECKSUMMED_MEMBERS = ['meta.json', 'state.bin'] as const;
const MEMBERS: readonly string[] = [...CHECKSUMMED_MEMBERS, 'SHA256SUMS'];

const OTHER_TYPES: Readonly<Record<Exclude<TarEntryType, 'file'>, string>> = {
  hardlink: 'a hard link',
  symlink: 'a symbolic link',
  character: 'a device',
  block: 'a device',
  directory: 'a folder',
  fifo: 'a pipe',
};

/**
 * Verifies the three members of a Raft snapshot (hashicorp/consul snapshot/archive.go): hashes them, walks the records
 * of state.bin, and compares with meta.json and SHA256SUMS. Damage inside a member is reported at the end, so that a
 * wrong checksum takes precedence.
 */
export class SnapshotArchive implements TarListener {
  /** Known once meta.json was read. */
  meta: RaftMeta | undefined;
  private state: StateReader | undefined;
  private stateSize: number | undefined;
  private stateIsReadable = true;
  private smallMember = Buffer.alloc(0);
  private smallFill = 0;
  private current = '';
  private hash: Hash = createHash('sha256');
  /** The SHA-256 of each complete member, in hex. */
  private readonly sums = new Map<string, string>();
  private sumsFile = Buffer.alloc(0);
  private damage: Error | undefined;

  constructor(private readonly sink: RecordSink) {}

  /** Bytes of state.bin whose records were read. */
  get walked(): number {
    return this.state?.walked ?? 0;
  }

  globalHeader(): void {
    throw unexpectedMemberError('a header for all of its members');
  }

  entry(entry: TarEntry): void {
    assertExpectedMember(entry);
    const { path: name, size } = entry;
    if (this.sums.has(name)) {
      throw snapshotErrors.duplicateMember({ message: `The snapshot contains ${name} twice.` });
    }
    this.current = name;
    this.hash = createHash('sha256');
    if (name === 'state.bin') {
      this.stateSize = size;
      this.runDeferringDamage(() => this.compareSizes());
      this.state = new StateReader(this.sink, size);
      return;
    }
    const limit = name === 'meta.json' ? MAX_META_BYTES : MAX_SUMS_BYTES;
    if (size > limit) {
      throw snapshotErrors.tooLarge({
        message: `${name} of the snapshot has ${size} bytes, over the ${limit} it may have.`,
      });
    }
    this.smallMember = Buffer.alloc(size);
    this.smallFill = 0;
  }

  data(buffer: Buffer, start: number, end: number): void {
    this.hash.update(buffer.subarray(start, end));
    if (this.current !== 'state.bin') {
      this.smallFill += buffer.copy(this.smallMember, this.smallFill, start, end);
    } else if (this.stateIsReadable) {
      this.stateIsReadable = this.runDeferringDamage(() => this.state?.push(buffer, start, end));
    }
  }

  entryEnd(): void {
    this.sums.set(this.current, this.hash.digest('hex'));
    if (this.current === 'SHA256SUMS') this.sumsFile = this.smallMember;
    else if (this.current === 'meta.json') this.runDeferringDamage(() => this.readMeta());
    else if (this.stateIsReadable) this.runDeferringDamage(() => this.state?.finish());
  }

  /**
   * Ends the input. Throws `snapshot.missingMember`, `badSums`, `badChecksum`, or the error for damage inside a member.
   */
  finish(): void {
    const missing = MEMBERS.find((name) => !this.sums.has(name));
    if (missing !== undefined) {
      throw snapshotErrors.missingMember({ message: `The snapshot lacks its ${missing}.` });
    }
    for (const [name, sum] of parseSums(this.sumsFile, CHECKSUMMED_MEMBERS)) {
      if (this.sums.get(name) !== sum) {
        throw snapshotErrors.badChecksum({
          message: `${name} of the snapshot does not match its SHA-256 checksum.`,
          cause: this.damage,
        });
      }
    }
    if (this.damage) throw this.damage;
  }

  private readMeta(): void {
    this.meta = parseMeta(this.smallMember);
    this.compareSizes();
  }

  private compareSizes(): void {
    const stated = this.meta?.size;
    if (stated === undefined || this.stateSize === undefined || stated === this.stateSize) return;
    throw snapshotErrors.sizeMismatch({
      message: `meta.json states ${stated} bytes of records, state.bin contains ${this.stateSize}.`,
    });
  }

  /** Runs a check and defers its error, which a wrong checksum may explain. Returns false if it failed. */
  private runDeferringDamage(check: () => void): boolean {
    try {
      check();
      return true;
    } catch (error) {
      const isDamage = isClusterBackupError(error) && error.code !== 'snapshot.otherProduct';
      if (!isDamage) throw error;
      this.damage ??= error;
      return false;
    }
  }
}

function assertExpectedMember({ path: name, type, sparse }: TarEntry): void {
  if (name === 'SHA256SUMS.sealed') {
    throw snapshotErrors.otherProduct({
      message: 'This is a Vault or OpenBao snapshot: its checksums are sealed.',
    });
  }
  const shown = JSON.stringify(name.slice(0, 200));
  if (/^([/\\]|[A-Za-z]:)|(^|[/\\])\.\.([/\\]|$)/.test(name)) {
    throw snapshotErrors.unsafeMember({
      message: `The snapshot contains ${shown}, a path outside the folder it is unpacked to.`,
    });
  }
  if (type !== 'file' || sparse) {
    throw snapshotErrors.unsafeMember({
      message: `${shown} in the snapshot is ${type === 'file' ? 'a sparse file' : OTHER_TYPES[type]}.`,
    });
  }
  if (!MEMBERS.includes(name)) throw unexpectedMemberError(shown);
}

function unexpectedMemberError(what: string) {
  return snapshotErrors.unexpectedMember({
    message: `The snapshot contains ${what}, which does not occur in Consul snapshots.`,
  });
}
