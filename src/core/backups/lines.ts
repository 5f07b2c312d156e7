import type { MachineIdentity } from '../model/machineIdentity';
import { fullNameOf, nameAmong } from '../model/machineNames';
import type { BackupFile, Manifest } from '../model/model';
import type { Lineage } from '../ports/folderRecords';
import { groupBy } from '../util/groups';

/**
 * The copies of one cluster, among those of all clusters with its name. They come from one backup folder, from the others
 * of the same machine, and from those that have taken it over in a recovery.
 */
export interface Line {
  /** See `linksOf`. */
  links: Set<string>;
  files: BackupFile[];
}

export const createdOf = ({ manifest }: BackupFile): number => Date.parse(manifest.created);

/** Returns the machines that have made these backups, the most recent first. Earlier versions recorded none. */
export function machinesOf(files: readonly BackupFile[]): MachineIdentity[] {
  const newestFirst = files.toSorted((a, b) => createdOf(b) - createdOf(a));
  const machines = newestFirst.flatMap(({ manifest }) => manifest.machine ?? []);
  return [...new Map(machines.map((machine) => [fullNameOf(machine), machine])).values()];
}

export const namesMachine = ({ manifest }: BackupFile): boolean => manifest.machine !== undefined;

/** Returns who has written a copy: a backup folder on one machine. Clones of a machine have the same folder ID. */
export function writerOf({ vault, machine }: Partial<Manifest>) {
  return vault && machine ? `${vault} ${fullNameOf(machine)}` : vault;
}

/**
 * Returns what a writer has in common with the others of its line. After a recovery, that is not its machine, which may
 * also have a cluster of its own with that name.
 */
export function linksOf({ folderIds = [], continues = [], machine }: Partial<Lineage>): string[] {
  const writers = folderIds.flatMap((vault) => writerOf({ vault, machine }) ?? []);
  return [...writers, ...(continues.length > 0 || !machine ? continues : [fullNameOf(machine)])];
}

/** Sorts copies into lines. Files that name no backup folder are in none. */
export function linesOf(copies: readonly BackupFile[]): Line[] {
  let lines: Line[] = [];
  const claimed = new Set<string>();
  const oldestFirst = copies.toSorted((a, b) => createdOf(a) - createdOf(b));
  for (const files of groupBy(oldestFirst, ({ manifest }) => writerOf(manifest)).values()) {
    const { vault = '', machine } = files[0].manifest;
    const continues = files.flatMap(({ manifest }) => manifest.continues ?? []);
    const links = linksOf({ folderIds: [vault], continues, ...(machine && { machine }) });
    // The copies of earlier versions belong to the first machine of their backup folder.
    if (!claimed.has(vault)) links.push(vault);
    if (machine) claimed.add(vault);
    const linked = lines.filter((line) => links.some((link) => line.links.has(link)));
    lines = lines.filter((line) => !linked.includes(line));
    lines.push({
      links: new Set([...links, ...linked.flatMap((line) => [...line.links])]),
      files: [...files, ...linked.flatMap((line) => line.files)],
    });
  }
  return lines;
}

/** Returns the lines whose machines are known. */
export function namedLinesOf(copies: readonly BackupFile[]): Line[] {
  return linesOf(copies).filter(({ files }) => files.some(namesMachine));
}

export function areAllOlder(files: readonly BackupFile[], others: readonly BackupFile[]): boolean {
  const began = others.reduce((first, file) => Math.min(first, createdOf(file)), Infinity);
  return files.every((file) => createdOf(file) < began);
}

/** Returns the groups of copies that a recovery chooses from. Those of earlier versions stay together. */
export function recoverableLines(copies: readonly BackupFile[]): BackupFile[][] {
  const named = namedLinesOf(copies).map(({ files }) => files);
  const inNamed = new Set(named.flat());
  const rest = copies.filter((file) => !inNamed.has(file));
  if (named.length < 2 && areAllOlder(rest, [...inNamed].filter(namesMachine)))
    return [[...copies]];
  return rest.length > 0 ? [...named, rest] : named;
}

/** Names the machine that a line is known by. */
export function machineText(
  [newest]: readonly MachineIdentity[],
  all: readonly MachineIdentity[] = [],
): string {
  return newest ? nameAmong(newest, all) : 'an unknown machine';
}
