import { textValue } from '../../../core/contents/storedValue';
import { coreErrors } from '../../../core/errors';
import type { ObjectFacts, WalkedObject, WalkSummary } from '../../../core/ports';
import { MASK } from '../../../core/util/redact';
import { comparedText, SUBSETS, USER_DEFINED_FIELDS } from './setFields';
import { decodeRecord, keyOfPath, keyPath } from './records';
import {
  decodeMsgpack,
  fieldsOf,
  type RecordFields,
  type RecordValue,
  recordValueText,
} from '../../shared/raft/msgpack';

const EMPTY = Buffer.alloc(0);

/** @param record including the type byte */
export function keyObject(record: Buffer): WalkedObject {
  const fields = fieldsOf(decodeMsgpack(record, 1).value);
  return keyObjectOf(keyPath(bytesOf(fields['Key']), fields), fields);
}

export function keyObjectOf(path: string, fields: RecordFields): WalkedObject {
  const value = bytesOf(fields['Value']);
  const facts = factsOf(fields, KEY_FACTS);
  // The session of a lock is not part of the content.
  const attributes = facts['Flags'] === undefined ? undefined : { Flags: facts['Flags'] };
  return { path, kind: 'key', value, attributes, facts, changed: facts['ModifyIndex'] };
}

function bytesOf(value: RecordValue | undefined): Buffer {
  return Buffer.isBuffer(value) ? value : EMPTY;
}

/** Uses the format of `consul kv export` (hashicorp/consul command/kv/impexp/kvimpexp.go). */
export const exportKey: NonNullable<WalkSummary['exportObject']> = ({
  path,
  kind,
  value,
  facts,
}) => {
  if (kind !== 'key') return undefined;
  const { Flags: flags = 0 } = facts;
  // A fact is a text if it is too large for a number.
  if (typeof flags === 'string') {
    throw coreErrors.unsupported({
      message: `The flags of ${path} are too large to be exported without changing them.`,
      next: 'Restore this backup into a cluster, and export the key from there.',
    });
  }
  return { key: keyOfPath(path).toString('utf8'), flags, value: value.toString('base64') };
};

/**
 * Any record other than a key, shown as the JSON of the API.
 * @param record including the type byte
 */
export function recordObject(record: Buffer): WalkedObject {
  const { path, kind, value } = decodeRecord(record);
  return recordObjectOf(path, value, kind);
}

/** @param kind default: the last part of the path's top folder, such as `config` or `policy` */
export function recordObjectOf(
  path: string,
  value: RecordFields,
  kind = /^(?:acl\/)?([^/]*)/.exec(path)?.[1] ?? '',
): WalkedObject {
  const { CreateIndex: _, ModifyIndex: __, ...rest } = value;
  // Only in configuration entries can zero mean something other than "not set".
  const plain = (toApiJson(rest, { zeros: kind === 'config', free: false }) ?? {}) as Record<
    string,
    unknown
  >;
  const json = (fields: object) => `${JSON.stringify(fields, null, 2)}\n`;
  const text = json(plain);
  const texts = textValue(
    text,
    Object.hasOwn(plain, 'SecretID') ? json({ ...plain, SecretID: MASK }) : text,
  );
  const facts = factsOf(value, INDEXES);
  // The size must not give away the length of a secret.
  const size = (texts.masked ?? texts.value).length;
  const compared = SAVED_KINDS.has(kind) && { compared: comparedText(plain) };
  return { path, kind, ...texts, ...compared, size, facts, changed: facts['ModifyIndex'] };
}

/** A safety backup has these as the API returns them, which is not quite as a snapshot stores them. */
const SAVED_KINDS = new Set(['config', 'intention', 'policy', 'role', 'token']);
const INDEXES = ['CreateIndex', 'ModifyIndex'];
const KEY_FACTS = [...INDEXES, 'Flags', 'LockIndex', 'Session'];

function factsOf(fields: RecordFields, names: readonly string[]): ObjectFacts {
  const facts: Record<string, string | number> = {};
  for (const name of names) {
    const value = fields[name] ?? null;
    const shown = typeof value === 'number' ? value : recordValueText(value);
    if (shown !== '' && shown !== 0) facts[name] = shown;
  }
  return facts;
}

const DURATION_FIELD = /(After|Delay|Interval|Timeout|TTL)$/;

interface JsonOptions {
  /** Keeps 0 and false. */
  zeros: boolean;
  /** True inside a field with user-defined content. */
  free: boolean;
}

/**
 * Converts a value to the JSON form of the API, with sorted fields. Empty fields are omitted, because later versions
 * add more of them.
 *
 * @param field the name of the field that has this value
 */
function toApiJson(value: RecordValue, options: JsonOptions, field = ''): unknown {
  const { zeros, free } = options;
  if (Array.isArray(value)) {
    // Empty array items are kept, unlike empty fields.
    const items = value.map(
      (item) => toApiJson(item, options, field) ?? toApiJson(item, { ...options, free: true }),
    );
    return items.length === 0 && !free ? undefined : items;
  }
  if (Buffer.isBuffer(value)) {
    if (value.length === 0 && !free) return undefined;
    return field === 'Hash' ? value.toString('base64') : recordValueText(value);
  }
  if (typeof value === 'object' && value !== null) {
    const inside = { ...options, free: free || USER_DEFINED_FIELDS.has(field) };
    const fields = Object.keys(value)
      .sort()
      .map((name) => {
        const inner = toApiJson(value[name] ?? null, inside, name);
        return [name, field === SUBSETS ? (inner ?? {}) : inner] as const;
      })
      .filter(([, plain]) => plain !== undefined);
    return fields.length === 0 && !free ? undefined : Object.fromEntries(fields);
  }
  if (!free && (value === null || (!value && !zeros))) return undefined;
  if (typeof value === 'bigint') return String(value);
  return typeof value === 'number' && value > 0 && !free && DURATION_FIELD.test(field)
    ? formatGoDuration(value)
    : value;
}

/** Formats nanoseconds like Go: `1m30s`. */
function formatGoDuration(nanoseconds: number): string {
  const seconds = nanoseconds / 1e9;
  if (seconds < 1) return seconds < 1e-3 ? `${nanoseconds / 1e3}µs` : `${nanoseconds / 1e6}ms`;
  const hours = Math.floor(seconds / 3600);
  const minutes = Math.floor((seconds % 3600) / 60);
  const rest = `${Number((seconds % 60).toFixed(9))}s`;
  return `${hours > 0 ? `${hours}h` : ''}${hours + minutes > 0 ? `${minutes}m` : ''}${rest}`;
}
