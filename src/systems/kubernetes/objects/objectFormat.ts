import type { Readable } from 'node:stream';
import type { ObjectRef } from './paths';
import type { StoredObject } from './walkedObject';
import type { EncryptedTempFile } from '../../../core/ports';
import type { Environment } from '../../shared/http/settings';

export interface DecodedObject extends StoredObject {
  /** They are in the snapshot, but not in `object`. */
  unknownFields: string[];
}

export interface UnreadableObject {
  ref: ObjectRef;
  /** The reason and the next step. */
  problem: string;
}

/** The format of a cluster type that builds on Kubernetes, and whose files contain its objects. */
export interface ObjectFormat {
  kubernetesObjects(
    stream: Readable,
    context: { env: Environment; openTempFile: () => EncryptedTempFile },
  ): AsyncIterable<DecodedObject | UnreadableObject>;
}

export function isObjectFormat(format: object): format is ObjectFormat {
  return 'kubernetesObjects' in format;
}
