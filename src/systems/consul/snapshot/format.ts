import { constants, gunzipSync } from 'node:zlib';
import type { FileKind, FormatInfo } from '../../../core/ports';
import type { TarEntry } from '../../shared/tar/tarHeaders';
import { TarReader, type TarListener } from '../../shared/tar/tarReader';

/** The product that wrote a state.bin. */
type StateProduct = 'consul' | 'nomad' | 'vault' | 'unknown';

/** The number of bytes needed to detect the product of a state.bin. */
export const STATE_HEAD_BYTES = 16;

const LAST_INDEX = Buffer.from('\xa9LastIndex', 'latin1');

/**
 * Detects the product from the start of a state.bin. Consul writes a header `{LastIndex}`
 * (agent/consul/fsm/snapshot.go). Nomad writes an empty header (nomad/fsm.go, snapshotHeader). Vault and OpenBao write
 * length-delimited protobuf entries that start with the key (sdk/physical, StorageEntry; physical/raft/fsm.go).
 *
 * @param head the first `STATE_HEAD_BYTES`, or fewer for a shorter file
 */
export function detectStateProduct(head: Buffer): StateProduct {
  const first = head[0] ?? 0;
  const isMap = first > 0x80 && first < 0x90;
  if (isMap && head.subarray(1, 1 + LAST_INDEX.length).equals(LAST_INDEX)) return 'consul';
  if (first === 0x80 && (head.length === 1 || isNomadRecord(head))) return 'nomad';
  return isVaultEntry(head) ? 'vault' : 'unknown';
}

/** A type byte (64 for namespaces), then a map, or the time table's list. */
function isNomadRecord(head: Buffer): boolean {
  const [, type = 0xff, tag = 0] = head;
  const isContainer = (tag >= 0x80 && tag < 0xa0) || (tag >= 0xdc && tag < 0xe0) || tag === 0xc0;
  return (type < 48 || type === 64) && isContainer;
}

/** A varint length, field 1 as bytes, the key's length, a printable key. */
function isVaultEntry(head: Buffer): boolean {
  let at = 0;
  while (at < 5 && ((head[at] ?? 0) & 0x80) !== 0) at++;
  at++;
  if (head[at] !== 0x0a) return false;
  const key = head.subarray(at + 2, at + 2 + (head[at + 1] ?? 0));
  return key.length > 1 && key.every((byte) => byte >= 0x20 && byte < 0x7f);
}

const ARCHIVES = {
  consul: 'Consul snapshot',
  nomad: 'Nomad snapshot',
  vault: 'Vault or OpenBao snapshot',
  raft: 'Raft snapshot of an unknown product',
};
type Archive = keyof typeof ARCHIVES;

const MEMBERS: readonly string[] = ['meta.json', 'state.bin', 'SHA256SUMS'];

/** The format of `consul snapshot save`, including Enterprise: a gzipped tar with `state.bin`. */
export const consulFormatInfo: FormatInfo = {
  id: 'consul',
  ending: '.snap',
  packing: 'gzip',
  fallbackFor: ['gzip', 'any'],
  // The name state.bin is too generic to open with this editor by default.
  editors: ['clusterBackup.snapshot', 'clusterBackup.raftState'],
  identify(head, name) {
    if (head[0] === 0x1f && head[1] === 0x8b) {
      const id = detectArchiveProduct(head);
      return id === undefined ? undefined : { id, title: ARCHIVES[id] };
    }
    return stateKind(head, name);
  },
  load: async () => (await import('../snapshotFormat')).consulFormat,
};

function stateKind(head: Buffer, name: string): FileKind | undefined {
  const product = detectStateProduct(head.subarray(0, STATE_HEAD_BYTES));
  // The first bytes of the other products are too generic without the file name.
  if (product === 'unknown' || (product !== 'consul' && name !== 'state.bin')) return undefined;
  const title = `${product.charAt(0).toUpperCase()}${product.slice(1)}`;
  return { id: `${product}State`, title: `state.bin of a ${title} server's Raft folder` };
}

/** Detects the product of a gzip file from its first tar members and the start of state.bin. */
function detectArchiveProduct(bytes: Buffer): Archive | undefined {
  let found: Archive | undefined;
  // Use growing prefixes: a short one is usually enough, and zlib returns nothing for input that contains damage.
  for (const length of [2 ** 11, 2 ** 14, 2 ** 16]) {
    const finder = new ProductFinder();
    const tar = new TarReader(finder, { what: 'The file' });
    try {
      tar.push(gunzipSync(bytes.subarray(0, length), { finishFlush: constants.Z_SYNC_FLUSH }));
    } catch {
      // Not a tar, or damaged from here on: decide by what was read so far.
      return finder.members === 0 ? found : finder.product;
    }
    found = finder.product;
    if (length >= bytes.length || (finder.isSure && !tar.ended)) break;
  }
  return found;
}

/** Detects the product from the members of an archive. */
class ProductFinder implements TarListener {
  members = 0;
  private readonly head: Buffer[] = [];
  private headBytes = 0;
  private inState = false;
  private sealed = false;
  private foreign = false;

  get isSure(): boolean {
    return this.foreign || this.headBytes >= STATE_HEAD_BYTES;
  }

  get product(): Archive | undefined {
    if (this.sealed) return 'vault';
    if (this.foreign || this.members === 0) return undefined;
    const product = detectStateProduct(Buffer.concat(this.head).subarray(0, STATE_HEAD_BYTES));
    return product === 'unknown' ? 'raft' : product;
  }

  entry({ path: name }: TarEntry): void {
    this.members++;
    this.inState = name === 'state.bin';
    if (name === 'SHA256SUMS.sealed') this.sealed = true;
    else if (!MEMBERS.includes(name)) this.foreign = true;
  }

  data(buffer: Buffer, start: number, end: number): void {
    if (!this.inState || this.headBytes >= STATE_HEAD_BYTES) return;
    this.head.push(buffer.subarray(start, Math.min(end, start + STATE_HEAD_BYTES)));
    this.headBytes += end - start;
  }

  entryEnd(): void {
    this.inState = false;
  }
}
