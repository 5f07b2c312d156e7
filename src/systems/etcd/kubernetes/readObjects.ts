import type { ObjectFormat } from '../../kubernetes/objects/objectFormat';
import { readKeys } from '../database/keyReader';
import { EncryptionKeys } from './encryptionKeys';
import { objectOfKey } from './storedObject';

/** Reads the objects of Kubernetes from a snapshot, and skips all other keys. */
export const readObjects: ObjectFormat['kubernetesObjects'] = async function* (stream, context) {
  const keys = await EncryptionKeys.read(context.env).catch((error: unknown) => {
    stream.destroy();
    throw error;
  });
  for await (const stored of readKeys(stream, context.openTempFile())) {
    const found = objectOfKey(stored, keys);
    if (found !== undefined) yield found;
  }
};
