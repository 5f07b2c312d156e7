// What etcd stores in its Bolt file: etcd-io/etcd server/storage/{mvcc,schema}.
import * as z from 'zod';
import { tryParse } from '../../../core/util/catchErrors';
import { otherProductError } from '../../shared/otherProducts';
import { snapshotErrors } from '../../../archives/snapshotErrors';
import { parseJson } from '../../../core/util/parseJson';
import type { Meta } from './bolt/meta';
import type { LeafValue, Page } from './bolt/pageScanner';
import { PageTree } from './bolt/pageTree';
import { ENCRYPTED_PREFIX } from './keyValue';
import { readVarint, varintEnd } from './protobuf';

/** Eight bytes of the revision, `_`, eight bytes of a counter, and `t` for a deletion. */
const REVISION_KEY = /^[^]{8}_[^]{8}t?$/;
const MAX_SETTING_BYTES = 4096;
const KEY_TAG = 0x0a;
const VALUE_TAG = 0x2a;
const LEASE_TAG = 0x30;
const USUAL_KEY_BYTES = 128;
/** Enough for the numbers, and the name of an encryption key. */
const AFTER_KEY_BYTES = 320;
const ENCRYPTED_START = Buffer.from('k8s:').readUInt32BE();

/** One revision of a key. Texts have one character for each byte. */
export interface Revision {
  key: string;
  name: string;
  /** Where its `KeyValue` is in the file. */
  at: number;
  size: number;
  /** The provider and the key with which Kubernetes has encrypted it: `aescbc:key1`. */
  encryptedWith: string | undefined;
  isLeased: boolean;
}

export type Entry = Revision | { key: string; value: string | undefined };

const memberSchema = z.object({
  name: z.string().default(''),
  peerURLs: z.array(z.string()),
  isLearner: z.boolean().default(false),
});

export interface Database {
  /** The newest revision of each key that exists, oldest first. */
  keys: Revision[];
  revision: number;
  revisionCount: number;
  members: z.infer<typeof memberSchema>[];
  version: string | undefined;
  /** The version of the users and roles. Undefined if authentication is off. */
  authRevision: number | undefined;
  hasAlarms: boolean;
  usedBytes: number;
}

/** A page does not name its bucket, so the form of the key decides. */
export function sumUpEntry(key: string, value: LeafValue): Entry {
  const revision = REVISION_KEY.test(key) ? tryParse(() => readRecordStart(value)) : undefined;
  const { at, size } = value;
  if (revision === undefined)
    return { key, value: size > MAX_SETTING_BYTES ? undefined : value.keep(0, size) };
  const { from, length, encryptedWith, isLeased } = revision;
  return { key, name: value.keep(from, length), at, size, encryptedWith, isLeased };
}

/** etcd writes the fields in order: the key, three numbers, the value, and the lease. */
function readRecordStart(value: LeafValue) {
  let head = value.head(USUAL_KEY_BYTES + AFTER_KEY_BYTES);
  const from = varintEnd(head, 1);
  const length = from === 2 ? head.readUInt8(1) : Number(readVarint(head, 1)[0]);
  let at = from + length;
  if (at > USUAL_KEY_BYTES) head = value.head(at + AFTER_KEY_BYTES);
  if (head[0] !== KEY_TAG || at > head.length) return undefined;
  let [tag, numberAt] = [0, at];
  while (tag !== VALUE_TAG && at < head.length) {
    tag = head.readUInt8(at);
    numberAt = at + 1;
    at = varintEnd(head, numberAt);
  }
  const isLeased =
    tag === VALUE_TAG ? at + Number(readVarint(head, numberAt)[0]) < value.size : tag === LEASE_TAG;
  const mayBeEncrypted = at + 4 <= head.length && head.readUInt32BE(at) === ENCRYPTED_START;
  const encryptedWith = mayBeEncrypted
    ? ENCRYPTED_PREFIX.exec(head.toString('latin1', at))?.slice(1).join(':')
    : undefined;
  return { from, length, encryptedWith, isLeased };
}

/** @throws `snapshot.badPage`, `badRecord`, `otherProduct` */
export function readDatabase(meta: Meta, pages: ReadonlyMap<number, Page<Entry>>): Database {
  const tree = new PageTree(pages);
  const buckets = new Map(
    tree.read(meta.root).map((one) => [one.key, 'root' in one ? tree.read(one.root) : []]),
  );
  const revisions = buckets.get('key');
  if (revisions === undefined) {
    throw otherProductError({
      title: "Bolt database without etcd's keys",
      next: 'Use the program that wrote it. For Consul, Nomad or Vault, save a snapshot instead.',
    });
  }
  const keys = new Map<string, Revision>();
  for (const one of revisions) {
    // A restore with --bump-revision adds an empty record.
    if ('value' in one && one.value === '') continue;
    if (!('name' in one))
      throw snapshotErrors.badRecord({ message: "A key in the snapshot can't be decoded." });
    keys.delete(one.name);
    if (one.key.length === 17) keys.set(one.name, one);
  }
  const settings = (bucket: string) =>
    new Map(buckets.get(bucket)?.map((one) => [one.key, 'value' in one ? one.value : '']));
  const auth = settings('auth');
  // A compaction can remove the last revisions, if they were deletions.
  const newest = [revisions.at(-1)?.key, settings('meta').get('scheduledCompactRev')];
  return {
    keys: [...keys.values()],
    revision: Math.max(...newest.map(revisionOf)),
    revisionCount: revisions.length,
    members: [...settings('members').values()].flatMap(
      (json = '') => parseJson(Buffer.from(json, 'latin1').toString(), memberSchema) ?? [],
    ),
    version: /^\d+\.\d+/.exec(settings('cluster').get('clusterVersion') ?? '')?.[0],
    authRevision:
      auth.get('authEnabled') === '\x01' ? revisionOf(auth.get('authRevision')) : undefined,
    hasAlarms: settings('alarm').size > 0,
    usedBytes: (tree.usedPages + 2) * meta.pageSize,
  };
}

function revisionOf(key = ''): number {
  return key.length >= 8 ? Number(Buffer.from(key, 'latin1').readBigUInt64BE()) : 1;
}
