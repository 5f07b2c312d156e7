import { readFileSync } from 'node:fs';
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { defined } from '../../../src/core/util/defined';
import { ensureDebianPackage } from '../debian';
import { cacheFolder, ensureCachedFolder, repositoryRoot } from '../folders';
import { type Log, noLog } from '../log';
import { MissingPart } from '../missingPart';
import { findOnPath, plainEnvironment, run, startProcess } from '../processes';
import { waitFor } from '../wait';

/** The versions of the server and its Node.js. editor.mjs reads the same file. */
const { codeServer: codeServerVersion, node: nodeMajor } = JSON.parse(
  readFileSync(join(repositoryRoot, 'test', 'programs', 'editor', 'editor.json'), 'utf8'),
) as { codeServer: string; node: number };

/** An installed VS Code server. */
export interface VSCodeHost {
  /** The path of the Node.js that runs the server. */
  node: string;
  /** The installation folder, which contains `out/server-main.js`. */
  folder: string;
}

export interface ServeOptions {
  /** The folder for settings, extensions and state. */
  dataDir: string;
  /** Default: a free port. */
  port?: number;
  /**
   * The ID of a process in whose network namespace the server runs. Its port is then not reachable from this machine's
   * network.
   */
  network?: number;
  /** Lets a page run tests in the extension host. Modal dialogs are then refused. */
  smokeTestDriver?: boolean;
  /** Trusts every folder; without it a folder starts in Restricted Mode. */
  disableTrust?: boolean;
  /** The token needed to open the page. Without one, any local user can open it. */
  connectionToken?: string;
  /** Packaged extensions to install first. */
  extension?: string | readonly string[];
  /** Omits the built-in extensions, and does not read variables from a login shell. */
  bare?: boolean;
  /** The built-in extensions that `bare` keeps, by the names of their folders. */
  builtIn?: readonly string[];
  /** Does not read variables from a login shell, which may replace PATH. */
  keepEnvironment?: boolean;
  env?: NodeJS.ProcessEnv;
  log?: Log;
}

export interface ServedVSCode {
  readonly port: number;
  /** The server's origin, e.g. `http://127.0.0.1:20000`. */
  readonly origin: string;
  readonly dataDir: string;
  /** Returns the URL that opens a folder, with further query parameters for the workbench. */
  readonly folderUrl: (folder: string, parameters?: Record<string, string>) => string;
  readonly output: () => string;
  readonly ended: () => boolean;
  readonly stop: () => Promise<void>;
}

/** User settings for a window that shows only what is being tested. */
export const bareSettings: Readonly<Record<string, unknown>> = {
  'workbench.startupEditor': 'none',
  'workbench.tips.enabled': false,
  'workbench.secondarySideBar.defaultVisibility': 'hidden',
  'chat.disableAIFeatures': true,
  'telemetry.telemetryLevel': 'off',
  'extensions.autoCheckUpdates': false,
  'extensions.autoUpdate': false,
  'extensions.ignoreRecommendations': true,
  'update.mode': 'none',
  'git.enabled': false,
  'remote.autoForwardPorts': false,
};

let installation: Promise<VSCodeHost> | undefined;

/** Installs the VS Code server into the cache folder if it is missing. */
export function ensureCodeServer(log: Log = noLog): Promise<VSCodeHost> {
  installation ??= installCodeServer(log);
  installation.catch(() => (installation = undefined));
  return installation;
}

async function installCodeServer(log: Log): Promise<VSCodeHost> {
  if (process.platform === 'win32') {
    throw new MissingPart('VS Code', 'Install the desktop VS Code so that `code` is on PATH.');
  }
  const folder = await ensureCachedFolder(
    join(cacheFolder(), `vscode-host-${codeServerVersion}`),
    async (draft) => {
      log(`Installing the VS Code server ${codeServerVersion}; this takes about a minute`);
      await installInto(draft, log);
    },
  );
  return { node: nodeFor(folder), folder: editorFolder(folder) };
}

function nodeFor(folder: string): string {
  return isCurrentNodeSupported() ? process.execPath : join(nodePackage(folder), 'bin', 'node');
}

function isCurrentNodeSupported(): boolean {
  return Number(process.versions.node.split('.')[0]) === nodeMajor;
}

function nodePackage(folder: string): string {
  return join(folder, 'node_modules', `node-${process.platform}-${process.arch}`);
}

function editorFolder(folder: string): string {
  return join(folder, 'node_modules', 'code-server', 'lib', 'vscode');
}

async function installInto(folder: string, log: Log): Promise<void> {
  if (findOnPath('npm') === undefined) {
    throw new MissingPart('npm', 'Install npm so that it is on PATH.');
  }
  // Two native modules are compiled during the installation.
  await ensureDebianPackage('g++', 'g++', log);
  await ensureDebianPackage('make', 'make', log);
  await ensureDebianPackage('python3', 'python3', log);
  const installer = join(repositoryRoot, 'test', 'programs', 'editor', 'editor.mjs');
  await run(process.execPath, [installer, folder], { env: plainEnvironment() });
}

/** Starts the VS Code server and waits until it serves the workbench. */
export async function serveVSCode(options: ServeOptions): Promise<ServedVSCode> {
  const host = await ensureCodeServer(options.log);
  const user = join(options.dataDir, 'data', 'User');
  await mkdir(user, { recursive: true });
  await writeFile(join(user, 'settings.json'), JSON.stringify(bareSettings, null, 2));
  const keptExtensions = join(options.dataDir, 'built-in');
  if (options.bare) await mkdir(keptExtensions, { recursive: true });
  for (const name of options.builtIn ?? [])
    await symlink(join(host.folder, 'extensions', name), join(keptExtensions, name), 'junction');
  const [program, ...before] =
    options.network === undefined
      ? [host.node]
      : ['nsenter', '-t', String(options.network), '--net', host.node];
  const server = startProcess(
    program,
    [
      ...before,
      join(host.folder, 'out', 'server-main.js'),
      '--host',
      '127.0.0.1',
      '--port',
      String(options.port ?? 0),
      ...(options.connectionToken === undefined
        ? ['--without-connection-token']
        : ['--connection-token', options.connectionToken]),
      '--accept-server-license-terms',
      '--telemetry-level',
      'off',
      '--server-data-dir',
      options.dataDir,
      ...(options.smokeTestDriver ? ['--enable-smoke-test-driver'] : []),
      ...(options.disableTrust ? ['--disable-workspace-trust'] : []),
      ...(options.bare ? ['--builtin-extensions-dir', keptExtensions] : []),
      ...(options.bare || options.keepEnvironment ? ['--force-disable-user-env'] : []),
      // Windows that open in the meantime wait for the installation.
      ...[options.extension ?? []].flat().flatMap((one) => ['--install-extension', one]),
      ...(options.extension === undefined ? [] : ['--start-server']),
    ],
    { cwd: host.folder, env: { ...plainEnvironment(), ...options.env } },
  );
  try {
    const port = await waitFor(
      'the VS Code server',
      () => {
        const output = server.output();
        const found = /Extension host agent listening on (\d+)/.exec(output);
        return found && output.includes('Web UI available at') ? Number(found[1]) : undefined;
      },
      {
        timeoutMs: 120_000,
        giveUp: () => (server.ended() ? `it ended:\n${server.output().slice(-4000)}` : undefined),
      },
    );
    const origin = `http://127.0.0.1:${port}`;
    return {
      port,
      origin,
      dataDir: options.dataDir,
      folderUrl: (folder, parameters = {}) => {
        const token = options.connectionToken;
        const query = { ...defined({ tkn: token }), folder, ...parameters };
        return `${origin}/?${new URLSearchParams(query).toString()}`;
      },
      output: server.output,
      ended: server.ended,
      stop: () => server.stop(),
    };
  } catch (error) {
    await server.stop();
    throw error;
  }
}
