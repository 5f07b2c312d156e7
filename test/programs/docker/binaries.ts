import { copyFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { ensureDebianPackage, isDebian } from '../debian';
import { unpackFromSuite } from '../debianSuite';
import { cacheFolder, ensureCachedFolder, removeFolder } from '../folders';
import type { Log } from '../log';
import { MissingPart } from '../missingPart';
import { findOnPath } from '../processes';

/** Which engine: the one of this machine's Debian (20.10 in Debian 12), or the newest that Debian has (28.5). */
export type EngineRelease = 'installed' | 'newest';

export interface EnginePrograms {
  dockerd: string;
  cli: string;
  /** The PATH for the programs that dockerd starts. */
  path: string;
}

/** Returns the release that CLUSTER_BACKUP_TEST_ENGINE selects. */
export function chosenRelease(): EngineRelease {
  const name = process.env['CLUSTER_BACKUP_TEST_ENGINE'] ?? '';
  if (name === '' || name === 'installed') return 'installed';
  if (name === 'newest') return name;
  throw new Error(`CLUSTER_BACKUP_TEST_ENGINE is "${name}"; it may be "installed" or "newest".`);
}

let newest: Promise<string> | undefined;

/** Returns the programs of an engine, and downloads missing ones. Needs Linux and root. */
export async function ensureEnginePrograms(
  release: EngineRelease,
  log: Log,
): Promise<EnginePrograms> {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) {
    const why = process.platform === 'linux' ? 'you are not root' : 'this is not Linux';
    throw new MissingPart(
      'dockerd',
      `A private Docker engine needs Linux and root, but ${why}. Run this as root on Linux, such as in a virtual machine.`,
    );
  }
  const path = process.env['PATH'] ?? '';
  const programs =
    release === 'newest' ? await ensureNewest(path, log) : await ensureInstalled(path, log);
  await ensureDebianPackage('iproute2', 'ip', log);
  await ensureDebianPackage('iptables', 'iptables', log);
  await ensureDebianPackage('util-linux', 'unshare', log);
  await ensureDebianPackage('socat', 'socat', log);
  return programs;
}

async function ensureInstalled(path: string, log: Log): Promise<EnginePrograms> {
  const dockerd = await ensureDebianPackage('docker.io', 'dockerd', log);
  // Prefer the client that came with dockerd to another one on PATH.
  const cli = findOnPath('docker', '/usr/bin') ?? findOnPath('docker');
  if (cli === undefined) throw new MissingPart('docker', "Install Docker's command line.");
  return { dockerd, cli, path };
}

async function ensureNewest(path: string, log: Log): Promise<EnginePrograms> {
  // The runc of the newest Debian needs a newer libc than this machine may have.
  await ensureDebianPackage('runc', 'runc', log);
  newest ??= downloadNewestEngine(log);
  newest.catch(() => (newest = undefined));
  const folder = await newest;
  return {
    dockerd: join(folder, 'dockerd'),
    cli: join(folder, 'docker'),
    path: `${folder}:${path}`,
  };
}

async function downloadNewestEngine(log: Log): Promise<string> {
  if (!(await isDebian())) {
    throw new MissingPart('dockerd', 'The newest engine for tests is fetched from Debian only.');
  }
  try {
    return await ensureCachedFolder(join(cacheFolder(), 'docker-newest'), async (folder) => {
      log('Fetching the newest Docker engine of Debian');
      const work = join(folder, 'apt');
      const root = await unpackFromSuite('sid', ['docker.io', 'docker-cli', 'containerd'], work);
      for (const binFolder of ['usr/bin', 'usr/sbin']) {
        for (const entry of await readdir(join(root, binFolder), { withFileTypes: true })) {
          // Symbolic links point into other packages.
          if (!entry.isFile()) continue;
          await copyFile(join(root, binFolder, entry.name), join(folder, entry.name));
        }
      }
      await removeFolder(work);
    });
  } catch (error) {
    throw new MissingPart('dockerd', `Debian's newest could not be had: ${String(error)}`);
  }
}
