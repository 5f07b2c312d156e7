import { decodeMsgpack } from '../../shared/raft/msgpack';
import { fieldTable, type FieldTable, type ValueKind } from '../../shared/raft/recordSink';

const MAX_NAMES = 100_000;
const MAX_LISTED = 10_000;
const MAX_NAME_BYTES = 512;

/** Decodes a name or an ID for the report. Long ones are truncated, because thousands stay in memory. */
export function truncatedName(
  buffer: Buffer,
  start: number,
  end: number,
  maxBytes = MAX_NAME_BYTES,
): string {
  return buffer.toString('utf8', start, Math.min(end, start + maxBytes));
}

/** The fields to extract, by record type. Their IDs are above those used for keys and registrations. */
const FIELDS: Readonly<Record<number, readonly string[]>> = {
  3: ['ID', 'TTL'],
  13: ['ID', 'Active', 'ExternalTrustDomain'],
  15: ['ClusterID', 'Provider'],
  17: ['AccessorID'],
  22: ['Kind'],
  25: ['AuthMethod'],
  27: ['Name', 'Type'],
};
const NAMES = [...new Set(Object.values(FIELDS).flat())];
const FIRST_FIELD_ID = 100;
/** A configuration entry is a byte string that begins with its kind (structs/config_entry.go, MarshalBinary). */
const ENTRY_HEAD = 99;
const MAX_KINDS = 100;
const TABLES = Object.entries(FIELDS).reduce<(FieldTable | undefined)[]>(
  (tables, [type, names]) => {
    const numbers = names.map((name) => [name, FIRST_FIELD_ID + NAMES.indexOf(name)]);
    const table = fieldTable(Object.fromEntries(numbers) as Record<string, number>);
    tables[Number(type)] = type === '22' ? { ...table, head: ENTRY_HEAD } : table;
    return tables;
  },
  [],
);

/** Collects facts from the record types of which a cluster has few: sessions, the CA, configuration and ACLs. */
export class SmallRecords {
  private currentFields: Record<string, string> = {};
  private clusterId = '';
  private provider = '';
  private readonly roots: string[] = [];
  private activeRoot = '';
  private trustDomain = '';
  private readonly accessors: string[] = [];
  private withoutAccessor = 0;
  /** Sessions without a TTL, which end only with their node or by hand. */
  readonly endlessSessions = new Set<string>();
  private readonly referencedMethods = new Set<string>();
  private readonly methods = new Set<string>();
  private readonly methodTypes = new Set<string>();
  private readonly configKinds = new Set<string>();

  fieldsOf(type: number): FieldTable | undefined {
    return type < 0 ? undefined : TABLES[type];
  }

  raw(field: number, buffer: Buffer, start: number, end: number): void {
    if (field === ENTRY_HEAD) this.currentFields['Kind'] = leadingText(buffer.subarray(start, end));
    const name = NAMES[field - FIRST_FIELD_ID];
    if (name !== undefined) this.currentFields[name] = truncatedName(buffer, start, end);
  }

  other(field: number, kind: ValueKind): void {
    const name = NAMES[field - FIRST_FIELD_ID];
    if (name !== undefined && kind === 'true') this.currentFields[name] = kind;
  }

  record(type: number): void {
    if (TABLES[type] === undefined) return;
    const { currentFields: fields } = this;
    this.currentFields = {};
    switch (type) {
      case 3:
        if (this.endlessSessions.size < MAX_NAMES && !fields['TTL']) {
          this.endlessSessions.add(fields['ID'] ?? '');
        }
        return;
      case 13:
        pushIfRoom(this.roots, fields['ID'], MAX_NAMES);
        if (fields['Active'] === undefined) return;
        this.activeRoot = fields['ID'] ?? '';
        this.trustDomain = fields['ExternalTrustDomain'] ?? '';
        return;
      case 15:
        this.clusterId = fields['ClusterID'] ?? '';
        this.provider = fields['Provider'] ?? '';
        return;
      case 17:
        if ((fields['AccessorID'] ?? '') === '') this.withoutAccessor++;
        pushIfRoom(this.accessors, fields['AccessorID'], MAX_LISTED);
        return;
      case 22:
        if (fields['Kind'] && this.configKinds.size < MAX_KINDS)
          this.configKinds.add(fields['Kind']);
        return;
      case 25:
        if (fields['AuthMethod'] !== undefined && this.referencedMethods.size < MAX_LISTED)
          this.referencedMethods.add(fields['AuthMethod']);
        return;
      case 27:
        if (fields['Name'] !== undefined && this.methods.size < MAX_NAMES)
          this.methods.add(fields['Name']);
        if (fields['Type'] && this.methodTypes.size < MAX_LISTED)
          this.methodTypes.add(fields['Type']);
        return;
      default:
    }
  }

  facts(): Record<string, string | number | string[]> {
    // Snapshots of Consul 1.2 have the roots and a blank configuration, or none (hashicorp/consul#4535).
    const clusterId = this.clusterId || this.trustDomain;
    const missing = [...this.referencedMethods].filter((name) => !this.methods.has(name));
    return {
      ...(clusterId !== '' && { caClusterId: clusterId }),
      ...(this.provider !== '' && { caProvider: this.provider }),
      ...(this.roots.length > 0 && { caRoots: this.roots }),
      ...(this.activeRoot !== '' && { caActiveRoot: this.activeRoot }),
      ...(this.accessors.length > 0 && { aclTokenAccessors: this.accessors }),
      ...(this.withoutAccessor > 0 && { aclTokensWithoutAccessor: this.withoutAccessor }),
      ...(this.configKinds.size > 0 && { configKinds: [...this.configKinds] }),
      ...(this.methods.size > 0 && { authMethods: [...this.methods] }),
      ...(this.methodTypes.size > 0 && { authMethodTypes: [...this.methodTypes] }),
      ...(missing.length > 0 && { missingAuthMethods: missing.sort() }),
    };
  }
}

/** Returns an empty text for any other encoding, which must not make a snapshot unreadable. */
function leadingText(head: Buffer): string {
  try {
    const { value } = decodeMsgpack(head);
    return Buffer.isBuffer(value) ? value.toString() : '';
  } catch {
    return '';
  }
}

function pushIfRoom(list: string[], value: string | undefined, limit: number): void {
  if (value !== undefined && value !== '' && list.length < limit) list.push(value);
}
