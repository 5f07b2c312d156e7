import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { cp, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf } from '../../src/core/errors';
import { onSignal } from '../programs/cleanup';
import { downloadedBytes } from '../programs/downloads';
import { bareSettings, serveVSCode } from '../programs/editor/codeServer';
import { repositoryRoot, temporaryFolder } from '../programs/folders';
import { findOnPath, startProcess } from '../programs/processes';
import {
  type Sandbox,
  homeIn,
  reasonOf,
  startClusters,
  startSampleAgent,
  startersOf,
} from './clusters';
import { writeGuide } from './guide';
import { MORE_SAMPLES, type StartOptions, USAGE, parseOptions } from './options';
import { SERVER_SAMPLE, withSampleServer } from './sampleServer';

let verbose = false;

/** Prints a line for maintainers, with the seconds since the start, to show which steps are slow. */
function log(text: string): void {
  if (verbose)
    console.log(`${String(Math.round(performance.now() / 1000)).padStart(4)} s  ${text}`);
}

/** A running editor. `closed` resolves when the user closes it. */
interface Editor {
  /** Tells the user where the editor is. */
  hint: string;
  stop: () => Promise<void>;
  closed: Promise<void>;
}

/** Installs the built extension by copying it, which is much faster than packaging it. */
async function copyExtension(folder: string): Promise<void> {
  for (const name of ['package.json', 'package.nls.json', 'dist', 'media']) {
    await cp(join(repositoryRoot, name), join(folder, name), { recursive: true });
  }
  await cp(join(repositoryRoot, 'media', 'extensionPage.md'), join(folder, 'README.md'));
}

async function openDesktop(
  code: string,
  work: string,
  { folder, env, hints }: Sandbox,
): Promise<Editor> {
  await writeGuide(join(work, 'guide'), hints);
  const userData = join(work, 'user');
  await writeSettings(join(userData, 'User'));
  const editor = startProcess(
    code,
    [
      `--extensionDevelopmentPath=${repositoryRoot}`,
      `--extensionDevelopmentPath=${join(work, 'guide')}`,
      `--user-data-dir=${userData}`,
      `--extensions-dir=${join(work, 'extensions')}`,
      '--disable-workspace-trust',
      '--new-window',
      '--wait',
      ...(process.platform === 'linux' && process.getuid?.() === 0 ? ['--no-sandbox'] : []),
      folder,
    ],
    { env: { ...process.env, ...env } },
  );
  return { hint: 'VS Code opens in a new window.', stop: () => editor.stop(), closed: editor.end };
}

async function openInBrowser(work: string, { folder, env, hints }: Sandbox): Promise<Editor> {
  const dataDir = join(work, 'server');
  await copyExtension(join(dataDir, 'extensions', 'cluster-backup'));
  await writeGuide(join(dataDir, 'extensions', 'guide'), hints);
  // Machine settings, because user settings are stored in the browser.
  await writeSettings(join(dataDir, 'data', 'Machine'));
  const served = await serveVSCode({
    dataDir,
    disableTrust: true,
    // Keeps other users of this machine out.
    connectionToken: randomBytes(16).toString('hex'),
    keepEnvironment: true,
    env: { ...env },
    log,
  });
  const hint = `Open this address in your browser:\n\n  ${served.folderUrl(folder)}`;
  return { hint, stop: served.stop, closed: new Promise(() => undefined) };
}

async function writeSettings(folder: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  await writeFile(join(folder, 'settings.json'), JSON.stringify(bareSettings, null, 2));
}

// Without a terminal no key can be pressed, so only a signal stops the sandbox.
function watchForKeyPress(): { pressed: Promise<void>; end: () => void } {
  const input = process.stdin;
  if (!input.isTTY) {
    const stayAlive = setInterval(() => undefined, 60_000);
    return { pressed: new Promise(() => undefined), end: () => clearInterval(stayAlive) };
  }
  input.setRawMode(true);
  return {
    pressed: new Promise((resolve) => input.once('data', () => resolve())),
    end: () => {
      input.setRawMode(false);
      input.pause();
    },
  };
}

// Resolves when npm is killed. SIGKILL is not passed on, but this process or its shell gets a new parent.
function waitForNpmExit(): Promise<void> {
  const parents = (): string => `${process.ppid} ${grandparent(process.ppid)}`;
  const before = parents();
  return new Promise((resolve) => {
    if (process.env['npm_lifecycle_event'] !== 'start') return;
    const timer = setInterval(() => {
      if (parents() === before) return;
      clearInterval(timer);
      resolve();
    }, 500);
    timer.unref();
  });
}

function grandparent(parent: number): string {
  try {
    return /^PPid:\s*(\d+)/m.exec(readFileSync(`/proc/${parent}/status`, 'utf8'))?.[1] ?? '';
  } catch {
    return '';
  }
}

async function main(installed: Promise<unknown>, { samples }: StartOptions): Promise<void> {
  const stops: (() => Promise<void>)[] = [];
  const stopAll = async (): Promise<void> => {
    for (const stop of stops.reverse()) await stop().catch((error: unknown) => log(String(error)));
    stops.length = 0;
  };
  onSignal(stopAll);
  const keys = watchForKeyPress();
  const stopped = Promise.race([keys.pressed, waitForNpmExit()]).then(() => 'stop' as const);
  try {
    const up = startSandbox(stops, installed, samples);
    // A key press also stops the sandbox while it is starting.
    const editor = await Promise.race([up, stopped]);
    if (editor === 'stop') {
      console.log('Stopping, and deleting the samples …');
      await up.catch(() => undefined);
      return;
    }
    console.log(
      `Press ${process.stdin.isTTY ? 'any key' : 'Ctrl+C'} to stop. The samples are then deleted.`,
    );
    await Promise.race([stopped, editor.closed]);
    console.log('Stopping, and deleting the samples …');
  } finally {
    keys.end();
    await stopAll();
  }
}

async function startSandbox(
  stops: (() => Promise<void>)[],
  installed: Promise<unknown>,
  samples: readonly string[],
): Promise<Editor> {
  const work = await temporaryFolder('sandbox');
  stops.push(work.remove);
  // This process makes the sample backups, and must not record their folder in the user's own state.
  process.env['CLUSTER_BACKUP_HOME'] = homeIn(work.path);
  console.log(`Starting the samples (${samples.join(', ')}), and making backups with past dates …`);
  console.log('  The first start downloads their programs, which can take a few minutes.');
  let sandbox = await startClusters(
    work.path,
    log,
    (stop) => stops.push(stop),
    startersOf(samples),
  );
  if (samples.includes(SERVER_SAMPLE))
    sandbox = await withSampleServer(sandbox, log, (stop) => stops.push(stop));
  const agent = startSampleAgent(sandbox);
  stops.push(() => agent.stop());
  for (const line of sandbox.missing) console.log(line);
  console.log('Starting VS Code …');
  await installed;
  const code = findOnPath('code');
  const editor =
    code === undefined
      ? await openInBrowser(work.path, sandbox)
      : await openDesktop(code, work.path, sandbox);
  stops.push(editor.stop);
  log(`Downloaded ${downloadedBytes().toLocaleString('en-US')} bytes with npm and apt`);
  console.log(`\n${editor.hint}\n`);
  for (const { text } of sandbox.hints) console.log(`- ${text}`);
  console.log(`\n${MORE_SAMPLES}`);
  return editor;
}

/** Exits after the usage, if it was asked for or an option is wrong. */
function readOptions(): StartOptions {
  try {
    const options = parseOptions(process.argv.slice(2));
    if (!options.help) return options;
    console.log(USAGE);
    process.exit(0);
  } catch (error) {
    // Node.js goes on with advice for programmers.
    const [problem] = messageOf(error).split(/(?<=\.) /);
    console.error(`${problem}\n${USAGE}`);
    process.exit(2);
  }
}

/** @param installed settles when the early installation of the VS Code server has finished */
export function start(installed: Promise<unknown>): void {
  const options = readOptions();
  verbose = options.verbose;
  main(installed, options).then(
    () => process.exit(0),
    (error: unknown) => {
      console.error(`VS Code did not start. ${reasonOf(error, log)}`);
      process.exit(1);
    },
  );
}
