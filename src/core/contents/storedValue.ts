import { hash } from 'node:crypto';
import type { ContentsObject, WalkedObject, WalkSummary } from '../ports';
import { defined } from '../util/defined';
import { MASK } from '../util/redact';
import { fingerprintOf } from './fingerprint';
import { containsText } from './textSearch';

/** An object without its value. */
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
    secret: object.isSecret === true || masked !== undefined,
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

/** Returns the value of a text object, and its masked value if that differs. */
export function textValue(text: string, masked: string): Pick<WalkedObject, 'value' | 'masked'> {
  return { value: Buffer.from(text), masked: masked === text ? undefined : Buffer.from(masked) };
}

/** @param read reads from the value, which the masked value and the original follow */
export function valueObject(
  record: ValueRecord,
  read: (from: number, length: number) => Buffer,
  { model, exportObject }: WalkSummary,
): ContentsObject {
  const { path, kind, size, secret, fingerprint, facts, changed, valueBytes, maskedBytes } = record;
  const unreadable = defined({ unreadable: record.unreadable });
  /** Returns undefined if all of it is hidden. */
  const visible = (secrets: boolean): Buffer | undefined => {
    if (secrets || !secret) return read(0, valueBytes);
    return maskedBytes === undefined ? undefined : read(valueBytes, maskedBytes);
  };
  return {
    path,
    kind,
    size,
    secret,
    fingerprint,
    baseFingerprint: record.baseFingerprint,
    ...unreadable,
    attributes: record.attributes,
    facts,
    changed,
    model,
    contains(text, secrets) {
      const bytes = visible(secrets);
      return bytes !== undefined && containsText(bytes, text);
    },
    content(secrets) {
      const bytes = visible(secrets) ?? Buffer.from(MASK);
      return Promise.resolve({ bytes, masked: secret && !secrets, facts, ...unreadable });
    },
    original: () =>
      record.originalBytes === undefined
        ? undefined
        : read(valueBytes + (maskedBytes ?? 0), record.originalBytes),
    exported: () => exportObject?.({ path, kind, facts, value: read(0, valueBytes) }),
  };
}
