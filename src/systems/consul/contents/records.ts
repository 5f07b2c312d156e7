import { createHash } from 'node:crypto';
import { bytesToShown, shownToBytes, textToShownPart } from '../../../core/util/fileName';
import {
  decodeMsgpack,
  fieldsOf,
  type RecordFields,
  type RecordValue,
  recordValueText,
} from '../../shared/raft/msgpack';

export const KV_FOLDER = 'kv/';

/** @param scope the fields of the key's record */
export function keyPath(key: Buffer, scope: RecordFields): string {
  return scopePrefixOf(scope) + KV_FOLDER + bytesToShown(key);
}

/** Reverses `keyPath`. */
export function keyOfPath(path: string): Buffer {
  return shownToBytes(path.replace(/^((partition|namespace|peer)\/[^/]*\/)*kv\//, ''));
}

/** A record as it appears in the contents tree. */
export interface ConsulRecord {
  path: string;
  kind: string;
  /** Uses the field names of Consul's API. */
  value: RecordFields;
}

/** Returns the folder and the path segments of a record, and optionally the fields to show. */
type RecordLayout = (
  record: RecordFields,
) => [kind: string, names: RecordValue[], value?: RecordFields];

/**
 * By record type (hashicorp/consul agent/structs/structs.go, MessageType). Other types are internal: indexes,
 * coordinates, tombstones, the CA.
 */
const LAYOUTS: Readonly<Record<number, RecordLayout>> = {
  0: registrationPathAndFields,
  3: ({ ID = null }) => ['session', [ID]],
  // Tokens from before 1.4 are identified only by their secret.
  4: ({ ID = null, ...token }) => ['acl/token', [hashOf(ID)], { ...token, SecretID: ID }],
  7: ({ Name = null, ID = null }) => ['query', [recordValueText(Name) === '' ? ID : Name]],
  12: (intention) => [
    'intention',
    [intentionEndName(intention, 'Source'), intentionEndName(intention, 'Destination')],
  ],
  17: ({ AccessorID = null, SecretID = null }) => [
    'acl/token',
    [recordValueText(AccessorID) === '' ? hashOf(SecretID) : AccessorID],
  ],
  19: ({ Name = null }) => ['acl/policy', [Name]],
  // The entry `mesh` has no name, and the API names it after its kind (structs/config_entry_mesh.go, GetName).
  22: ({ Kind = null, Name = Kind }) => ['config', [Kind, Name]],
  23: ({ Name = null }) => ['acl/role', [Name]],
  25: ({ ID = null }) => ['acl/rule', [ID]],
  27: ({ Name = null }) => ['acl/method', [Name]],
};

/** Whether records of this type appear in the tree. Keys are handled separately. */
export function isBrowsableType(type: number): boolean {
  return LAYOUTS[type] !== undefined;
}

/**
 * Decodes a record whose type passes `isBrowsableType`.
 *
 * @param bytes including the type byte
 * @throws `snapshot.badRecord`
 */
export function decodeRecord(bytes: Buffer): ConsulRecord {
  const type = bytes[0] ?? 0;
  const fields = type === 22 ? decodeConfigEntry(bytes) : fieldsOf(decodeMsgpack(bytes, 1).value);
  const [folder, names, value = fields] = (LAYOUTS[type] as RecordLayout)(fields);
  const path = [folder, ...names.map((name) => textToShownPart(recordValueText(name)))].join('/');
  return { path: scopePrefixOf(fields) + path, kind: folder.split('/').at(-1) ?? '', value };
}

/**
 * Names the source or destination of an intention like the Consul CLI: `web`, or `team/web` in an Enterprise namespace.
 */
function intentionEndName(intention: RecordFields, end: 'Source' | 'Destination'): RecordValue {
  const [space, name] = [`${end}NS`, `${end}Name`].map((field) =>
    recordValueText(intention[field] ?? null),
  );
  return Buffer.from(!space || space === 'default' ? (name ?? '') : `${space}/${name ?? ''}`);
}

/** Returns what `decodeRecord` leaves out of a registration: the output of its check. */
export function checkOutputOf(record: Buffer): Buffer {
  const { Check = null, Checks } = fieldsOf(decodeMsgpack(record, 1).value);
  const checks = [Check, ...(Array.isArray(Checks) ? Checks : [])];
  return Buffer.concat(
    checks.map((one) => fieldsOf(one)['Output']).filter((one) => Buffer.isBuffer(one)),
  );
}

/** Consul writes one record for each node, service and check (fsm/snapshot_ce.go, persistNodes). */
function registrationPathAndFields(record: RecordFields): ReturnType<RecordLayout> {
  const { Service, Check, Checks, NodeMeta, SkipNodeUpdate: _, Token: __, ...node } = record;
  const name = node['Node'] ?? null;
  if (Service) {
    const service = fieldsOf(Service);
    const names = [service['Service'] ?? null, name, service['ID'] ?? null];
    return ['service', names, { Node: name, ...service }];
  }
  const check = Check ?? (Array.isArray(Checks) ? Checks[0] : undefined);
  if (check) {
    // The output of a check changes with every run.
    const { Output: ___, ...rest } = fieldsOf(check);
    return ['check', [name, rest['CheckID'] ?? null], rest];
  }
  return ['node', [name], { ...node, Meta: NodeMeta ?? null }];
}

/**
 * A configuration entry is msgpack nested in a byte string, with its kind first (structs/config_entry.go,
 * MarshalBinary). Some entries are nested twice.
 */
function decodeConfigEntry(bytes: Buffer): RecordFields {
  const { value } = decodeMsgpack(bytes, 1);
  if (!Buffer.isBuffer(value)) return fieldsOf(value);
  try {
    const kind = decodeMsgpack(value);
    if (kind.end === value.length) return fieldsOf(kind.value);
    const { Entry = null } = fieldsOf(decodeMsgpack(value, kind.end).value);
    const entry = Buffer.isBuffer(Entry) ? decodeMsgpack(Entry).value : Entry;
    return { ...fieldsOf(entry), Kind: kind.value };
  } catch {
    // An unknown encoding of a later version must not hide the other records.
    return { Bytes: value };
  }
}

/** Returns the path prefix for an Enterprise partition or namespace, or for a peer. */
function scopePrefixOf(record: RecordFields): string {
  const scopes = [
    ['partition', 'Partition'],
    ['namespace', 'Namespace'],
    ['peer', 'PeerName'],
  ] as const;
  return scopes
    .map(([folder, field]) => [folder, recordValueText(record[field] ?? null)] as const)
    .filter(([, name]) => name !== '' && name !== 'default')
    .map(([folder, name]) => `${folder}/${textToShownPart(name)}/`)
    .join('');
}

function hashOf(secret: RecordValue): Buffer {
  const hash = createHash('sha256').update(recordValueText(secret)).digest('hex');
  return Buffer.from(`secret-${hash.slice(0, 16)}`);
}
