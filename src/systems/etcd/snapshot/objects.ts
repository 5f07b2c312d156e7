import { hash } from 'node:crypto';
import { generatedKind } from '../../../core/contents/compare';
import type { RawRecord, WalkedObject } from '../../../core/ports';
import { truncatedListText } from '../../../text/figures';
import { type KeyValue, pathOfKey } from '../database/keyValue';
import { EncryptionKeys } from '../kubernetes/encryptionKeys';
import { objectOfKey, type UnreadableKey } from '../kubernetes/storedObject';
import type { Environment } from '../../shared/http/settings';
import { pathOf } from '../../kubernetes/objects/paths';
import { rawRecordOf } from '../../kubernetes/objects/rawRecord';
import { walkedObject } from '../../kubernetes/objects/walkedObject';
import type { DecodedObject } from '../../kubernetes/objects/objectFormat';

/** The API servers keep changing these. */
const BOOKKEEPING = /^key\/(compact_rev_key$|\/registry\/(masterleases|peerserverleases|ranges)\/)/;

/** The start of a value that Kubernetes has encrypted. */
export const ENCRYPTED = 'k8s:enc:';
const UNKNOWN_FIELDS = 'Unknown fields';

/** Returns the function that shows a key as an object of Kubernetes, or else as it is. */
export async function loadDecoder(env: Environment): Promise<(stored: KeyValue) => WalkedObject> {
  const keys = await EncryptionKeys.read(env);
  return (stored) => {
    const found = objectOfKey(stored, keys);
    if (found === undefined) return plainKey(stored);
    const isReadable = 'object' in found;
    if (isReadable && !startsWith(stored.value, ENCRYPTED)) return decoded(found);
    // The stored bytes can be compared whether or not the keys were at hand for each side.
    const digest = hash('sha256', stored.value);
    return {
      ...(isReadable ? decoded(found) : unreadable(found, digest)),
      base: Buffer.from(digest),
    };
  };
}

/** For an object of Kubernetes. What was not decoded is searched as it is stored. */
export function rawOfKey(object: WalkedObject, { value }: KeyValue): RawRecord {
  if (object.unreadable) return { path: object.path, value, isSecret: true, isUndecoded: true };
  const record = rawRecordOf(object);
  if (object.facts?.[UNKNOWN_FIELDS] === undefined) return record;
  return {
    path: object.path,
    value: Buffer.concat([record.value, value]),
    isSecret: true,
    isUndecoded: record.isUndecoded === true || startsWith(value, ENCRYPTED),
  };
}

const startsWith = (value: Buffer, text: string) =>
  value.toString('latin1', 0, text.length) === text;

function plainKey({ key, value, createRevision, modRevision, lease }: KeyValue): WalkedObject {
  const path = pathOfKey(key);
  const isKubernetes = startsWith(value, 'k8s\0') || startsWith(value, '{"kind":"Secret"');
  // A pipe gets the value of a `key` without its mask.
  const kind = isKubernetes ? 'Kubernetes value' : 'key';
  return {
    path,
    kind: BOOKKEEPING.test(path) ? generatedKind('key') : kind,
    value,
    isSecret: isKubernetes,
    facts: {
      CreateRevision: createRevision,
      ModRevision: modRevision,
      ...(lease !== 0n && { Lease: lease.toString(16) }),
    },
    changed: modRevision,
  };
}

function decoded(found: DecodedObject): WalkedObject {
  const object = walkedObject(found);
  if (found.unknownFields.length === 0) return object;
  const fields = truncatedListText(found.unknownFields);
  const comment = Buffer.from(
    `# Not shown or compared, because this version does not know them: ${fields}\n`,
  );
  return {
    ...object,
    value: Buffer.concat([comment, object.value]),
    masked: object.masked && Buffer.concat([comment, object.masked]),
    facts: { ...object.facts, [UNKNOWN_FIELDS]: fields },
  };
}

function unreadable({ ref, problem, reason, next }: UnreadableKey, compared: string): WalkedObject {
  return {
    path: pathOf(ref),
    kind: ref.resource === 'secrets' ? 'Secret' : ref.resource,
    value: Buffer.from(`# This object can't be read. ${problem}\n`),
    unreadable: { reason, next },
    compared,
    facts: { Status: "can't be read" },
  };
}
