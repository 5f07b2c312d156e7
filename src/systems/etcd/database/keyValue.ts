import { bytesToShown, shownToBytes } from '../../../core/util/fileName';
import { Message } from './protobuf';

export interface KeyValue {
  key: Buffer;
  value: Buffer;
  createRevision: number;
  modRevision: number;
  /** 0 if it has none. */
  lease: bigint;
}

/** Decodes `mvccpb.KeyValue`, which etcd both stores and sends. @throws RangeError */
export function parseKeyValue(bytes: Buffer): KeyValue {
  const message = new Message(bytes);
  return {
    key: message.bytes(1),
    createRevision: message.number(2),
    modRevision: message.number(3),
    value: message.bytes(5),
    lease: message.integer(6),
  };
}

const KEY_FOLDER = 'key/';

export const pathOfKey = (key: Buffer): string => KEY_FOLDER + bytesToShown(key);
export const keyOfPath = (path: string): Buffer => shownToBytes(path.slice(KEY_FOLDER.length));

/** The prefix of Kubernetes, and those of OpenShift. */
export const KUBERNETES_PREFIX = /^\/(?:registry|kubernetes\.io|openshift\.io)\//;

/**
 * Starts a value that Kubernetes has encrypted, and names the provider and its key. Nothing marks the end of a name with
 * colons, and the encrypted bytes have colons too. So this knows the names of k3s and RKE2, which end with a time.
 */
export const ENCRYPTED_PREFIX =
  /^k8s:enc:(\w+):v\d:([^:]*(?:(?<=\d{4}-\d\d-\d\dT\d\d):\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d))?):/;

export const ENCRYPTION_CONFIG_ADVICE =
  'Set CLUSTER_BACKUP_ENCRYPTION_CONFIG, or in the editor clusterBackup.encryptionConfig, to the EncryptionConfiguration from the time of the snapshot.';
