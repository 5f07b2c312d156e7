/** Looks at the disks of an engine that runs on this machine. */
import type { Stats } from 'node:fs';
import { lstat, opendir, stat, statfs } from 'node:fs/promises';
import { hostname, release } from 'node:os';
import { posix } from 'node:path';
import {
  childName,
  EMPTY_NAME,
  latin1ToRaw,
  type RawName,
  rawToBytes,
} from '../../../../../core/util/fileName';
import { errnoOf } from '../../../../../host/fs/errors';
import { readSmallText } from '../../../../../host/fs/smallFile';
import type { Space } from '../../../../../core/ports';
import { freeInodesOf } from '../../../../../restic/read/inPlace/helperFiles';
import type { NodeEngine } from '../../../cluster/engines';
import type { DockerConnections } from '../../../cluster/connections';
import { findOwnContainerIds } from '../../../cluster/ownContainer';
import { isWithin } from '../../../../../core/util/posixPaths';

export type Disk = Omit<Space, 'growth'>;

/** A socket can also lead to a virtual machine, to another machine, or out of the container that we run in. */
export function mayBeLocal(swarm: DockerConnections, { engine, info }: NodeEngine): boolean {
  return swarm.targetOf(engine)?.host.kind === 'socket' && info['KernelVersion'] === release();
}

export async function isLocalPath(
  swarm: DockerConnections,
  on: NodeEngine,
  path: string,
): Promise<boolean> {
  const { info } = on;
  const root = info.DockerRootDir ?? '';
  if (!mayBeLocal(swarm, on)) return false;
  if (info.Name === hostname() && (await findOwnContainerIds()).length === 0) return true;
  return (
    isWithin(path, root) && (await readSmallText(`${root}/engine-id`).catch(() => '')) === info.ID
  );
}

/** Only root may enter Docker's folder. A folder above it tells the same, unless a disk is mounted in between. */
export async function localDiskOf(path: string): Promise<Disk | undefined> {
  try {
    const { bavail, bsize, blocks, ffree, files } = await statfs(path);
    const machine = (await readSmallText('/proc/sys/kernel/random/boot_id')).trim();
    const disk = `${machine}/${(await stat(path)).dev}`;
    return blocks === 0
      ? undefined
      : { disk, free: bavail * bsize, freeInodes: freeInodesOf(ffree, files) };
  } catch (error) {
    // The engine has this path. If it is missing here, the engine sees other disks than we do.
    if (errnoOf(error) !== 'EACCES') return undefined;
    const mounts = await readSmallText('/proc/mounts').catch(() => undefined);
    const isPlain = mounts?.includes(` ${path.replaceAll(' ', '\\040')} `) === false;
    return isPlain && path !== '/' ? localDiskOf(posix.dirname(path)) : undefined;
  }
}

export interface UsedEntry {
  /** Relative. */
  name: RawName;
  isFolder: boolean;
  /** On the disk. */
  allocated: number;
  inode: string;
  links: number;
}

/** @throws if this user may not see one of the files */
export async function* statLocal(path: string, names: Iterable<RawName>) {
  for (const name of names) yield usedEntryOf(name, await lstat(bytesOf(path, name)));
}

function usedEntryOf(name: RawName, found: Stats): UsedEntry {
  return {
    name,
    isFolder: found.isDirectory(),
    allocated: found.blocks * 512,
    inode: String(found.ino),
    links: found.nlink,
  };
}

function bytesOf(path: string, name: RawName): Buffer {
  return Buffer.concat([Buffer.from(`${path}/`), rawToBytes(name)]);
}

/** @throws if this user may not read all folders */
export async function* listLocal(path: string, below = EMPTY_NAME): AsyncGenerator<UsedEntry> {
  const { dev } = await stat(bytesOf(path, below));
  for await (const child of await opendir(bytesOf(path, below), { encoding: 'latin1' })) {
    const name = childName(below, latin1ToRaw(child.name));
    const found = await lstat(bytesOf(path, name)).catch(() => undefined);
    if (found?.dev !== dev) continue;
    yield usedEntryOf(name, found);
    if (found.isDirectory()) yield* listLocal(path, name);
  }
}
