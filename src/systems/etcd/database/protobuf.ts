// The wire format of protobuf, for etcd's API, its records and the objects of Kubernetes.

export type FieldValue = bigint | Buffer;

/** Returns a varint and the position after it. @throws RangeError */
export function readVarint(bytes: Buffer, start: number): [bigint, number] {
  let value = 0n;
  for (let at = start; at < start + 10; at++) {
    const byte = bytes.readUInt8(at);
    value |= BigInt(byte & 0x7f) << BigInt(7 * (at - start));
    if (byte < 0x80) return [value, at + 1];
  }
  throw new RangeError('A number has over 64 bits.');
}

/** Skips a varint without the cost of a bigint. @throws RangeError */
export function varintEnd(bytes: Buffer, start: number): number {
  for (let at = start; at < start + 10; at++) if (bytes.readUInt8(at) < 0x80) return at + 1;
  throw new RangeError('A number has over 64 bits.');
}

/** @throws RangeError if the bytes are no message */
export function* fieldsOf(bytes: Buffer): Generator<[number, FieldValue]> {
  let at = 0;
  const next = () => {
    const [value, end] = readVarint(bytes, at);
    at = end;
    return value;
  };
  while (at < bytes.length) {
    const tag = Number(next());
    const field = tag >>> 3;
    const type = tag & 7;
    if (type === 0) {
      yield [field, next()];
      continue;
    }
    const length = type === 2 ? Number(next()) : type === 1 ? 8 : type === 5 ? 4 : Infinity;
    if (at + length > bytes.length) throw new RangeError('A field is longer than its message.');
    yield [field, bytes.subarray(at, (at += length))];
  }
}

/** A message whose missing fields have their defaults. */
export class Message {
  readonly #fields: [number, FieldValue][];

  /** @throws RangeError */
  constructor(bytes: Buffer) {
    this.#fields = [...fieldsOf(bytes)];
  }

  integer(field: number): bigint {
    const value = this.#fields.findLast(([one]) => one === field)?.[1];
    return typeof value === 'bigint' ? value : 0n;
  }

  number(field: number): number {
    return Number(BigInt.asIntN(64, this.integer(field)));
  }

  list(field: number): Buffer[] {
    return this.#fields.flatMap(([one, value]) =>
      one === field && typeof value !== 'bigint' ? [value] : [],
    );
  }

  bytes(field: number): Buffer {
    return this.list(field).at(-1) ?? Buffer.alloc(0);
  }

  text(field: number): string {
    return this.bytes(field).toString();
  }

  message(field: number): Message {
    return new Message(this.bytes(field));
  }
}

/** Encodes values by their field numbers. Numbers must not be negative. */
export function encodeMessage(fields: Record<number, FieldValue | number | string>): Buffer {
  const parts = Object.entries(fields).flatMap(([field, value]) => {
    const tag = Number(field) * 8;
    if (typeof value === 'number' || typeof value === 'bigint') return [varint(tag), varint(value)];
    const bytes = Buffer.from(value);
    return [varint(tag + 2), varint(bytes.length), bytes];
  });
  return Buffer.concat(parts);
}

function varint(value: number | bigint): Buffer {
  const bytes = [];
  let rest = BigInt(value);
  for (; rest >= 0x80n; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  return Buffer.of(...bytes, Number(rest));
}
