import { basename } from 'node:path';
import { backupsOf, filesInFolder, type StoredBackup } from '../../core/backups/backup';
import { isRemote, locationText, locationsOf } from '../../core/copies/copyAddress';
import { coreErrors, fromErrorInfo, unlessCancelled } from '../../core/errors';
import type { BackupFile } from '../../core/model/model';
import { samePath } from '../../core/util/paths';
import { truncatedListText } from '../../text/figures';
import type { Cli } from '../cli';
import { cliErrors } from '../cliErrors';
import { invalidConfigError } from '../configuration';
import { absolutePath } from '../terminal/terminal';
import {
  failureOf,
  folderErrorOf,
  listBackupFolders,
  unknownTexts,
  usingCopiesText,
  withCopies,
} from './allBackups';
import { awaitsRestore } from '../awaitsRestore';
import type { ClusterBackups, FoundBackup, ListedBackup } from './lookupTypes';
import { findHostedBackup, type FoundHosted, hostedHint } from './hostedBackups';
import { programCall } from '../terminal/programCall';

/** The minimum length of a partial ID. */
const MIN_PARTIAL_ID_LENGTH = 6;

export function listedBackup(
  list: ClusterBackups,
  stored: StoredBackup,
  file = stored.files[0],
): ListedBackup {
  return { backupFolder: file.location ?? list.cluster.backupFolder, backup: file, stored, list };
}

export function listedBackups(lists: readonly ClusterBackups[]): ListedBackup[] {
  return lists.flatMap((list) => list.backups.map((stored) => listedBackup(list, stored)));
}

/**
 * Finds a backup by an ID, file name or path that it has or had, or by a unique prefix or suffix of such an ID (at
 * least 6 characters).
 *
 * @throws `core.unknownBackup`, `cli.ambiguousBackup`, or the error of an unreadable backup folder
 */
export async function findBackup(cli: Cli, text: string): Promise<ListedBackup> {
  return (await tryFindBackup(cli, text)) ?? throwUnknownBackup(cli, text);
}

/** Like `findBackup`, but also searches the backups on platforms. */
export async function findAnyBackup(cli: Cli, text: string): Promise<ListedBackup | FoundHosted> {
  const found = (await tryFindBackup(cli, text)) ?? (await findHostedBackup(cli, text));
  return found ?? throwUnknownBackup(cli, text);
}

async function throwUnknownBackup(cli: Cli, text: string): Promise<never> {
  const { file, problems } = await cli.configuration();
  // The backup may be in the backup folder of a cluster with an invalid configuration.
  for (const problem of problems)
    cli.out.warn(`Not searched: ${invalidConfigError(file, problem).message}`);
  const hint = await hostedHint(cli);
  throw coreErrors.unknownBackup({
    message: `There is no backup "${text}" in the backup folders of ${file}.`,
    next: [
      `Run "${programCall()} list" to see the IDs and file names.`,
      ...(hint === undefined ? [] : [hint]),
    ].join(' '),
  });
}

/** Like `findBackup`, but returns undefined if nothing matches. Locations are only asked if no folder has it. */
export async function tryFindBackup(cli: Cli, text: string): Promise<ListedBackup | undefined> {
  const chosen = cli.chosenBackups.get(text);
  if (chosen !== undefined) return 'backup' in chosen ? chosen : undefined;
  const select = (lists: ClusterBackups[]) =>
    selectBackup(cli, lists, text) ?? selectBackup(cli, lists, idInFileName(text));
  let lists = await listBackupFolders(cli, { skipImport: true });
  let found = select(lists);
  if (found === undefined && lists.some(({ unknown }) => unknown.length > 0)) {
    lists = await listBackupFolders(cli);
    found = select(lists);
  }
  if (found === undefined) {
    lists = await withCopies(cli, lists, { isPatient: true });
    found = select(lists) ?? select(await listOtherCopies(cli, lists));
  }
  const failure = lists.map(found === undefined ? failureOf : folderErrorOf).find(Boolean);
  const isCertain = found?.stored.ids.includes(text.toUpperCase()) || found?.stored.copyOnly;
  // An unreadable backup folder may contain this backup, or another one with the same prefix.
  if (failure !== undefined && !isCertain) throw fromErrorInfo(failure);
  if (found !== undefined) {
    // The list of another machine's copies says nothing about the backup folder.
    const { name } = found.list.cluster;
    const namesake = lists.includes(found.list)
      ? undefined
      : lists.find(({ cluster }) => cluster.name === name);
    await warnIfOnlyCopies(cli, { ...found, list: namesake ?? found.list });
    return found;
  }
  const unknown = lists.flatMap((list) => list.unknown);
  const unreadable = unknown.find(({ where }) => matchesFileName(where, text));
  if (unreadable !== undefined) throw fromErrorInfo(unreadable.error);
  for (const warning of unknownTexts(unknown)) cli.out.warn(warning);
  return undefined;
}

/** Says that the copies are used, if the backup folder has no backup of the cluster. */
export async function warnIfOnlyCopies(cli: Cli, { list, backupFolder }: ListedBackup) {
  if (!list.backups.every(({ copyOnly }) => copyOnly)) return;
  if (cli.clustersReadFromCopies.has(list.cluster.name)) return;
  cli.clustersReadFromCopies.add(list.cluster.name);
  // On a new machine, an empty backup folder is expected.
  if (folderErrorOf(list) === undefined && (await awaitsRestore(cli, list.cluster)))
    cli.out.note(`Using the copies at ${locationText(backupFolder)}.`);
  else cli.out.warn(usingCopiesText(list, [backupFolder]));
}

/** Lists the copies of clusters that have another name in this configuration, as on a new machine. */
async function listOtherCopies(cli: Cli, lists: ClusterBackups[]): Promise<ClusterBackups[]> {
  const unreachable = new Set(lists.flatMap(({ unknown }) => unknown.map(({ where }) => where)));
  const locations = new Set(lists.flatMap(({ cluster }) => locationsOf(cluster)));
  const byCluster = new Map<string, BackupFile[]>();
  for (const location of [...locations].filter((one) => !unreachable.has(one))) {
    const opened = await cli.services.openFolderOrCopies(location, cli.context.log);
    for (const file of await opened.list().catch(unlessCancelled((): BackupFile[] => []))) {
      const files = byCluster.get(file.manifest.cluster) ?? [];
      files.push({ ...file, location });
      byCluster.set(file.manifest.cluster, files);
    }
  }
  const backupFolder = lists[0]?.cluster.backupFolder ?? '';
  return Array.from(byCluster, ([name, files]) => ({
    cluster: { name, system: '', backupFolder },
    backups: backupsOf(files),
    vanished: [],
    unknown: [],
  }));
}

/** Returns the end of the ID in a generated file name, which also finds the backup after its file was replaced. */
function idInFileName(text: string): string {
  return /^[\w-]+-\d{8}T\d{6}Z-(?:[^/\\]+-)?([0-9a-z]{6})\.[^/\\]+$/.exec(text)?.[1] ?? '';
}

/** Whether a text matches a file: by its name, or by the end of the ID, which is part of the name. */
function matchesFileName(path: string, text: string): boolean {
  const file = `${basename(locationText(path)).toLowerCase()}.`;
  const name = text.toLowerCase();
  return (
    file.startsWith(`${name}.`) ||
    (/^[0-9a-z]{6,26}$/.test(name) && file.includes(`-${name.slice(-6)}.`))
  );
}

/**
 * Returns the backup that matches a text. Only the most exact kind of match counts.
 *
 * @throws `cli.ambiguousBackup`
 */
export function selectBackup(
  { terminal }: { terminal: Pick<Cli['terminal'], 'cwd'> },
  lists: readonly ClusterBackups[],
  text: string,
): ListedBackup | undefined {
  const id = text.replace(/^…/, '').toUpperCase();
  // As `backup` prints it.
  const path = /[/\\]/.test(text) ? absolutePath(terminal, text) : undefined;
  const isPartOf = (whole: string) =>
    id.length >= MIN_PARTIAL_ID_LENGTH && (whole.startsWith(id) || whole.endsWith(id));
  const matchers: ((backup: StoredBackup) => BackupFile | undefined)[] = [
    ({ ids, files }) => (ids.includes(id) ? files[0] : undefined),
    ({ files }) => files.find(({ manifest }) => manifest.file === text),
    ({ files }) => files.find((file) => path !== undefined && samePath(file.path, path)),
    ({ ids, files }) => (ids.some(isPartOf) ? files[0] : undefined),
  ];
  for (const match of matchers) {
    const hits = lists.flatMap((list) =>
      list.backups.flatMap((stored) => {
        const file = match(stored);
        return file === undefined ? [] : listedBackup(list, stored, file);
      }),
    );
    if (hits.length === 1) return hits[0];
    if (hits.length === 0) continue;
    const names = hits.map(({ backup: { manifest } }) => `${manifest.id} (${manifest.file})`);
    throw cliErrors.ambiguousBackup({
      message: `"${text}" matches ${hits.length} backups: ${truncatedListText(names, 10)}.`,
    });
  }
  return undefined;
}

/**
 * Changes the manifests of a backup's files in the backup folder. Without such a file, it changes a copy in a folder.
 *
 * @param change returns the changed file
 * @throws `copies.readOnly`
 */
export async function changeFiles(
  found: ListedBackup,
  change: (file: FoundBackup) => Promise<BackupFile>,
): Promise<ListedBackup> {
  const { stored, list } = found;
  const own = stored.copyOnly === undefined ? filesInFolder(stored) : [found.backup];
  const files: StoredBackup['files'] = [...stored.files];
  for (const file of own) {
    const target = listedBackup(list, stored, file);
    if (isRemote(target.backupFolder)) throw await onlyCopyError(found);
    files[files.indexOf(file)] = { ...file, ...(await change(target)) };
  }
  return listedBackup(list, { ...stored, files });
}

export async function onlyCopyError({ stored, backupFolder }: ListedBackup): Promise<Error> {
  const { copyErrors } = await import('../../backupFolder/copies/errors');
  return copyErrors.readOnly({
    message: `Backup ${stored.id} exists only as a copy at ${locationText(backupFolder)}, and this command does not change copies.`,
  });
}
