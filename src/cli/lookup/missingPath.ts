// Help for a path that a backup does not contain: that it was excluded, another backup that has it, or a similar path.
import { isSafetyBackup } from '../../core/backups/policyBackup';
import { locationsOf } from '../../core/copies/copyAddress';
import { hasCode, rewordError, unlessCancelled } from '../../core/errors';
import type { CoverageRule, DecryptionSecrets } from '../../core/ports';
import type { SourceRef } from '../../runtime/storage/sourceRef';
import { STDIN } from '../../runtime/storage/stdinSource';
import { closestName, didYouMean } from '../../text/closestName';
import { utcTimeText } from '../../text/terminal';
import type { Cli } from '../cli';
import { cliErrors } from '../cliErrors';
import { commandLine } from '../terminal/commandLine';
import { tryFindBackup } from './folderBackups';
import { actionCommand } from '../terminal/programCall';

/** How many objects of a deleted folder are looked up. */
const MAX_LOOKUPS = 20;

/** Returns the paths in a folder of a backup. */
type Lister = (folder: string) => Promise<string[]>;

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
  const rule = await leftOutBy(cli, searched, path).catch(none);
  const other = await otherBackupText(cli, searched, path).catch(none);
  if (other !== undefined)
    return rewordError(rule ? asLeftOut(error, rule) : error, () => ({ next: other }));
  const similar = await meantPath(path, listerOf(cli, searched)).catch(none);
  // A rule without patterns can apply to all that the backup lacks, and so to each typo.
  const isLeftOut = rule !== undefined && (rule.patterns !== undefined || similar === undefined);
  return withSuggestion(isLeftOut ? asLeftOut(error, rule) : error, path, similar);
}

async function leftOutBy(cli: Cli, { source, decryption = {} }: Searched, path: string) {
  if (!canBeReadAgain(source)) return undefined;
  return (await cli.operations()).contentsLeftOutBy({ source, decryption, path }, cli.context);
}

function asLeftOut(error: unknown, { except }: CoverageRule): unknown {
  if (except !== undefined) {
    return rewordError(error, ({ message }) => ({
      message: `${message} This safety backup has only the objects that a restore has changed.`,
      next: 'Use a backup of the whole cluster.',
    }));
  }
  return rewordError(error, ({ message }) => ({
    message: `${message} That path was excluded from the backup, or could not be read.`,
    next: 'If later backups should contain it, check what the configuration of the cluster includes and excludes.',
  }));
}

function canBeReadAgain(source: SourceRef): boolean {
  return source.kind !== 'hosted' && !(source.kind === 'file' && source.path === STDIN);
}

/** Returns the error for a path on a machine, with the paths that it has in the backup. */
export async function absolutePathError(cli: Cli, searched: Searched, path: string) {
  const list = listerOf(cli, searched);
  const find = async () => {
    const found: string[] = [];
    for (const machine of await list('folder/'))
      found.push(...(await entriesAt(machine + path.slice(1), list)));
    return found;
  };
  const found = await find().catch(unlessCancelled(() => []));
  return cliErrors.usage({
    message: `"${path}" is not a path in a backup: those do not start with "/".`,
    next:
      found.length > 0
        ? `Did you mean ${found.map((one) => `"${one}"`).join(' or ')}?`
        : `Write the path as "${actionCommand('browse')}" shows it.`,
  });
}

function listerOf(cli: Cli, { source, decryption = {} }: Searched): Lister {
  return async (path) => {
    if (!canBeReadAgain(source)) return [];
    const operations = await cli.operations();
    const entries = await operations.contentsFolder({ source, decryption, path }, cli.context);
    return entries.map((entry) => entry.path);
  };
}

/** Returns the object and the folder with this path, whether or not it has a final slash. */
async function entriesAt(path: string, list: Lister): Promise<string[]> {
  const whole = path.replace(/\/$/, '');
  const entries = await list(whole.slice(0, whole.lastIndexOf('/') + 1));
  return entries.filter((entry) => entry === whole || entry === `${whole}/`);
}

/** Like `withPathHelp`, if all paths are known. */
export async function withSimilarPath(error: unknown, path: string, all: readonly string[]) {
  const list = (folder: string) => {
    const below = all.filter((one) => one.startsWith(folder) && one !== folder);
    const entries = below.map((one) => one.slice(0, one.indexOf('/', folder.length) + 1) || one);
    return Promise.resolve([...new Set(entries)]);
  };
  return withSuggestion(error, path, await meantPath(path, list));
}

function withSuggestion(error: unknown, path: string, similar: string | undefined): unknown {
  if (similar === undefined || similar === path) return error;
  return rewordError(error, ({ next }) => ({ next: didYouMean(similar) + next }));
}

/** Adds the top folder, such as `kv/`, if only that is missing. Otherwise corrects a typo. */
async function meantPath(path: string, list: Lister): Promise<string | undefined> {
  const tops = (await list('')).filter((top) => top.endsWith('/'));
  for (const top of tops.some((one) => path.startsWith(one)) ? [] : tops) {
    const [found] = await entriesAt(top + path, list);
    if (found !== undefined) return found;
  }
  return closestPath(path, list);
}

/** Corrects the last name of a path, and its folders if they don't exist. */
async function closestPath(path: string, list: Lister): Promise<string | undefined> {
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

/** Returns the command for a backup of the same cluster that has the path: for a deleted one, the last. */
async function otherBackupText(
  cli: Cli,
  { source, decryption = {} }: Searched,
  path: string,
): Promise<string | undefined> {
  const { argv, context } = cli;
  if (source.kind !== 'backup' || argv.some((word) => /^--at(=|$)/.test(word))) return undefined;
  const isChosen = cli.chosenBackups.has(source.id);
  // The IDs of an undo are a period, which another backup would change.
  if (!isChosen && argv.includes('undo')) return undefined;
  const used = await tryFindBackup(cli, source.id);
  if (used === undefined) return undefined;
  const { cluster } = used.list;
  const namesBackup = (word: string) =>
    isChosen ? word === cluster.name : word.length >= 6 && source.id.includes(word.toUpperCase());
  const position = argv.findIndex(
    (word, at) => namesBackup(word) && !/^--(to|config)$/.test(argv[at - 1] ?? ''),
  );
  if (position < 0) return undefined;
  const { backupFolder, name } = cluster;
  const index = { backupFolder, cluster: name, locations: locationsOf(cluster), decryption };
  const operations = await cli.operations();
  const folder = path.replace(/\/?$/, '/');
  const { existing, deleted } = await operations.listPaths(index, context);
  const all = [...deleted, ...existing];
  const paths = all.includes(path) ? [path] : all.filter((one) => one.startsWith(folder));
  if (paths.length === 0) {
    const meant = all.find((one) => `${one.slice(one.indexOf('/') + 1)}/` === folder);
    return meant && didYouMean(meant).trimEnd();
  }
  let newest: { id: string; created: string; isDeleted: boolean } | undefined;
  for (const one of paths.slice(0, MAX_LOOKUPS)) {
    const { versions } = await operations.listVersions({ ...index, path: one }, context);
    const last = versions.at(-1);
    const then = versions.findLast(({ created }) => created <= used.backup.manifest.created);
    // The object existed at the time of this backup, so the error has another cause.
    if (last === undefined || (!isChosen && then && then.change !== 'removed')) continue;
    const isDeleted = last.change === 'removed';
    const having = isDeleted ? last.after : then === last ? undefined : last;
    if (having !== undefined && having.created > (newest?.created ?? ''))
      newest = { ...having, isDeleted };
  }
  if (newest === undefined || newest.id === source.id) return undefined;
  const command = commandLine(argv.with(position, newest.id));
  const proposed = await tryFindBackup(cli, newest.id);
  const noun = proposed && isSafetyBackup(proposed.backup.manifest) ? 'safety backup' : 'backup';
  return `It ${newest.isDeleted ? 'was deleted after' : 'is in'} the ${noun} of ${utcTimeText(newest.created)}. To use that backup, run:\n${command}`;
}
