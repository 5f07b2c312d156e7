import { tryParse } from '../../../core/util/catchErrors';
import { decodeMsgpack, type RecordValue, recordValueText } from './msgpack';

/** Shows a record with its type byte as JSON. Returns undefined for other bytes. */
export function recordText(record: Buffer): string | undefined {
  const decoded = tryParse(() => decodeMsgpack(record, 1));
  if (decoded?.end !== record.length || typeof decoded.value !== 'object') return undefined;
  return `${JSON.stringify(readable(decoded.value), undefined, 2)}\n`;
}

function readable(value: RecordValue): unknown {
  if (Buffer.isBuffer(value) || typeof value === 'bigint') return recordValueText(value);
  if (Array.isArray(value)) return value.map(readable);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, readable(one)]));
}

/** Returns a function that names records by their type and position: `Alloc/1`, `Alloc/2`. */
export function recordNumbering(): (typeName: string) => string {
  const counts = new Map<string, number>();
  return (typeName) => {
    const count = (counts.get(typeName) ?? 0) + 1;
    counts.set(typeName, count);
    return `${typeName}/${count}`;
  };
}
