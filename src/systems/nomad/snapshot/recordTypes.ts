/** The type bytes of records (hashicorp/nomad nomad/fsm.go), by their names in `nomad operator snapshot inspect`. */
export const RecordType = {
  Node: 0,
  Job: 1,
  Index: 2,
  Eval: 3,
  Alloc: 4,
  TimeTable: 5,
  PeriodicLaunch: 6,
  JobSummary: 7,
  VaultAccessor: 8,
  JobVersion: 9,
  Deployment: 10,
  ACLPolicy: 11,
  ACLToken: 12,
  SchedulerConfig: 13,
  ClusterMetadata: 14,
  ServiceIdentityTokenAccessor: 15,
  ScalingPolicy: 16,
  CSIPlugin: 17,
  CSIVolume: 18,
  ScalingEvents: 19,
  EventSink: 20,
  ServiceRegistration: 21,
  Variables: 22,
  VariablesQuota: 23,
  RootKeyMeta: 24,
  ACLRole: 25,
  ACLAuthMethod: 26,
  ACLBindingRule: 27,
  NodePool: 28,
  JobSubmission: 29,
  WrappedRootKeys: 30,
  HostVolumeSnapshot: 31,
  Namespace: 64,
} as const;

const NAMES = new Map<number, string>(Object.entries(RecordType).map(([name, id]) => [id, name]));

/** The types that came after 0.12, the first version that restores snapshots. */
const FIRST_VERSIONS = new Map<string, string>([
  ['Namespace', '1.0'],
  ['EventSink', '1.0'],
  ['ServiceRegistration', '1.3'],
  ['Variables', '1.4'],
  ['VariablesQuota', '1.4'],
  ['RootKeyMeta', '1.4'],
  ['ACLRole', '1.4'],
  ['ACLAuthMethod', '1.5'],
  ['ACLBindingRule', '1.5'],
  ['NodePool', '1.6'],
  ['JobSubmission', '1.6.6'],
  ['WrappedRootKeys', '1.9'],
  ['HostVolumeSnapshot', '1.10'],
]);

export function recordTypeName(id: number): string {
  return NAMES.get(id) ?? `Unknown(${id})`;
}

/**
 * The first version of Nomad that reads a record type, or undefined for an unknown type. Older servers panic.
 *
 * @param target selects the series, because a type can come with a patch release of each (hashicorp/nomad#19605)
 */
export function firstVersionOf(name: string, target = ''): string | undefined {
  if (name === 'JobSubmission' && target.startsWith('1.7.')) return '1.7.3';
  return Object.hasOwn(RecordType, name) ? (FIRST_VERSIONS.get(name) ?? '0.12') : undefined;
}

/** Whether only Nomad Enterprise reads a record type. */
export function isEnterpriseType(name: string): boolean {
  return Number(/^Unknown\((\d+)\)$/.exec(name)?.[1]) > RecordType.Namespace;
}
