import { createHmac, hash } from 'node:crypto';
import { coreErrors } from '../../../core/errors';
import type { Content, ContentsObject } from '../../../core/ports';
import { decodeRecord, recordValueText } from './records';
import type { ConsulRecord } from './records';
import { decodeMsgpack } from './msgpack';
import type { RecordFields, RecordValue } from './msgpack';

const EMPTY = Buffer.alloc(0);
const MASK = '********';
/** The value of a key is masked if its path matches. docs/consul.md lists these words. */
const SECRET_PATH =
  /passw(or)?d|passphrase|secret|credential|token(?!i[sz])|(?<![a-z])(pass|pwd)(?![a-z])|(api|access|private)[-_.]?key|\.key$/i;

export function isSecretKey(path: string, size: number): boolean {
  return size > 0 && SECRET_PATH.test(path);
}

/** A key with its value. */
export class KeyObject implements ContentsObject {
  readonly kind = 'key';
  private decoded: RecordFields | undefined;

  /** @param record including the type byte */
  constructor(
    readonly path: string,
    private readonly record: Buffer,
  ) {}

  get size(): number {
    return this.value.length;
  }

  get secret(): boolean {
    return isSecretKey(this.path, this.size);
  }

  /** Ignores the lock session, which is not part of the content. */
  get fingerprint(): string {
    const ofValue = hash('sha256', this.value, 'base64');
    const flags = recordValueText(this.fields['Flags'] ?? 0);
    // An HMAC, so that no other value has the fingerprint of a value with flags.
    return flags === '0' ? ofValue : createHmac('sha256', flags).update(ofValue).digest('base64');
  }

  get facts(): ContentsObject['facts'] {
    return factsOf(this.fields, KEY_FACTS);
  }

  get changed(): ContentsObject['changed'] {
    return this.facts['ModifyIndex'];
  }

  contains(bytes: Buffer, secrets: boolean): boolean {
    return this.record.includes(bytes) && this.value.includes(bytes) && (secrets || !this.secret);
  }

  content(secrets: boolean): Promise<Content> {
    const { facts } = this;
    if (secrets || !this.secret) return Promise.resolve({ bytes: this.value, facts });
    return Promise.resolve({ bytes: Buffer.from(MASK), masked: true, facts });
  }

  /** Uses the format of `consul kv export` (hashicorp/consul command/kv/impexp/kvimpexp.go). */
  exported(): object {
    const { Key = null, Flags = 0 } = this.fields;
    if (typeof Flags === 'bigint') {
      throw coreErrors.unsupported({
        message: `The flags of ${this.path} are too large to be exported without changing them.`,
        next: 'Restore this backup into a cluster, and export the key from there.',
      });
    }
    const key = Buffer.isBuffer(Key) ? Key.toString('utf8') : '';
    return { key, flags: Flags, value: this.value.toString('base64') };
  }

  private get fields(): RecordFields {
    return (this.decoded ??= decodeMsgpack(this.record, 1).value as RecordFields);
  }

  private get value(): Buffer {
    const { Value } = this.fields;
    return Buffer.isBuffer(Value) ? Value : EMPTY;
  }
}

/** Any record other than a key, shown as the JSON of the API. */
export class RecordObject implements ContentsObject {
  private readonly read: ConsulRecord;
  private masked: string | undefined;
  private unmasked: string | undefined;

  /** @param record including the type byte */
  constructor(record: Buffer) {
    this.read = decodeRecord(record);
  }

  get path(): string {
    return this.read.path;
  }

  get kind(): string {
    return this.read.kind;
  }

  get size(): number {
    return Buffer.byteLength(this.text);
  }

  get secret(): boolean {
    return this.text !== this.plainText;
  }

  get fingerprint(): string {
    return hash('sha256', this.plainText, 'base64');
  }

  get facts(): ContentsObject['facts'] {
    return factsOf(this.read.value, INDEXES);
  }

  get changed(): ContentsObject['changed'] {
    return this.facts['ModifyIndex'];
  }

  contains(bytes: Buffer, secrets: boolean): boolean {
    return Buffer.from(secrets ? this.plainText : this.text).includes(bytes);
  }

  content(secrets: boolean): Promise<Content> {
    const bytes = Buffer.from(secrets ? this.plainText : this.text);
    const masked = !secrets && this.secret;
    return Promise.resolve({ bytes, masked, facts: this.facts });
  }

  private get text(): string {
    return (this.masked ??= this.json(false));
  }

  private get plainText(): string {
    return (this.unmasked ??= this.json(true));
  }

  private json(secrets: boolean): string {
    const { value, kind } = this.read;
    const { CreateIndex: _, ModifyIndex: __, ...rest } = value;
    // Only in configuration entries can zero mean something other than "not set".
    const plain = toApiJson(rest, { secrets, zeros: kind === 'config', free: false });
    return `${JSON.stringify(plain ?? {}, null, 2)}\n`;
  }
}

const INDEXES = ['CreateIndex', 'ModifyIndex'];
const KEY_FACTS = [...INDEXES, 'Flags', 'LockIndex', 'Session'];

function factsOf(fields: RecordFields, names: readonly string[]): Content['facts'] {
  const known = names.flatMap((name) => {
    const value = fields[name] ?? null;
    const shown = typeof value === 'number' ? value : recordValueText(value);
    return shown === '' || shown === 0 ? [] : [[name, shown] as const];
  });
  return Object.fromEntries(known);
}

/** Fields with user-defined content, in which empty values matter too. */
const USER_DEFINED_FIELDS = new Set(['Config', 'Header', 'Meta', 'Opaque', 'TaggedAddresses']);
const SECRET_FIELD =
  /(SecretID|Token|Secret|Password|ServiceAccountJWT|PrivateKey|Authorization)$/i;
const DURATION_FIELD = /(After|Delay|Interval|Timeout|TTL)$/;

interface JsonOptions {
  secrets: boolean;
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
  const { zeros, free, secrets } = options;
  if (Array.isArray(value)) {
    // Empty array items are kept, unlike empty fields.
    const items = value.map(
      (item) => toApiJson(item, options, field) ?? toApiJson(item, { ...options, free: true }),
    );
    return items.length === 0 && !free ? undefined : items;
  }
  if (Buffer.isBuffer(value)) {
    if (value.length === 0 && !free) return undefined;
    if (value.length > 0 && !secrets && SECRET_FIELD.test(field)) return MASK;
    return field === 'Hash' ? value.toString('base64') : recordValueText(value);
  }
  if (typeof value === 'object' && value !== null) {
    const inside = { ...options, free: free || USER_DEFINED_FIELDS.has(field) };
    const fields = Object.keys(value)
      .sort()
      .map((name) => {
        const inner = value[name] ?? null;
        return [name, toApiJson(inner, inside, SECRET_FIELD.test(field) ? field : name)] as const;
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
  const [hours, minutes] = [Math.floor(seconds / 3600), Math.floor((seconds % 3600) / 60)];
  const rest = `${Number((seconds % 60).toFixed(9))}s`;
  return `${hours > 0 ? `${hours}h` : ''}${hours + minutes > 0 ? `${minutes}m` : ''}${rest}`;
}
