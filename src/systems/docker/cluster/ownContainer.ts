import { readFile } from 'node:fs/promises';
import { hostname } from 'node:os';

const CONTAINER_ID = /[0-9a-f]{64}/;
/** Files that an engine mounts into each container, from a folder named after the container's ID. */
const ENGINE_MOUNTED_FILES = new Set(['/etc/hostname', '/etc/hosts', '/etc/resolv.conf']);

/**
 * Returns IDs or ID prefixes of the container that this program runs in, if any. It uses several sources, because the
 * hostname can be changed and the cgroup may be hidden.
 */
export async function findOwnContainerIds(
  read: (path: string) => Promise<string> = (path) => readFile(path, 'utf8'),
  machine = hostname(),
): Promise<string[]> {
  const [mounts, cgroups] = await Promise.all(
    ['/proc/self/mountinfo', '/proc/self/cgroup'].map((path) => read(path).catch(() => '')),
  );
  const found = new Set<string>();
  for (const line of (mounts ?? '').split('\n')) {
    // Fields of proc(5): the fourth is the mounted folder, the fifth where it is mounted.
    const [, , , root = '', at = ''] = line.split(' ');
    const id = ENGINE_MOUNTED_FILES.has(at) ? CONTAINER_ID.exec(root)?.[0] : undefined;
    if (id !== undefined) found.add(id);
  }
  for (const line of (cgroups ?? '').split('\n')) {
    const id = CONTAINER_ID.exec(line)?.[0];
    if (id !== undefined) found.add(id);
  }
  if (/^[0-9a-f]{12}$/.test(machine)) found.add(machine);
  return [...found];
}
