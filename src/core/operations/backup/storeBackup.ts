import { ulid } from 'ulid';
import type { DatabaseEntry } from '../../model/inventory';
import { coreErrors, throwIfCancelled } from '../../errors';
import type { BackupFile, Manifest } from '../../model/model';
import { prepareIndexUpdate, NO_INDEX_UPDATE } from '../../index/updateIndex';
import type {
  BackupRequest,
  BackupSource,
  ClusterDependencies,
  RunContext,
  SnapshotReport,
} from '../../ports';
import { confirmNewCluster } from './clusterCheck';
import { writePlain, writePreEncrypted } from './writeContent';
import { countedObjects } from '../../protection/lostObjects';
import { isCompared, nextInventory } from '../../protection/nextInventory';
import { backupsOf } from '../../backups/backup';
import { listText } from '../../../text/figures';
import { machinesOf } from '../../backups/lines';
import type { BackupOptions } from './backupRequest';
import { describeBackup, manifestScope } from './newManifest';

export interface StoreOptions extends BackupOptions, Pick<BackupRequest, 'checkCluster'> {
  /** Set for the attempt after a `MissedPause`, which is stored in any case. */
  isRepeated?: boolean;
  /** A restore of objects has stopped halfway. */
  isMixed?: boolean;
  /** The time of the backup's content. Default: now. */
  created?: Date;
}

/** Ends an attempt that has found a new database, and has read its files without the short pause that they need. */
export class MissedPause extends Error {
  constructor(readonly databases: readonly DatabaseEntry[]) {
    super('The backup starts again, because it has found a database that needs a short pause.');
  }
}

/** Stores the stream of `openSource` as a backup in the backup folder. The caller has the cluster's lock. */
export async function storeBackup(
  deps: ClusterDependencies,
  options: StoreOptions,
  openSource: () => Promise<BackupSource> | undefined,
  context: RunContext,
): Promise<BackupFile> {
  throwIfCancelled(context.signal);
  const id = ulid(context.clock.now().getTime());
  const { created = context.clock.now() } = options;
  const keyWarnings = (await deps.encryptor.warnings?.(deps.encryption)) ?? [];
  for (const { message, next } of keyWarnings) context.log.warn(`${message} ${next}`);

  context.progress({ phase: 'Asking the cluster' });
  // This is not awaited, so that the file and the encryption are prepared while the cluster makes its snapshot.
  const pendingSource = openSource();
  if (pendingSource === undefined)
    throw coreErrors.unexpected({ message: 'Nothing was selected for the backup.' });
  // The source or its stream may fail before it is read. Its reader gets that error later, so it is ignored here.
  const ignore = () => undefined;
  pendingSource.then(({ stream }) => stream.on('error', ignore)).catch(ignore);
  const closeSource = () => pendingSource.then(({ stream }) => stream.destroy()).catch(ignore);
  // Without this, a stream that sends nothing would not notice a cancellation.
  const onCancel = () => void closeSource();
  context.signal.addEventListener('abort', onCancel, { once: true });
  try {
    return await writeAndCommit(deps, { ...options, id, created }, pendingSource, context);
  } finally {
    context.signal.removeEventListener('abort', onCancel);
    await closeSource();
  }
}

/** Writes the file under a temporary name. It becomes a backup with `commit`, and is deleted if any step fails. */
async function writeAndCommit(
  deps: ClusterDependencies,
  options: StoreOptions & { id: string; created: Date },
  pendingSource: Promise<BackupSource>,
  context: RunContext,
): Promise<BackupFile> {
  const { backupFolder, definition } = deps;
  // The file's name depends on its encryption. Only a cluster type that may encrypt by itself has to be waited for.
  const isPreEncrypted =
    definition.capabilities.mayEncryptItself === true &&
    (await pendingSource).preEncrypted === true;
  const encryption = isPreEncrypted ? 'passphrase' : deps.encryption.kind;
  const ending = options.ending ?? definition.format?.ending ?? '';
  // Stopped programs must not wait for the search index, so their safety backup is indexed only by the next search.
  const stopsPrograms = (options.standstill?.places.length ?? 0) > 0;
  const index = stopsPrograms ? NO_INDEX_UPDATE : prepareIndexUpdate(deps, context.log);
  const writer = await backupFolder.create({
    id: options.id,
    cluster: deps.name,
    created: options.created,
    label: options.label,
    ending: encryption === 'none' ? ending : `${ending}.gpg`,
  });
  try {
    const written = isPreEncrypted
      ? await writePreEncrypted(deps, await pendingSource, writer, index, context)
      : await writePlain(deps, pendingSource, writer, index, context);
    const source = await pendingSource;
    source.validate?.(written.report);
    await checkSameCluster(deps, source, options, context);
    const scope = manifestScope(options.scope, source, definition);
    const inventory = await takeInventory(
      deps,
      source,
      written.report,
      { ...options, scope },
      context,
    );

    context.progress({ phase: 'Saving the backup' });
    const finished = context.clock.now().toISOString();
    const { machine } = await backupFolder.records.lineage.read(deps.name);
    const facts = { scope, inventory, encryption, finished, machine };
    const backup = await writer.commit(describeBackup(deps, source, written, options, facts));
    await index.save(backup);
    return backup;
  } catch (error) {
    await writer.abort();
    throw error;
  }
}

/** @throws `core.otherCluster` if another cluster has responded than at the last backup, unless the user has confirmed that */
async function checkSameCluster(
  deps: ClusterDependencies,
  { isSameCluster: compareCluster, notes }: BackupSource,
  { checkCluster, newCluster }: StoreOptions,
  context: RunContext,
): Promise<void> {
  if (compareCluster === undefined) return;
  await checkCluster?.(compareCluster);
  if (newCluster === true) await confirmNewCluster(deps, compareCluster, notes, context);
}

/**
 * Lists the data that the cluster has, and compares it with the earlier backups, so that the verdict can report a loss.
 * A safety backup, or a backup of selected objects, has no such list.
 *
 * @throws `MissedPause` if the list has a database that should have been paused. The caller then starts again
 */
async function takeInventory(
  deps: ClusterDependencies,
  source: BackupSource,
  report: SnapshotReport,
  options: Omit<StoreOptions, 'scope'> & { created: Date; scope: Manifest['scope'] },
  context: RunContext,
): Promise<Manifest['inventory']> {
  const { origin = { kind: 'manual' }, scope } = options;
  const { watchedObjects } = deps.definition.capabilities;
  const take = async () =>
    watchedObjects ? countedObjects(watchedObjects, report) : source.inventory?.(report);
  const found = isCompared({ origin, scope }) ? await take() : undefined;
  const databases = found?.databases ?? [];
  if (!options.isRepeated && source.hasMissedPause?.(databases)) throw new MissedPause(databases);
  if (found === undefined) return undefined;
  return nextInventory(found, await earlierManifests(deps, options, context), {
    scope,
    incomplete: source.incomplete,
    halfRestored: source.halfRestored,
    created: options.created.toISOString(),
    moves: await deps.backupFolder.records.movedPlaces.read(deps.name),
  });
}

/** Returns the manifests to compare with, newest first. On a new machine, only the copies show what the cluster had. */
async function earlierManifests(
  { backupFolder, name, listCopies }: ClusterDependencies,
  { newCluster }: Pick<BackupOptions, 'newCluster'>,
  { signal, log }: RunContext,
): Promise<Manifest[]> {
  const inFolder = (await backupFolder.list(name)).map(({ manifest }) => manifest);
  if (inFolder.some(isCompared)) return inFolder;
  const copies = await listCopies?.(signal);
  const { files: own = [], expected = own, others = [] } = copies ?? {};
  const compared = newCluster ? own : expected;
  const hasOtherMachinesCopies = compared.length > own.length;
  if (hasOtherMachinesCopies) {
    const machines = listText(machinesOf(compared).map((machine) => machine.name));
    log.warn(
      `The first backup of "${name}" is compared with the copies of ${machines}. Restore those only if this machine is a replacement.`,
    );
  } else if (others.length > 0) {
    log.warn(
      `The location also has ${listText(others)}, for a cluster named "${name}". This machine's backups are kept apart from those.`,
    );
  }
  return backupsOf(compared).map(({ files }) => files[0].manifest);
}
