import type { Unreadable } from '../../../core/ports';
import { parseExact, stringifyExact } from '../../shared/exactJson';
import { objectAt, omitKeys, textAt } from '../../shared/jsonValues';
import type { ObjectRef } from '../../kubernetes/objects/paths';
import { resourceSchema } from '../../kubernetes/objects/resource';
import { ENCRYPTED_PREFIX, ENCRYPTION_CONFIG_ADVICE, type KeyValue } from '../database/keyValue';
import { CBOR_MAGIC, decodeCborObject } from './cborObject';
import { asServed } from './conversions';
import type { EncryptionKeys } from './encryptionKeys';
import { refOfKey } from './keyRef';
import { decodeProtobufObject, PROTOBUF_MAGIC, UnknownKindError } from './protobufObject';
import type { DecodedObject, UnreadableObject } from '../../kubernetes/objects/objectFormat';

export type UnreadableKey = UnreadableObject & Unreadable;

function unreadable(ref: ObjectRef, reason: string, next: string): UnreadableKey {
  return { ref, reason, next, problem: `${reason} ${next}` };
}

/** Returns undefined if the key is not an object of Kubernetes. */
export function objectOfKey(
  stored: KeyValue,
  keys: EncryptionKeys,
): DecodedObject | UnreadableKey | undefined {
  const { key, value, modRevision } = stored;
  const ref = refOfKey(key.toString());
  if (ref === undefined) return undefined;
  const [prefix, provider = '', name = ''] =
    ENCRYPTED_PREFIX.exec(value.toString('latin1', 0, 300)) ?? [];
  if (prefix === undefined) return decode(ref, value, modRevision);
  const attempts = keys.decrypt(value, key);
  for (const { plain } of attempts) {
    const decoded = plain && decode(ref, plain, modRevision);
    if (decoded !== undefined) return decoded;
  }
  if (provider === 'kms') {
    return unreadable(
      ref,
      `It is encrypted by the KMS plugin "${name}".`,
      'Restore the snapshot into a separate control plane with that plugin, and read it there.',
    );
  }
  const state =
    attempts.length > 0 ? 'but the key of that name does not open it' : 'which is missing';
  return unreadable(
    ref,
    `It is encrypted with the ${provider} key "${attempts[0]?.name ?? name}", ${state}.`,
    ENCRYPTION_CONFIG_ADVICE,
  );
}

function decode(
  ref: ObjectRef,
  value: Buffer,
  revision: number,
): DecodedObject | UnreadableKey | undefined {
  const start = value.toString('latin1', 0, 4);
  const unknownFields: string[] = [];
  try {
    const parsed =
      start === PROTOBUF_MAGIC
        ? decodeProtobufObject(value, unknownFields)
        : start.startsWith(CBOR_MAGIC)
          ? decodeCborObject(value)
          : parseExact(value.toString());
    const served = asServed(objectAt(parsed));
    const { name, namespace } = ref;
    const metadata = omitKeys(objectAt(served, 'metadata'), 'selfLink');
    if (textAt(metadata, 'name') !== name || textAt(metadata, 'namespace') !== namespace)
      return undefined;
    const resource = resourceSchema.parse({
      ...served,
      id: ref.resource,
      namespaced: namespace !== undefined,
    });
    const object = {
      ...served,
      metadata: { ...metadata, name, resourceVersion: String(revision) },
    };
    return { ref, resource, object, json: Buffer.from(stringifyExact(object)), unknownFields };
  } catch (error) {
    // Other programs may use the same prefix.
    if (start !== PROTOBUF_MAGIC) return undefined;
    const reason =
      error instanceof UnknownKindError
        ? `It is a ${error.message}, which this version does not know.`
        : "Its value can't be decoded.";
    return unreadable(
      ref,
      reason,
      'Use a newer Cluster Backup, or restore the snapshot into a separate control plane.',
    );
  }
}
