import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { advise, cliOnly, commandPart } from '../../core/advice';
import type { ClusterConfig } from '../../core/config/parse';
import { compareContents } from '../../core/contents/compare';
import { readLiveContents } from '../../core/operations/liveContents';
import { ContentsReader } from '../../core/contents/contentsReader';
import { defined } from '../../core/util/defined';
import {
  coreErrors,
  fromErrorInfo,
  isClusterBackupError,
  throwIfCancelled,
  toErrorInfo,
} from '../../core/errors';
import type { HostedRef, Rehearsal, RestoreChoices } from '../../core/model';
import { planRestore } from '../../core/operations/restore/planRestore';
import { restore } from '../../core/operations/restore/restore';
import { openPlain } from '../../core/operations/storedSource';
import type { StoredSource } from '../../core/operations/storedSource';
import { writeIfPossible } from '../../core/operations/optionalWrite';
import type { PlannedChange } from '../../core/plan';
import type {
  Contents,
  DecryptionSecrets,
  ObjectWalker,
  RunContext,
  RehearsalHost,
  RehearsalResult,
  RehearsalSystem,
  SystemDefinition,
  ClusterDependencies,
} from '../../core/ports';
import { isActiveChange } from '../../core/restoreChoices';
import { VERSION } from '../../core/version';
import { systemById } from '../../systems/registry';
import { truncatedListText } from '../../text/figures';
import { rm } from '../../backupFolder/fs/retryingFs';
import {
  formatOfSource,
  loadEncryptor,
  withClusterDependencies,
} from '../cluster/createClusterDependencies';
import type { SourceRef } from '../cluster/createClusterDependencies';
import { createPlainBytesReader } from '../reading/decryptedBytes';
import { readToEnd } from '../reading/readToEnd';
import type { Runtime, ActivityParams } from './runtime';
import { createTempFileSet } from '../state/encryptedTempFile';
import { STDIN } from '../storage/stdinSource';
import { findBackupFiles } from '../reading/backupFiles';
import { readFiles } from '../reading/readSource';
import { selfContainedSource } from '../reading/selfContained';

/** Replaces the values of secrets, in base64. A rehearsal's engine never gets the real ones. */
const PLACEHOLDER_SECRET = Buffer.from('rehearsal').toString('base64');
/** Bytes that have no file to seek in. */
const STREAMED: SourceRef = { kind: 'file', path: STDIN };
/** For a format whose objects can be read only after a restore. */
const NO_OBJECTS: ObjectWalker = { push: () => undefined, finish: () => ({}) };

interface RehearseParams extends ActivityParams {
  source: SourceRef;
  decryption: DecryptionSecrets;
  /** The cluster's configuration, which may name a host for rehearsals. */
  cluster?: Pick<ClusterConfig, 'name' | 'system' | 'connection' | 'policy'> | undefined;
  scheduled?: boolean | undefined;
}

/** Operations that restore a backup into a temporary system, to prove that it can be restored. */
export function createRehearsalOperations({
  options,
  record,
  onCluster,
  asActivity,
  threaded,
}: Runtime) {
  async function restoreIntoTemporarySystem(
    stored: StoredSource,
    source: SourceRef,
    decryption: DecryptionSecrets,
    definition: SystemDefinition,
    on: RehearsalHost | undefined,
    context: RunContext,
  ): Promise<RehearsalResult> {
    const { clock, log, signal } = context;
    const start = await definition.loadRehearsal?.();
    const folder = await mkdtemp(join(tmpdir(), 'cluster-backup-rehearsal-'));
    const notes: string[] = [];
    const restored: Record<string, number> = {};
    const count = (kind: string) => (restored[kind] = (restored[kind] ?? 0) + 1);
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
      const system = await start?.(
        {
          folder,
          env: options.env,
          report,
          contents: backup,
          open,
          openTempFile,
          version: stored.backup?.manifest.system.version,
          on,
        },
        context,
      );
      if (system === undefined) throw cannotRehearseError(definition);
      try {
        log.info(`Rehearsing the restore of ${stored.name} into ${system.title}.`);
        if ('restoreAndCompare' in system) {
          const result = await system.restoreAndCompare();
          if (result.partial || Object.keys(result.restored).length > 0) return result;
          throw nothingRestoredError(stored, result.notes);
        }
        const cluster = {
          connected: system.connected,
          backupFolder: join(folder, 'backupFolder'),
          encryption: { kind: 'none' },
          decryption,
        } as const;
        // This machine's environment variables are left out, so that they can't redirect the connection.
        await withClusterDependencies(
          cluster,
          { ...options, env: system.env ?? {} },
          log,
          async (deps) => {
            const all = threaded({ ...deps, decryption });
            const plannedChanges = new Map<string, PlannedChange>();
            const done = new Set<string>();
            for (const choices of system.rounds ?? [{}]) {
              const { plan, payloads } = await planAcceptingAll(
                stored,
                all,
                system,
                choices,
                context,
              );
              const { changes } = plan;
              if (changes?.some(isActiveChange) !== false)
                await restore(stored, all, { plan, payloads }, context);
              if (notUnderstood !== undefined) {
                notes.push(`The restored objects were not compared. ${notUnderstood}`);
                return;
              }
              context.progress({ phase: 'Comparing the result with the backup' });
              const live = await readLiveContents(deps, openTempFile, context);
              const expectedIds = new Set(changes?.filter(existsAfterRestore).map(({ id }) => id));
              const differing =
                changes === undefined
                  ? await listDifferences(backup, live, system, signal)
                  : await listMissingOrChanged(live, backup, expectedIds, system, signal);
              if (differing.length > 0) throw dataDiffersError(differing);
              for (const id of expectedIds) done.add(id);
              for (const { kind } of changes?.filter(isActiveChange) ?? []) count(kind);
              if (changes === undefined) {
                for await (const { kind } of backup.walk()) {
                  if (!system.volatileKinds.includes(kind)) count(kind);
                }
              }
              for (const change of changes ?? []) plannedChanges.set(change.id, change);
            }
            const notRehearsed = [...plannedChanges.values()].filter(
              ({ id, kind, chosen, action }) =>
                !done.has(id) &&
                !system.volatileKinds.includes(kind) &&
                (!chosen || action === 'cannot'),
            );
            if (notRehearsed.length > 0) {
              const named = notRehearsed.map(({ id, reason }) =>
                reason ? `${id} (${reason})` : id,
              );
              notes.push(`Not rehearsed: ${truncatedListText(named)}.`);
            }
            if (Object.keys(restored).length === 0) throw nothingRestoredError(stored, notes);
          },
        );
      } finally {
        await system.stop();
      }
      return { notes, restored };
    } finally {
      close();
      await rm(folder, { recursive: true, force: true });
      log.debug(`The rehearsal ended at ${clock.now().toISOString()}.`);
    }
  }

  return {
    /**
     * Starts an empty system, restores the backup into it, compares the contents of both, and deletes the system. The
     * result is saved in the backup's manifest. The cluster is contacted at most to check that it is not the temporary
     * system.
     *
     * @throws `core.unsupported` if the system can't run on this machine, or the error that kept it from starting
     */
    async rehearse(params: RehearseParams, context: RunContext) {
      const { activityId, source, decryption, cluster: config, scheduled } = params;
      const files = source.kind === 'backup' ? await findBackupFiles(source, context) : undefined;
      const { backup, inFolder } = (await files?.any()) ?? {};
      const definition = backup && systemById(backup.manifest.system.kind);
      if (files === undefined || backup === undefined || definition === undefined) {
        throw coreErrors.unsupported({
          message: 'Only backups in a backup folder can be rehearsed.',
          next: advise`Choose a backup ${cliOnly('from "cluster-backup list"', 'in the Clusters view')}. To import a snapshot file, first copy it into its cluster's folder in the backup folder.`,
        });
      }
      if (definition.loadRehearsal === undefined) throw cannotRehearseError(definition);
      const runRehearsal = async (c: RunContext): Promise<Rehearsal> => {
        const elapsedSeconds = startStopwatch();
        const found = { at: c.clock.now().toISOString(), by: VERSION };
        try {
          const all = await readFiles(files, c, (stored) =>
            restoreIntoTemporarySystem(
              stored,
              source,
              decryption,
              definition,
              rehearsalHostOf(config),
              c,
            ),
          );
          const { notes, restored, partial } = all;
          const earlier = backup.manifest.drill;
          if (partial && earlier?.code === 'core.checkAfterRestore') {
            c.log.warn(
              'An earlier rehearsal failed at a step that this one left out, so its result is kept.',
            );
            return { ...earlier, ...found };
          }
          const message = notes.join(' ') || undefined;
          return {
            ...found,
            result: 'ok',
            seconds: elapsedSeconds(),
            restored,
            ...defined({ message, partial }),
          };
        } catch (error) {
          throwIfCancelled(c.signal);
          if (!isBackupFault(error)) throw error;
          const { code, message } = toErrorInfo(error);
          return { ...found, result: 'damaged', seconds: elapsedSeconds(), code, message };
        }
      };
      const { cluster, file: subject } = backup.manifest;
      return record(
        { kind: 'rehearse', id: activityId, cluster, subject, scheduled },
        context,
        async (c) => {
          const rehearsal = await runRehearsal(c);
          if (inFolder !== undefined) {
            const saving = files.backupFolder.update(inFolder.manifest.id, (manifest) => ({
              ...manifest,
              drill: rehearsal,
            }));
            await writeIfPossible(saving, 'The result could not be saved.', c.log);
          }
          return rehearsal;
        },
        () => backup.manifest.id,
        ({ result, message = '' }) =>
          result === 'ok' ? undefined : toErrorInfo(coreErrors.notRestorable({ message })),
      );
    },

    /**
     * Plans the `restore` of a backup on the platform into a new environment, which stays until it is removed. That may
     * cost money, so it is never scheduled.
     *
     * @param p.ref if absent, the platform's default backup for a rehearsal
     * @throws `core.unsupported` if the platform can only replace existing data
     */
    planHostedRehearsal: onCluster(async (deps, p: { ref?: HostedRef | undefined }, context) => {
      const rehearse = deps.definition.capabilities.hosted?.rehearse;
      const rehearsal = await rehearse?.prepare(deps.adapter.connections, p.ref, context);
      if (rehearsal === undefined) throw cannotRehearseError(deps.definition);
      const { ref, place: livePath, answers } = rehearsal;
      const choices = { answers };
      const plan = await planRestore(ref, deps, { choices, safetyBackup: false }, context);
      return { ...plan, rehearsedIn: livePath };
    }),

    /** Removes an environment that a rehearsal created. */
    removeRehearsal: asActivity(
      async (deps, { place: livePath }: { place: string }, c) => {
        const rehearse = deps.definition.capabilities.hosted?.rehearse;
        if (rehearse === undefined) throw cannotRehearseError(deps.definition);
        await rehearse.cleanUp(deps.adapter.connections, livePath, c);
      },
      ({ place: livePath }) => ({ kind: 'delete', subject: livePath }),
    ),
  };
}

/** Returns a function that gives the elapsed seconds, rounded to a tenth. */
function startStopwatch(): () => number {
  const begun = performance.now();
  return () => Math.round((performance.now() - begun) / 100) / 10;
}

/** Returns the configured host for rehearsals, with the cluster's connection but without its secrets. */
function rehearsalHostOf(config: RehearseParams['cluster']): RehearsalHost | undefined {
  const host = config?.policy?.drill?.host;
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
    next: advise`Rehearse a backup that has data. ${commandPart('open', 'ls')} shows what is in a backup.`,
  });
}

/** Whether an error is caused by the backup, and not by the temporary system. */
function isBackupFault(error: unknown): boolean {
  const codes =
    /^(snapshot|verify)\.|^openpgp\.damaged$|^restic\.(failed|damaged|noRepository)$|^core\.(notRestorable|checkAfterRestore|restoreIncomplete)$/;
  return isClusterBackupError(error) && codes.test(error.code);
}

/** Plans a restore with all warnings accepted, because the system is temporary. Secrets get a placeholder value. */
async function planAcceptingAll(
  stored: StoredSource,
  deps: ClusterDependencies,
  { bounds = [] }: RehearsalSystem,
  initialChoices: RestoreChoices,
  context: RunContext,
) {
  const payloads: Record<string, string> = {};
  const accept = new Set<string>();
  const first = { safetyBackup: false, choices: initialChoices };
  let plan = await planRestore(stored, deps, first, context);
  for (let rounds = 0; (plan.changes !== undefined || !plan.possible) && rounds < 3; rounds++) {
    const { changes = [], items } = plan;
    for (const { id, asks } of changes) {
      if (asks?.given === false || asks?.stored === true) payloads[id] = PLACEHOLDER_SECRET;
    }
    for (const { acceptable, code } of [...changes, ...items]) {
      if (acceptable === true && code !== undefined && !bounds.includes(code)) accept.add(code);
    }
    // Changes that are impossible here are left out, and listed in the result.
    const impossible = changes.filter(({ chosen, action }) => chosen && action === 'cannot');
    const choices = {
      ...initialChoices,
      accept: [...accept],
      except: [
        ...(initialChoices.except ?? []),
        ...(rounds < 2 ? [] : impossible.map(({ id }) => id)),
      ],
    };
    plan = await planRestore(
      stored,
      deps,
      { safetyBackup: false, choices, payloads, known: plan },
      context,
    );
  }
  // If the restore fails, this may be why.
  for (const { acceptable, title } of plan.changes === undefined ? plan.items : []) {
    if (acceptable === true) context.log.warn(`${title}. The rehearsal tries it anyway.`);
  }
  return { plan, payloads };
}

/** Whether the object is in the system after the plan has run. */
const existsAfterRestore = (change: PlannedChange): boolean =>
  isActiveChange(change) || (change.chosen && change.action === 'leave');

/** Returns the differences between a fully restored system and the backup. */
async function listDifferences(
  backup: Contents,
  live: Contents,
  { volatileKinds }: RehearsalSystem,
  signal: AbortSignal,
): Promise<string[]> {
  const { differences } = await compareContents(backup, live, { limit: Infinity }, signal);
  return differences
    .filter(({ kind }) => !volatileKinds.includes(kind))
    .map(({ change, path }) => `${path} (${change})`);
}

/**
 * Returns the restored objects that are missing or changed in the system. The system's own additional objects are
 * ignored.
 */
async function listMissingOrChanged(
  live: Contents,
  backup: Contents,
  restored: ReadonlySet<string>,
  { volatileKinds, mapPath: livePathOf = (path) => path }: RehearsalSystem,
  signal: AbortSignal,
): Promise<string[]> {
  const found: string[] = [];
  for await (const { path, kind, fingerprint } of backup.walk()) {
    throwIfCancelled(signal);
    if (volatileKinds.includes(kind) || !isWithinObjects(path, restored)) continue;
    const livePath = livePathOf(path);
    if (livePath === undefined) continue;
    const liveObject = live.find(livePath);
    if (liveObject?.fingerprint === fingerprint) continue;
    found.push(`${path} (${liveObject === undefined ? 'removed' : 'changed'})`);
  }
  return found;
}

/** Whether a path is one of these objects, or is inside one. */
function isWithinObjects(path: string, ids: ReadonlySet<string>): boolean {
  for (let end = path.indexOf('/'); end >= 0; end = path.indexOf('/', end + 1)) {
    if (ids.has(path.slice(0, end))) return true;
  }
  return ids.has(path);
}

function dataDiffersError(paths: readonly string[]) {
  return coreErrors.checkAfterRestore({
    message: `The restored data differs from the backup: ${truncatedListText(paths)}.`,
  });
}

function cannotRehearseError({ title, noRehearsalAdvice }: SystemDefinition) {
  return coreErrors.unsupported({
    message: `Restores of ${title} can't be rehearsed here: no temporary system can be started.`,
    next: `Verify the backup. ${noRehearsalAdvice ?? 'From time to time, restore it into your own test system.'}`,
  });
}
