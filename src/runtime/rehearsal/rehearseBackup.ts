import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rm } from '../../host/fs/retryingFs';
import { advise, commandPart } from '../../core/advice';
import { missingObjectsOf } from '../../core/backups/halfRestored';
import { undecidedFoldersOf } from '../../core/mountedFolders/undecided';
import { ContentsReader } from '../../core/contents/contentsReader';
import {
  coreErrors,
  fromErrorInfo,
  isClusterBackupError,
  throwIfCancelled,
} from '../../core/errors';
import { openPlain, type StoredSource } from '../../core/operations/storedSource';
import type {
  ClusterDependencies,
  ConnectedCluster,
  DatabaseRehearsal,
  DecryptionSecrets,
  ObjectWalker,
  RehearsalHost,
  RehearsalResult,
  RunContext,
  SnapshotReport,
  SystemDefinition,
} from '../../core/ports';
import { loadEncryptor, withClusterDependencies } from '../cluster/createClusterDependencies';
import type { SourceRef } from '../storage/sourceRef';
import { formatOfSource } from '../cluster/sourceFormat';
import type { OperationsOptions } from '../messages/workerMessages';
import { createPlainBytesReader } from '../reading/decryptedBytes';
import { readToEnd } from '../reading/readToEnd';
import { selfContainedSource } from '../reading/selfContained';
import { createTempFileSet } from '../../host/state/encryptedTempFile';
import { STDIN } from '../storage/stdinSource';
import { databaseSourceOf, type RehearsedCluster } from './databaseSource';
import { restoreAndCompare } from './restoreAndCompare';
import { truncatedListText } from '../../text/figures';
import { inventoryReasons } from '../../core/protection/protection';
import { databaseErrors } from '../../databases/errors';
import { joinedNeeds, untestedNeedsNotes } from '../../core/model/restoreNeeds';
import { featuresOf } from '../../core/model/formatVersions';

/** Bytes that have no file to seek in. */
const STREAMED: SourceRef = { kind: 'file', path: STDIN };
/** For a format whose objects can be read only after a restore. */
const NO_OBJECTS: ObjectWalker = { push: () => undefined, finish: () => ({}) };

interface RehearsalRequest {
  source: SourceRef;
  decryption: DecryptionSecrets;
  cluster: RehearsedCluster | undefined;
  connected?: ConnectedCluster | undefined;
  definition: SystemDefinition;
  options: OperationsOptions;
  threaded: (deps: ClusterDependencies) => ClusterDependencies;
}

interface Rehearsed extends RehearsalResult {
  databases: DatabaseRehearsal['databases'];
  /** The codes of the failures that this rehearsal could not have found, because it has left out their steps. */
  untested: string[];
}

const ABSENCES = ['notReached', 'folderSkipped', 'noSecretValue'];
const SYSTEM_FAULT = 'core.checkAfterRestore';
const PLACE_FAULT = 'core.notRestorable';
const DATABASE_FAULT = 'database.notRestorable';

/** Whether an error is caused by the backup, and not by the temporary system. */
export function isBackupFault(error: unknown): boolean {
  const codes =
    /^(snapshot|verify)\.|^openpgp\.damaged$|^restic\.(failed|damaged|noRepository)$|^(core|database)\.notRestorable$|^core\.(checkAfterRestore|restoreIncomplete)$/;
  return isClusterBackupError(error) && codes.test(error.code);
}

/** Restores a backup into a temporary system, and then starts its databases. */
export async function rehearseBackup(
  stored: StoredSource,
  request: RehearsalRequest,
  context: RunContext,
): Promise<Rehearsed> {
  const { report, isSkipped, testedNeeds, ...system } = await restoreIntoSystem(
    stored,
    request,
    context,
  );
  const started = await startDatabases(stored, report, request, context);
  assertNoneCrashed(stored);
  const databases = [...(system.databases ?? []), ...started.databases];
  const notes = [
    ...lackNotes(stored),
    ...system.notes,
    ...started.notes,
    ...unstartedNotes(stored),
    ...untestedNeedsNotes(joinedNeeds(report, stored.backup?.manifest), testedNeeds),
  ];
  const restored = { ...system.restored, ...started.restored };
  const isProved = system.partial ?? report.notUnderstood !== undefined;
  if (!isProved && Object.keys(restored).length + databases.length === 0)
    throw nothingRestoredError(stored, notes);
  const untested = [
    ...(isSkipped || system.partial ? [SYSTEM_FAULT] : []),
    ...(isSkipped && system.partial ? [PLACE_FAULT] : []),
    ...(databases.length === 0 ? [DATABASE_FAULT] : []),
  ];
  return { ...system, notes, restored, databases, untested };
}

/** Such a backup has only the files on which the server has failed. */
function assertNoneCrashed({ backup }: StoredSource): void {
  const reasons = inventoryReasons(backup?.manifest ?? {}, backup?.manifest.cluster ?? '');
  const crashed = reasons.find(({ code }) => code === 'databaseCrashed');
  if (crashed)
    throw databaseErrors.notRestorable({ message: `${crashed.text} Start or restore them first.` });
}

/** A rehearsal compares only what the backup has, so it passes without these. */
function lackNotes({ backup }: StoredSource): string[] {
  if (backup === undefined) return [];
  const { manifest } = backup;
  const lacks = (manifest.inventory?.lacking ?? []).filter(({ cause }) => ABSENCES.includes(cause));
  const names = [
    ...(missingObjectsOf(manifest) ?? []),
    ...undecidedFoldersOf(manifest).map(({ path }) => path),
    ...lacks.map(({ id, cause }) => (cause === 'noSecretValue' ? `the value of ${id}` : id)),
  ];
  if (names.length === 0) return [];
  return [`Not in the backup, and so not rehearsed: ${truncatedListText(names)}.`];
}

function unstartedNotes({ backup }: StoredSource): string[] {
  const names = (backup?.manifest.inventory?.databases ?? [])
    .filter(({ state, isFound }) => isFound !== true && state !== 'dumped')
    .map(({ title, id, path }) => `${title} in ${id}${path === undefined ? '' : `/${path}`}`);
  if (names.length === 0) return [];
  return [`These databases were not started: ${truncatedListText([...new Set(names)])}.`];
}

/** A server whose dump has failed or is turned off is only in the inventory. */
function hasServers({ backup }: StoredSource, report: SnapshotReport): boolean {
  const { databases = [] } = backup?.manifest.inventory ?? {};
  return report.databases !== undefined || databases.some(({ isFound }) => isFound);
}

/** @param read the report of the backup as one file */
async function startDatabases(
  stored: StoredSource,
  read: SnapshotReport,
  { definition, cluster, decryption, options }: RehearsalRequest,
  context: RunContext,
): Promise<DatabaseRehearsal> {
  const databases = await definition.loadDatabases?.();
  if (databases === undefined || cluster === undefined) {
    const note = 'Its databases were not started, because its cluster is not in the configuration.';
    return { databases: [], notes: hasServers(stored, read) ? [note] : [] };
  }
  const source = await databaseSourceOf(stored, read, { decryption, cluster }, options, context);
  return databases.rehearse(source, context);
}

async function restoreIntoSystem(
  stored: StoredSource,
  { source, decryption, cluster, connected, definition, options, threaded }: RehearsalRequest,
  context: RunContext,
): Promise<RehearsalResult & { report: SnapshotReport; isSkipped?: true }> {
  const { clock, log } = context;
  const start = await definition.loadRehearsal?.();
  if (start === undefined) throw cannotRehearseError(definition);
  const folder = await mkdtemp(join(tmpdir(), 'cluster-backup-rehearsal-'));
  const { openTempFile, close } = createTempFileSet(join(options.state, 'scratch'));
  try {
    context.progress({ phase: 'Reading the backup' });
    // The listing of a repository has no checksums to compare the restored files with.
    const whole = await selfContainedSource(stored, { decryption, compresses: false }, context);
    const reader = new ContentsReader(
      { walker: () => NO_OBJECTS, ...(await formatOfSource(stored)) },
      openTempFile(),
      createPlainBytesReader(
        whole ?? stored,
        whole ? STREAMED : source,
        decryption,
        openTempFile,
        context,
      ),
    );
    const reading = whole ? { ...context, progress: () => undefined } : context;
    const { error } = await readToEnd(whole ?? stored, decryption, reader, reading);
    if (error !== undefined) throw fromErrorInfo(error);
    const report = await reader.partial();
    const { savedPart } = featuresOf(report.manifestVersion);
    if (savedPart !== undefined) {
      throw coreErrors.unsupported({
        message: `${stored.name} has only the ${savedPart} that a restore has changed, so it can't be rehearsed.`,
        next: 'Rehearse a backup of the cluster.',
      });
    }
    const { notUnderstood } = report;
    const backup = notUnderstood === undefined ? await reader.contents() : reader.readablePart();
    context.progress({ phase: 'Starting a temporary system' });
    const open = async () =>
      (
        await openPlain(
          whole ?? stored,
          await loadEncryptor(),
          decryption,
          { ...context, progress: () => undefined },
          'Reading',
        )
      ).stream;
    const version = stored.backup?.manifest.system.version;
    const on = rehearsalHostOf(cluster);
    let system;
    try {
      const { env } = options;
      const needs = { folder, env, report, contents: backup, open, openTempFile, version, on };
      system = await start({ ...needs, connected }, context);
    } catch (error) {
      throwIfCancelled(context.signal);
      if (cluster === undefined || !isClusterBackupError(error) || isBackupFault(error))
        throw error;
      // A host that is refused is the wrong one for volumes and databases, too.
      if (on !== undefined && error.category === 'refused') throw error;
      // Such a rehearsal loads its databases on the platform, so nothing else is left to try.
      if (definition.rehearsalCost !== undefined) throw error;
      const reason = `${error.message} ${error.next}`;
      const rehearsePlaces = await definition.loadPlaceRehearsal?.();
      if (rehearsePlaces !== undefined) {
        log.debug(reason);
        const from = await databaseSourceOf(
          stored,
          report,
          { decryption, cluster },
          options,
          context,
        );
        return {
          report: from.report,
          isSkipped: true,
          ...(await rehearsePlaces(from, reason, context)),
        };
      }
      // Data that is still in repositories was not meant for the temporary system.
      if (!hasServers(stored, report) && report.incremental === undefined) throw error;
      const what = report.incremental ? 'volumes and databases' : 'databases';
      const notes = [`Only the ${what} were rehearsed. ${reason}`];
      return { report, isSkipped: true, notes, restored: {} };
    }
    try {
      log.info(`Rehearsing the restore of ${stored.name} into ${system.title}.`);
      if ('restoreAndCompare' in system) return { report, ...(await system.restoreAndCompare()) };
      const temporary = {
        connected: system.connected,
        backupFolder: join(folder, 'backupFolder'),
        encryption: { kind: 'none' },
        decryption,
      } as const;
      const trial = { stored, backup, notUnderstood, system, openTempFile };
      // This machine's environment variables are left out, so that they can't redirect the connection.
      const isolated = { ...options, env: system.env ?? {} };
      const result = await withClusterDependencies(temporary, isolated, log, (deps) =>
        restoreAndCompare(
          { ...trial, deps, restoreDeps: threaded({ ...deps, decryption }) },
          context,
        ),
      );
      return { report, ...result };
    } finally {
      await system.stop();
    }
  } finally {
    close();
    await rm(folder, { recursive: true, force: true });
    log.debug(`The temporary system ended at ${clock.now().toISOString()}.`);
  }
}

/** Returns the configured host for rehearsals, with the cluster's connection but without its secrets. */
function rehearsalHostOf(config: RehearsedCluster | undefined): RehearsalHost | undefined {
  const host = config?.policy?.rehearse?.host;
  if (config === undefined || host === undefined) return undefined;
  const { name, system, connection } = config;
  return { host, cluster: { name, system, connection, secrets: {} } };
}

/** An empty backup proves nothing about a restore, and is not damaged either. */
function nothingRestoredError({ name }: StoredSource, notes: readonly string[]) {
  return coreErrors.unsupported({
    message: [`Nothing was rehearsed: ${name} has no data for a temporary system.`, ...notes].join(
      ' ',
    ),
    next: advise`Rehearse a backup that has data. ${commandPart('browse')} shows what is in a backup.`,
  });
}

export function cannotRehearseError({ title, noRehearsalAdvice }: SystemDefinition) {
  return coreErrors.unsupported({
    message: `Restores of ${title} can't be rehearsed here: no temporary system can be started.`,
    next: `Verify the backup. ${noRehearsalAdvice ?? 'From time to time, restore it into your own test system.'}`,
  });
}
