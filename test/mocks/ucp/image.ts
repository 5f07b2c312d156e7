import { createHash } from 'node:crypto';
import { chmod, copyFile, mkdir, readFile, readdir, symlink, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { ensureDebianPackage } from '../../programs/debian';
import type { RunningEngine } from '../../programs/docker/engine';
import { runInNode } from '../../programs/docker/labNode';
import { cacheFolder, ensureCachedFolder, repositoryRoot } from '../../programs/folders';
import { noLog } from '../../programs/log';
import { run } from '../../programs/processes';
import { engineRequest } from '../../support/swarm/engineApi';

/** The faults that the mock can simulate. The shell scripts in this folder describe each one. */
export const UCP_FAULTS = [
  'exit1HalfWay',
  'hang',
  'noise',
  'cut',
  'cutMessage',
  'fatalButZero',
  'noKey',
  'notATar',
  'uninstallNeverEnds',
  'uninstallTooLong',
  'restoreFailsHalfWay',
  'unhealthy',
] as const;
export type UcpFault = (typeof UCP_FAULTS)[number];

/** Options for installing the mock. */
export interface UcpInstallation {
  /** The size of an extra, incompressible file in `ucp-auth-store-data`. */
  bytes?: number;
  /** The number of table files. Default: enough to pass the vendor's check for a valid backup. */
  files?: number;
  /** Names of the controller's certificate besides `localhost`, 127.0.0.1, and the engine's name and address. */
  sans?: readonly string[];
}

/** The programs in the image, each with its Debian package. */
const PROGRAMS = [
  ['busybox', 'busybox-static'],
  ['curl', 'curl'],
  ['gpg', 'gnupg'],
  ['gpg-agent', 'gnupg'],
  // jq needs ten times as long to start.
  ['gojq', 'gojq'],
  ['openssl', 'openssl'],
  ['socat', 'socat'],
] as const;
const SCRIPTS = join(repositoryRoot, 'test/mocks/ucp');
/** First patch of 3.1, 3.2 and 3.3 that Mirantis published under its own name (Mirantis/launchpad, mke_config.go). */
const RENAMED_AT: Readonly<Record<number, number>> = { 1: 15, 2: 8, 3: 2 };
const FAULT_VOLUME = 'ucp-mock';

let cachedRootTar: Promise<string> | undefined;

/**
 * Imports the mock UCP image of a version, such as `3.2.4`, into an engine.
 *
 * @returns the image reference: `docker/ucp:<version>`, or `mirantis/ucp:<version>` for later versions
 */
export async function importUcp(engine: RunningEngine, version: string): Promise<string> {
  const [, minor = 0, patch = 0] = version.split('.').map(Number);
  const renamed =
    version.startsWith('3.') && (minor > 3 || patch >= (RENAMED_AT[minor] ?? Infinity));
  const reference = `${renamed ? 'mirantis' : 'docker'}/ucp:${version}`;
  await linkDockerSocket(engine);
  const known = await engineRequest(engine.socket, 'GET', `/images/${reference}/json`).catch(
    () => undefined,
  );
  if (known !== undefined) return reference;
  await engine.docker(
    'import',
    '--change',
    'ENTRYPOINT ["/bin/sh", "/mock/ucp.sh"]',
    '--change',
    `ENV UCP_VERSION=${version} PATH=/bin OPENSSL_CONF=/etc/openssl.cnf`,
    '--message',
    'A mock of the vendor’s image',
    await (cachedRootTar ??= ensureRootTar()),
    reference,
  );
  return reference;
}

/** Installs the mock on an engine, and initializes a swarm if necessary. */
export async function installUcp(
  engine: RunningEngine,
  version: string,
  options: UcpInstallation = {},
): Promise<void> {
  const image = await importUcp(engine, version);
  const { Swarm } = (await engineRequest(engine.socket, 'GET', '/info')) as {
    Swarm: { LocalNodeState: string };
  };
  if (Swarm.LocalNodeState === 'inactive') {
    await engine.docker('swarm', 'init', '--advertise-addr', engine.address);
  }
  const names = [engine.hostname, engine.address, ...(options.sans ?? [])];
  await engine.docker(
    'run',
    '--rm',
    '--name',
    'ucp',
    ...NO_LOG_OR_NETWORK,
    ...SOCKET_MOUNT,
    image,
    'mock-install',
    ...names.flatMap((name) => ['--san', name]),
    ...(options.bytes === undefined ? [] : ['--bytes', String(options.bytes)]),
    ...(options.files === undefined ? [] : ['--files', String(options.files)]),
  );
}

// UCP expects the engine's socket at the usual path. That path belongs to this machine's own engine, so the node gets a
// private /run in its mount namespace.
async function linkDockerSocket(engine: RunningEngine): Promise<void> {
  await runInNode(
    engine.node,
    'sh',
    '-ec',
    `cd -P /var/run
     [ "$(readlink docker.sock)" = "$1" ] && exit
     mount -t tmpfs -o mode=755 mock .
     ln -s "$1" "$PWD/docker.sock"`,
    'sh',
    engine.socket,
  );
}

/** Arguments for `docker run` that skip the log and the network, which would take longer than the run itself. */
export const NO_LOG_OR_NETWORK = ['--log-driver', 'none', '--network', 'host'] as const;

/** Arguments for `docker run` that mount the engine's socket. */
export const SOCKET_MOUNT = ['-v', '/var/run/docker.sock:/var/run/docker.sock'] as const;

/**
 * Sets a fault, or clears it with `undefined`. Commands read it when they start, and `unhealthy` is read at every
 * request.
 *
 * @param seconds how long `unhealthy` lasts after the controller starts. Default: no end
 */
export async function setFault(
  engine: RunningEngine,
  fault: UcpFault | undefined,
  seconds?: number,
): Promise<void> {
  await engineRequest(engine.socket, 'DELETE', `/volumes/${FAULT_VOLUME}?force=1`);
  if (fault === undefined) return;
  const Labels = { fault, ...(seconds === undefined ? {} : { seconds: String(seconds) }) };
  await engineRequest(engine.socket, 'POST', '/volumes/create', { Name: FAULT_VOLUME, Labels });
}

/** Lists all containers of an engine through its API. */
export async function containersOf(
  engine: RunningEngine,
): Promise<{ id: string; name: string; state: string }[]> {
  const all = (await engineRequest(engine.socket, 'GET', '/containers/json?all=1')) as {
    Id: string;
    Names: string[];
    State: string;
  }[];
  return all.map(({ Id, Names: [name = ''], State }) => ({
    id: Id,
    name: name.replace('/', ''),
    state: State,
  }));
}

export async function volumesOf(engine: RunningEngine): Promise<string[]> {
  const { Volumes } = (await engineRequest(engine.socket, 'GET', '/volumes')) as {
    Volumes: { Name: string }[] | null;
  };
  return (Volumes ?? []).map(({ Name }) => Name);
}

/** Force-removes UCP's containers and volumes, as a user might have done. */
export async function removeUcp(engine: RunningEngine): Promise<void> {
  for (const { id, name } of await containersOf(engine)) {
    if (/^ucp(-|$)/.test(name))
      await engineRequest(engine.socket, 'DELETE', `/containers/${id}?force=1&v=1`);
  }
  for (const name of await volumesOf(engine)) {
    if (/^ucp-/.test(name) && name !== FAULT_VOLUME) {
      await engineRequest(engine.socket, 'DELETE', `/volumes/${name}?force=1`);
    }
  }
}

/** Whether UCP's controller container exists, running or not. */
export async function isUcpInstalled(engine: RunningEngine): Promise<boolean> {
  return (await containersOf(engine)).some(({ name }) => name === 'ucp-controller');
}

export async function ensureUcpPrograms(): Promise<string[]> {
  const programs: string[] = [];
  for (const [program, packageName] of PROGRAMS) {
    programs.push(await ensureDebianPackage(packageName, program, noLog));
  }
  return programs;
}

/** Returns the tar of the image's root folder. It is cached until a program or script changes. */
async function ensureRootTar(): Promise<string> {
  const programs = await ensureUcpPrograms();
  const libraries = await sharedLibraries(programs);
  const scripts = (await readdir(SCRIPTS)).filter((name) => name.endsWith('.sh')).sort();
  const sum = createHash('sha256');
  for (const file of [...programs, ...libraries, ...scripts.map((name) => join(SCRIPTS, name))]) {
    sum.update(`${file}\n`).update(await readFile(file));
  }
  const folder = join(cacheFolder(), 'mocks', `ucp-${sum.digest('hex').slice(0, 16)}`);
  await ensureCachedFolder(folder, (draft) => writeRoot(draft, programs, libraries, scripts));
  return join(folder, 'root.tar');
}

/** Returns the paths of the libraries that the programs load, including the loader. */
async function sharedLibraries(programs: readonly string[]): Promise<string[]> {
  const found = new Set<string>();
  for (const program of programs) {
    const lines = await run('ldd', [program]).catch((error: unknown) => {
      if (/not a dynamic executable/.test(String(error))) return '';
      throw error;
    });
    for (const [, path = ''] of lines.matchAll(/(\/\S+) \(0x/g)) found.add(path);
  }
  return [...found].sort();
}

async function writeRoot(
  folder: string,
  programs: readonly string[],
  libraries: readonly string[],
  scripts: readonly string[],
): Promise<void> {
  const root = join(folder, 'root');
  const put = async (file: string, path: string): Promise<void> => {
    await mkdir(join(root, dirname(path)), { recursive: true });
    await copyFile(file, join(root, path));
  };
  for (const program of programs) await put(program, join('bin', basename(program)));
  // gpg expects its agent at this path.
  await mkdir(join(root, 'usr/bin'), { recursive: true });
  await symlink('/bin/gpg-agent', join(root, 'usr/bin/gpg-agent'));
  for (const library of libraries) await put(library, library);
  for (const script of scripts) await put(join(SCRIPTS, script), join('mock', script));
  for (const name of ['tmp', 'root', 'var/run']) await mkdir(join(root, name), { recursive: true });
  await chmod(join(root, 'tmp'), 0o1777);
  await mkdir(join(root, 'etc'));
  await writeFile(
    join(root, 'etc/passwd'),
    'root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/:/bin/sh\n',
  );
  await writeFile(join(root, 'etc/group'), 'root:x:0:\nnogroup:x:65534:\n');
  await writeFile(join(root, 'etc/openssl.cnf'), '[req]\ndistinguished_name = name\n[name]\n');
  const applets = (await run(join(root, 'bin/busybox'), ['--list'])).split('\n');
  for (const applet of applets) {
    if (applet === '' || applet === 'busybox') continue;
    await symlink('busybox', join(root, 'bin', applet)).catch((error: unknown) => {
      // A real program already has that name.
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    });
  }
  await run('tar', [
    '-C',
    root,
    '--owner=0',
    '--group=0',
    '--mtime=@0',
    '--sort=name',
    '-cf',
    join(folder, 'root.tar'),
    '.',
  ]);
  await run('rm', ['-r', root]);
}
