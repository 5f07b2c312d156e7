// Long trials take features through a whole scenario. `.ci/run` samples them; `npm run test:all` runs them all.
import { spawnSync } from 'node:child_process';
import process from 'node:process';
import { root } from './install.mjs';

const ONE_IN = 12;

/**
 * Neighbours are in different samples. The main path of a cluster type does not belong here, and neither do tests of
 * crashes and of emergency instructions.
 */
const longTrials = [
  ...['swarm', 'policy', 'kubernetes', 'ucp', 'dcos', 'upsun', 'overview', 'history', 'raft'].map(
    (name) => `e2e/${name}Journey`,
  ),
  'e2e/newMachine',
  'e2e/databaseJourney',
  ...[
    'compose/podman',
    'compose/proof/random',
    'compose/proof/wellKnown',
    'swarm/backup/databases',
    'swarm/backup/databaseExamples',
    'swarm/backup/topologies',
    'swarm/restore/wholeStack',
    'swarm/verdict/randomSteps',
    'incremental/making/twoNodes',
    'incremental/renamed',
    'incremental/images',
    'kubernetes/data/unreadable',
    'kubernetes/data/agent',
    'kubernetes/moment',
    'kubernetes/restore/application',
    'agent/year',
    'sandbox/clusters',
    'databases/postgresRestores',
    'databases/redisRestores',
    'databases/mysql',
    'databases/mariadb',
    'databases/mongo',
    'databases/recoverySheet',
    'databases/sqliteCases',
    'databases/setup',
    'databases/rehearseFaults',
    'databases/openDatabase',
    'kubernetes/data/sqlite',
    'kubernetes/data/databases',
    'kubernetes/data/temporaryDatabases',
  ].map((name) => `integration/${name}`),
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
