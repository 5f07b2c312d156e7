import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ensureEnvironmentFromCondaForge } from '../condaForge';
import { unpackFromSuite } from '../debianSuite';
import { cacheFolder, ensureCachedFolder, removeFolder, temporaryFolder } from '../folders';
import { httpRequest } from '../http';
import { noLog } from '../log';
import { MissingPart } from '../missingPart';
import { run } from '../processes';
import { waitFor } from '../wait';
import { chosenRelease, ensureEnginePrograms } from './binaries';
import { makeBusyboxImage } from './images';
import { makeFolders, makeNode, runInNode } from './labNode';
import { cgroupOf, markOwner, removeCgroups } from './leftovers';

/** Podman writes to these whatever its settings are. In its node, each is an empty file system in memory. */
const PRIVATE_FOLDERS = ['/run', '/var/lib', '/var/cache', '/var/tmp', '/dev/shm'];
/** The folders with conmon, runc and netavark. */
const PROGRAMS = ['bin', 'lib/podman', 'libexec/podman'];

/** A private Podman with its Docker-compatible socket, on a machine `node1` that has the image `shell:1`. */
export interface RunningPodman {
  /** `unix://` and the socket's path. */
  readonly host: string;
  /** A folder that is deleted with Podman. */
  readonly folder: string;
  /** Runs Docker's command line against Podman, and returns its output. */
  readonly docker: (...args: string[]) => Promise<string>;
  readonly stop: () => Promise<void>;
}

export const ensurePodman = (): Promise<string> =>
  ensureEnvironmentFromCondaForge('podman', 'podman=5.8');

/** Starts Podman in namespaces of its own. Needs Linux and root. */
export async function startPodman(): Promise<RunningPodman> {
  const prefix = await ensurePodman();
  const nameServer = await ensureNameServer();
  const { cli } = await ensureEnginePrograms(chosenRelease(), noLog);
  const folder = await temporaryFolder('engine');
  await markOwner(folder.path);
  const node = await makeNode('node1');
  const stop = async () => {
    await node.stop();
    await folder.remove();
    await removeCgroups(folder.path);
  };
  const socket = join(folder.path, 'podman.sock');
  const host = `unix://${socket}`;
  const env = { PATH: process.env['PATH'], HOME: folder.path };
  const docker = (...args: string[]) => run(cli, ['--host', host, ...args], { env });
  try {
    // One of the private folders may contain the cache, which has Podman itself.
    const [cache = ''] = await makeFolders(folder.path, 'cache');
    await runInNode(node, 'mount', '--bind', cacheFolder(), cache);
    for (const path of PRIVATE_FOLDERS) await runInNode(node, 'mount', '-t', 'tmpfs', 'none', path);
    await runInNode(node, 'mount', '--move', '--mkdir', cache, cacheFolder());
    const settings = await writeSettings(folder.path, [
      nameServer,
      ...PROGRAMS.map((one) => join(prefix, one)),
    ]);
    const storage = ['--root', join(folder.path, 'data'), '--runroot', '/run/podman'];
    const { process: service } = await node.start(
      join(prefix, 'bin', 'podman'),
      [...storage, 'system', 'service', '--time', '0', host],
      { ...env, PATH: `${join(prefix, 'bin')}:${env.PATH ?? ''}`, CONTAINERS_CONF: settings },
    );
    const request = (path: string, more = {}) =>
      httpRequest(`http://podman${path}`, { socketPath: socket, timeout: 60_000, ...more });
    await waitFor('Podman to answer', async () => (await request('/_ping')).status === 200, {
      timeoutMs: 120_000,
      everyMs: 20,
      giveUp: () => (service.ended() ? `it ended:\n${service.output()}` : undefined),
    });
    const image = await makeBusyboxImage('docker.io/library/shell:1', folder.path, noLog);
    await request('/images/load', { method: 'POST', body: await readFile(image) });
  } catch (error) {
    await stop();
    throw error;
  }
  return { host, folder: folder.path, docker, stop };
}

/** Returns the folder with aardvark-dns, which Podman's networks need and conda-forge lacks. */
export async function ensureNameServer(): Promise<string> {
  const name = 'aardvark-dns';
  return ensureCachedFolder(join(cacheFolder(), name), async (made) => {
    const work = join(made, 'apt');
    const root = await unpackFromSuite('bookworm', [name], work);
    await copyFile(join(root, 'usr/lib/podman', name), join(made, name));
    await removeFolder(work);
  }).catch((error: unknown) => {
    throw new MissingPart(name, `Debian's could not be had: ${String(error)}`);
  });
}

/** @returns the path of containers.conf */
async function writeSettings(home: string, programs: readonly string[]): Promise<string> {
  const [networks = ''] = await makeFolders(home, 'networks', '.config', '.config/containers');
  const policy = { default: [{ type: 'insecureAcceptAnything' }] };
  await writeFile(join(home, '.config/containers/policy.json'), JSON.stringify(policy));
  const file = join(home, 'containers.conf');
  await writeFile(
    file,
    `[containers]
default_ulimits = []
log_driver = "k8s-file"
cgroup_parent = "/${cgroupOf(home)}"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
runtime = "runc"
lock_type = "file"
helper_binaries_dir = ${JSON.stringify(programs)}
[network]
network_config_dir = ${JSON.stringify(networks)}
firewall_driver = "none"
`,
  );
  return file;
}
