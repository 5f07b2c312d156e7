import { defined } from '../../core/util/defined';
import type { ClusterConfig } from '../../core/config/parse';
import { toErrorInfo } from '../../core/errors';
import type { BackupFile } from '../../core/model/model';
import { counted } from '../../text/figures';
import type { Check } from './check';
import type { Cli } from '../cli';
import { containerBackupFolderWarning } from './containerBackupFolder';
import { nextBackupBytes } from '../../core/backups/nextSize';
import { spaceText } from '../../core/verdict/notes';
import { freeBytesIn } from '../../host/fs/disks';
import { programCall } from '../terminal/programCall';

/** Checks that a backup folder can be read and written, and has free space. */
export async function checkBackupFolder(
  cli: Cli,
  folder: string,
  clusters: readonly ClusterConfig[],
): Promise<Check[]> {
  const checks: Check[] = [];
  const containerWarnings = await Promise.all(
    clusters.map((one) => containerBackupFolderWarning(cli.terminal, one)),
  );
  for (const one of containerWarnings.filter((found) => found !== undefined).slice(0, 1)) {
    checks.push({ of: folder, what: 'vault', state: 'warning', ...one });
  }
  try {
    const backupFolder = await cli.services.openFolder(folder, cli.context.log);
    const backups = await backupFolder.list();
    checks.push(await checkFreeSpace(folder, backups));
    await backupFolder.assertWritable();
    const missing = backups.filter(({ state }) => state === 'missing').length;
    const problems = backupFolder.problems();
    const facts = [
      counted(backups.length, 'backup'),
      ...(missing === 0 ? [] : [`${missing} with a missing file`]),
      ...(problems.length === 0 ? [] : [`${problems.length} more that can't be read`]),
    ];
    const next =
      problems[0]?.error.next ??
      (missing === 0
        ? undefined
        : `Restore the missing files, or delete these backups from the list. To see them, run "${programCall()} list".`);
    checks.push({
      of: folder,
      what: 'vault',
      state: next === undefined ? 'ok' : 'warning',
      message: [
        `${facts.join(', ')}.`,
        ...problems.slice(0, 1).map(({ error }) => error.message),
      ].join(' '),
      ...defined({ next }),
    });
  } catch (error) {
    const { message, next } = toErrorInfo(error);
    checks.push({ of: folder, what: 'vault', state: 'bad', message, next });
  }
  return checks;
}

const SPACE_TIMEOUT_MS = 20_000;

/** Checks that the disk has room for one more backup of each cluster. */
async function checkFreeSpace(folder: string, backups: readonly BackupFile[]): Promise<Check> {
  const check = { of: folder, what: 'space' as const };
  const freeBytes = await freeBytesIn(folder, SPACE_TIMEOUT_MS);
  if (freeBytes === undefined) {
    const message =
      "The free space is not known, because the folder does not exist yet or can't be read, or its share does not report its size.";
    return { ...check, state: 'warning', message };
  }
  let neededBytes = 0;
  for (const cluster of new Set(backups.map(({ manifest }) => manifest.cluster)))
    neededBytes += nextBackupBytes(backups.filter(({ manifest }) => manifest.cluster === cluster));
  const message = spaceText({ freeBytes, neededBytes });
  if (freeBytes > neededBytes) return { ...check, state: 'ok', message, freeBytes };
  const next = `Free up space there, or keep fewer backups ("policy") and run "${programCall()} prune --all".`;
  return { ...check, state: 'bad', message, next, freeBytes };
}
