import { hash } from 'node:crypto';
import { maskBytes, maskText } from '../masking/mask';
import { secrecyOfPath } from '../masking/names';
import { isHarmless, looksRandom } from '../masking/values';
import type { ContentsObject, WalkedObject, WalkSummary } from '../ports';
import { defined } from '../util/defined';
import { MASK } from '../util/redact';
import { skimText } from '../util/textEncoding';
import { fingerprintOf } from './fingerprint';
import { maskedContent } from './maskedContent';
import { containsText } from './textSearch';

/** Whether a value is a switch, a reference or random shows in this many bytes. */
const START_BYTES = 1024;

/** An object without its value. `secret` leaves out what only reading all of the value would find. */
export interface ValueRecord extends Omit<
  ContentsObject,
  'contains' | 'content' | 'stream' | 'exported' | 'original' | 'model'
> {
  valueBytes: number;
  /** Set if only parts of the value are secret. */
  maskedBytes: number | undefined;
  originalBytes: number | undefined;
}

/** Applies the defaults of a walked object. */
export function describeValue(object: WalkedObject): ValueRecord {
  const { path, kind, value, masked, base, attributes, changed } = object;
  const fingerprint = (bytes: Buffer | string) =>
    fingerprintOf(hash('sha256', bytes, 'base64'), attributes);
  return {
    path,
    kind,
    size: object.size ?? value.length,
    secret: object.isSecret === true || masked !== undefined || isSecretKey(object),
    isVerbatim: object.isVerbatim ?? kind === 'key',
    fingerprint: fingerprint(object.compared ?? value),
    baseFingerprint: base && fingerprint(base),
    unreadable: object.unreadable,
    attributes,
    facts: object.facts ?? {},
    changed,
    valueBytes: value.length,
    originalBytes: object.original?.length,
    maskedBytes: masked?.length,
  };
}

function isSecretKey({ kind, path, value }: WalkedObject): boolean {
  const secrecy = kind === 'key' ? secrecyOfPath(path) : undefined;
  if (secrecy === undefined) return false;
  const start = skimText(value.subarray(0, START_BYTES)).trim();
  if (secrecy === 'secret') return !isHarmless(start);
  return /^[\w+/=.:-]+$/.test(start) && looksRandom(start);
}

/**
 * Returns the value of a text object, and its masked value if that differs.
 * @param shown the text without the parts that the type knows to be secret
 */
export function textValue(text: string, shown = text): Pick<WalkedObject, 'value' | 'masked'> {
  const masked = maskText(shown);
  return { value: Buffer.from(text), masked: masked === text ? undefined : Buffer.from(masked) };
}

const FIND_SECRET = Symbol('findSecret');
type SecretFinder = Record<typeof FIND_SECRET, () => boolean>;

/** All objects share this getter. V8 stores one of an object's own in the old generation, where it keeps the object alive. */
const LAZY_SECRET: PropertyDescriptor = {
  enumerable: true,
  get(this: SecretFinder) {
    return this[FIND_SECRET]();
  },
};

/** @param read reads from the value, which the masked value and the original follow */
export function valueObject(
  record: ValueRecord,
  read: (from: number, length: number) => Buffer,
  { model, exportObject }: WalkSummary,
): ContentsObject {
  const { path, kind, size, secret, fingerprint, facts, changed, valueBytes, maskedBytes } = record;
  const isHidden = secret && maskedBytes === undefined;
  const stored = () => read(0, valueBytes);
  const shown = (value: Buffer) => {
    if (isHidden) return Buffer.from(MASK);
    return maskedBytes === undefined ? maskBytes(value) : read(valueBytes, maskedBytes);
  };
  const object: Omit<ContentsObject, 'secret'> & SecretFinder = {
    path,
    kind,
    size,
    [FIND_SECRET]() {
      if (secret) return true;
      const value = stored();
      return shown(value) !== value;
    },
    isVerbatim: record.isVerbatim,
    fingerprint,
    baseFingerprint: record.baseFingerprint,
    unreadable: record.unreadable,
    attributes: record.attributes,
    facts,
    changed,
    model,
    contains(text, secrets) {
      const value = stored();
      if (!containsText(value, text)) return false;
      return secrets || (!isHidden && containsText(shown(value), text));
    },
    content(secrets) {
      const value = stored();
      const content = maskedContent(value, secrets ? value : shown(value));
      return Promise.resolve({ ...content, facts, ...defined({ unreadable: record.unreadable }) });
    },
    original: () =>
      record.originalBytes === undefined
        ? undefined
        : read(valueBytes + (maskedBytes ?? 0), record.originalBytes),
    exported: () => exportObject?.({ path, kind, facts, value: stored() }),
  };
  return Object.defineProperty(object, 'secret', LAZY_SECRET) as typeof object & ContentsObject;
}
