import { ulid } from 'ulid';
import { encryptionAdvice } from '../../advice';
import type { DatabaseEntry } from '../../model/inventory';
import { selectorOfId } from '../../model/restoreChoices';
import { defined } from '../../util/defined';
import { coreErrors, type ErrorOccurrence, throwIfCancelled } from '../../errors';
import { readManifests } from '../../mountedFolders/knownFolders';
import {
  type BackupChoices,
  type BackupFile,
  type BackupScope,
  labelProblem,
  type MadeBackup,
  type Manifest,
} from '../../model/model';
import { prepareIndexUpdate, NO_INDEX_UPDATE } from '../../index/updateIndex';
import { isHostedMode } from '../../backups/hostedPolicy';
import type {
  BackupPlan,
  BackupSource,
  RunContext,
  SystemDefinition,
  BackupRequest,
  Standstill,
  ClusterDependencies,
} from '../../ports';
import { maskSharePasswords } from '../../util/redact';
import { VERSION } from '../../version';
import { halfRestoredText } from '../../backups/halfRestored';
import { hostedAction, hostedBackupsOf, listHosted } from '../backupStorage';
import { recordNewBackup } from '../platformRecord';
import { recordRun } from '../prune/runTimes';
import { lockAfterScheduled } from '../afterScheduled';
import { type ClusterCheckOptions, confirmNewCluster, guardClusterChange } from './clusterCheck';
import {
  assertPassphraseFollowsRule,
  assertPassphraseOpensNewest,
  assertPassphraseOpensRecovered,
} from './passphraseCheck';
import { cleanUpKilledBackup, finishInterrupted, withClusterLock } from '../interruptedRuns';
import { runWithLock, lockIfPossible } from '../optionalWrite';
import { earlierFacts } from './earlierFacts';
import { writePlain, writePreEncrypted } from './writeContent';
import { isCompared, nextInventory } from '../../protection/nextInventory';
import { backupsOf } from '../../backups/backup';
import { listedDatabases } from '../../model/manifest';
import { joinedNeeds } from '../../model/restoreNeeds';
import { listText } from '../../../text/figures';
import { machinesOf } from '../../backups/lines';

export interface BackupOptions
  extends BackupChoices, ClusterCheckOptions, Pick<BackupRequest, 'countedTables'> {
  standstill?: Standstill | undefined;
  /** Replaces the file ending of the cluster type. */
  ending?: string;
  /** See `recordNewBackup`. */
  listedBefore?: string[];
}

type RunOptions = BackupOptions &
  Pick<BackupRequest, 'checkCluster'> & { isRepeated?: boolean; created?: Date };

/** Ends an attempt that has read a store without the pause that it needs. */
class MissedPause extends Error {
  constructor(readonly databases: readonly DatabaseEntry[]) {
    super('The backup starts again, because it has found a database that needs a short pause.');
  }
}

/**
 * Backs up a cluster into its backup folder. The bytes stream once from the cluster through hashing, verification and
 * encryption to the disk, and become a backup only if all steps succeed. In a `hosted` mode, the platform makes and
 * stores the backup, and this waits for it to finish.
 *
 * @throws `core.badLabel`, `vault.locked`, `config.otherPassphrase`, the adapter's errors, `snapshot.*` if the data is
 *   damaged
 */
export async function backUp(
  deps: ClusterDependencies,
  options: BackupOptions,
  context: RunContext,
): Promise<MadeBackup> {
  const { backupFolder, name } = deps;
  const inBackupFolder = !isHostedMode(deps, toBackupRequest(deps, options).mode);
  // A full backup folder does not stop a backup on the platform.
  const lock = () =>
    inBackupFolder
      ? backupFolder.lock(name, 'backup')
      : lockIfPossible(backupFolder, name, 'backup', context.log);
  // Until the new cluster is confirmed, the agent retries its backup.
  const held = await (options.newCluster === true ? lockAfterScheduled(lock, context) : lock());
  return runWithLock(held, context, async (c) => {
    if (inBackupFolder) await cleanUpKilledBackup(deps, c);
    await finishInterrupted(deps, c);
    if (inBackupFolder && options.knownPassphrase === true) await assertPassphraseFollowsRule(deps);
    else if (inBackupFolder) await assertPassphraseOpensNewest(deps);
    if (inBackupFolder && (options.knownPassphrase !== true || options.isOnlyTyped === true))
      await assertPassphraseOpensRecovered(deps, c);
    return backUpLocked(deps, options, c);
  });
}

/** Like `backUp`, for a caller that already has the cluster's lock. */
export async function backUpLocked(
  deps: ClusterDependencies,
  options: BackupOptions,
  context: RunContext,
): Promise<MadeBackup> {
  const made = await makeBackup(deps, options, context);
  const backupId = made.hosted === undefined ? made.backup.manifest.id : made.hosted.id;
  const interval = options.origin?.kind === 'schedule' ? options.origin.schedule : undefined;
  const schedules = interval === undefined ? [] : [{ interval, count: 1 }];
  const folder = { backupFolder: deps.backupFolder, cluster: deps.name };
  await recordRun(folder, { backupId, schedules }, context);
  return made;
}

async function makeBackup(
  deps: ClusterDependencies,
  options: BackupOptions,
  context: RunContext,
): Promise<MadeBackup> {
  const request = toBackupRequest(deps, options);
  const { mode } = request;
  const purpose = options.origin?.kind === 'safety' ? ('safety' as const) : undefined;
  if (isHostedMode(deps, mode)) {
    const { restoring, listedBefore } = options;
    const at = context.clock.now().getTime();
    const origin = purpose ?? (options.origin?.kind === 'schedule' ? 'schedule' : 'manual');
    const wanted = { ...request, ...defined({ purpose, restoring }) };
    const made = await hostedBackupsOf(deps).create(deps.adapter.connections, wanted, context);
    return { hosted: await recordNewBackup(deps, made, { origin, at, listedBefore }, context) };
  }
  const earlier = await readManifests(deps, context);
  // Runs once: when the adapter asks for it, or else before the backup is stored.
  let checked: Promise<void> | undefined;
  const checkCluster: RunOptions['checkCluster'] = (isSame) =>
    (checked ??= guardClusterChange(deps, isSame, options, context));
  const attempt = (knownDatabases: BackupRequest['knownDatabases'], isRepeated: boolean) => {
    const known = defined({
      ...earlierFacts(deps, earlier, context.clock, knownDatabases),
      purpose,
      isScheduled: options.origin?.kind === 'schedule' || undefined,
      newestComplete: () => newestCompleteOf(deps),
      standstill: options.standstill,
      countedTables: options.countedTables,
    });
    const openSource = () => deps.adapter.backup?.({ ...request, checkCluster, ...known }, context);
    return streamToBackupFolder(
      deps,
      { ...options, mode, checkCluster, isRepeated },
      openSource,
      context,
    );
  };
  const making = attempt(undefined, false).catch((error: unknown) => {
    if (!(error instanceof MissedPause)) throw error;
    context.log.info(error.message);
    return attempt(error.databases, true);
  });
  const backup = await making.catch(async (error: unknown) => {
    await deps.repositories?.finish({ error }, context);
    throw error;
  });
  await deps.repositories?.finish({ made: backup.manifest }, context);
  return { backup };
}

/** Stores the stream of `openSource` in the backup folder. The caller has the cluster's lock. */
async function streamToBackupFolder(
  deps: ClusterDependencies,
  options: RunOptions,
  openSource: () => Promise<BackupSource> | undefined,
  context: RunContext,
): Promise<BackupFile> {
  throwIfCancelled(context.signal);
  const id = ulid(context.clock.now().getTime());
  const { created = context.clock.now() } = options;
  for (const { message, next } of (await deps.encryptor.warnings?.(deps.encryption)) ?? []) {
    context.log.warn(`${message} ${next}`);
  }
  context.progress({ phase: 'Asking the cluster' });
  // Not awaited: the backup folder and the encryption are prepared while the cluster makes its snapshot.
  const pendingSource = openSource();
  if (pendingSource === undefined)
    throw coreErrors.unexpected({ message: 'Nothing was selected for the backup.' });
  // The stream may fail before it is read. Its reader gets the error later.
  pendingSource.then((source) => source.stream.on('error', () => undefined)).catch(() => undefined);
  // A stalled stream would not notice the cancellation.
  const stop = () =>
    void pendingSource.then((source) => source.stream.destroy()).catch(() => undefined);
  context.signal.addEventListener('abort', stop, { once: true });
  try {
    return await writeAndCommit(deps, { ...options, id, created }, pendingSource, context);
  } finally {
    context.signal.removeEventListener('abort', stop);
    await pendingSource.then((source) => source.stream.destroy()).catch(() => undefined);
  }
}

async function writeAndCommit(
  deps: ClusterDependencies,
  options: RunOptions & { id: string; created: Date },
  pendingSource: Promise<BackupSource>,
  context: RunContext,
): Promise<BackupFile> {
  const { backupFolder, encryption, definition } = deps;
  const { capabilities, format } = definition;
  // Wait for the source only if the system may encrypt the backup itself.
  const isPreEncrypted =
    capabilities.mayEncryptItself === true && (await pendingSource).preEncrypted === true;
  // Stopped programs must not wait for the index. It gets such a backup when it is next used.
  const index = options.standstill?.places.length
    ? NO_INDEX_UPDATE
    : prepareIndexUpdate(deps, context.log);
  const kind = isPreEncrypted ? 'passphrase' : encryption.kind;
  const writer = await backupFolder.create({
    id: options.id,
    cluster: deps.name,
    created: options.created,
    label: options.label,
    ending: (options.ending ?? format?.ending ?? '') + (kind === 'none' ? '' : '.gpg'),
  });
  try {
    const { report, content, keyIds } = isPreEncrypted
      ? await writePreEncrypted(deps, await pendingSource, writer, index, context)
      : await writePlain(deps, pendingSource, writer, index, context);
    const source = await pendingSource;
    source.validate?.(report);
    if (source.isSameCluster !== undefined) {
      await options.checkCluster?.(source.isSameCluster);
      if (options.newCluster === true)
        await confirmNewCluster(deps, source.isSameCluster, source.notes, context);
    }
    const origin = options.origin ?? { kind: 'manual' };
    const chosen =
      options.scope?.only?.length || !source.only ? options.scope : { only: source.only };
    const scope = chosen && manifestScope(chosen, definition);
    const found = isCompared({ origin, scope }) && (await source.inventory?.(report));
    const databases = (found && found.databases) || [];
    if (!options.isRepeated && source.hasMissedPause?.(databases)) throw new MissedPause(databases);
    const { incomplete, halfRestored } = source;
    const inventory =
      found &&
      nextInventory(found, await earlierManifests(deps, options, context), {
        scope,
        incomplete,
        halfRestored,
        created: options.created.toISOString(),
        moves: await backupFolder.movedPlaces?.(deps.name),
      });
    context.progress({ phase: 'Saving the backup' });
    const finished = context.clock.now().toISOString();
    const lineage = await backupFolder.lineage?.(deps.name);
    const backup = await writer.commit({
      version: report.manifestVersion ?? 1,
      id: options.id,
      cluster: deps.name,
      ...defined({ machine: lineage?.machine }),
      system: { kind: definition.id, ...defined({ version: source.systemVersion }) },
      format: report.format,
      ...defined({ mode: options.mode }),
      ...(options.label && { label: options.label }),
      ...(source.origin !== undefined && { source: { ...source.origin } }),
      ...defined({ scope }),
      origin,
      created: options.created.toISOString(),
      finished,
      sha256: { content },
      encryption: { kind, ...(keyIds.length > 0 && { keyIds }) },
      snapshot: report.identity,
      counts: report.counts,
      ...listedDatabases(report.databases),
      ...defined({ incremental: report.incremental }),
      ...remarksOf(source, options),
      ...(source.gaps?.length && { gaps: source.gaps }),
      ...joinedNeeds(report, source),
      ...defined({ coverage: source.coverage }),
      ...(source.readLive?.length && { readLive: source.readLive }),
      ...(source.folders?.length && { folders: source.folders }),
      ...(inventory && { inventory }),
      verification: {
        at: finished,
        by: VERSION,
        result: 'ok',
        ...defined({ notUnderstood: report.notUnderstood }),
      },
    });
    await index.save(backup);
    return backup;
  } catch (error) {
    await writer.abort();
    throw error;
  }
}

async function newestCompleteOf({
  backupFolder,
  name,
}: ClusterDependencies): Promise<Manifest | undefined> {
  const manifests = (await backupFolder.list(name)).map(({ manifest }) => manifest);
  return manifests.find((manifest) => isCompared(manifest) && !manifest.incomplete);
}

/** Newest first. On a new machine, only the copies show what the cluster had. */
async function earlierManifests(
  { backupFolder, name, listCopies }: ClusterDependencies,
  { newCluster }: BackupOptions,
  { signal, log }: RunContext,
): Promise<Manifest[]> {
  const inFolder = (await backupFolder.list(name)).map(({ manifest }) => manifest);
  if (inFolder.some(isCompared)) return inFolder;
  const { files: own = [], expected = own, others = [] } = (await listCopies?.(signal)) ?? {};
  const compared = newCluster ? own : expected;
  if (compared.length > own.length) {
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

/**
 * Half-restored places also count as `incomplete`, so that no version takes the backup for a good one. A safety backup
 * is complete with them, because it is meant to have the files as they are.
 */
function remarksOf(
  source: BackupSource,
  { origin }: BackupOptions,
): Pick<Manifest, 'notes' | 'incomplete' | 'halfRestored'> {
  const missing = source.incomplete ?? [];
  const halfRestored = (source.halfRestored ?? []).filter((id) => !missing.includes(id));
  const incomplete = origin?.kind === 'safety' ? missing : [...missing, ...halfRestored];
  const notes = source.notes.map(maskSharePasswords);
  if (halfRestored.length > 0) notes.push(halfRestoredText(halfRestored));
  return {
    ...(notes.length > 0 && { notes }),
    ...(incomplete.length > 0 && { incomplete }),
    ...(halfRestored.length > 0 && { halfRestored }),
  };
}

/** Sets `whole` if the scope omits nothing, because a manifest does not list the default parts. */
function manifestScope(
  { secretFiles: _, writes: _writes, declined: _declined, files, ...scope }: BackupScope,
  { capabilities }: SystemDefinition,
): NonNullable<Manifest['scope']> {
  if (files !== undefined) return { ...scope, only: files.map(selectorOfId) };
  const { parts: chosen, only = [] } = scope;
  const defaultParts = (capabilities.parts ?? []).filter((one) => one.byDefault && !one.isExtra);
  const isComplete =
    only.length === 0 && defaultParts.every(({ id }) => chosen?.includes(id) !== false);
  return isComplete ? { ...scope, whole: true } : scope;
}

/**
 * Validates the choices for the cluster type, and returns the request for its adapter.
 *
 * @throws `core.badLabel`, `core.unsupported`
 */
export function toBackupRequest(deps: ClusterDependencies, choices: BackupOptions): BackupRequest {
  const { label, scope, on, answers } = choices;
  assertValidLabel(label, deps.definition);
  const { modes } = deps.definition.capabilities;
  const mode = choices.mode ?? modes[0]?.id;
  if (mode === undefined || !modes.some((m) => m.id === mode)) {
    const supported = modes.map((m) => m.id).join(', ');
    throw coreErrors.unsupported({
      message: `${deps.definition.title} has no backup mode "${mode ?? ''}".`,
      next: `Use one of: ${supported}.`,
    });
  }
  // The adapter itself has chosen the scope of a safety backup.
  if (choices.origin?.kind !== 'safety') assertValidScope(deps, scope);
  assertRequiredEncryption(deps, scope);
  const { encryption, repositories } = deps;
  return { mode, ...defined({ label, repositories }), scope, on, encryption, answers };
}

/** @throws `core.badLabel` */
export function assertValidLabel(label = '', system?: SystemDefinition): void {
  const problem = labelProblem(label, system);
  if (problem === undefined) return;
  throw coreErrors.badLabel({ message: `The label "${label}" can't be used: ${problem}` });
}

/** @throws `core.needsEncryption` if a chosen part requires encryption and the backups are not encrypted */
function assertRequiredEncryption(
  { name, definition, encryption }: ClusterDependencies,
  scope?: BackupScope,
): void {
  if (encryption.kind !== 'none') return;
  const { parts = [] } = definition.capabilities;
  const part = parts.find(({ id, encrypted }) => encrypted === true && scope?.parts?.includes(id));
  if (part === undefined) return;
  throw coreErrors.needsEncryption({
    message: `"${part.title}" is only backed up if the backups are encrypted, and those of "${name}" are not.`,
    next: encryptionAdvice(name),
  });
}

function assertValidScope(
  { definition }: ClusterDependencies,
  scope: BackupScope | undefined,
): void {
  const { parts, contents } = definition.capabilities;
  const wrongPart = scope?.parts?.find((id) => !parts?.some((part) => part.id === id));
  const wrongKind = scope?.only?.find(({ kind }) => !contents?.scopes.includes(kind))?.kind;
  if (wrongPart === undefined && wrongKind === undefined && scope?.parts?.length !== 0) return;
  const supported = wrongKind === undefined ? parts?.map((part) => part.id) : contents?.scopes;
  throw coreErrors.unsupported({
    message:
      wrongPart === undefined && wrongKind === undefined
        ? 'Nothing was selected for the backup.'
        : `You can't select the ${wrongKind === undefined ? 'part' : 'object type'} "${wrongKind ?? wrongPart ?? ''}" for a backup of ${definition.title}.`,
    next:
      supported === undefined
        ? 'Back up the whole cluster.'
        : `Choose from: ${supported.join(', ')}.`,
  });
}

/** Returns what a backup would do, so that the user can confirm anything that it stops. */
export async function planBackup(
  deps: ClusterDependencies,
  options: BackupChoices,
  context: RunContext,
): Promise<BackupPlan> {
  const earlier = earlierFacts(deps, await readManifests(deps, context), context.clock);
  const request = { ...toBackupRequest(deps, options), ...earlier };
  context.progress({ phase: 'Asking the cluster' });
  const { backupPlan } = deps.definition.capabilities;
  return (await backupPlan?.plan(deps.adapter.connections, request, context)) ?? { items: [] };
}

/** Returns the error text for a plan's blockers, or undefined if it has none. */
export function backupBlockerError(
  cluster: string,
  { items }: BackupPlan,
): Pick<ErrorOccurrence, 'message' | 'next'> | undefined {
  const blockers = items.filter(({ severity }) => severity === 'blocker');
  if (blockers.length === 0) return undefined;
  const titles = blockers.map(({ title, code }) => `${title} [${code}]`);
  const next = blockers[0]?.detail?.replace(/[.\s]*$/, '.');
  return {
    message: `Cluster "${cluster}" can't be backed up now: ${titles.join('; ')}.`,
    ...defined({ next }),
  };
}

/**
 * Downloads a backup from the platform into the backup folder, and verifies it like any other.
 *
 * @throws the platform's errors, `snapshot.*` if the data is damaged
 */
export async function downloadHosted(
  deps: ClusterDependencies,
  { id, ...options }: Pick<BackupOptions, 'label' | 'origin'> & { id: string },
  context: RunContext,
): Promise<BackupFile> {
  const download = hostedAction(deps, 'download');
  const { backups } = await listHosted(deps, context);
  // With the time of its download, an old state would count as the newest.
  const time = backups.find((backup) => backup.id === id)?.created;
  const dated = { ...options, ...(time && { created: new Date(time) }) };
  return withClusterLock(deps, 'backup', context, (c) =>
    streamToBackupFolder(
      deps,
      { ...dated, mode: hostedMode(deps) },
      () => download.open(deps.adapter.connections, id, c),
      c,
    ),
  );
}

/** Returns the first mode whose backups are stored on the platform. */
export function hostedMode({ definition }: ClusterDependencies): string | undefined {
  return definition.capabilities.modes.find(({ hosted }) => hosted === true)?.id;
}
