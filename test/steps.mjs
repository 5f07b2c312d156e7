// What `npm test` and `npm run test:all` run. Data only; run.mjs runs it.
import { existsSync, readdirSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { npm, root } from './install.mjs';
import { notSampled } from './longTrials.mjs';

const npmRun = (script) => npm('run', '--silent', script);
/** With more room for new objects, ESLint needs a tenth less CPU time. Its types nearly fill the default heap. */
const withLargeHeap = (command) => ({
  ...command,
  env: {
    NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --max-semi-space-size=128 --max-old-space-size=8192`,
  },
});
const node = (...args) => ({ program: process.execPath, args });
/** Most servers are written in Go. They collect garbage a third as often, and use more memory. */
const lessCollecting = { GOGC: '300' };

const isFolder = (name) => existsSync(join(root, 'test', name));
const exists = (name) => isFolder(name) || existsSync(join(root, 'test', `${name}.test.ts`));

/** Returns the tests of a file or folder of `src`: the quick ones, and the slow ones. */
function testsOfModule(name) {
  const found = [`unit/${name}`, `integration/modules/${name}`].filter(exists);
  if (found.length === 0) throw new Error(`${name} has no tests.`);
  return found;
}

/**
 * @param what files or folders of tests
 * @param without files or folders to exclude, because another step runs them
 */
function mocha(what, { without = [], seconds = 180, env, options = [] } = {}) {
  const built = (path) => `out/test/${path}`;
  const pattern = (one) => {
    if (!exists(one)) throw new Error(`test/${one} is neither a folder nor a test file.`);
    return built(isFolder(one) ? `${one}/**/*.test.js` : `${one}.test.js`);
  };
  const ignored = [...without, ...notSampled].flatMap((one) => ['--ignore', pattern(one)]);
  const reporter = ['--reporter', built('support/reporter.js'), '--timeout', `${seconds}000`];
  const run = (files) => ({
    ...node(
      join('node_modules', 'mocha', 'bin', 'mocha.js'),
      ...reporter,
      ...options,
      ...ignored,
      ...files,
    ),
    env: { ...lessCollecting, ...env },
  });
  return { ...run(what.map(pattern)), again: run };
}

/** Runs a command with Node.js for Windows, under Wine. */
function onWindows({ args }) {
  return node(join('out', 'test', 'support', 'onWindows.js'), ...args);
}

/** Tests in the extension host: all, or those of one file. */
function inHost([file] = []) {
  const suite = file === undefined ? [] : [/host[\\/](\w+)/.exec(file)[1]];
  return {
    ...node(join('out', 'test', 'host', 'launch.js'), ...suite),
    env: file === undefined ? {} : { CLUSTER_BACKUP_TEST_FILE: file },
  };
}

/** Backup folder tests that need only files and processes. */
const ofFilesAlone = ['crash', 'fullDisk', 'processes', 'together'].map(
  (name) => `integration/backupFolder/${name}`,
);

/** Unit tests that depend on files, paths, processes or clocks. The others behave the same on every system. */
const ofTheSystem = [
  'cli',
  'runtime',
  'backupFolder',
  'vscode',
  'core/agent',
  'core/config',
  'core/util/paths',
].flatMap(testsOfModule);

/** Tests with many small files or threads. They are slow under Wine, and show nothing there that others don't. */
const slowUnderWine = [
  'backupFolder/manyBackups',
  'core/agent/clockChanges',
  'runtime/workers/threadedFormat',
  'sheets/prune',
].flatMap(testsOfModule);

/** Tests whose files are all read and written by code that has its own tests under Wine. Only the full trials repeat them there. */
const onlyInFullUnderWine = [
  'runtime/calls/searchOperations',
  'runtime/calls/shownChanges',
  'runtime/calls/otherFiles',
  'runtime/notifications/notifications',
  'core/agent/openProblems',
  'core/agent/copyQueues',
  'vscode/history/historyReader',
].flatMap(testsOfModule);
const notUnderWine = slowUnderWine.concat(
  process.env.CLUSTER_BACKUP_TEST_CRASHES === 'all' ? [] : onlyInFullUnderWine,
);

/** Integration tests and a journey that show that the main path works. */
const firstOnes = ['integration/consul/roundTrip', 'integration/swarm/roundTrip'];
const firstJourneys = ['e2e/consulJourney'];

/** Tests that mostly wait, for minutes: for the agent's next run, or for engines to notice a lost leader. */
const waiting = [
  'agent/deadMachine',
  'agent/blockedWork',
  'agent/realAgent',
  'agent/unresponsiveBackupFolder',
  'agent/threadPool',
  'agent/twoAgents',
  'consul/restoredState',
  'swarm/recovery',
  'ucp/recovery',
].map((name) => `integration/${name}`);

/** Folders of integration tests that mostly wait, for a leader or for a mock's next state. */
const mostlyIdle = ['consul', 'dcos', 'nomad', 'upsun', 'vault'];

/** These run apart from the rest of their folder, which would otherwise outlast all other steps. */
const swarmRestores = ['integration/swarm/restore'];
const kubernetesData = ['integration/kubernetes/data'];

/**
 * Swarm tests that depend on the engine's version: fields, networks, files of volumes. All swarm tests run on the
 * newest engine, which starts fewer helper programs. These also run on the installed one.
 */
const onBothEngines = [
  ...['compose', 'everyField', 'networks', 'predefinedNetworks'].map((name) => `objects/${name}`),
  ...['fileAttributes', 'files', 'volumeIdentity'].map((name) => `restore/${name}`),
]
  .map((name) => `integration/swarm/${name}`)
  .concat('integration/compose/deleteEntries');

/** Integration tests of these folders run on the newest engine; the editor's tests use the other one. */
const onNewest = ['cli', 'compose', 'databases', 'incremental', 'swarm', 'ucp'];
const newest = { CLUSTER_BACKUP_TEST_ENGINE: 'newest' };

/** These folders download with npm, which may need the machine's certificates. */
const withNpm = ['databases', 'install', 'sandbox', 'windows'];
/** Parsing a machine's extra certificates triples the time that Node.js needs to start. */
const noCertificates = { NODE_EXTRA_CA_CERTS: undefined };

/** One test of these folders backs up and restores a whole project several times, or starts a cluster. */
const withLongTests = ['compose', 'databases', 'incremental', 'kubernetes', 'nomad', 'vault'];

/** These folders need little besides mocks, so they run while the servers are downloaded. */
const withoutServers = ['dcos', 'upsun', 'modules'];

const prefetch = (what) => ({
  commands: [node('out/test/programs/prefetch.js', what)],
  after: ['build'],
  waits: true,
});

const tests = (command, after = ['servers']) => ({
  commands: [command],
  tests: true,
  after: ['build', ...after],
});

function stepOfFolder(name) {
  const command = mocha([`integration/${name}`], {
    without: [...firstOnes, ...waiting, ...swarmRestores, ...kubernetesData],
    ...(withLongTests.includes(name) && { seconds: 600 }),
    env: {
      ...(onNewest.includes(name) && newest),
      ...(!withNpm.includes(name) && noCertificates),
    },
  });
  const after = name === 'webview' ? ['editor'] : withoutServers.includes(name) ? [] : ['servers'];
  return {
    name,
    title: `Integration tests: ${name}`,
    waits: mostlyIdle.includes(name),
    ...tests(command, after),
  };
}

/**
 * A step is a list of programs that run in sequence. `tests`: the programs write test counts. `after`: steps that must
 * succeed first, if they are part of the run. `waits`: the step is mostly idle, and counts against a separate limit of
 * parallel steps.
 */
const steps = [
  { name: 'build', title: 'Build and package', commands: [npmRun('package')] },
  { name: 'editor', title: 'Fetch the editor and the browser', ...prefetch('editor') },
  { name: 'servers', title: 'Fetch the servers and their tools', ...prefetch('servers') },
  { name: 'types', title: 'Type check', commands: [npmRun('typecheck')] },
  { name: 'lint', title: 'Lint and layout', commands: [withLargeHeap(npmRun('lint'))] },
  {
    name: 'unit',
    title: 'Unit and contract tests',
    ...tests(
      mocha(['unit', 'contract'], {
        seconds: 60,
        env: noCertificates,
        options: ['--parallel', `--jobs=${Math.min(availableParallelism(), 4)}`],
      }),
      [],
    ),
  },
  {
    name: 'first',
    title: 'Round trips with a real Consul and a real swarm',
    ...tests(mocha(firstOnes)),
  },
  {
    name: 'journeys',
    title: 'Back up, look inside and restore in the real VS Code',
    ...tests(mocha(firstJourneys), ['editor', 'servers']),
  },
  ...readdirSync(join(root, 'test', 'integration'), { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => stepOfFolder(name)),
  {
    name: 'older',
    title: 'Swarm tests on the engine of this Debian',
    ...tests(mocha(onBothEngines, { env: noCertificates })),
  },
  {
    name: 'swarmRestore',
    title: 'Integration tests: restores of a swarm',
    ...tests(mocha(swarmRestores, { env: { ...newest, ...noCertificates } })),
  },
  {
    name: 'kubernetesData',
    title: 'Integration tests: the data of Kubernetes claims',
    ...tests(mocha(kubernetesData, { seconds: 600, env: noCertificates })),
  },
  {
    name: 'waiting',
    title: 'Tests that mostly wait',
    waits: true,
    ...tests(mocha(waiting, { env: noCertificates })),
  },
  {
    name: 'windowsUnit',
    title: 'Unit and backup folder tests with Node.js for Windows',
    ...tests(onWindows(mocha([...ofTheSystem, ...ofFilesAlone], { without: notUnderWine }))),
  },
  {
    name: 'package',
    title: 'The package',
    ...tests(mocha(['package'], { env: newest }), ['editor', 'servers']),
  },
  {
    name: 'host',
    title: 'Tests in the extension host of the real VS Code',
    ...tests({ ...inHost(), again: inHost }, ['editor', 'servers']),
  },
  {
    name: 'e2e',
    title: 'The packaged extension in the real VS Code, as a person would use it',
    ...tests(mocha(['e2e'], { without: firstJourneys }), ['editor', 'servers']),
  },
];

const preparations = ['build', 'editor', 'servers'];

/** The longest steps start first, so that none ends up running alone. */
const order = [
  ...preparations,
  ...['waiting', 'vault', 'dcos', 'consul', 'nomad', 'upsun'],
  ...[
    'kubernetesData',
    'swarm',
    'compose',
    'databases',
    'incremental',
    'cli',
    'kubernetes',
    'ucp',
    'e2e',
  ],
  ...['swarmRestore', 'host', 'agent', 'windowsUnit', 'older', 'docker', 'backupFolder'],
  ...['limits', 'install', 'operations', 'journeys', 'sandbox'],
];
const rank = ({ name }) => (order.includes(name) ? order.indexOf(name) : order.length);

export const all = steps.toSorted((a, b) => rank(a) - rank(b));

const only = (names) => all.filter(({ name }) => names.includes(name));
const except = (names) => all.filter(({ name }) => !names.includes(name));

const quickOnes = ['types', 'unit', 'first'];
export const quick = [
  // Packaging takes several times as long as building.
  { name: 'build', title: 'Build', commands: [node('scripts/build.mjs', '--production')] },
  ...only(quickOnes),
];
export const rest = except(quickOnes);

const stepsOfAreas = {
  docker: ['docker', 'compose', 'databases', 'incremental'],
  swarm: ['swarm', 'swarmRestore', 'older', 'ucp'],
  kubernetes: ['kubernetes', 'kubernetesData', 'etcd'],
  hashicorp: ['consul', 'nomad', 'vault'],
  cli: ['cli', 'agent', 'waiting', 'install'],
  editor: ['editor', 'journeys', 'e2e', 'host', 'webview', 'package'],
};

/** The steps of each job of the workflow. A new step belongs to `core` until another area names it. */
export const areas = new Map([
  ...Object.entries(stepsOfAreas).map(([area, names]) => [
    area,
    only(['build', 'servers', ...names]),
  ]),
  ['core', except(Object.values(stepsOfAreas).flat())],
]);
