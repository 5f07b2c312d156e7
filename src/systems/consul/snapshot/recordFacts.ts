import type { RecordStat } from '../../../core/ports';
import {
  fieldTable,
  type FieldTable,
  type RecordSink,
  type ValueKind,
} from '../../shared/raft/recordSink';
import {
  KVS,
  REGISTER,
  SERVICE_VIRTUAL_IP,
  isEnterpriseType,
  recordTypeByName,
  recordTypeName,
} from './recordTypes';
import { snapshotErrors } from '../../../archives/snapshotErrors';
import type { KeyStats } from './keyStats';
import { RefusedChecks } from './refusedChecks';
import { truncatedName, SmallRecords } from './smallRecords';

/** The maximum number of names kept for comparisons. Further ones are only counted. */
const MAX_NAMES = 100_000;
const MAX_LISTED = 10_000;
const MAX_KEY_BYTES = 4096;
/** Exactly the nodes that have an agent have this check. */
const AGENT_CHECK = 'serfHealth';
const EMPTY = Buffer.alloc(0);

const Field = {
  Key: 1,
  Session: 2,
  Node: 3,
  NodeId: 4,
  Service: 5,
  ServiceName: 6,
  Check: 7,
  CheckId: 8,
  Checks: 9,
  Datacenter: 10,
  PeerName: 11,
  ServiceId: 12,
  CheckNode: 13,
  CheckServiceId: 14,
  VirtualIpService: 15,
  VirtualIpName: 16,
} as const;

const KEY_FIELDS = fieldTable({ Key: Field.Key, Session: Field.Session });
const REGISTRATION_FIELDS = fieldTable(
  {
    Node: Field.Node,
    ID: Field.NodeId,
    Service: Field.Service,
    Check: Field.Check,
    Checks: Field.Checks,
    Datacenter: Field.Datacenter,
    PeerName: Field.PeerName,
  },
  [
    [Field.Service, fieldTable({ Service: Field.ServiceName, ID: Field.ServiceId })],
    [
      Field.Check,
      fieldTable({
        CheckID: Field.CheckId,
        Node: Field.CheckNode,
        ServiceID: Field.CheckServiceId,
      }),
    ],
  ],
);
/** Since Consul 1.13, the name is one level deeper, beside the peer. */
const VIRTUAL_IP_FIELDS = fieldTable({ Service: Field.VirtualIpService }, [
  [Field.VirtualIpService, fieldTable({ Name: Field.VirtualIpName })],
]);

/**
 * Counts records by type, and collects the facts for the restore plan and the check after a restore. Collects no
 * secrets.
 */
export class RecordFacts implements RecordSink {
  private readonly counts = new Float64Array(256);
  private readonly sums = new Float64Array(256);
  private readonly small = new SmallRecords();
  private readonly refused = new RefusedChecks();
  private hasVirtualIpsWithoutPeer = false;
  private nodes = 0;
  private services = 0;
  private checks = 0;
  private imported = 0;
  private readonly serviceNames = new Set<string>();
  private datacenter = '';
  /** `<id> <name>` of the nodes that have an id. */
  private readonly nodeIds: string[] = [];
  /** Services of nodes with an agent. The agent decides which services its node has. */
  private readonly agentServices = new Set<string>();
  /** `<session> <key>` of the keys that are locked. */
  private readonly locks: string[] = [];

  // State of the current node. Its records are adjacent, with the checks last.
  private nodeName = '';
  private nodeServices: string[] = [];

  // State of the current record.
  private keyBuffer: Buffer = EMPTY;
  private keyStart = 0;
  private keyEnd = -1;
  private session = '';
  private node: string | undefined;
  private nodeId = '';
  private hasService = false;
  private serviceName = '';
  private recordChecks = 0;
  private serviceId = '';
  private checkId = '';
  private checkNode: string | undefined;
  private checkServiceId = '';
  private peer = false;

  constructor(private readonly keys?: KeyStats) {}

  fieldsOf(type: number): FieldTable | undefined {
    if (type === KVS) return KEY_FIELDS;
    if (type === SERVICE_VIRTUAL_IP) return VIRTUAL_IP_FIELDS;
    return type === REGISTER ? REGISTRATION_FIELDS : this.small.fieldsOf(type);
  }

  raw(field: number, buffer: Buffer, start: number, end: number): void {
    switch (field) {
      case Field.Key:
        this.keyBuffer = buffer;
        this.keyStart = start;
        this.keyEnd = end;
        return;
      case Field.Session:
        if (end > start) this.session = truncatedName(buffer, start, end);
        return;
      case Field.Node:
        this.node = truncatedName(buffer, start, end);
        return;
      case Field.NodeId:
        this.nodeId = truncatedName(buffer, start, end);
        return;
      case Field.ServiceName:
        this.serviceName = truncatedName(buffer, start, end);
        return;
      case Field.CheckId:
        this.checkId = truncatedName(buffer, start, end);
        return;
      case Field.ServiceId:
        this.serviceId = truncatedName(buffer, start, end);
        return;
      case Field.CheckNode:
        this.checkNode = truncatedName(buffer, start, end);
        return;
      case Field.CheckServiceId:
        this.checkServiceId = truncatedName(buffer, start, end);
        return;
      case Field.VirtualIpName:
        this.hasVirtualIpsWithoutPeer = true;
        return;
      case Field.PeerName:
        this.peer = end > start;
        return;
      case Field.Datacenter:
        if (this.datacenter === '') this.datacenter = truncatedName(buffer, start, end);
        return;
      default:
        this.small.raw(field, buffer, start, end);
    }
  }

  other(field: number, kind: ValueKind, count: number): void {
    if (field === Field.Service) this.hasService = kind === 'map';
    else if (field === Field.Check && kind === 'map') this.recordChecks += 1;
    else if (field === Field.Checks && kind === 'array') this.recordChecks += count;
    else this.small.other(field, kind);
  }

  record(type: number, size: number): void {
    this.counts[type] = (this.counts[type] as number) + 1;
    this.sums[type] = (this.sums[type] as number) + size;
    if (type === KVS) this.addKey(size);
    else if (type === REGISTER) this.addRegistration();
    else this.small.record(type);
  }

  /** Returns rows in the order of `consul snapshot inspect`: by size, descending, then by name. */
  stats(): RecordStat[] {
    const rows: RecordStat[] = [];
    this.counts.forEach((count, type) => {
      if (count > 0)
        rows.push({ name: recordTypeName(type), count, sum: this.sums[type] as number });
    });
    return rows.sort((a, b) => b.sum - a.sum || (a.name < b.name ? -1 : 1));
  }

  /** Returns counts by record type, and the catalog counts without entries imported from peers. */
  totals(): Record<string, number> {
    const byName = Object.fromEntries(this.stats().map(({ name, count }) => [name, count]));
    return {
      ...byName,
      Node: this.nodes,
      Service: this.services,
      ServiceName: this.serviceNames.size,
      Check: this.checks,
      ...(this.imported > 0 && { Imported: this.imported }),
    };
  }

  facts(): Record<string, string | number | boolean | string[]> {
    const names = this.stats().map(({ name }) => name);
    const enterprise = names.filter(isEnterpriseType);
    const unknown = names.filter((name) => recordTypeByName(name) === undefined);
    const { endlessSessions } = this.small;
    const isEndless = (lock: string) => endlessSessions.has(lock.split(' ', 1)[0] ?? '');
    const locks = this.locks.filter(isEndless);
    const expiringLocks = this.locks.filter((lock) => !isEndless(lock));
    return {
      recordTypes: names,
      ...(enterprise.length > 0 && { enterpriseTypes: enterprise }),
      ...(unknown.length > 0 && { unknownTypes: unknown }),
      ...(this.datacenter !== '' && { datacenter: this.datacenter }),
      ...(this.nodeIds.length > 0 && { nodeIds: this.nodeIds }),
      ...(this.agentServices.size > 0 && { agentServices: [...this.agentServices] }),
      ...(locks.length > 0 && { endlessLocks: locks }),
      ...(expiringLocks.length > 0 && { expiringLocks }),
      aclTokens: this.counts[17] as number,
      ...(this.hasVirtualIpsWithoutPeer && { hasVirtualIpsWithoutPeer: true }),
      ...this.refused.facts(),
      ...this.small.facts(),
    };
  }

  private addKey(size: number): void {
    if (this.keyEnd < 0) throw missingFieldError('A KVS record', 'Key');
    if (this.session !== '') {
      if (this.locks.length < MAX_LISTED) {
        const key = truncatedName(this.keyBuffer, this.keyStart, this.keyEnd, MAX_KEY_BYTES);
        this.locks.push(`${this.session} ${key}`);
      }
      this.session = '';
    }
    this.keys?.add(this.keyBuffer, this.keyStart, this.keyEnd, size);
    this.keyEnd = -1;
    this.keyBuffer = EMPTY;
  }

  /** Consul writes one record for each node, service and check (fsm/snapshot_ce.go, persistNodes). */
  private addRegistration(): void {
    if (this.node === undefined) throw missingFieldError('A Register record', 'Node');
    this.refused.enterNode(this.node);
    if (this.hasService) this.refused.addService(this.serviceId);
    if (this.checkNode !== undefined)
      this.refused.addCheck({
        id: this.checkId,
        node: this.checkNode,
        serviceId: this.checkServiceId,
      });
    if (this.peer) this.imported++;
    else {
      if (this.node !== this.nodeName) this.nodeServices = [];
      this.nodeName = this.node;
      if (this.hasService) this.addService();
      else if (this.recordChecks > 0) this.addCheck();
      else this.addNode();
    }
    this.node = this.checkNode = undefined;
    this.hasService = this.peer = false;
    this.nodeId = this.serviceName = this.serviceId = this.checkId = this.checkServiceId = '';
    this.recordChecks = 0;
  }

  private addNode(): void {
    this.nodes++;
    if (this.nodeId !== '' && this.nodeIds.length < MAX_LISTED) {
      this.nodeIds.push(`${this.nodeId} ${this.nodeName}`);
    }
  }

  private addService(): void {
    this.services++;
    if (this.serviceNames.size < MAX_NAMES) this.serviceNames.add(this.serviceName);
    if (this.nodeServices.length < MAX_LISTED) this.nodeServices.push(this.serviceName);
  }

  private addCheck(): void {
    this.checks += this.recordChecks;
    if (this.checkId !== AGENT_CHECK) return;
    for (const name of this.nodeServices.splice(0)) {
      if (this.agentServices.size < MAX_LISTED) this.agentServices.add(name);
    }
  }
}

function missingFieldError(what: string, field: string) {
  return snapshotErrors.badRecord({ message: `${what} of state.bin has no ${field}.` });
}
