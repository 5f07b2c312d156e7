import { fieldTable, type FieldTable, type ValueKind } from './recordTypes';

const MAX_NAMES = 100_000;
const MAX_LISTED = 10_000;
const MAX_NAME_BYTES = 512;

/** Decodes a name or an ID for the report. Long ones are truncated, because thousands stay in memory. */
export function keptName(
  buffer: Buffer,
  start: number,
  end: number,
  most = MAX_NAME_BYTES,
): string {
  return buffer.toString('utf8', start, Math.min(end, start + most));
}

/** The fields to extract, by record type. Their IDs are above those used for keys and registrations. */
const FIELDS: Readonly<Record<number, readonly string[]>> = {
  3: ['ID', 'TTL'],
  13: ['ID', 'Active', 'ExternalTrustDomain'],
  15: ['ClusterID', 'Provider'],
  17: ['AccessorID'],
  25: ['AuthMethod'],
  27: ['Name'],
};
const NAMES = [...new Set(Object.values(FIELDS).flat())];
const FIRST = 100;
const TABLES = Object.entries(FIELDS).reduce<(FieldTable | undefined)[]>(
  (tables, [type, names]) => {
    const numbers = names.map((name) => [name, FIRST + NAMES.indexOf(name)]);
    tables[Number(type)] = fieldTable(Object.fromEntries(numbers) as Record<string, number>);
    return tables;
  },
  [],
);

/** Collects facts from the record types of which a cluster has few: sessions, the CA and ACLs. */
export class SmallRecords {
  private now: Record<string, string> = {};
  private clusterId = '';
  private provider = '';
  private readonly roots: string[] = [];
  private activeRoot = '';
  private trustDomain = '';
  private readonly accessors: string[] = [];
  private withoutAccessor = 0;
  /** Sessions without a TTL, which end only with their node or by hand. */
  readonly endlessSessions = new Set<string>();
  private readonly wantedMethods = new Set<string>();
  private readonly methods = new Set<string>();

  fieldsOf(type: number): FieldTable | undefined {
    return type < 0 ? undefined : TABLES[type];
  }

  raw(field: number, buffer: Buffer, start: number, end: number): void {
    const name = NAMES[field - FIRST];
    if (name !== undefined) this.now[name] = keptName(buffer, start, end);
  }

  other(field: number, kind: ValueKind): void {
    const name = NAMES[field - FIRST];
    if (name !== undefined && kind === 'true') this.now[name] = kind;
  }

  record(type: number): void {
    if (TABLES[type] === undefined) return;
    const { now } = this;
    this.now = {};
    switch (type) {
      case 3:
        if (this.endlessSessions.size < MAX_NAMES && !now['TTL']) {
          this.endlessSessions.add(now['ID'] ?? '');
        }
        return;
      case 13:
        keep(this.roots, now['ID'], MAX_NAMES);
        if (now['Active'] === undefined) return;
        this.activeRoot = now['ID'] ?? '';
        this.trustDomain = now['ExternalTrustDomain'] ?? '';
        return;
      case 15:
        this.clusterId = now['ClusterID'] ?? '';
        this.provider = now['Provider'] ?? '';
        return;
      case 17:
        if ((now['AccessorID'] ?? '') === '') this.withoutAccessor++;
        keep(this.accessors, now['AccessorID'], MAX_LISTED);
        return;
      case 25:
        if (now['AuthMethod'] !== undefined && this.wantedMethods.size < MAX_LISTED)
          this.wantedMethods.add(now['AuthMethod']);
        return;
      case 27:
        if (now['Name'] !== undefined && this.methods.size < MAX_NAMES)
          this.methods.add(now['Name']);
        return;
      default:
    }
  }

  facts(): Record<string, string | number | string[]> {
    // Snapshots of Consul 1.2 have the roots and a blank configuration, or none (hashicorp/consul#4535).
    const clusterId = this.clusterId || this.trustDomain;
    const missing = [...this.wantedMethods].filter((name) => !this.methods.has(name));
    return {
      ...(clusterId !== '' && { caClusterId: clusterId }),
      ...(this.provider !== '' && { caProvider: this.provider }),
      ...(this.roots.length > 0 && { caRoots: this.roots }),
      ...(this.activeRoot !== '' && { caActiveRoot: this.activeRoot }),
      ...(this.accessors.length > 0 && { aclTokenAccessors: this.accessors }),
      ...(this.withoutAccessor > 0 && { aclTokensWithoutAccessor: this.withoutAccessor }),
      ...(missing.length > 0 && { missingAuthMethods: missing.sort() }),
    };
  }
}

function keep(list: string[], value: string | undefined, limit: number): void {
  if (value !== undefined && value !== '' && list.length < limit) list.push(value);
}
