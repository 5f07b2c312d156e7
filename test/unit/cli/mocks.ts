import { createHash } from 'node:crypto';
import { Readable, PassThrough } from 'node:stream';
import { tmpdir } from 'node:os';
import type { UserFolders } from '../../../src/host/environment/userFolders';
import type { Operations } from '../../../src/runtime/operations';
import type { ClusterConfig, ParsedConfig } from '../../../src/core/config/parse';
import type { BackupFile, Manifest } from '../../../src/core/model/model';
import type { Activity } from '../../../src/core/operations/activity';
import type {
  SnapshotReport,
  SystemDefinition,
  BackupFolder,
  BackupFolderProblem,
} from '../../../src/core/ports';
import type { RestorePlan } from '../../../src/core/model/plan';
import { runCli } from '../../../src/cli/runCli';
import type { EncryptionKind, Services } from '../../../src/cli/services';
import type { Terminal } from '../../../src/cli/terminal/terminal';
import { consulFormatInfo } from '../../../src/systems/consul/snapshot/format';
import { z } from 'zod';
import { notCalled } from '../../support/capabilities';
import { mockRecords } from '../../support/mockRecords';

const CONTENT = Buffer.alloc(36_434);
const SUM = createHash('sha256').update(CONTENT).digest('hex');

export const NOW = new Date('2026-11-21T12:00:00Z');
export const ID = '01M7ZEBK3TDFBQDZW6BKEAYA38';
export const OTHER_ID = '01M7ZEBK9SYYYYYYYYYYYYYYYY';

export function manifest(changes: Partial<Manifest> = {}): Manifest {
  return {
    version: 1,
    id: ID,
    cluster: 'prod',
    system: { kind: 'consul', version: '1.20.1' },
    format: 'consul',
    file: 'prod-20261120T120000Z-eaya38.snap',
    mode: 'consistent',
    origin: { kind: 'manual' },
    created: '2026-11-20T12:00:00.000Z',
    finished: '2026-11-20T12:00:01.000Z',
    bytes: CONTENT.length,
    sha256: { stored: SUM, content: SUM },
    encryption: { kind: 'none' },
    snapshot: { id: '2-3272-1', index: 3272, term: 2, formatVersion: 1, size: 36_434 },
    counts: { KVS: 40 },
    verification: { at: '2026-11-20T12:00:01.000Z', by: '0.1.0', result: 'ok' },
    ...changes,
  };
}

export function backup(changes: Partial<Manifest> = {}): BackupFile {
  const m = manifest(changes);
  return { manifest: m, path: `/vault/${m.cluster}/${m.file}`, state: 'present' };
}

export function cluster(changes: Partial<ClusterConfig> = {}): ClusterConfig {
  return {
    name: 'prod',
    system: 'consul',
    file: '/home/me/cluster-backup.jsonc',
    backupFolder: '/vault',
    encryption: 'none',
    connection: {},
    ...changes,
  };
}

export const report: SnapshotReport = {
  format: 'consul',
  identity: { id: '2-3272-1', index: 3272, term: 2, formatVersion: 1, size: 3786 },
  servers: [{ id: 'a', address: '10.0.0.1:8300', voter: true }],
  stats: [{ name: 'KVS', count: 40, sum: 3786 }],
  totalSize: 3786,
  counts: { KVS: 40 },
  facts: {},
  contentBytes: 2000,
};

export function plan(changes: Partial<RestorePlan> = {}): RestorePlan {
  return {
    cluster: 'prod',
    system: 'consul',
    backupId: ID,
    source: 'prod.snap',
    contentTime: '2026-11-20T12:00:00.000Z',
    age: 86_400,
    content: report,
    current: { index: 4000, counts: { KVS: 41 } },
    comparison: [{ name: 'KVS', title: 'Keys', now: 41, after: 40 }],
    items: [{ severity: 'info', code: 'consul.health', title: 'The cluster is stable' }],
    possible: true,
    safetyBackup: true,
    fingerprint: 'f',
    ...changes,
  };
}

const consul: SystemDefinition = {
  id: 'consul',
  title: 'HashiCorp Consul',
  icon: 'notebook',
  schema: z.object({}),
  secretFields: ['token'],
  pathFields: [],
  capabilities: { modes: [] },
  format: consulFormatInfo,
  secretBinding: (connection) => (connection as { address?: string }).address ?? '127.0.0.1:8500',
  warnings: () => [],
  load: () => Promise.reject(new Error('not in a unit test')),
};

/** A system that is backed up in parts and restored object by object. */
const itemisedSystem: SystemDefinition = {
  ...consul,
  id: 'parted',
  title: 'A system in parts',
  capabilities: {
    ...consul.capabilities,
    parts: ['definitions', 'volumes', 'raft'].map((id) => ({
      id,
      title: id,
      description: id,
      byDefault: id !== 'raft',
    })),
    contents: {
      scopes: ['stack'],
      groups: [],
      list: notCalled,
      compare: { kinds: ['service'], liveText: notCalled },
    },
    recovery: { read: notCalled },
  },
};

/** A system that stores backups on its platform. */
const hostingSystem: SystemDefinition = {
  ...consul,
  id: 'keeping',
  title: 'A system that keeps',
  secretFields: [],
  capabilities: {
    ...consul.capabilities,
    modes: [
      { id: 'stream', title: '', description: '' },
      { id: 'kept', title: '', description: '', hosted: true },
    ],
    hosted: {
      title: 'Over There',
      list: notCalled,
      create: notCalled,
      download: { open: notCalled },
    },
    mayEncryptItself: true,
  },
};

/** A system that shows a plan before a backup, and lets the user choose the node. */
const planningSystem: SystemDefinition = {
  ...consul,
  id: 'announcing',
  title: 'A system that announces',
  capabilities: {
    ...consul.capabilities,
    backupPlan: { plan: notCalled },
    takenOn: { kind: 'manager', title: 'Manager' },
  },
};

/** A platform that stores all its backups itself, grouped by environment. */
export const platform: SystemDefinition = {
  ...consul,
  id: 'platform',
  title: 'A platform',
  secretFields: [],
  capabilities: {
    retention: { open: notCalled },
    modes: ['consistent', 'live'].map((id) => ({
      id,
      title: id,
      description: id,
      hosted: true,
    })),
    hosted: {
      title: 'On the platform',
      list: notCalled,
      create: notCalled,
      restore: {
        list: () => Promise.resolve([]),
        plan: notCalled,
        run: notCalled,
      },
      remove: { plan: notCalled, run: notCalled },
      group: 'Environment',
      covers: 'One environment.',
      shownFacts: ['Commit'],
    },
    backupPlan: { plan: notCalled },
    takenOn: { kind: 'environment', title: 'Environment', modes: ['consistent', 'live'] },
  },
};

/** A platform that stores its own backups, and also has exports for the backup folder. */
const exportingPlatform: SystemDefinition = {
  ...platform,
  id: 'exporting',
  title: 'An exporting platform',
  capabilities: {
    modes: [
      { id: 'service', title: '', description: '', hosted: true },
      { id: 'export', title: '', description: '' },
    ],
    exports: { title: 'Export', plural: 'Exports' },
    hosted: { title: 'Over there', list: notCalled, create: notCalled },
    takenOn: { kind: 'place', title: 'Place', modes: ['service'] },
  },
};

export interface CliScenario {
  /** The configuration, unless `noConfig` says that its file is missing. */
  config?: Partial<ParsedConfig>;
  noConfig?: boolean;
  /** Replaces the usual cluster types. */
  systems?: SystemDefinition[];
  backups?: BackupFile[];
  /** Unreadable entries of the backup folder. */
  problems?: BackupFolderProblem[];
  operations?: Partial<Operations>;
  activities?: Activity[];
  encryption?: EncryptionKind;
  env?: Record<string, string>;
  cwd?: string;
  /** What the user types. Undefined if there is no terminal. */
  typed?: string;
  stderrIsTerminal?: boolean;
  signal?: AbortSignal;
}

export interface CliOutcome {
  code: number;
  out: string;
  err: string;
  /** The calls to the mock services, such as `backup`, with their parameters. */
  calls: { name: string; p: unknown }[];
}

/** Runs the command line with mock services. */
export async function run(argv: string[], world: CliScenario = {}): Promise<CliOutcome> {
  const text = { out: '', err: '' };
  const collect = (key: 'out' | 'err') => {
    const stream = new PassThrough();
    stream.setEncoding('utf8').on('data', (chunk: string) => (text[key] += chunk));
    return stream;
  };
  const stdin = new PassThrough();
  const isTerminal = world.typed !== undefined;
  const stderr = collect('err');
  if (world.typed !== undefined) {
    // Types each answer when its prompt appears.
    const lines = world.typed.split('\n');
    stderr.on('data', (chunk: string) => {
      if (/: (\p{Cc}\[\d+G)?$/u.test(chunk) && lines.length > 0) {
        setImmediate(() => stdin.write(`${lines.shift() ?? ''}\r`));
      }
    });
  }
  const terminal: Terminal = {
    stdout: collect('out'),
    stderr,
    stdin: () => stdin,
    isTerminal: {
      stdin: isTerminal,
      stdout: isTerminal,
      stderr: isTerminal || (world.stderrIsTerminal ?? false),
    },
    columns: () => 80,
    env: world.env ?? {},
    cwd: world.cwd ?? tmpdir(),
  };
  const calls: CliOutcome['calls'] = [];
  const services = mockServices(world, calls);
  const code = await runCli(argv, terminal, services, world.signal ?? new AbortController().signal);
  await new Promise((resolve) => setImmediate(resolve));
  return { code, calls, ...text };
}

function mockServices(world: CliScenario, calls: CliOutcome['calls']): Services {
  const backups = world.backups ?? [];
  const folders: UserFolders = {
    configFile: '/home/me/cluster-backup.jsonc',
    backupFolder: '/vault',
    activities: '/activities',
    state: '/state',
  };
  const operations = new Proxy({} as Operations, {
    get: (_, name: string) => {
      if (name === 'then') return undefined;
      return (p: unknown, c: unknown) => {
        calls.push({ name, p });
        const fake = world.operations?.[name as keyof Operations] as
          ((p: unknown, c: unknown) => unknown) | undefined;
        return fake === undefined ? Promise.reject(new Error(`No fake for ${name}`)) : fake(p, c);
      };
    },
  });
  const backupFolder = {
    assertWritable: () => Promise.resolve(),
    read: () => Promise.resolve(Readable.from([CONTENT])),
    location: '/vault',
    clusters: () => Promise.resolve([...new Set(backups.map((one) => one.manifest.cluster))]),
    problems: () => world.problems ?? [],
    waitingFiles: () => Promise.resolve([]),
    records: mockRecords(),
    lockHolder: () => Promise.resolve(undefined),
    list: (name?: string) =>
      Promise.resolve(backups.filter((b) => name === undefined || b.manifest.cluster === name)),
    lock: () =>
      Promise.resolve({ signal: new AbortController().signal, release: () => Promise.resolve() }),
    remove: (id: string) => {
      calls.push({ name: 'remove', p: id });
      return Promise.resolve();
    },
    update: (id: string, change: (m: Manifest) => Manifest) => {
      const found = backups.find((b) => b.manifest.id === id) as BackupFile;
      const changed = change(found.manifest);
      calls.push({ name: 'update', p: changed });
      return Promise.resolve({ ...found, manifest: changed });
    },
  } as unknown as BackupFolder;
  const systems = world.systems ?? [
    consul,
    itemisedSystem,
    hostingSystem,
    planningSystem,
    platform,
    exportingPlatform,
  ];
  return {
    clock: { now: () => NOW },
    folders: () => Promise.resolve(folders),
    system: (id) => Promise.resolve(systems.find((one) => one.id === id)),
    systems: () => Promise.resolve(systems),
    readConfig: (file) => {
      calls.push({ name: 'readConfig', p: file });
      return Promise.resolve(
        world.noConfig ? undefined : { file, clusters: [cluster()], problems: [], ...world.config },
      );
    },
    operations: () => Promise.resolve(operations),
    statusOperation: () => Promise.resolve(operations.status),
    openFolder: () => Promise.resolve(backupFolder),
    openFolderOrCopies: () => Promise.resolve(backupFolder),
    activities: () =>
      Promise.resolve({
        start: (activity) => {
          calls.push({ name: 'activity', p: activity });
          return Promise.resolve({
            id: 'x',
            log: () => undefined,
            progress: () => undefined,
            finish: () => Promise.resolve(),
          });
        },
        list: () => Promise.resolve(world.activities ?? []),
        log: () => Promise.resolve(''),
        watch: () => ({ dispose: () => undefined }),
      }),
    detectEncryption: () => Promise.resolve(world.encryption ?? 'none'),
    owner: () => Promise.resolve('here:1 (command line)'),
    lacksBucketKeys: () => Promise.resolve(false),
    onHangUp: () => () => undefined,
  };
}

/** Returns the parameters of the first call of that name. */
export function paramsOfCall(outcome: CliOutcome, name: string): unknown {
  return outcome.calls.find((c) => c.name === name)?.p;
}
