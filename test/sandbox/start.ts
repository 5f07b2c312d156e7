import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { startConsulMock } from '../mocks/consul/server';
import { onSignal } from '../programs/cleanup';
import { bareSettings, serveVSCode } from '../programs/editor/codeServer';
import { startConsulContainer } from '../programs/consul/container';
import { startConsul } from '../programs/consul/server';
import { repositoryRoot, temporaryFolder } from '../programs/folders';
import { httpRequest } from '../programs/http';
import { MissingPart } from '../programs/missingPart';
import { findOnPath, plainEnvironment, run, startProcess } from '../programs/processes';
import { seed } from './seed';
import { startDcosMockCluster, startUpsunMockCluster } from './mockClusters';
import { startTryOutSwarm } from './tryOutSwarm';

interface TryOutCluster {
  name: string;
  /** Its entry in the configuration. */
  entry: { system: string; address?: string; host?: string } & Record<string, unknown>;
  /** The address to display. */
  address: string;
  /** The variables that the entry refers to. */
  env?: Record<string, string>;
  stop: () => Promise<void>;
}

/** Prints a line with the seconds since the start, to show which steps are slow. */
const log = (text: string) =>
  console.log(`${String(Math.round(performance.now() / 1000)).padStart(4)} s  ${text}`);

/** Returns the configuration file for the sample folder. */
function configurationText(clusters: readonly TryOutCluster[]): string {
  const entries = Object.fromEntries(clusters.map(({ name, entry }) => [name, entry]));
  const text = JSON.stringify({ vault: './backups', clusters: entries }, null, 2);
  return text.replace('{', '{\n  // Made for this try-out; it goes away with it.');
}

/** Starts the first available of: the Consul program, Consul in a container, a mock. */
async function startAvailableConsul(): Promise<{
  name: string;
  address: string;
  stop: () => Promise<void>;
}> {
  try {
    const consul = await startConsul({ log });
    return { name: 'try-out', address: consul.address, stop: consul.stop };
  } catch (error) {
    if (!(error instanceof MissingPart)) throw error;
    log(error.message);
  }
  try {
    return { name: 'try-out', ...(await startConsulContainer(log)) };
  } catch (error) {
    if (!(error instanceof MissingPart)) throw error;
    log(`${error.message}\nA small mock takes Consul's place.`);
  }
  return { name: 'mock', ...(await startConsulMock()) };
}

async function startConsulCluster(): Promise<TryOutCluster> {
  const { name, address, stop } = await startAvailableConsul();
  await seed(async (path, body) => {
    const reply = await httpRequest(`${address}${path}`, { method: 'PUT', body });
    if (reply.status !== 200)
      throw new Error(`PUT ${path}: ${reply.status} ${reply.body.toString()}`);
  });
  // *Add Cluster…* then probes only this address.
  const env = { CONSUL_HTTP_ADDR: address };
  return { name, entry: { system: 'consul', address }, address, env, stop };
}

/** Starts a sample swarm, if that needs no installation. */
async function startSwarmCluster(): Promise<TryOutCluster | undefined> {
  try {
    const { host, stop } = await startTryOutSwarm(log);
    return { name: 'try-out-swarm', entry: { system: 'swarm', host }, address: host, stop };
  } catch (error) {
    log(error instanceof MissingPart ? error.message : `No swarm to try out: ${String(error)}`);
    return undefined;
  }
}

/** A running editor. `closed` resolves when the user closes it. */
interface Editor {
  stop: () => Promise<void>;
  closed: Promise<void>;
}

type Variables = Readonly<Record<string, string>>;

/** Writes a small extension that opens the view and the walkthrough at startup, which only an extension can do. */
async function writeGuide(folder: string): Promise<void> {
  await mkdir(folder);
  const manifest = {
    ...{ name: 'try-out-guide', publisher: 'cluster-backup', version: '0.0.1', license: 'MIT' },
    ...{ description: 'Opens the Clusters view.', engines: { vscode: '^1.100.0' } },
    ...{ main: './main.js', activationEvents: ['onStartupFinished'] },
    extensionKind: ['workspace'],
  };
  await writeFile(join(folder, 'package.json'), JSON.stringify(manifest));
  await writeFile(
    join(folder, 'main.js'),
    `const { commands } = require('vscode');
exports.activate = async () => {
  await commands.executeCommand('workbench.action.openWalkthrough', 'cluster-backup.cluster-backup#start', false);
  await commands.executeCommand('clusterBackup.clusters.focus');
};
`,
  );
}

/** Creates a sample backup with the command line. */
async function createFirstBackup(folder: string, cluster: string, env: Variables): Promise<void> {
  const cli = join(repositoryRoot, 'dist', 'cli.js');
  const all = {
    ...plainEnvironment(),
    ...env,
    CLUSTER_BACKUP_CONFIG: join(folder, 'cluster-backup.jsonc'),
  };
  await run(process.execPath, [cli, 'create', cluster, '--label', 'first-backup'], { env: all })
    .then(() => log(`Backed up ${cluster}`))
    .catch((error: unknown) => log(`${cluster} is not backed up yet: ${String(error)}`));
}

async function packageExtension(folder: string, out: string): Promise<string> {
  const vsce = join(repositoryRoot, 'node_modules', '@vscode', 'vsce', 'vsce');
  const options = ['--no-dependencies', '--allow-missing-repository', '--skip-license'];
  await run(process.execPath, [vsce, 'package', ...options, '--out', out], {
    cwd: folder,
    env: plainEnvironment(),
  });
  return out;
}

async function openDesktop(
  code: string,
  folder: string,
  work: string,
  env: Variables,
): Promise<Editor> {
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
  log(`VS Code opens ${folder}`);
  return { stop: () => editor.stop(), closed: editor.end };
}

async function openInBrowser(
  folder: string,
  work: string,
  env: Variables,
  extension: readonly string[],
): Promise<Editor> {
  const dataDir = join(work, 'server');
  // Machine settings, because user settings are stored in the browser.
  await writeSettings(join(dataDir, 'data', 'Machine'));
  log('Starting VS Code');
  const served = await serveVSCode({
    dataDir,
    disableTrust: true,
    // Keeps other users of this machine out.
    connectionToken: randomBytes(16).toString('hex'),
    extension,
    env: { ...env },
    log,
  });
  log(`\nOpen VS Code at\n  ${served.folderUrl(folder)}\n`);
  return { stop: served.stop, closed: new Promise(() => undefined) };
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

async function main(installed: Promise<unknown>): Promise<void> {
  const stops: (() => Promise<void>)[] = [];
  const stopAll = async (): Promise<void> => {
    for (const stop of stops.reverse()) await stop().catch((error: unknown) => log(String(error)));
    stops.length = 0;
  };
  onSignal(stopAll);
  const keys = watchForKeyPress();
  const stopped = Promise.race([keys.pressed, waitForNpmExit()]).then(() => 'stop' as const);
  try {
    const up = startSandbox(stops, installed);
    // A key press also stops the sandbox while it is starting.
    const editor = await Promise.race([up, stopped]);
    if (editor === 'stop') {
      log('Stopping …');
      await up.catch(() => undefined);
      return;
    }
    log(process.stdin.isTTY ? 'Press any key to stop' : 'Running until it gets a signal to stop');
    await Promise.race([stopped, editor.closed]);
    log('Stopping …');
  } finally {
    keys.end();
    await stopAll();
  }
}

async function startSandbox(
  stops: (() => Promise<void>)[],
  installed: Promise<unknown>,
): Promise<Editor> {
  const work = await temporaryFolder('try-out');
  stops.push(work.remove);
  const code = findOnPath('code');
  const guide = join(work.path, 'guide');
  await writeGuide(guide);
  // In a normal session the server loads only packaged extensions.
  const packing =
    code === undefined
      ? Promise.all([
          packageExtension(repositoryRoot, join(work.path, 'cluster-backup.vsix')),
          packageExtension(guide, join(work.path, 'guide.vsix')),
        ])
      : Promise.resolve([]);
  packing.catch(() => undefined);
  log('Starting clusters to try things on, and packaging the extension');
  const started = [
    startConsulCluster,
    startSwarmCluster,
    startDcosMockCluster,
    () => startUpsunMockCluster(),
  ].map(async (start): Promise<TryOutCluster | undefined> => {
    const cluster = await start();
    if (cluster !== undefined) {
      stops.push(cluster.stop);
      log(`The cluster ${cluster.name} is at ${cluster.address}`);
    }
    return cluster;
  });
  // Wait for all, so that a failure does not leave another cluster starting.
  await Promise.allSettled(started);
  const clusters = (await Promise.all(started)).filter((one) => one !== undefined);
  const folder = join(work.path, 'cluster-backup-try-out');
  await mkdir(folder);
  await writeFile(join(folder, 'cluster-backup.jsonc'), configurationText(clusters));
  const env = Object.assign({}, ...clusters.map((cluster) => cluster.env)) as Variables;
  const extensions = await packing;
  // Only now, because packaging rebuilds the command line.
  const [first] = clusters;
  if (first !== undefined) await createFirstBackup(folder, first.name, env);
  if (code === undefined) log('Waiting for VS Code to be installed');
  await installed;
  const editor =
    code === undefined
      ? await openInBrowser(folder, work.path, env, extensions)
      : await openDesktop(code, folder, work.path, env);
  stops.push(editor.stop);
  return editor;
}

/** @param installed settles when the early installation of the VS Code server has finished */
export function tryOut(installed: Promise<unknown>): void {
  main(installed).then(
    () => process.exit(0),
    (error: unknown) => {
      console.error(error instanceof MissingPart ? error.message : error);
      process.exit(1);
    },
  );
}
