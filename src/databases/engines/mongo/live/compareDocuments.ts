/* The types follow bsonspec.org. */
import { createHash } from 'node:crypto';
import type { RowChanges } from '../../../../core/model/changeTypes';
import { ArchiveScan, type Collection } from './extract';

/** Their fingerprints take 48 MB. A larger collection is only counted. */
const MAX_COMPARED = 3_000_000;

const ID_NAME = Buffer.from('_id\0');
const FIXED_BYTES: Record<number, number> = {
  1: 8,
  7: 12,
  8: 1,
  9: 8,
  10: 0,
  16: 4,
  17: 8,
  18: 8,
  19: 16,
};
/** What a string, a document and binary data have besides the length that they state. */
const EXTRA_BYTES: Record<number, number> = { 2: 4, 3: 0, 5: 5 };

/** The server stores `_id` first. Any other document is its own key. */
function keyOf(body: Buffer): Buffer {
  const start = 1 + ID_NAME.length;
  if (!body.subarray(1, start).equals(ID_NAME)) return body;
  const type = body.readUInt8();
  const extra = EXTRA_BYTES[type];
  const bytes = extra === undefined ? FIXED_BYTES[type] : body.readInt32LE(start) + extra;
  return bytes === undefined ? body : body.subarray(0, start + bytes);
}

const fingerprintOf = (bytes: Buffer) =>
  createHash('sha256').update(bytes).digest().readBigUInt64LE();

function contains(sorted: BigUint64Array, value: bigint): boolean {
  let low = 0;
  for (let high = sorted.length; low < high;) {
    const middle = (low + high) >>> 1;
    if ((sorted[middle] ?? value) < value) low = middle + 1;
    else high = middle;
  }
  return sorted[low] === value;
}

/** Compares two archives of one collection by `_id`, and by the exact bytes. So the server only has to read. */
export async function compareDocuments(
  { rows: saved, options }: Collection,
  archives: Record<'saved' | 'present', () => AsyncIterable<Buffer>>
): Promise<{ present: Collection | undefined; rows: RowChanges }> {
  if (saved > MAX_COMPARED || 'timeseries' in options) {
    const [present] = await new ArchiveScan().read(archives.present());
    return { present, rows: { saved, now: present?.rows ?? 0 } };
  }
  const keys = new BigUint64Array(saved);
  const documents = new BigUint64Array(saved);
  let position = 0;
  await new ArchiveScan((body) => {
    keys[position] = fingerprintOf(keyOf(body));
    documents[position] = fingerprintOf(body);
    position++;
  }).read(archives.saved());
  keys.sort();
  documents.sort();

  let changed = 0;
  let newer = 0;
  const [present] = await new ArchiveScan((body) => {
    if (contains(documents, fingerprintOf(body))) return;
    if (contains(keys, fingerprintOf(keyOf(body)))) changed++;
    else newer++;
  }).read(archives.present());
  const now = present?.rows ?? 0;
  return {
    present,
    rows: { saved, now, missing: Math.max(0, saved - (now - newer)), changed, newer },
  };
}
