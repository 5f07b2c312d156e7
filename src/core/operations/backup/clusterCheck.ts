import { advise } from '../../advice';
import { backupsOf } from '../../backups/backup';
import {
  confirmCommand,
  namesCluster,
  otherClusterAdvice,
  otherClusterCopy,
  otherClusterText,
  recordOtherCluster,
} from '../../backups/otherCluster';
import { newestRestorable } from '../../backups/restorable';
import { coreErrors } from '../../errors';
import type { Manifest } from '../../model/model';
import type { BackupSource, RunContext, ClusterDependencies } from '../../ports';
import { assertPassphraseOpensCopy } from './passphraseCheck';

type IsSame = NonNullable<BackupSource['isSameCluster']>;
type Context = Pick<RunContext, 'signal' | 'clock'>;

export interface ClusterCheckOptions {
  /** The user has just entered the passphrase or confirmed that it is new, so it need not open an earlier backup. */
  knownPassphrase?: boolean | undefined;
  /** A known passphrase was only entered, and the prompt has not tried it on the copies. */
  isOnlyTyped?: boolean | undefined;
  /** The user has confirmed that this is another cluster than that of the previous backup. */
  newCluster?: boolean | undefined;
  /** Default: manual. */
  origin?: Manifest['origin'] | undefined;
}

/**
 * Refuses a backup of another cluster than the previous backup's, because it would displace that cluster's backups.
 *
 * @throws `core.otherCluster`, `config.otherPassphrase`, and the errors of an unreadable backup folder
 */
export async function guardClusterChange(
  deps: ClusterDependencies,
  isSame: IsSame,
  options: ClusterCheckOptions,
  context: Context,
): Promise<void> {
  // A restore into a new cluster needs its safety backup.
  if (options.origin?.kind === 'safety') return;
  const { backupFolder, name } = deps;
  const files = (await backupFolder.list(name)).filter(namesCluster);
  const previous = files.find(({ manifest }) => isSame(manifest.source ?? {}) !== undefined);
  const isChanged = previous
    ? !isSame(previous.manifest.source ?? {})
    : files.length === 0 && backupFolder.problems(name).length > 0;
  if (isChanged && options.newCluster !== true) {
    const restore = previous
      ? ` If the cluster has lost its data, restore backup ${previous.manifest.id}.`
      : '';
    throw coreErrors.otherCluster({
      message: previous
        ? `"${name}" now leads to another cluster than at its backup from ${previous.manifest.created}. Nothing was backed up.`
        : `The manifests of "${name}" can't be read, so it may now lead to another cluster. Nothing was backed up.`,
      next: advise`Check the connection in the configuration.${restore} If this is the right cluster, run ${confirmCommand(name)} once.`,
    });
  }
  if (files.length === 0) await guardFirstBackup(deps, isSame, options, context);
}

/**
 * A new backup folder has no previous backup, so the newest copy stands for it. Otherwise the empty replacement of a
 * lost cluster would get the newest backup.
 */
async function guardFirstBackup(
  deps: ClusterDependencies,
  isSame: IsSame,
  { origin, newCluster = false, knownPassphrase = false }: ClusterCheckOptions,
  { signal, clock }: Context,
): Promise<void> {
  const { backupFolder, name, listCopies } = deps;
  const isScheduled = origin?.kind === 'schedule';
  const isStrict = deps.definition.isSameCluster !== undefined;
  if (listCopies === undefined || !(isScheduled || isStrict)) return;
  // After "init --from", the schedules have already waited for the restore.
  if ((await backupFolder.records.takeover.read(name)) !== undefined) return;
  const { files: own, expected = own, unknown } = await listCopies(signal);
  const files = newCluster ? own : expected;
  if (!newCluster) {
    const other = otherClusterCopy(files, isSame, clock.now());
    if (isStrict && (other !== undefined || unknown.length === 0))
      await recordOtherCluster(backupFolder, name, other);
    if (other !== undefined) {
      throw coreErrors.otherCluster({
        message: `${otherClusterText(name, other)} Nothing was backed up.`,
        next: otherClusterAdvice(name, other),
      });
    }
    if (isScheduled && unknown[0] !== undefined && !files.some(namesCluster)) {
      throw coreErrors.otherCluster({
        message: `It is not known whether the copies of "${name}" are of another cluster, so its first backup was not made. ${unknown[0]}`,
        next: advise`Make the location readable. If this cluster needs no restore, you can instead run ${confirmCommand(name)} once.`,
      });
    }
  }
  if (isStrict && !knownPassphrase) await assertPassphraseOpensCopy(deps, files);
}

/** Records the user's confirmation for the copies, and pins the last backup of the previous cluster. */
export async function confirmNewCluster(
  { backupFolder, name, definition }: ClusterDependencies,
  isSame: IsSame,
  notes: string[],
  { clock }: Context,
): Promise<void> {
  if (definition.isSameCluster !== undefined)
    await backupFolder.records.otherCluster.write(name, { confirmed: clock.now().toISOString() });
  const files = (await backupFolder.list(name)).filter(namesCluster);
  const answers = files.map(({ manifest }) => isSame(manifest.source ?? {}));
  if (answers.find((answer) => answer !== undefined) !== false) return;
  const others = backupsOf(files.filter((_, at) => answers[at] === false));
  const last = newestRestorable(others, {}, clock.now()) ?? others[0];
  if (last === undefined) return;
  await backupFolder.update(last.id, (manifest) => ({ ...manifest, pin: true }));
  notes.push(`This is a new cluster. The last backup of the previous one, ${last.id}, was pinned.`);
}
