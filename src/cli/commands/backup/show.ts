import type { Command } from 'commander';
import { filesInFolder } from '../../../core/backups/backup';
import { messageOf, throwIfCancelled } from '../../../core/errors';
import type { Fact } from '../../../core/sheet';
import { defined } from '../../../core/util/defined';
import { tablesTable } from '../../../sheets/databases';
import { backupSheet } from '../../../sheets/backup';
import { findAnyBackup } from '../../lookup/folderBackups';
import type { ListedBackup } from '../../lookup/lookupTypes';
import { backupDocument } from '../../lookup/backupOutput';
import { loadPolicyFacts } from '../../lookup/policyFacts';
import { backupSource, resolveSourceDecryption } from '../../lookup/source';
import type { Cli, WithCli } from '../../cli';
import { printHostedBackup } from './hosted';

const MAX_READ_BYTES = 500e6;
const MAX_TABLES = 20;

export function showCommand(program: Command, withCli: WithCli): void {
  program
    .command('show')
    .description('show the details of a backup')
    .argument(
      '<backup>',
      'ID, at least 6 characters of its start or end, file name, or a cluster for its newest restorable backup',
    )
    .action(
      withCli<object>(async (cli, [text = '']) => {
        const found = await findAnyBackup(cli, text);
        if ('hosted' in found) {
          printHostedBackup(cli, found);
          return;
        }
        const { backupFolder, backup, stored, list } = found;
        const policy = (await loadPolicyFacts(cli, [list])).get(stored.id);
        const databases = await readTables(cli, found);
        cli.out.document({ backup: backupDocument(found, policy), ...defined({ databases }) });
        const { kind } = backup.manifest.system;
        const system = (await cli.services.systems()).find(({ id }) => id === kind);
        const sheet = backupSheet(backup, { backupFolder, policy, system, fullAddresses: true });
        const facts = [...(sheet.facts ?? []), ...twinFacts(found)];
        const tables = [databases && tablesTable(databases, MAX_TABLES)];
        cli.out.sheet({ ...sheet, facts, tables }, cli.services.clock.now());
        const { id, databases: dumps } = backup.manifest;
        if (dumps !== undefined && (tables[0]?.rows.length ?? MAX_TABLES) === MAX_TABLES)
          cli.out.note(`To list all its tables, run "cluster-backup show ${id} --contents".`);
      }),
    );
}

/** The tables are in the backup's file. It is read only if that is quick, and needs no question. */
async function readTables(cli: Cli, found: ListedBackup) {
  const { databases, bytes } = found.backup.manifest;
  if (databases === undefined || bytes > MAX_READ_BYTES) return undefined;
  try {
    const source = backupSource(found);
    const decryption = await resolveSourceDecryption({ ...cli, interactive: false }, source, {});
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
