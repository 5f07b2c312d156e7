// Long trials take features through a whole scenario. `.ci/run` samples them; `npm run test:all` runs them all.
import { spawnSync } from 'node:child_process';
import process from 'node:process';
import { root } from './install.mjs';

const ONE_IN = 32;

const integration = (names) => names.map((name) => `integration/${name}`);

/**
 * Neighbours are in different samples, and the longest come first, so that a sample has only one of these. Each cluster
 * type keeps its main path, and a test of crashes and of its emergency instructions, out of this list.
 */
const longTrials = [
  ...['swarm', 'policy', 'kubernetes', 'database'].map((name) => `e2e/${name}Journey`),
  ...integration([
    'databases/postgresRestores',
    'databases/mongo',
    'databases/pagesToCopy',
    'databases/mysql',
    'databases/mariadb',
    'databases/redisRestores',
    'databases/sqliteCases',
    'databases/rehearseFaults',
    'kubernetes/data/databases',
    'kubernetes/data/lostMachine',
    'limits/readers',
    'compose/podman',
    'compose/proof/wellKnown',
    'kubernetes/data/agent',
    'kubernetes/data/helperPolicies',
    'kubernetes/data/choosing',
    'kubernetes/data/severalNodes',
    'kubernetes/restore/operators',
    'kubernetes/patches',
    'kubernetes/newCluster',
  ]),
  ...['ucp', 'dcos', 'upsun', 'overview', 'history', 'raft'].map((name) => `e2e/${name}Journey`),
  'e2e/newMachine',
  'e2e/encryption',
  ...integration([
    'swarm/backup/databases',
    'swarm/backup/databaseExamples',
    'swarm/restore/wholeStack',
    'incremental/making/twoNodes',
    'incremental/onNode',
    'incremental/copies',
    'kubernetes/restore/application',
    'kubernetes/data/replacing',
    'kubernetes/data/lateChecks',
    'kubernetes/data/unreadable',
    'kubernetes/data/sqlite',
    'kubernetes/data/temporaryDatabases',
    'kubernetes/data/deletedClaims',
    'kubernetes/moment',
    'compose/proof/random',
    'compose/deciding',
    'swarm/backup/topologies',
    'swarm/verdict/randomSteps',
    'swarm/undo',
    'incremental/renamed',
    'incremental/images',
    'incremental/sparseFiles',
    'databases/recoverySheet',
    'databases/setup',
    'databases/openDatabase',
    'agent/year',
    'agent/systemd',
    'sandbox/clusters',
    'webview/policy',
    'cli/completion',
    'cli/swarm',
    'cli/copies/copies',
    'cli/rehearse',
    'compose/dockerType',
    'consul/undo',
    'kubernetes/data/sequences',
    'swarm/restore/sequences',
    'compose/proof/sequences',
    'compose/protection',
    'compose/restoreFolders',
    'compose/folderBackup',
    'incremental/commandLine',
    'swarm/backup/consistent',
    'cli/contents',
    'cli/copies/oneList',
    'docker/agentUnit',
    'vault/rehearsal',
    'vault/restore/auditDevices',
    'compose/images',
    'compose/projectFiles',
    'agent/readiness',
    'ucp/network',
    'ucp/cli',
    'swarm/restore/random',
    'swarm/restore/faults',
    'swarm/archive',
    'incremental/making/live',
    'kubernetes/labels',
    'kubernetes/gaps',
    'kubernetes/restore/volumes',
    'kubernetes/data/keptData',
    'kubernetes/data/releasedVolume',
    'dcos/faults',
    'upsun/faults',
    'cli/copies/initFrom',
    'cli/copies/reencrypt',
    'swarm/manualRaftBackup',
    'swarm/objects/secretsAndDumps',
    'modules/core/operations/replace/sequences',
    'databases/sqlite',
    'kubernetes/undo/deleting',
    'incremental/inPlace',
    'dcos/export',
    'cli/copies/ransomware',
    'swarm/restore/otherCluster',
    'incremental/browse',
    'databases/redis',
    'kubernetes/restore/plan/admission',
    'swarm/backup/cancel',
  ]),
];

/** The commit is the seed, so a run can be repeated, and each trial runs every few commits. */
function sampleOfCommit() {
  const { status, stdout } = spawnSync('git', ['rev-parse', 'HEAD'], { cwd: root });
  return status === 0 ? parseInt(stdout.toString().slice(0, 8), 16) % ONE_IN : 0;
}

const sample = process.env.CLUSTER_BACKUP_TEST_TRIALS === 'sample' ? sampleOfCommit() : undefined;

export const notSampled = longTrials.filter(
  (_, at) => sample !== undefined && at % ONE_IN !== sample,
);
