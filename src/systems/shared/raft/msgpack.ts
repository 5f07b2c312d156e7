import { snapshotErrors } from '../../../archives/snapshotErrors';

/** A decoded msgpack value. Strings and bytes are both buffers, because go-msgpack's old dialect does not distinguish them. */
export type RecordValue = null | boolean | number | bigint | Buffer | RecordValue[] | RecordFields;

/** Deeper than any real record. The record walker has the same limit. */
const MAX_DEPTH = 64;

/** A decoded map. Almost all records are maps. */
export type RecordFields = { [field: string]: RecordValue };

/** Makes a field name from a map key that is not a string. Real records have only string keys. */
function fieldNameOf(value: RecordValue): string {
  const name = JSON.stringify(value, (_, one: unknown) =>
    typeof one === 'bigint' ? String(one) : one,
  );
  // Nested keys are escaped again, which doubles their length at each level.
  return name.slice(0, 1024);
}

/**
 * Decodes one value (msgpack specification, "Formats") and returns it with its end offset. Its buffers share memory
 * with `bytes`.
 *
 * @throws `snapshot.badRecord`
 */
export function decodeMsgpack(bytes: Buffer, start = 0): { value: RecordValue; end: number } {
  let at = start;
  /** Returns where the skipped bytes begin. */
  const skip = (length: number): number => {
    if (at + length > bytes.length) throw badRecordError();
    return (at += length) - length;
  };
  const take = (length: number): Buffer => bytes.subarray(skip(length), at);
  const unsigned = (length: number): number => bytes.readUIntBE(skip(length), length);
  const values = (count: number, depth: number): RecordValue[] => {
    const all: RecordValue[] = [];
    for (let i = 0; i < count; i++) all.push(value(depth));
    return all;
  };
  const map = (count: number, depth: number): RecordValue => {
    // Without a prototype: a field may have any name.
    const fields = Object.create(null) as RecordFields;
    for (let i = 0; i < count; i++) {
      const name = value(depth);
      fields[Buffer.isBuffer(name) ? name.toString('utf8') : fieldNameOf(name)] = value(depth);
    }
    return fields;
  };
  const value = (depth: number): RecordValue => {
    if (depth > MAX_DEPTH) throw badRecordError();
    const tag = unsigned(1);
    if (tag < 0x80) return tag;
    if (tag < 0x90) return map(tag & 0x0f, depth + 1);
    if (tag < 0xa0) return values(tag & 0x0f, depth + 1);
    if (tag < 0xc0) return take(tag & 0x1f);
    if (tag >= 0xe0) return tag - 0x100;
    switch (tag) {
      case 0xc0:
        return null;
      case 0xc2:
        return false;
      case 0xc3:
        return true;
      case 0xc4:
      case 0xd9:
        return take(unsigned(1));
      case 0xc5:
      case 0xda:
        return take(unsigned(2));
      case 0xc6:
      case 0xdb:
        return take(unsigned(4));
      case 0xca:
        return shortestFloat32(take(4).readFloatBE());
      case 0xcb:
        return take(8).readDoubleBE();
      case 0xcc:
      case 0xcd:
      case 0xce:
        return unsigned(2 ** (tag - 0xcc));
      case 0xcf:
        return toNumberIfSafe(take(8).readBigUInt64BE());
      case 0xd0:
      case 0xd1:
      case 0xd2:
        return take(2 ** (tag - 0xd0)).readIntBE(0, 2 ** (tag - 0xd0));
      case 0xd3:
        return toNumberIfSafe(take(8).readBigInt64BE());
      case 0xdc:
      case 0xdd:
        return values(unsigned(tag === 0xdc ? 2 : 4), depth + 1);
      case 0xde:
      case 0xdf:
        return map(unsigned(tag === 0xde ? 2 : 4), depth + 1);
      default:
        return extension(tag);
    }
  };
  /** Returns the data of an extension without its type: records use extensions only for times. */
  const extension = (tag: number): Buffer => {
    if (tag === 0xc1) throw badRecordError();
    const length = tag >= 0xd4 ? 2 ** (tag - 0xd4) : unsigned(2 ** (tag - 0xc7));
    take(1);
    return take(length);
  };
  const decoded = value(0);
  return { value: decoded, end: at };
}

/** Rounds a 32-bit float to the fewest digits that identify it, as Go does: 66.67, not 66.66999816894531. */
function shortestFloat32(value: number): number {
  for (let digits = 1; digits < 9; digits++) {
    const short = Number(value.toPrecision(digits));
    if (Math.fround(short) === value) return short;
  }
  return value;
}

function toNumberIfSafe(value: bigint): number | bigint {
  return Number.isSafeInteger(Number(value)) ? Number(value) : value;
}

function badRecordError() {
  return snapshotErrors.badRecord({
    message: 'A record of the snapshot does not have the expected format.',
  });
}

export function fieldsOf(value: RecordValue): RecordFields {
  const isMap = typeof value === 'object' && value !== null && !Array.isArray(value);
  return isMap && !Buffer.isBuffer(value) ? value : {};
}

/** Formats a value like the API: as text, as a time, or as base64. */
export function recordValueText(value: RecordValue): string {
  if (!Buffer.isBuffer(value)) return typeof value === 'object' ? '' : String(value);
  const text = value.toString('utf8');
  if (value.length === 15 && value.readUInt32BE() === 0x01000000) return decodeGoTime(value);
  return Buffer.from(text).equals(value) ? text : value.toString('base64');
}

/** Decodes Go's `Time.MarshalBinary`: seconds since the year 1, and nanoseconds. */
function decodeGoTime(bytes: Buffer): string {
  const seconds = Number(bytes.readBigInt64BE(1) - 62_135_596_800n);
  const time = new Date(seconds * 1000);
  if (Number.isNaN(time.getTime())) return bytes.toString('base64');
  const fraction = String(bytes.readUInt32BE(9)).padStart(9, '0').replace(/0+$/, '');
  return time.toISOString().replace(/\.000Z$/, `${fraction === '' ? '' : '.'}${fraction}Z`);
}
