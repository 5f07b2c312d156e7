import { parseExact } from '../../shared/exactJson';
import { isObject, type Json, type JsonObject } from '../../shared/jsonValues';
import { fieldsOf, type FieldValue, Message } from '../database/protobuf';
import { KINDS, MESSAGES } from './fieldTable';

export const PROTOBUF_MAGIC = 'k8s\0';

interface Field {
  name: string;
  type: string;
  marks: string;
}

/** Types that are bytes in protobuf, and have a form of their own in JSON. */
const OWN_FORMS: Readonly<Record<string, (bytes: Buffer) => Json>> = {
  string: (bytes) => bytes.toString(),
  bytes: (bytes) => bytes.toString('base64'),
  'meta.v1.Time': (bytes) => timeOf(bytes, false),
  'meta.v1.MicroTime': (bytes) => timeOf(bytes, true),
  'meta.v1.FieldsV1': embeddedJson,
  'runtime.RawExtension': embeddedJson,
  'resource.Quantity': (bytes) => new Message(bytes).text(1),
  'intstr.IntOrString'(bytes) {
    const message = new Message(bytes);
    return message.number(1) === 0 ? message.number(2) : message.text(3);
  },
};

function timeOf(bytes: Buffer, withMicroseconds: boolean): Json {
  if (bytes.length === 0) return null;
  const time = new Message(bytes);
  const fraction = String(Math.floor(time.number(2) / 1000)).padStart(6, '0');
  return new Date(time.number(1) * 1000)
    .toISOString()
    .replace('.000', withMicroseconds ? `.${fraction}` : '');
}

function embeddedJson(bytes: Buffer): Json {
  return parseExact(new Message(bytes).text(1) || 'null') as Json;
}

const parsedMessages = new Map<string, Map<number, Field>>();

function fieldsOfMessage(message: string): Map<number, Field> {
  let fields = parsedMessages.get(message);
  if (fields !== undefined) return fields;
  fields = new Map();
  for (const [, number, name = '', type = '', marks = ''] of (MESSAGES[message] ?? '').matchAll(
    /(\d+):([^:]*):([\w.]+)(\S*)/g,
  ))
    fields.set(Number(number), { name, type, marks });
  parsedMessages.set(message, fields);
  return fields;
}

/**
 * Decodes a stored object into the JSON that the API sends.
 *
 * @param unknown gets the fields that the table lacks, such as `spec.containers[0].#99`
 * @throws if the kind is not known, or the bytes are no such object
 */
export function decodeProtobufObject(value: Buffer, unknown: string[]): JsonObject {
  const envelope = new Message(value.subarray(PROTOBUF_MAGIC.length));
  const type = envelope.message(1);
  const apiVersion = type.text(1);
  const kind = type.text(2);
  const message = KINDS[`${apiVersion}/${kind}`];
  if (message === undefined) throw new UnknownKindError(`${kind} of ${apiVersion}`);
  return { apiVersion, kind, ...decodeMessage(message, envelope.bytes(2), '', unknown) };
}

export class UnknownKindError extends Error {}

function decodeMessage(
  message: string,
  bytes: Buffer,
  path: string,
  unknown: string[],
): JsonObject {
  const fields = fieldsOfMessage(message);
  const object: JsonObject = {};
  for (const [number, raw] of fieldsOf(bytes)) {
    const field = fields.get(number);
    if (field === undefined) {
      // Up to Kubernetes 1.24, each object has an empty `clusterName`.
      if (message !== 'meta.v1.ObjectMeta' || number !== 15) unknown.push(`${path}#${number}`);
    } else addField(object, field, raw, path, unknown);
  }
  for (const { name, marks } of fields.values()) if (marks.endsWith('!')) object[name] ??= null;
  return object;
}

function addField(
  object: JsonObject,
  { name, type, marks }: Field,
  raw: FieldValue,
  path: string,
  unknown: string[],
): void {
  const decode = (value: FieldValue, step: string) =>
    decodeValue(type, value, step === '' ? path : `${path}${step}.`, unknown);
  if (marks.startsWith('[]')) {
    const list = (object[name] ??= []) as Json[];
    list.push(decode(raw, `${name}[${list.length}]`));
  } else if (marks.startsWith('{}') && typeof raw !== 'bigint') {
    const entry = new Message(raw);
    const value = decode(/^(int\d|bool)/.test(type) ? entry.integer(2) : entry.bytes(2), name);
    // `__proto__` is a valid key of a ConfigMap.
    Object.defineProperty((object[name] ??= {}), entry.text(1), {
      value,
      enumerable: true,
      writable: true,
      configurable: true,
    });
  } else {
    const value = decode(raw, name);
    if (name === '' && isObject(value)) Object.assign(object, value);
    else if (value !== null && (value || marks !== '?')) object[name] = value;
  }
}

function decodeValue(type: string, raw: FieldValue, path: string, unknown: string[]): Json {
  if (typeof raw === 'bigint') {
    const integer = BigInt.asIntN(64, raw);
    return type === 'bool'
      ? raw !== 0n
      : Number.isSafeInteger(Number(integer))
        ? Number(integer)
        : integer;
  }
  const ownForm = OWN_FORMS[type];
  if (ownForm !== undefined) return ownForm(raw);
  const object = decodeMessage(type, raw, path, unknown);
  // A named list in Go is a message with one field.
  return object[''] ?? object;
}
