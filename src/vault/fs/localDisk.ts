import { statfs } from 'node:fs/promises';
import { setImmediate as turn } from 'node:timers/promises';

/** ext2 to ext4, XFS, Btrfs, F2FS, tmpfs and overlay, from linux/magic.h, and the magic number of ZFS. */
const LOCAL_FS_TYPES = [
  0xef53, 0x58465342, 0x9123683e, 0xf2f52010, 0x01021994, 0x794c7630, 0x2fc12fc1,
];

/**
 * Whether a path is on a local disk, where blocks are read and written synchronously: using the thread pool makes a
 * backup 10% slower. A share may hang, so it must never block the main thread. Only Linux reports the type of file
 * system.
 */
export async function isOnLocalDisk(path: string): Promise<boolean> {
  if (process.platform !== 'linux') return false;
  // This is only an optimization, so errors are ignored.
  return statfs(path).then(
    ({ type }) => LOCAL_FS_TYPES.includes(type),
    () => false,
  );
}

/** Runs synchronous I/O, then yields to the event loop for the network and for cancellation. */
export async function runSync(work: () => number): Promise<number> {
  const result = work();
  await turn();
  return result;
}
