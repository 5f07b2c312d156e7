import { adviceOf } from '../../../core/advice';
import type { BackupFile } from '../../../core/model/model';
import { inventoryReasons } from '../../../core/protection/protection';
import { applicableEntries } from '../../../core/model/sheet';
import { newBackupSheet } from '../../../sheets/result';
import type { Cli } from '../../cli';
import { EXIT } from '../../cliErrors';

/** The backup has all that its configuration asks for, so these do not change the exit code. */
const ADVISORY: readonly string[] = ['liveDatabase', 'dumpOnly', 'rewritten', 'changedWhileRead'];

/**
 * Prints the facts and the path of a backup that was added to the backup folder. If it has a warning, such as missing
 * objects or folders, prints that even with --json and --quiet, and sets the exit code to `EXIT.incomplete`.
 */
export function printNewBackup(cli: Cli, title: string, backup: BackupFile): void {
  const { out } = cli;
  const sheet = newBackupSheet(title, backup);
  const advisories = inventoryReasons(backup.manifest, '').filter(({ code }) =>
    ADVISORY.includes(code),
  );
  for (const { tone, title: warning, next, advice } of applicableEntries(sheet.notices)) {
    if (tone !== 'warning') continue;
    if (!advisories.some(({ text }) => text === warning)) cli.outcome.exit = EXIT.incomplete;
    out.alert(
      next === undefined ? warning : `${warning} ${out.adviceText(adviceOf({ next, advice }))}`,
    );
  }
  if (out.options.quiet) out.text(`${backup.manifest.id}\n`);
  else out.result(sheet);
}
