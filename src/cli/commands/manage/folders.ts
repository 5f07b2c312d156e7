import { posix } from 'node:path';
import type { Command } from 'commander';
import type { ClusterConfig } from '../../../core/config/parse';
import { isCancellation, toErrorInfo } from '../../../core/errors';
import { mountedFoldersOf } from '../../../core/operations/backup/surveyFolders';
import type { MountedFolders, SurveyedFolder } from '../../../core/ports';
import { storeFolderChoice, warnOfUndecided } from '../../../flows/folders/decideFolders';
import type { Cli, WithCli } from '../../cli';
import { requireCluster } from '../../configuration';
import {
  askAboutFolders,
  folderCaller,
  foldersTable,
  listFolders,
  undecidedRows,
} from '../../init/decideFolders';
import { warnOfUnreachedNodes } from '../../init/warnOfUnreachedNodes';
import { collectValues } from '../../options/restoreChoices';
import { requireSystem } from '../../secrets';
import { actionCommand } from '../../terminal/programCall';
import { listText } from '../../../text/figures';

interface Options {
  include?: string[];
  exclude?: string[];
}

export function foldersCommand(program: Command, withCli: WithCli): void {
  program
    .command('folders')
    .description('list the folders and files that a cluster mounts, and choose which are backed up')
    .argument('<cluster>', 'name of a cluster of the configuration')
    .option(
      '--include <path>',
      'back up what is mounted from this path or below it; repeatable',
      collectValues,
    )
    .option(
      '--exclude <pattern>',
      'do not back up this path, or what matches this pattern, e.g. "*.log" or "volume/node1/data/cache"; repeatable',
      collectValues,
    )
    .action(withCli<Options>((cli, [name = ''], options) => chooseFolders(cli, name, options)));
}

export async function chooseFolders(
  cli: Cli,
  name: string,
  { include = [], exclude = [] }: Options,
): Promise<void> {
  const config = requireCluster(await cli.configuration(), name);
  const folders = mountedFoldersOf(await requireSystem(cli, config));
  if (include.length + exclude.length === 0) return listAndAsk(cli, config, folders);
  await storeFolderChoice(folderCaller(cli), config, folders, { include, exclude });
  if (exclude.length > 0) cli.out.note(`The next backups leave out ${listText(exclude)}.`);
  return showEffect(cli, config, include);
}

async function listAndAsk(cli: Cli, config: ClusterConfig, folders: MountedFolders): Promise<void> {
  const found = await listFolders(cli, config);
  await printFolders(cli, config, found);
  const { include } = await askAboutFolders(cli, config, folders, undecidedRows(found));
  if (include.length > 0) noteBackUp(cli, config);
}

/** The choice is stored, so a cluster that does not respond is no failure. */
async function showEffect(
  cli: Cli,
  config: ClusterConfig,
  include: readonly string[],
): Promise<void> {
  let found: SurveyedFolder[];
  try {
    found = await listFolders(cli, await readAgain(cli, config));
  } catch (error) {
    if (isCancellation(error)) throw error;
    cli.out.alert(`The folders could not be listed: ${toErrorInfo(error).message}`);
    cli.out.document({ cluster: config.name });
    return;
  }
  // A pattern may be meant for volumes alone.
  if (found.length === 0 && include.length === 0)
    cli.out.document({ cluster: config.name, folders: [] });
  else await printFolders(cli, config, found);
  warnOfUndecided(folderCaller(cli).dialog, config, undecidedRows(found));
  const unused = include.filter((path) => !found.some((one) => isAtOrBelow(one.path, path)));
  for (const path of unused) {
    cli.out.alert(`Nothing that can be backed up is mounted from ${path}. Check the path.`);
  }
  if (unused.length < include.length) noteBackUp(cli, config);
}

function isAtOrBelow(path: string, folder: string): boolean {
  return `${path}/`.startsWith(posix.normalize(`${folder}/`));
}

/** `cli.configuration()` keeps the file as it was before the choice. */
async function readAgain(cli: Cli, config: ClusterConfig): Promise<ClusterConfig> {
  const parsed = await cli.services.readConfig(config.file, cli.context.log);
  return parsed?.clusters.find(({ name }) => name === config.name) ?? config;
}

async function printFolders(
  cli: Cli,
  config: ClusterConfig,
  folders: SurveyedFolder[],
): Promise<void> {
  const { out } = cli;
  out.document({ cluster: config.name, folders });
  const isPartial = await warnOfUnreachedNodes(cli, config, 'mounted folders');
  if (folders.length > 0) out.sheet({ tables: [foldersTable(folders)] });
  else if (!isPartial) out.text(`"${config.name}" mounts no folders that can be backed up.\n`);
}

function noteBackUp({ out }: Cli, { name }: ClusterConfig): void {
  out.note(`To back up what you have included, run "${actionCommand('backUp', name)}".`);
}
