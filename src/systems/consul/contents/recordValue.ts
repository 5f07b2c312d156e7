import { snapshotErrors } from '../../shared/snapshotErrors';

/** A value as msgpack has it. Texts and bytes are one kind: the dialect that Consul writes does not tell them apart. */
export type RecordValue = null | boolean | number | bigint | Buffer | RecordValue[] | RecordFields;

/** Deeper than anything Consul writes, as for the walker that has passed the record. */
const MAX_DEPTH = 64;

/** A map, as every record but a few is one. */
export type RecordFields = { [field: string]: RecordValue };

/** Consul names fields by texts only; what is none has a name all the same. */
function nameOf(value: RecordValue): string {
  const name = JSON.stringify(value, (_, one: unknown) =>
    typeof one === 'bigint' ? String(one) : one,
  );
  // Names inside of names are escaped again, which doubles their length at each level.
  return name.slice(0, 1024);
}

/**
 * Decodes one value (msgpack specification, "Formats"). Buffers in it are parts of `bytes`; `end` is where it ends.
 *
 * @throws `snapshot.badRecord`
 */
export function recordValue(bytes: Buffer, start = 0): { value: RecordValue; end: number } {
  let at = start;
  const take = (length: number): Buffer => {
    if (at + length > bytes.length) throw bad();
    return bytes.subarray(at, (at += length));
  };
  const unsigned = (length: number): number => take(length).readUIntBE(0, length);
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
      fields[Buffer.isBuffer(name) ? name.toString('utf8') : nameOf(name)] = value(depth);
    }
    return fields;
  };
  const value = (depth: number): RecordValue => {
    if (depth > MAX_DEPTH) throw bad();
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
        return shortest(take(4).readFloatBE());
      case 0xcb:
        return take(8).readDoubleBE();
      case 0xcc:
      case 0xcd:
      case 0xce:
        return unsigned(2 ** (tag - 0xcc));
      case 0xcf:
        return whole(take(8).readBigUInt64BE());
      case 0xd0:
      case 0xd1:
      case 0xd2:
        return take(2 ** (tag - 0xd0)).readIntBE(0, 2 ** (tag - 0xd0));
      case 0xd3:
        return whole(take(8).readBigInt64BE());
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
  /** Its bytes without their type: Consul has none but times. */
  const extension = (tag: number): Buffer => {
    if (tag === 0xc1) throw bad();
    const length = tag >= 0xd4 ? 2 ** (tag - 0xd4) : unsigned(2 ** (tag - 0xc7));
    take(1);
    return take(length);
  };
  const decoded = value(0);
  return { value: decoded, end: at };
}

/** Writes a number of 32 bits as Go does, in as few digits as tell it from others: 66.67, not 66.66999816894531. */
function shortest(value: number): number {
  for (let digits = 1; digits < 9; digits++) {
    const short = Number(value.toPrecision(digits));
    if (Math.fround(short) === value) return short;
  }
  return value;
}

function whole(value: bigint): number | bigint {
  return Number.isSafeInteger(Number(value)) ? Number(value) : value;
}

function bad() {
  return snapshotErrors.badRecord({
    message: 'A record of the snapshot does not have the format that Consul writes.',
  });
}
