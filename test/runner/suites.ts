/** How the tests of each folder run. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from '../programs/folders';

export type Preparation = 'build' | 'editor' | 'servers';

/** Test files with the same environment. One process runs several of them, which then share its servers. */
export interface Suite {
  name: string;
  env: NodeJS.ProcessEnv;
  /** The limit for one test. */
  timeoutSeconds: number;
  needs: readonly Preparation[];
  /** The start of the paths that its tests use without importing them, for example through the command line. */
  covers: readonly string[];
}

const DOCKER = ['systems/docker/', 'archives/', 'systems/shared/objects/'];
const DATA = ['databases/', 'core/operations/replace/', 'core/protection/'];
const RAFT = ['systems/shared/raft/', 'systems/shared/http/'];
const PLATFORM = ['systems/shared/http/', 'systems/shared/platformTask'];
const EDITOR = ['vscode/', 'webview/', 'extension.ts', 'runtime/calls/', 'servers/workers/'];

/** By suite, below `src`. */
const COVERED: Record<string, readonly string[]> = {
  agent: ['cli/agent/', 'core/agent/', 'core/schedule/', 'runtime/unattended/'],
  backupFolder: ['backupFolder/', 'host/', 'core/copies/'],
  cli: ['cli/', 'servers/', 'runtime/newMachine/', 'runtime/setup/'],
  compose: [...DOCKER, ...DATA, 'core/mountedFolders/'],
  consul: ['systems/consul/', ...RAFT],
  databases: [...DATA, 'restic/', 'systems/docker/data/'],
  dcos: ['systems/dcos/', ...PLATFORM],
  docker: ['systems/docker/engine/'],
  e2e: EDITOR,
  etcd: ['systems/etcd/'],
  gpg: ['openpgp/'],
  host: EDITOR,
  incremental: ['restic/', 'core/incremental/', 'systems/docker/data/'],
  kubernetes: ['systems/kubernetes/', 'restic/', ...DATA],
  nomad: ['systems/nomad/', ...RAFT],
  older: ['systems/docker/'],
  operations: ['core/operations/', 'runtime/calls/'],
  servers: ['servers/', 'runtime/program/', 'servers/workers/', 'cli/servers/', 'cli/agent/'],
  swarm: [...DOCKER, ...DATA],
  ucp: ['systems/ucp/', ...PLATFORM],
  upsun: ['systems/upsun/', 'host/network/ssh/', ...PLATFORM, ...DATA],
  vault: ['systems/vault/', ...RAFT],
  webview: ['webview/', 'sheets/'],
  windows: ['backupFolder/', 'host/'],
  wine: ['backupFolder/', 'host/', 'core/util/paths'],
};

/** The others, such as the editor's, use the engine of this machine's Debian release. */
const ON_NEWEST_ENGINE = [
  'cli',
  'compose',
  'databases',
  'incremental',
  'package',
  'servers',
  'swarm',
  'ucp',
  'upsun',
];
/** The others run without the machine's extra certificates, which triple the time that Node.js needs to start. */
const WITH_NPM = [
  'e2e',
  'host',
  'install',
  'package',
  'sandbox',
  'windows',
  'wine',
  'databases',
  'upsun',
];
/** One test of these backs up and restores a whole project several times, or starts a cluster. */
const WITH_LONG_TESTS = [
  'compose',
  'databases',
  'incremental',
  'kubernetes',
  'nomad',
  'servers',
  'upsun',
  'vault',
];
const WITH_EDITOR = ['e2e', 'host', 'package', 'sandbox', 'webview'];
/** These run while the servers are downloaded. */
const WITHOUT_SERVERS = ['unit', 'contract', 'modules', 'dcos', 'webview'];

export function suiteNamed(name: string): Suite {
  return {
    name,
    env: {
      // Most servers are written in Go. They then collect garbage a third as often, and use more memory.
      GOGC: '300',
      // Other jobs keep the cores busy, so further threads would only spin and wake each other.
      GOMAXPROCS: '1',
      // A new schedule gets the machine's zone, and tests compare the configuration.
      TZ: 'UTC',
      ...(ON_NEWEST_ENGINE.includes(name) && { CLUSTER_BACKUP_TEST_ENGINE: 'newest' }),
      ...(!WITH_NPM.includes(name) && { NODE_EXTRA_CA_CERTS: undefined }),
    },
    timeoutSeconds: WITH_LONG_TESTS.includes(name) ? 600 : 180,
    needs: [
      'build',
      ...(WITH_EDITOR.includes(name) ? (['editor'] as const) : []),
      ...(WITHOUT_SERVERS.includes(name) ? [] : (['servers'] as const)),
    ],
    covers: (COVERED[name] ?? []).map((path) => `src/${path}`),
  };
}

/** Returns the folders below `test` that are suites. The last part of each is the suite's name. */
export function suiteFolders(): string[] {
  const integration = readdirSync(join(repositoryRoot, 'test', 'integration'));
  return [
    'unit',
    'contract',
    'package',
    'e2e',
    ...integration.map((name) => `integration/${name}`),
  ];
}
