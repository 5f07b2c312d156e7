import { Option, type Command } from 'commander';
import { backupOfFile, newerFirst } from '../../core/backups/backup';
import type { UnknownPart } from '../../core/backups/backupList';
import { locationsOf, locationText } from '../../core/copies/copyAddress';
import { hiddenTexts } from '../../core/operations/copy/copyText';
import { fromErrorInfo } from '../../core/errors';
import { findIgnoredBackups } from '../../runtime/storage/ignoredBackups';
import { backupsTable } from '../../sheets/backupsTable';
import { hostedTable } from '../../sheets/hosted';
import { counted, truncatedListText } from '../../text/figures';
import type { WithCli, Cli } from '../cli';
import { cliErrors, EXIT } from '../cliErrors';
import { requireCluster, assertAllClustersValid } from '../configuration';
import {
  failureOf,
  folderErrorOf,
  listBackupFolders,
  unknownTexts,
  usingCopiesText,
  withCopies,
} from '../lookup/allBackups';
import { listedBackups } from '../lookup/folderBackups';
import type { ClusterBackups, ListedBackup } from '../lookup/lookupTypes';
import { type HostedList, listAllHostedBackups } from '../lookup/hostedBackups';
import { loadPolicyFacts } from '../lookup/policyFacts';
import {
  type Filter,
  isSelected,
  type ListOptions as Options,
  selectionOf,
} from '../options/listOptions';
import { backupDocument, unreadableDocument } from '../lookup/backupOutput';
import { parseLocationOption, parsePositiveInteger } from '../options/optionValues';
import { GROUP_HELP, stateOption } from './onPlatform';
import { actionCommand, programCall } from '../terminal/programCall';
import { otherLineText } from '../../core/backups/ownLine';

export function listCommand(program: Command, withCli: WithCli): void {
  const command = program
    .command('list')
    .description('list the backups, newest first')
    .argument('[cluster]', 'only backups of this cluster')
    .option(
      '--limit <count>',
      'show only this many backups, the newest first',
      parsePositiveInteger,
    )
    .option(
      '--since <time>',
      'only backups made since this time, e.g. yesterday, 2026-05-03, 12h or 7d',
    )
    .option('--label <text>', 'only backups whose label starts with this text')
    .option(
      '--at <time>',
      'only backups from this time or earlier, e.g. "yesterday 14:00" or 2026-12-15T14:00',
    )
    .option('--copies <location>', 'list the copies at this location; needs no configuration')
    .action(
      withCli<Options & { platform?: boolean }>((cli, [cluster], options) => {
        if (options.platform) return printPlatform(cli, cluster, options);
        return options.copies === undefined
          ? printBackups(cli, cluster, options)
          : printCopies(cli, parseLocationOption(cli, options.copies), cluster, options);
      }),
    );
  const platformOptions = [
    new Option('--platform', "only the backups on the cluster's platform, with their state"),
    new Option('--group <name>', GROUP_HELP),
    stateOption(),
    new Option('--wide', 'on a platform: show all columns'),
  ];
  for (const option of platformOptions)
    command.addOption(
      option.implies({ platform: true }).conflicts(['limit', 'since', 'at', 'copies']),
    );
}

async function printPlatform(cli: Cli, name: string | undefined, options: Options): Promise<void> {
  if (name !== undefined) return (await import('./hosted')).printHostedBackups(cli, name, options);
  throw cliErrors.usage({
    message: 'No cluster was named.',
    next: 'Name the cluster whose platform stores the backups.',
  });
}

/** Prints the backup folders' backups at once, then what the locations and the platforms add. */
async function printBackups(cli: Cli, name: string | undefined, options: Options): Promise<void> {
  const { out } = cli;
  const { json, quiet } = out.options;
  const configuration = await cli.configuration();
  const zones = configuration.clusters
    .filter((cluster) => (name ?? cluster.name) === cluster.name)
    .map(({ policy }) => policy?.timeZone ?? 'UTC');
  const { filter, document } = await selectionOf(cli, options, zones);
  const select = (found: ListedBackup[]) =>
    found
      .filter(({ stored, list }) => isSelected(filter, stored, list.cluster.policy?.timeZone))
      .sort((a, b) => newerFirst(a.stored, b.stored))
      .slice(0, options.limit);
  // With --quiet, scripts get only the backup folders' backups.
  const platforms = quiet ? Promise.resolve([]) : listPlatforms(cli, name, filter, options);
  platforms.catch(() => undefined);

  const folders = await listBackupFolders(cli, { name });
  // Backups outlive their cluster's configuration, so an unknown name is only an error if it has no backups.
  if (
    name !== undefined &&
    folders.every((list) => list.backups.length + list.unknown.length === 0)
  )
    requireCluster(configuration, name);
  const facts = await loadPolicyFacts(cli, folders);
  const tableText = (found: ListedBackup[]) => {
    const backups = found.map(({ stored }) => stored);
    return out.sheetText({ tables: [backupsTable(backups, cli.services.clock.now(), facts)] });
  };
  const inFolders = select(listedBackups(folders));
  if (!json && !quiet && inFolders.length > 0) out.text(tableText(inFolders));

  // For scripts, the copies take the place of a backup folder without any backup.
  const filled = new Set(
    folders.flatMap(({ backups, cluster }) => (backups.length > 0 ? cluster.backupFolder : [])),
  );
  const isFilled = ({ cluster }: ClusterBackups) => filled.has(cluster.backupFolder);
  const needsCopies = (list: ClusterBackups) => json || !quiet || !isFilled(list);
  const lists = [
    ...folders.filter((list) => !needsCopies(list)),
    ...(await withCopies(cli, folders.filter(needsCopies))),
  ];
  const all = listedBackups(lists);
  const onlyCopies = select(all.filter(({ stored }) => stored.copyOnly));
  const main = select(all.filter(({ stored, list }) => !stored.copyOnly || !isFilled(list)));
  const unknown = lists.flatMap((list) => list.unknown);
  const problems = unknown.filter(({ what }) => what === 'manifest');
  for (const list of lists) warnAboutCluster(cli, list, isFilled(list));
  // The backup folder has logged its unreadable manifests, and its own error ends the command.
  const unreported = unknown.filter(({ what }) => what !== 'manifest' && what !== 'backupFolder');
  for (const text of unknownTexts(unreported)) out.warn(text);
  for (const { cluster } of folders.filter((list) => folderErrorOf(list) === undefined))
    for (const { message, next } of await findIgnoredBackups(cluster))
      out.note(`${message} ${next}`);

  if (json) {
    const hosted = (await platforms).map(hostedDocument);
    out.document({
      backups: main.map((one) => backupDocument(one, facts.get(one.stored.id))),
      onlyCopies: onlyCopies.map((one) => backupDocument(one)),
      vanished: lists.flatMap(vanishedDocuments),
      unknown: unknown.map(unknownDocument),
      ...(hosted.length > 0 && { hosted }),
      ...document(),
      ...unreadableDocument(problems.map(({ where, error }) => ({ path: where, error }))),
    });
  } else if (quiet) out.text(main.map(({ stored }) => `${stored.id}\n`).join(''));
  else if (onlyCopies.length > 0) {
    for (const at of new Set(onlyCopies.map(({ backupFolder }) => backupFolder))) {
      const table = tableText(onlyCopies.filter(({ backupFolder }) => backupFolder === at));
      out.text(`\nOnly as copies, at ${locationText(at)}:\n${table}`);
    }
  } else if (inFolders.length === 0) {
    // Whatever could not be read may contain backups.
    const mayHaveHosted = (await platforms).some(
      ({ backups = [], error }) => backups.length > 0 || error,
    );
    const isKnown = unknown.length === 0 && configuration.problems.length === 0;
    if (isKnown && !mayHaveHosted) out.note('No backups.');
  }
  for (const list of await platforms) printHostedList(cli, list);
  const mayLackHosted = (await platforms).some(({ error, warnings }) => error ?? warnings?.length);
  // Copies take the place of a lost backup folder. Without them, its error ends the command.
  if (unknown.some(({ what }) => what !== 'backupFolder') || mayLackHosted)
    cli.outcome.exit = EXIT.incomplete;
  if (name === undefined) assertAllClustersValid(out, configuration);
  const failure =
    lists.map(failureOf).find(Boolean) ?? (all.length === 0 ? problems[0]?.error : undefined);
  if (failure !== undefined) throw fromErrorInfo(failure);
}

function warnAboutCluster({ out }: Cli, list: ClusterBackups, isFolderFilled: boolean): void {
  const { cluster, backups, vanished, otherLines = [] } = list;
  if (otherLines.length > 0)
    out.note(
      `Not listed: ${truncatedListText(otherLines.map(otherLineText))}, for another cluster named "${cluster.name}". To see all copies, run "${programCall()} list --copies LOCATION".`,
    );
  if (backups.length > 0 && (!isFolderFilled || folderErrorOf(list) !== undefined))
    out.warn(
      usingCopiesText(
        list,
        backups.flatMap(({ files }) => files[0].location ?? []),
      ),
    );
  // With some keys, our own retention can only hide the copies of pruned backups.
  const needed = backups.filter(({ copyOnly }) => copyOnly !== 'deleted' || !isFolderFilled);
  for (const at of locationsOf(cluster)) {
    const copies = needed.map(({ files }) => files.filter(({ location }) => location === at));
    const hidden = copies.filter((files) => files.every((file) => file.hidden)).flat();
    for (const text of hiddenTexts(at, hidden)) out.warn(text);
  }
  // Without its configuration, a cluster's vanished backups can't be acknowledged.
  if (vanished.length === 0 || cluster.system === '') return;
  const ids = truncatedListText(vanished.map(({ id }) => id));
  out.warn(
    `${counted(vanished.length, 'backup')} of "${cluster.name}" vanished from the backup folder: ${ids}. To see them and accept the loss, run "${actionCommand('acceptLoss', cluster.name)}".`,
  );
}

function vanishedDocuments({ cluster, vanished }: ClusterBackups) {
  return vanished.map(({ id, created }) => ({
    cluster: cluster.name,
    id,
    created: new Date(created).toISOString(),
  }));
}

function unknownDocument({ error: { detail: _, ...error }, ...part }: UnknownPart) {
  return { ...part, error };
}

/** Prints the files at a location with their addresses, which are used to restore, verify and open them. */
async function printCopies(
  cli: Cli,
  address: string,
  cluster: string | undefined,
  options: Options,
): Promise<void> {
  const { out, services } = cli;
  const { filter, document } = await selectionOf(cli, options, []);
  const location = await services.openFolderOrCopies(address, cli.context.log);
  const copies = (await location.list(cluster))
    .map(backupOfFile)
    .filter((copy) => isSelected(filter, copy))
    .sort(newerFirst)
    .slice(0, options.limit);
  const files = copies.map(({ files: [file] }) => file);
  const problems = location.problems();
  if (problems.length > 0) cli.outcome.exit = EXIT.incomplete;
  const pathLines = (list: readonly { path: string }[], indent = '  ') =>
    list.map(({ path }) => `${indent}${path}\n`).join('');
  out.document({
    backups: files.map((backup) => backupDocument({ backupFolder: address, backup })),
    ...document(),
    ...unreadableDocument(problems),
  });
  if (out.options.quiet) {
    out.text(pathLines(files, ''));
    return;
  }
  if (copies.length > 0) {
    out.sheet({ tables: [backupsTable(copies, services.clock.now())] });
    out.text(`\nTo use a copy, write its address:\n${pathLines(files)}`);
  } else if (problems.length === 0) {
    out.note('No copies.');
    if (/^rclone:/i.test(address))
      out.note(
        'rclone lists no hidden versions. To get deleted copies from a bucket with versions, use the recovery sheet.',
      );
  }
  if (problems.length > 0) out.text(`Copies that can't be read:\n${pathLines(problems)}`);
}

async function listPlatforms(
  cli: Cli,
  name: string | undefined,
  filter: Filter,
  { limit }: Options,
): Promise<HostedList[]> {
  return (await listAllHostedBackups(cli, name)).map(({ backups, ...list }) => {
    const selected = backups?.filter(({ created, name: label }) =>
      filter(
        created === undefined ? undefined : Date.parse(created),
        label,
        list.config.policy?.timeZone,
      ),
    );
    return { ...list, ...(selected && { backups: selected.slice(0, limit) }) };
  });
}

/** Prints a platform's backups, below those of the backup folders. */
function printHostedList(
  cli: Cli,
  { config, system, backups = [], warnings = [], error }: HostedList,
) {
  const { out } = cli;
  const { title = '', group } = system.capabilities.hosted ?? {};
  const heading = `"${config.name}", ${title.toLowerCase()}`;
  if (error !== undefined)
    out.warn(`Not listed: backups of ${heading}. ${error.message} ${out.nextStep(error)}`);
  for (const warning of warnings) out.warn(warning);
  if (backups.length === 0) return;
  const table = hostedTable(backups, { group, wide: false }, cli.services.clock.now());
  out.text(`\nBackups of ${heading}:\n${out.sheetText({ tables: [table] })}`);
}

function hostedDocument({ config, backups = [], warnings = [], error }: HostedList) {
  const { detail: _, ...errorInfo } = error ?? { detail: undefined };
  return {
    cluster: config.name,
    backups,
    warnings,
    ...('code' in errorInfo && { error: errorInfo }),
  };
}
