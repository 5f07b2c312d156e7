/** Lists all that can run. A job is the smallest part that is chosen, measured and recorded. */
import { readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path/posix';
import { globSync } from 'glob';
import { repositoryRoot } from '../programs/folders';
import { type Preparation, type Suite, suiteFolders, suiteNamed } from './suites';

export interface Command {
  program: string;
  args: readonly string[];
  env?: NodeJS.ProcessEnv;
}

export interface Job {
  /** For a test file, its path without `test/`, `integration/` and `.test.ts`: `swarm/roundTrip`. */
  name: string;
  suite: Suite;
  /** The sources of its tests, such as `test/unit/a.test.ts`. A check such as lint has none. */
  files: readonly string[];
  /** Without a command, a worker of the suite runs the job's file. */
  command?: Command;
  /** The worker leaves out the tests with this tag. */
  exceptTag?: string;
}

export const builtFile = (source: string): string => `out/${source.replace(/\.ts$/, '.js')}`;

const nameOfFile = (file: string): string =>
  file.replace(/^test\/(integration\/)?|\.test\.ts$/g, '');

/** Returns the test files in folders below `test`, or those with these names. */
function testFiles(...paths: string[]): string[] {
  const patterns = paths.map((path) => `test/${path}{,/**/*}.test.ts`);
  return globSync(patterns, { cwd: repositoryRoot, posix: true }).sort();
}

const node = (...args: string[]): Command => ({ program: process.execPath, args });

function check(name: string, command: Command, needs: readonly Preparation[] = []): Job {
  return { name, suite: { ...suiteNamed(name), env: {}, needs }, files: [], command };
}

/** Jobs that others wait for. Packaging takes several times as long as building. */
export function preparations(needsPackage: boolean): Job[] {
  const build = needsPackage
    ? { program: 'npm', args: ['run', '--silent', 'package'] }
    : node('scripts/build.mjs', '--production');
  const prefetch = (what: Preparation) => check(what, node('out/test/programs/prefetch.js', what));
  return [check('build', build), prefetch('editor'), prefetch('servers')];
}

function checks(): Job[] {
  const npmRun = (script: string) => ({ program: 'npm', args: ['run', '--silent', script] });
  // With more room for new objects, ESLint needs a tenth less CPU time. Its types nearly fill the default heap.
  const NODE_OPTIONS = `${process.env['NODE_OPTIONS'] ?? ''} --max-semi-space-size=128 --max-old-space-size=8192`;
  return [
    check('lint', { ...npmRun('lint'), env: { NODE_OPTIONS } }),
    check('types', npmRun('typecheck')),
  ];
}

function fileJobs(suiteName: string, files: readonly string[], prefix = ''): Job[] {
  const suite = suiteNamed(suiteName);
  return files.map((file) => ({ name: prefix + nameOfFile(file), suite, files: [file] }));
}

/** Tests that depend on the engine's version: fields, networks, files of volumes. */
const ON_BOTH_ENGINES = [
  'swarm/objects/{compose,everyField,networks,predefinedNetworks}',
  'swarm/restore/{fileAttributes,files,volumeIdentity}',
  'compose/deleteEntries',
].map((name) => `integration/${name}`);

/** Starting VS Code takes longer than most files, so a folder is one job. */
function hostJobs(): Job[] {
  const suite = suiteNamed('host');
  const all = testFiles('host/trusted', 'host/untrusted');
  return [...new Set(all.map((file) => dirname(file)))].map((folder) => {
    const files = all.filter((file) => dirname(file) === folder);
    const trust = folder.includes('untrusted') ? 'untrusted' : 'trusted';
    const env = { CLUSTER_BACKUP_TEST_FILE: files.map(builtFile).join() };
    const name = folder.replace(/^test\//, '').replace(/\/trusted$/, '/trusted/general');
    return { name, suite, files, command: { ...node('out/test/host/launch.js', trust), env } };
  });
}

/** Modules whose tests depend on files, paths, processes or clocks. The others behave the same on every system. */
const ON_WINDOWS = [
  'backupFolder',
  'cli',
  'core/{agent,config,util/paths}',
  'host/{environment,fs,locks,programs,state}',
  'runtime',
  'servers',
  'vscode',
];
/** These have many small files or threads. They are slow under Wine, and show nothing there that others don't. */
const SLOW_UNDER_WINE = /\/(manyBackups|clockChanges|threadedFormat)\.test/;

/** Runs tests with Node.js for Windows. */
function wineJobs(): Job[] {
  const suite = suiteNamed('wine');
  const job = (name: string, paths: string[]): Job => {
    const files = testFiles(...paths).filter((file) => !SLOW_UNDER_WINE.test(file));
    const mocha = ['node_modules/mocha/bin/mocha.js', '--reporter', 'out/test/support/reporter.js'];
    const args = [...mocha, '--timeout', `${suite.timeoutSeconds}s`, ...files.map(builtFile)];
    const command = node('out/test/support/onWindows.js', ...args);
    return { name: `wine/${name}`, suite, files, command };
  };
  return [
    ...ON_WINDOWS.map((path) =>
      job(path.replace(/\/.*/, ''), [join('unit', path), join('integration/modules', path)]),
    ),
    job('crashes', ['integration/backupFolder/{crash,fullDisk,processes,together}']),
  ];
}

export function allJobs(): Job[] {
  return [
    ...checks(),
    ...suiteFolders().flatMap((folder) => fileJobs(basename(folder), testFiles(folder))),
    ...fileJobs('older', testFiles(...ON_BOTH_ENGINES), 'older/'),
    ...hostJobs(),
    ...wineJobs(),
  ];
}

/** In the title of a test or a suite: a rarer case of a main path that the same file tests. */
const VARIANT_TAG = '@variant';

/** Returns a job for only the main paths of a file, with its own times and records, or the same job if that has no variants. */
export function withoutVariants(job: Job): Job {
  const hasTag = (file: string) =>
    readFileSync(join(repositoryRoot, file), 'utf8').includes(VARIANT_TAG);
  if (job.command !== undefined || !job.files.some(hasTag)) return job;
  return { ...job, name: `${job.name}.main`, exceptTag: VARIANT_TAG };
}

/** Whether `name` is the job's name or one of its folders. It may be written as a path. */
export function isNamed(job: Pick<Job, 'name'>, name: string): boolean {
  return `${job.name}/`.startsWith(`${nameOfFile(name).replace(/\/$/, '')}/`);
}
