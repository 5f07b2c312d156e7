/** What users rely on. These jobs run for every commit, however long they take: never remove one to save time. */

/** A backup, a loss and a restore, by cluster type. OpenBao has no package, and shares all its code with Vault. */
export const CLUSTER_TYPES = {
  consul: ['consul/roundTrip', 'consul/restoreObjects', 'consul/transactions'],
  nomad: ['nomad/mainPath'],
  vault: ['vault/mainPath'],
  etcd: ['etcd/threeMembers'],
  docker: ['compose/project', 'incremental/restore'],
  swarm: ['swarm/roundTrip', 'swarm/relay/oneManager'],
  kubernetes: ['kubernetes/restore/application', 'kubernetes/data/volumes'],
  ucp: ['ucp/restore'],
  dcos: ['dcos/hosted'],
  upsun: [
    'upsun/backups',
    'upsun/restore',
    'upsun/schedules',
    'upsun/export',
    'upsun/postgresTables',
  ],
};

/** The same for each database, while it is written to. */
export const DATABASES = {
  postgres: ['databases/postgres', 'kubernetes/data/databases'],
  mysql: ['databases/mysql'],
  mariadb: ['databases/mariadb'],
  mongodb: ['databases/mongo', 'databases/mongoTables'],
  redis: ['databases/redis'],
  valkey: ['databases/valkey'],
  sqlite: ['databases/sqlite'],
};

/** Each operation beside things that it was not asked to touch, by cluster type. */
const BYSTANDERS = {
  consul: ['consul/bystanders'],
  nomad: ['nomad/bystanders'],
  vault: ['vault/bystanders'],
  etcd: ['etcd/bystanders'],
  docker: ['compose/bystanders', 'databases/bystanders'],
  swarm: ['swarm/bystanders'],
  kubernetes: ['kubernetes/data/bystanders'],
  ucp: ['ucp/bystanders'],
  dcos: ['dcos/bystanders'],
  upsun: ['upsun/bystanders'],
} satisfies Record<keyof typeof CLUSTER_TYPES, string[]>;

/** A restore that is killed, or that others interfere with, by cluster type. */
const KILLED_RESTORES = {
  consul: ['consul/killedRestore'],
  nomad: ['nomad/killedRestore'],
  vault: ['vault/killedRestore'],
  etcd: ['etcd/killedRestore'],
  docker: ['compose/killedRestore'],
  swarm: ['swarm/killedRestore'],
  kubernetes: ['kubernetes/killedRestore'],
  ucp: ['ucp/killedRestore'],
  dcos: ['dcos/killedRestore'],
  upsun: ['upsun/killedRestore'],
} satisfies Record<keyof typeof CLUSTER_TYPES, string[]>;

/** With the shortest configuration, nothing is lost and no secret is readable. */
const SAFE_DEFAULTS = [
  'consul/defaults',
  'swarm/defaults',
  'ucp/defaults',
  'dcos/defaults',
  'upsun/defaults',
  'consul/lostObjects',
  'databases/postgresUnlogged',
  'cli/copies/encryptedCopies',
  'agent/alertsArrive',
  'consul/loginMethods',
  'consul/records',
  'consul/federation',
  'consul/locks',
  'compose/acls',
  'cli/pipedObjects',
  'cli/replacedPassphrase',
  'backupFolder/gitIgnore',
];

const SERVER_FILES = [
  'databases/postgresFiles',
  'databases/backupCounts',
  'databases/nightOutput',
  'databases/goingBack',
  'databases/stoppedServer',
  'databases/tables',
  'databases/tableOfLargeServer',
  'databases/oneTable/postgres',
  'databases/oneTable/mariadb',
  'databases/exact/postgres',
  'databases/exact/mariadb',
  'databases/exact/commandLine',
  'databases/tablesPage',
  'databases/unknownStore',
  'databases/confinedEngine',
  'kubernetes/data/lockedDatabases',
];

const RECOVERY_FROM_A_BUCKET = ['compose/lostMachine', 'kubernetes/data/lostCluster'];

const MOCKS_AGAINST_VENDORS = ['upsun/vendorCli'];

const DAILY_WORK = [
  'cli/commands',
  'cli/copies/sharedLocation',
  'cli/removeCluster',
  'cli/server',
  'cli/start',
  'cli/summaries',
  'cli/statusWarnings',
  'agent/agent',
  'agent/once',
  'agent/owningCron',
  'agent/owningSystemd',
  'agent/recipients',
  'gpg/gpg',
  'backupFolder/copies',
  'operations/policy',
  'incremental/upkeep/folder',
  'incremental/renamedHost',
];

const CRASHES_AND_EMERGENCIES = [
  'backupFolder/crash',
  'swarm/crash',
  'kubernetes/data/killedRestore',
  'compose/waysOut',
  'compose/safetyFiles',
  'compose/deltaRollback',
  'incremental/smallRepair',
  'compose/finishShare',
  'compose/rehearsal',
  'modules/systems/shared/isolatedProgram',
  'compose/recoverySheet',
  'consul/runbook',
  'consul/lostQuorum',
  'swarm/restore/lostWorker',
  'swarm/restore/serviceList',
  'swarm/restore/starts',
  'swarm/restore/rollback',
  'swarm/restore/clone',
  'cli/waiting',
  'compose/excludeInVolumes',
  'swarm/relay/lifetime',
  'etcd/printedSteps',
  'vault/restore/disaster',
  'kubernetes/restore/changedSince',
  'modules/core/operations/replace/sequences',
];

const ON_A_SERVER = [
  'servers/install',
  'servers/operations',
  'servers/cutLink',
  'servers/twoServers',
];

const FROM_A_LAPTOP = [
  'agent/laptop',
  'agent/setup',
  'compose/desktop',
  'docker/brokenLink',
  'swarm/backup/pauseGuard',
];

const MANUAL = ['cli/guide', 'cli/manual'];

const CHECKS = ['types', 'unit', 'contract'];

export const ALWAYS = [
  ...CHECKS,
  'lint',
  'scripts',
  'package',
  ...Object.values(CLUSTER_TYPES).flat(),
  ...Object.values(DATABASES).flat(),
  ...Object.values(BYSTANDERS).flat(),
  ...Object.values(KILLED_RESTORES).flat(),
  ...SAFE_DEFAULTS,
  ...SERVER_FILES,
  ...RECOVERY_FROM_A_BUCKET,
  ...MOCKS_AGAINST_VENDORS,
  ...DAILY_WORK,
  ...CRASHES_AND_EMERGENCIES,
  ...ON_A_SERVER,
  ...FROM_A_LAPTOP,
  ...MANUAL,
  'compose/passes',
  'incremental/counts',
  'incremental/together',
  'incremental/openPlan',
  'releases',
  'incremental/editorNode',
  'e2e/mainPaths',
  'e2e/fiveTypes',
  'e2e/newWindow',
  'e2e/server',
  'e2e/protectCluster',
  'e2e/swarmNodes',
  'e2e/interruptedRestore',
];

/** What `npm test` runs. */
export const QUICK = [...CHECKS, 'consul/roundTrip', 'swarm/roundTrip'];
