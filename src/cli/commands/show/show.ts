import { type Command, Option } from 'commander';
import { filesInFolder } from '../../../core/backups/backup';
import { isRemote } from '../../../core/copies/copyAddress';
import { STDIN } from '../../../runtime/storage/stdinSource';
import { hasCode, messageOf, throwIfCancelled } from '../../../core/errors';
import type { Fact } from '../../../core/model/sheet';
import { defined } from '../../../core/util/defined';
import { tablesTable } from '../../../sheets/databases';
import { backupSheet } from '../../../sheets/backup';
import { findAnyBackup } from '../../lookup/folderBackups';
import type { ListedBackup } from '../../lookup/lookupTypes';
import { backupDocument } from '../../lookup/backupOutput';
import { loadPolicyFacts } from '../../lookup/policyFacts';
import {
  backupSource,
  isFileInCurrentFolder,
  resolveSource,
  resolveSourceDecryption,
  SOURCE_HELP,
} from '../../lookup/source';
import type { Cli, WithCli } from '../../cli';
import { inspect, type InspectOptions, withInspectOptions } from './inspect';
import { printHostedBackup } from '../hosted';
import {
  findOnNamedPlatform,
  PLATFORM_HELP,
  type PlatformOptions,
  withPlatformOptions,
} from '../onPlatform';
import { BackupArgument } from '../../options/atOption';
import { programCall } from '../../terminal/programCall';

const MAX_READ_BYTES = 500e6;
const MAX_TABLES = 20;

interface Options extends InspectOptions, PlatformOptions {
  contents?: boolean;
}

export function showCommand(program: Command, withCli: WithCli): void {
  const command = program
    .command('show')
    .description('show the details of a backup, or what a file contains')
    .addArgument(new BackupArgument('<backup>', SOURCE_HELP))
    .addOption(
      new Option('--contents', 'read the backup, and summarize its contents').conflicts([
        'cluster',
        'group',
        'platform',
      ]),
    )
    .option('--platform', PLATFORM_HELP);
  withPlatformOptions(withInspectOptions(command));
  for (const option of command.options)
    if (/^--(format|kv)/.test(option.flags)) option.implies({ contents: true });
  command.action(
    withCli<Options>(async (cli, [text = ''], options) => {
      const named = options.contents ? undefined : await findOnNamedPlatform(cli, text, options);
      if (named === undefined && (options.contents || (await isOnlyFile(cli, text))))
        return inspect(cli, text, options);
      const found = named ?? (await findAnyBackup(cli, text));
      if ('hosted' in found) {
        await printHostedBackup(cli, found);
        return;
      }
      const { backupFolder, backup, stored, list } = found;
      const policy = (await loadPolicyFacts(cli, [list])).get(stored.id);
      const { databases, tables: servers } = (await readTables(cli, found, options)) ?? {};
      cli.out.document({ backup: backupDocument(found, policy), ...defined({ databases }) });
      const { kind } = backup.manifest.system;
      const system = await cli.services.system(kind);
      const sheet = backupSheet(backup, { backupFolder, policy, system, fullAddresses: true });
      const facts = [...(sheet.facts ?? []), ...twinFacts(found)];
      const tables = [servers && tablesTable(servers, MAX_TABLES)];
      cli.out.sheet({ ...sheet, facts, tables }, cli.services.clock.now());
      const { id, databases: dumps } = backup.manifest;
      if (dumps !== undefined && (tables[0]?.rows.length ?? MAX_TABLES) === MAX_TABLES)
        cli.out.note(`To list all its tables, run "${programCall()} show ${id} --contents".`);
    }),
  );
}

/** Whether a text names a file that no backup folder lists, so that only its contents can be shown. */
async function isOnlyFile(cli: Cli, text: string): Promise<boolean> {
  if (text === STDIN || isRemote(text)) return true;
  if (!(await isFileInCurrentFolder(cli, text))) return false;
  try {
    return (await resolveSource(cli, text)).backup === undefined;
  } catch (error) {
    // A name that is also a backup stands for the backup, because nothing is changed.
    if (hasCode(error, 'cli.ambiguousSource')) return false;
    throw error;
  }
}

/** The tables are in the backup's file. It is read only if that is quick, and needs no question. */
async function readTables(cli: Cli, found: ListedBackup, options: Options) {
  const { databases, bytes } = found.backup.manifest;
  if (databases === undefined || bytes > MAX_READ_BYTES) return undefined;
  try {
    const source = backupSource(found);
    const decryption = await resolveSourceDecryption(
      { ...cli, interactive: false },
      source,
      options,
    );
    const operations = await cli.operations();
    return await operations.backupTables({ source: source.ref, decryption }, cli.context);
  } catch (error) {
    throwIfCancelled(cli.context.signal);
    cli.out.note(`Its tables were not read: ${messageOf(error)}`);
    return undefined;
  }
}

/** Returns the backup's other IDs, and its other files in the backup folder. */
function twinFacts({ backup, stored }: ListedBackup): Fact[] {
  const ids = stored.ids.filter((id) => id !== backup.manifest.id);
  const files = filesInFolder(stored).filter((file) => file !== backup);
  return [
    ...ids.map((id): Fact => ['Other ID', id]),
    ...files.map(({ path }): Fact => ['Other file', path]),
  ];
}
