// Help for a path that a backup does not contain: an older backup that has it, or a similar path.
import { locationsOf } from '../../core/copies/copyAddress';
import { hasCode, rewordError, unlessCancelled } from '../../core/errors';
import type { DecryptionSecrets } from '../../core/ports';
import type { SourceRef } from '../../runtime/cluster/createClusterDependencies';
import { STDIN } from '../../runtime/storage/stdinSource';
import { closestName, didYouMean } from '../../text/closestName';
import { utcTimeText } from '../../text/terminal';
import type { Cli } from '../cli';
import { commandLine } from '../terminal/commandLine';

/** How many objects of a deleted folder are looked up. */
const MAX_LOOKUPS = 20;

interface Searched {
  source: SourceRef;
  decryption?: DecryptionSecrets | undefined;
}

/** Adds help to an error that says that a backup lacks a path. Other errors are returned as they are. */
export async function withPathHelp(
  cli: Cli,
  searched: Searched,
  path: string,
  error: unknown,
): Promise<unknown> {
  if (!hasCode(error, /^(contents\.notThere|cli\.unknownItem)$/)) return error;
  const none = unlessCancelled(() => undefined);
  const older = await olderBackupText(cli, searched, path).catch(none);
  if (older !== undefined) return rewordError(error, () => ({ next: older }));
  const { source, decryption = {} } = searched;
  if (source.kind === 'hosted' || (source.kind === 'file' && source.path === STDIN)) return error;
  const operations = await cli.operations();
  const similar = await closestPath(path, async (folder) => {
    const request = { source, decryption, path: folder };
    return (await operations.contentsFolder(request, cli.context)).map((entry) => entry.path);
  }).catch(none);
  return withSuggestion(error, path, similar);
}

/** Like `withPathHelp`, if all paths are known. */
export async function withSimilarPath(error: unknown, path: string, all: readonly string[]) {
  const list = (folder: string) => {
    const below = all.filter((one) => one.startsWith(folder) && one !== folder);
    const entries = below.map((one) => one.slice(0, one.indexOf('/', folder.length) + 1) || one);
    return Promise.resolve([...new Set(entries)]);
  };
  return withSuggestion(error, path, await closestPath(path, list));
}

function withSuggestion(error: unknown, path: string, similar: string | undefined): unknown {
  if (similar === undefined || similar === path) return error;
  return rewordError(error, ({ next }) => ({ next: didYouMean(similar) + next }));
}

/** Corrects the last name of a path, and its folders if they don't exist. */
async function closestPath(
  path: string,
  list: (folder: string) => Promise<string[]>,
): Promise<string | undefined> {
  const start = path.replace(/\/$/, '').lastIndexOf('/') + 1;
  let folder = path.slice(0, start);
  let entries = await list(folder);
  if (entries.length === 0 && folder !== '') {
    const similar = await closestPath(folder, list);
    if (similar === undefined) return undefined;
    folder = similar.replace(/\/?$/, '/');
    entries = await list(folder);
  }
  const names = entries.map((entry) => entry.slice(folder.length));
  const name = closestName(path.slice(start), names);
  return name === undefined ? undefined : folder + name;
}

/** If a cluster's name stood for its newest backup: returns the command for the last backup before the deletion. */
async function olderBackupText(
  cli: Cli,
  { source, decryption = {} }: Searched,
  path: string,
): Promise<string | undefined> {
  const { argv, context } = cli;
  const chosen = source.kind === 'backup' ? cli.chosenBackups.get(source.id) : undefined;
  if (chosen === undefined || 'hosted' in chosen) return undefined;
  const { cluster } = chosen.list;
  const position = argv.findIndex(
    (word, at) => word === cluster.name && !/^--(to|config)$/.test(argv[at - 1] ?? ''),
  );
  if (position < 0 || argv.some((word) => /^--at(=|$)/.test(word))) return undefined;
  const { backupFolder, name } = cluster;
  const index = { backupFolder, cluster: name, locations: locationsOf(cluster), decryption };
  const operations = await cli.operations();
  const folder = path.replace(/\/?$/, '/');
  const { deleted } = await operations.listPaths(index, context);
  const paths = deleted.includes(path) ? [path] : deleted.filter((one) => one.startsWith(folder));
  let newest: { id: string; created: string } | undefined;
  for (const one of paths.slice(0, MAX_LOOKUPS)) {
    const { versions } = await operations.listVersions({ ...index, path: one }, context);
    const last = versions.findLast(({ change }) => change === 'removed')?.after;
    if (last !== undefined && last.created > (newest?.created ?? '')) newest = last;
  }
  if (newest === undefined) return undefined;
  const command = commandLine(argv.with(position, newest.id));
  return `It was deleted after the backup of ${utcTimeText(newest.created)}. To use that backup, run:\n${command}`;
}
