import type { LoginMethod } from '../api/apiSchemas';

const ACL_AUTH_METHOD = 27;
const NANOSECONDS: Readonly<Record<string, number>> = {
  h: 3600e9,
  m: 60e9,
  s: 1e9,
  ms: 1e6,
  µs: 1e3,
  ns: 1,
};

/**
 * Encodes a login method as a record of state.bin. The API uses the field names of the record, and differs only in
 * `MaxTokenTTL` (hashicorp/consul agent/structs/acl.go, ACLAuthMethod).
 */
export function methodRecord({ MaxTokenTTL = '', ...fields }: LoginMethod): Buffer {
  const nanoseconds = [...MaxTokenTTL.matchAll(/([\d.]+)(\D+)/g)].reduce(
    (sum, [, number, unit = '']) => sum + Number(number) * (NANOSECONDS[unit] ?? 0),
    0,
  );
  const record = { ...fields, MaxTokenTTL: BigInt(Math.round(nanoseconds)) };
  return Buffer.concat([Buffer.of(ACL_AUTH_METHOD), encode(record)]);
}

/** Encodes a JSON value as msgpack. It uses only the longest forms, which every dialect of go-msgpack reads. */
function encode(value: unknown): Buffer {
  if (value === null || value === undefined) return Buffer.of(0xc0);
  if (typeof value === 'boolean') return Buffer.of(value ? 0xc3 : 0xc2);
  if (typeof value === 'string') return sized(0xdb, Buffer.byteLength(value), [Buffer.from(value)]);
  if (typeof value === 'number' || typeof value === 'bigint') {
    const isInteger = typeof value === 'bigint' || Number.isSafeInteger(value);
    const bytes = Buffer.alloc(9, isInteger ? 0xd3 : 0xcb);
    if (isInteger) bytes.writeBigInt64BE(BigInt(value), 1);
    else bytes.writeDoubleBE(value, 1);
    return bytes;
  }
  if (Array.isArray(value)) return sized(0xdd, value.length, value.map(encode));
  const entries = Object.entries(value);
  return sized(0xdf, entries.length, entries.flat().map(encode));
}

function sized(tag: number, size: number, content: readonly Buffer[]): Buffer {
  const head = Buffer.alloc(5, tag);
  head.writeUInt32BE(size, 1);
  return Buffer.concat([head, ...content]);
}
