import { text as readText } from 'node:stream/consumers';
import type { SearchedCluster } from '../../../runtime/calls/searchOperations';
import type { ClusterConfig } from '../../../core/config/parse';
import { comparePaths } from '../../../core/contents/pathIndex';
import { isRawPath } from '../../../core/contents/rawRecords';
import type { SearchMatch } from '../../../core/search/search';
import {
  type HistoryMatch,
  type NotSearched,
  unreadPart,
} from '../../../core/search/searchResults';
import { type ErrorInfo, toErrorInfo, unlessCancelled } from '../../../core/errors';
import type { DecryptionSecrets } from '../../../core/ports';
import { applicableEntries } from '../../../core/model/sheet';
import { untilCancelled } from '../../../core/util/untilCancelled';
import { newestText, notSearchedNames, RAW_HINT } from '../../../sheets/search';
import { counted, truncatedListText } from '../../../text/figures';
import type { Cli } from '../../cli';
import { cliErrors, EXIT } from '../../cliErrors';
import { invalidConfigError, requireCluster } from '../../configuration';
import { backupsWithCopiesIfNeeded, indexRequest } from '../../lookup/searchedCopies';
import { importWaitingFiles } from '../../lookup/clusterBackups';
import { backupSource, type DecryptionOptions, resolveIndexDecryption } from '../../lookup/source';
import { promptLine } from '../../terminal/prompt';
import {
  backupTimeText,
  type DeletedObject,
  noteHowToGetBack,
  printNotSearched,
} from '../../terminal/searchOutput';
import type { DatedBackup } from '../../../core/backups/datedBackup';

export interface FindOptions extends DecryptionOptions {
  all?: boolean;
  cluster?: string;
  by?: SearchMatch['by'];
  showSecrets?: boolean;
}

/** A cluster, and the result of its search so far. */
interface ClusterResult {
  name: string;
  found: HistoryMatch[];
  /** The paths that were announced before their periods were known. */
  announced: Set<string>;
  notSearched: NotSearched[];
  /** Why a passphrase or key is not available, by the ID of the backup that needs it. */
  lockErrors?: Map<string, ErrorInfo>;
}

/** A search that ends sooner needs no word about matches whose dates are still open. */
const ANNOUNCE_AFTER_MS = 3000;

/** `find --all` and `find --cluster`. */
export async function findInAllBackups(
  cli: Cli,
  [argument, extra]: readonly (string | undefined)[],
  options: FindOptions,
): Promise<void> {
  if (extra !== undefined) {
    throw cliErrors.usage({
      message: 'With --all and --cluster, the only argument is the text.',
      next: 'Put a text with spaces in quotes. To search one cluster, add --cluster NAME.',
    });
  }
  const { out } = cli;
  const configuration = await cli.configuration();
  const { cluster: only, by, showSecrets: secrets = false } = options;
  const configs =
    only === undefined ? configuration.clusters : [requireCluster(configuration, only)];
  const text = await readSearchText(cli, argument);
  const results: ClusterResult[] = [];
  const clusters: SearchedCluster[] = [];
  for (const config of configs) {
    const { name, backupFolder, system, policy } = config;
    await importWaitingFiles(cli, backupFolder);
    const withCopies = await backupsWithCopiesIfNeeded(cli, config);
    const { decryption, ...locked } = await findDecryption(cli, config, withCopies, options);
    clusters.push({ backupFolder, cluster: name, system, policy, decryption, withCopies });
    results.push({ ...emptyResult(name), ...locked });
  }
  for (const problem of only === undefined ? configuration.problems : []) {
    const error = toErrorInfo(invalidConfigError(configuration.file, problem));
    results.push({ ...emptyResult(problem.cluster ?? ''), notSearched: [unreadPart(error)] });
  }
  const onResult =
    <T>(handle: (result: ClusterResult, value: T) => void) =>
    (at: number, value: T) => {
      if (results[at] !== undefined) handle(results[at], value);
      return Promise.resolve();
    };
  const operations = await cli.operations();
  const started = performance.now();
  await operations.searchAllBackups(
    {
      clusters,
      text,
      by,
      secrets,
      onFound: onResult((result, { matches, isFinal }) => {
        const objects = matches.filter(({ path }) => !isRawPath(path));
        if (isFinal) {
          result.found.push(...matches);
          printMatches(cli, result.name, objects);
        } else if (performance.now() - started > ANNOUNCE_AFTER_MS)
          announceMatches(cli, result, objects);
      }),
      onNotSearched: onResult(({ notSearched, lockErrors }, parts) => {
        for (const part of parts) {
          const error = part.reason === 'locked' && lockErrors?.get(part.backups[0] ?? '');
          notSearched.push(error ? { ...part, error } : part);
        }
      }),
    },
    cli.context,
  );
  const found = results.flatMap(({ name: cluster, found }) =>
    found.sort((a, b) => comparePaths(a.path, b.path)).map((match) => ({ cluster, ...match })),
  );
  const notSearched = results.flatMap(({ name: cluster, notSearched }) =>
    notSearched.map((part) => ({ cluster, ...part })),
  );
  out.document({ found, notSearched });
  if (found.length === 0) out.note('No matches.');
  const raw = found.filter(({ path }) => isRawPath(path));
  // Whoever looks for a password needs each place that has it.
  const listsRaw = raw.length === found.length || secrets || out.options.verbose;
  if (raw.length > 0 && listsRaw) {
    for (const match of raw) printMatches(cli, match.cluster, [match]);
    out.note(RAW_HINT);
  }
  printLeftOut(cli, listsRaw ? 0 : raw.length, notSearched);
  const deleted: DeletedObject[][] = [];
  for (const [at, cluster] of clusters.entries())
    deleted.push(await deletedObjects(cli, cluster, results[at]?.found ?? []));
  await noteHowToGetBack(cli, deleted.flat());
  // A script must not conclude that the text occurs nowhere else.
  if (notSearched.some((part) => 'error' in part)) cli.outcome.exit = EXIT.failed;
}

/** Most clusters have raw records and masked secrets, so these share one line. */
function printLeftOut(
  cli: Cli,
  rawMatches: number,
  notSearched: readonly (NotSearched & { cluster: string })[],
): void {
  const { out } = cli;
  const masked = notSearched.filter(({ reason }) => reason === 'masked');
  const folded = !out.options.verbose && (masked.length > 1 || rawMatches > 0) ? masked : [];
  const { length } = folded.flatMap(notSearchedNames);
  const line = applicableEntries([
    rawMatches > 0 && `Also in ${counted(rawMatches, 'raw record')} (add --verbose).`,
    length > 0 && `Not searched: secrets in ${counted(length, 'object')} (add --show-secrets).`,
  ]).join(' ');
  // Matches are a result, so --quiet keeps them.
  if (rawMatches > 0) out.prose(`${line}\n`);
  else if (line !== '') out.note(line);
  for (const part of notSearched)
    if (!folded.includes(part)) printNotSearched(cli, part.cluster, part);
}

/** Returns the matches that the newest backup lacks, each with the last backup in which it matched. */
async function deletedObjects(
  cli: Cli,
  searched: SearchedCluster,
  found: readonly HistoryMatch[],
): Promise<DeletedObject[]> {
  const { cluster, system } = searched;
  const gone = found.filter(({ path, inNewest }) => inNewest === false && !isRawPath(path));
  // A value that no longer matches may only have changed.
  const listed = gone.some(({ by }) => by === 'value')
    ? await (
        await cli.operations()
      )
        .listPaths(indexRequest(searched), cli.context)
        .catch(unlessCancelled(() => undefined))
    : undefined;
  const deleted = new Set(listed?.deleted);
  return gone.flatMap(({ path, by, periods }) => {
    const backup = periods.at(-1)?.last;
    return backup && (by === 'path' || deleted.has(path)) ? { cluster, system, path, backup } : [];
  });
}

function emptyResult(name: string): ClusterResult {
  return { name, found: [], announced: new Set(), notSearched: [] };
}

/** Standard input and the prompt keep a password out of the process list and the shell's history. */
async function readSearchText(cli: Cli, argument: string | undefined): Promise<string> {
  const { terminal, context } = cli;
  const { signal } = context;
  let text = argument;
  if (argument === '-' && !terminal.isTerminal.stdin) {
    text = (await untilCancelled(readText(terminal.stdin()), signal)).replace(/\r?\n$/, '');
  } else if (argument === '-' || (argument === undefined && cli.interactive)) {
    text = await promptLine(terminal, 'Text to find (not shown): ', { hidden: true, signal });
  }
  if (text !== undefined && text !== '') return text;
  throw cliErrors.usage({
    message: 'There is no text to find.',
    next: 'Add the text to the command, or add - and write the text to standard input.',
  });
}

/** A cluster without its secrets is still searched, because some of its backups may not be encrypted. */
async function findDecryption(
  cli: Cli,
  { backupFolder, name }: ClusterConfig,
  withCopies: SearchedCluster['withCopies'],
  options: FindOptions,
) {
  const listing = async () =>
    (await cli.services.openFolder(backupFolder, cli.context.log)).list(name);
  // The search reports a backup folder that can't be read.
  const backups = withCopies?.map(({ files: [file] }) => file) ?? (await listing().catch(() => []));
  const decryption: DecryptionSecrets = {};
  const lockErrors = new Map<string, ErrorInfo>();
  // A cluster may have changed from a passphrase to keys, or back.
  for (const kind of ['openpgp', 'passphrase'] as const) {
    const encrypted = backups.filter(
      ({ state, manifest }) => state === 'present' && manifest.encryption.kind === kind,
    );
    const [backup] = encrypted;
    if (backup === undefined) continue;
    try {
      const source = backupSource({ backupFolder, backup });
      // The options name one secret, which must not replace those of all other clusters.
      const configured =
        options.cluster === undefined
          ? await resolveIndexDecryption({ ...cli, interactive: false }, source, {}).catch(
              () => undefined,
            )
          : undefined;
      Object.assign(decryption, configured ?? (await resolveIndexDecryption(cli, source, options)));
    } catch (cause) {
      const error = toErrorInfo(cause);
      if (error.category === 'cancelled' || error.code === 'cli.variableMissing') throw cause;
      for (const { manifest } of encrypted) lockErrors.set(manifest.id, error);
    }
  }
  return { decryption, lockErrors };
}

function printMatches({ out }: Cli, name: string, matches: HistoryMatch[]): void {
  const texts = new Map<string, string>();
  const backupText = (backup: DatedBackup) => {
    const { id } = backup;
    const text = texts.get(id) ?? `${backupTimeText(backup)} (${id})`;
    texts.set(id, text);
    return text;
  };
  const lines = matches.flatMap((match) => [
    `${name}  ${match.path}  (in its ${match.by}; ${newestText(match)})\n`,
    ...match.periods.map(({ first, last }) =>
      first.id === last.id
        ? `  only ${backupText(first)}\n`
        : `  from ${backupText(first)} to ${backupText(last)}\n`,
    ),
  ]);
  out.prose(lines.join(''));
}

/** Standard output gets each path once, so a match whose periods are still open is announced on standard error. */
function announceMatches(
  { out }: Cli,
  { name, announced }: ClusterResult,
  matches: HistoryMatch[],
): void {
  const paths = matches.map(({ path }) => path).filter((path) => !announced.has(path));
  for (const path of paths) announced.add(path);
  if (paths.length > 0) out.note(`Found in ${name}, dates follow: ${truncatedListText(paths, 20)}`);
}
