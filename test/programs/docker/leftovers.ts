import { readFile, readdir, rmdir, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { exists, removeFolder } from '../folders';

const prefix = 'cluster-backup-engine-';
const cgroups = '/sys/fs/cgroup';

/** Records this process as the owner of an engine's folder. */
export async function markOwner(folder: string): Promise<void> {
  await writeFile(join(folder, 'owner'), String(process.pid));
}

/** The parent control group of an engine's containers. */
export function cgroupOf(folder: string): string {
  return basename(folder);
}

/**
 * Removes the folders and control groups of engines whose owner was killed. Their processes, mounts and networks ended
 * with the owner.
 */
export async function sweepLeftovers(): Promise<void> {
  for (const name of await readdir(tmpdir())) {
    if (!name.startsWith(prefix)) continue;
    const folder = join(tmpdir(), name);
    const owner = Number(await readFile(join(folder, 'owner'), 'utf8').catch(() => ''));
    // A folder without an owner is being created or removed right now.
    if (owner > 0 && !(await exists(`/proc/${owner}`))) await removeFolder(folder);
  }
  for (const group of await listEngineCgroups()) {
    if (!(await exists(join(tmpdir(), basename(group))))) await removeGroup(group);
  }
}

/** Removes an engine's control groups, once nothing runs in them any more. */
export async function removeCgroups(folder: string): Promise<void> {
  for (const group of await listEngineCgroups()) {
    if (basename(group) === cgroupOf(folder)) await removeGroup(group);
  }
}

// Control groups v1 have one tree for each controller, v2 has a single tree.
async function listEngineCgroups(): Promise<string[]> {
  const tops = await readdir(cgroups).catch(() => []);
  const found: string[] = [];
  for (const top of ['.', ...tops]) {
    const names = await readdir(join(cgroups, top)).catch(() => []);
    found.push(...names.filter((n) => n.startsWith(prefix)).map((n) => join(cgroups, top, n)));
  }
  return found;
}

// Only the folders of a control group can be removed, innermost first, not its files.
async function removeGroup(group: string): Promise<void> {
  const entries = await readdir(group, { withFileTypes: true }).catch(() => []);
  for (const entry of entries) if (entry.isDirectory()) await removeGroup(join(group, entry.name));
  await rmdir(group).catch(() => undefined);
}
