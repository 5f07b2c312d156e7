import { createHash } from 'node:crypto';
import type { Readable } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import { defined } from '../../util/defined';
import { runBothOrCancel } from '../../util/concurrent';
import { coreErrors, toErrorInfo } from '../../errors';
import { TABLES_FORMAT } from '../../model/dumpId';
import type { HostedRef, Inventory, RestoreChoices } from '../../model/model';
import type {
  AnyRestorePlan,
  HostedRestorePlan,
  RestoreComparison,
  RestorePlan,
  RestorePlanItem,
  FileListings,
} from '../../model/plan';
import { NO_SAFETY_BACKUP_CODE, warning, blocker, info, unlistedCode } from '../../model/planLines';
import {
  type ClusterDependencies,
  isItemised,
  type ItemisedPlan,
  restoresFromBackupFolder,
  type RunContext,
  type SnapshotReport,
  type SystemDefinition,
  type WholeRestorePlan,
} from '../../ports';
import { isPossible } from '../planGuards';
import { dataLines } from '../replace/dataLines';
import { planOnPlatform } from './hostedRestore';
import { openPlain, type StoredSource } from '../storedSource';
import { isOtherFileCode } from '../../backups/otherFiles';
import { isUnwritable } from '../optionalWrite';
import { DATA_DAMAGE, isDataDamage } from '../../incremental/dataDamage';
import {
  countReplacedRows,
  replacedDatabases,
  withNewDatabases,
  withSavedPaths,
  withoutFalseConflicts,
} from './plannedDatabases';
import { safetyEncryptionWarnings, withSafetyEncryption } from './safetyEncryption';
import { lossLines, wholeServerLines } from './lossLines';
import { joinedNeeds, needLines } from '../../model/restoreNeeds';
import { liveEntryDifferences } from './entryDifferences';
import { summarize } from './replaced';
import { followerLines } from './followers';
import { lackLines } from './lackLines';
import { newerRowLines } from './tablesInstead';
import { verifyAndList } from './verifyAndList';
import { withRestoringAdapter } from './restoringAdapter';
import { ifStillVerified, readsForNextPlan } from './proofs';
import { otherMachineLines } from './otherMachineLines';

export interface PlanOptions {
  safetyBackup: boolean;
  /** The objects to restore, and the answers to the plan's questions. */
  choices?: RestoreChoices | undefined;
  payloads?: Readonly<Record<string, string>> | undefined;
  /** An earlier plan for the same source and cluster. What it has proved is not read again: see `proofs.ts`. */
  known?: RestorePlan | undefined;
}

/** The part of a plan that comes from reading the source. */
type SourceReport = Pick<RestorePlan, 'content' | 'fingerprint'> & {
  damage?: RestorePlanItem;
  listings?: FileListings | undefined;
  sourceVersion?: string | undefined;
};

/** @param consequence a sentence about what happens to the cluster that is changed */
export function otherClusterWarning(cluster: string, consequence: string): RestorePlanItem {
  const title = `This is a backup of another cluster, "${cluster}"`;
  return warning('core.otherCluster', title, consequence);
}

/** The type of the plan depends on its source. */
type PlanOf<Source> = Source extends StoredSource ? RestorePlan : HostedRestorePlan;

/** Works out what a restore of stored bytes, or of a backup on the platform, would do. Changes nothing. */
export async function planRestore<Source extends StoredSource | HostedRef>(
  source: Source,
  deps: ClusterDependencies,
  options: PlanOptions,
  context: RunContext,
): Promise<PlanOf<Source>> {
  const { choices = {}, safetyBackup } = options;
  if (choices.patch && deps.definition.capabilities.patches !== true) {
    throw coreErrors.unsupported({
      message: `A restore of ${deps.definition.title} can't apply patches.`,
      next: 'Remove --patch.',
    });
  }
  const from: StoredSource | HostedRef = source;
  const found =
    'open' in from
      ? await readAndCompare(from, deps, options, context)
      : (await planOnPlatform(deps, { ref: from, choices, safetyBackup }, context)).found;
  const plan: AnyRestorePlan = {
    cluster: deps.name,
    system: deps.definition.id,
    ...found,
    possible: isPossible(found),
    safetyBackup:
      safetyBackup && found.noSafetyBackup === undefined && !('needsNoSafetyBackup' in found),
  };
  return plan as PlanOf<Source>;
}

/**
 * Reads the whole backup and the cluster's inventory, and collects the lines of the plan. A damaged backup or an
 * incompatible cluster is a blocker.
 */
async function readAndCompare(
  source: StoredSource,
  deps: ClusterDependencies,
  given: PlanOptions,
  context: RunContext,
): Promise<Omit<RestorePlan, 'cluster' | 'system' | 'possible' | 'safetyBackup'>> {
  const { adapter } = deps;
  if (!restoresFromBackupFolder(adapter)) throw notRestorableFromBackupFolderError(deps);
  const options = { ...given, known: await ifStillVerified(given.known, source) };
  context.progress({ phase: 'Reading the contents of the cluster' });
  const [current, report] = await runBothOrCancel(
    context,
    (c) => adapter.inventory(c),
    async (c): Promise<SourceReport> =>
      options.known ?? readSource(source, deps, options.choices ?? {}, c),
  );
  const { content, fingerprint, damage } = report;
  const manifest = source.backup?.manifest;
  const items =
    damage === undefined ? [...dataDamageLines(source), ...failedRehearsalLines(source)] : [damage];
  if (manifest !== undefined && manifest.cluster !== deps.name) {
    items.push(
      otherClusterWarning(
        manifest.cluster,
        isItemised(adapter, options.choices)
          ? `Objects from "${manifest.cluster}" will be restored into "${deps.name}".`
          : `Everything in "${deps.name}" will be replaced with the contents of "${manifest.cluster}".`,
      ),
    );
  }
  const cluster =
    options.safetyBackup && damage === undefined ? await withSafetyEncryption(deps, source) : deps;
  if (options.safetyBackup) items.push(...(await safetyEncryptionWarnings(cluster, manifest)));
  const selection = { content, items, ...defined({ choices: options.choices }) };
  const restoring = damage
    ? cluster
    : await withRestoringAdapter(cluster, source, selection, context);
  if (!damage && restoring === cluster) assertNotForTables(options.choices);
  const { stoppedWay, ...first } = await planBySystem(source, restoring, report, options, context);
  const systemPlan = stoppedWay
    ? await planBySystem(source, cluster, report, options, context)
    : first;
  if (stoppedWay) items.push(stoppedWay);
  items.push(...(await otherMachineLines(deps, source, systemPlan.changes)));
  items.push(...(await lossLines(deps, manifest)), ...systemPlan.items);
  items.push(...newerRowLines({ ...systemPlan, content }, manifest ?? source.manifest));
  if (damage === undefined && systemPlan.changes === undefined)
    items.push(...needLines(joinedNeeds(content, manifest ?? source.manifest), systemPlan.items));
  const selected = defined({ changes: systemPlan.changes, choices: options.choices });
  const recorded = manifest ?? source.manifest ?? content.leftOut ?? {};
  items.push(...lackLines(recorded, { cluster: deps.name, items, ...selected }));
  const { needsNoSafetyBackup } = systemPlan;
  const wantsSafety =
    options.safetyBackup && !needsNoSafetyBackup && systemPlan.noSafetyBackup === undefined;
  const backupFolderWarning = wantsSafety ? await unwritableBackupFolderWarning(deps) : undefined;
  if (backupFolderWarning !== undefined) items.push(backupFolderWarning);
  const noSafetyBackup = systemPlan.noSafetyBackup ?? backupFolderWarning?.detail;
  if (cluster !== deps && wantsSafety && noSafetyBackup === undefined) {
    const detail =
      'It opens with the same passphrase or private key as the backup that is restored.';
    items.push(info('core.safetyEncrypted', 'The safety backup is encrypted too', detail));
  }
  const shouldCompare = !systemPlan.changes && !options.known?.differences && isPossible({ items });
  const differences = shouldCompare && (await liveEntryDifferences(source, deps, context));
  if (differences) {
    const changed = differences.flatMap(({ change, path }) => (change === 'changed' ? path : []));
    items.push(...((await deps.definition.capabilities.changeLines?.(changed)) ?? []));
  }
  // Lists show when a backup was started. Only a file that was imported or downloaded has older content.
  const [time] = [content.identity.time, manifest?.created]
    .filter((one) => one !== undefined)
    .sort((a, b) => Date.parse(a) - Date.parse(b));
  const now = context.clock.now().getTime();
  return {
    ...defined({ backupId: manifest?.id }),
    source: source.name,
    ...(time !== undefined && {
      contentTime: time,
      age: Math.max(0, (now - Date.parse(time)) / 1000),
    }),
    content,
    current,
    comparison:
      systemPlan.changes === undefined &&
      content.notUnderstood === undefined &&
      damage === undefined
        ? compareCounts(content, current, deps.definition)
        : [],
    ...(differences && summarize(differences)),
    items: items.toSorted((a, b) => Number(b.prominent ?? false) - Number(a.prominent ?? false)),
    ...defined({
      changes: systemPlan.changes,
      conflictPolicies: systemPlan.conflictPolicies,
      choices: systemPlan.choices ?? options.choices ?? (systemPlan.changes && {}),
    }),
    ...defined({
      clusterId: systemPlan.clusterId,
      safetyScope: systemPlan.safety,
      databases: systemPlan.databases,
      countedRows: systemPlan.countedRows,
      cachedReads: systemPlan.cachedReads,
      listings: systemPlan.listings ?? report.listings,
      sourceVersion: report.sourceVersion,
      noSafetyBackup,
      needsNoSafetyBackup,
    }),
    ...defined({ asksForSecret: systemPlan.asksForSecret }),
    fingerprint,
  };
}

/** A cluster type's own adapter would ignore these choices, and replace what the user wants to keep. */
function assertNotForTables({ conflict, conflicts = {}, answers = {} }: RestoreChoices = {}): void {
  const addsRows = [conflict, ...Object.values(conflicts)].includes('add');
  if (!addsRows && !('into' in answers) && !('intoDatabase' in answers)) return;
  throw coreErrors.unsupported({
    message: addsRows
      ? 'Missing rows can only be added to a table.'
      : 'Only a table or a database can go into another server or database.',
    next: 'Select it by the path that "ls BACKUP dump/" shows.',
  });
}

/** Returns a warning if the backup folder can't store a safety backup. This does not block the restore. */
export async function unwritableBackupFolderWarning({
  backupFolder,
}: ClusterDependencies): Promise<RestorePlanItem | undefined> {
  try {
    await backupFolder.assertWritable();
    return undefined;
  } catch (error) {
    if (!isUnwritable(error)) throw error;
    return warning(
      NO_SAFETY_BACKUP_CODE,
      "The safety backup can't be made",
      toErrorInfo(error).message,
    );
  }
}

async function readSource(
  source: StoredSource,
  deps: ClusterDependencies,
  choices: RestoreChoices,
  context: RunContext,
): Promise<SourceReport> {
  // This comes first, so that a write during the verification is noticed too.
  const sourceVersion = await source.version?.();
  const verified = await verifyAndList(source, deps, choices, context);
  const content = verified.report;
  const fingerprint = planFingerprint(verified.storedSha256, content, deps);
  const {
    format,
    capabilities: { otherFormats },
  } = deps.definition;
  if (
    otherFormats &&
    ![format?.id, TABLES_FORMAT, ...otherFormats].includes(content.format) &&
    !verified.error
  ) {
    const damage = blocker(
      'snapshot.otherProduct',
      'This is a backup of another cluster type',
      `Select a backup of ${deps.definition.title}.`,
    );
    return { content, fingerprint, damage };
  }
  if (verified.error === undefined)
    return { content, fingerprint, sourceVersion, listings: verified.listings };
  const { code, message, next } = verified.error;
  const title = isOtherFileCode(code) ? 'The file is not a backup' : 'The backup is damaged';
  return {
    content,
    fingerprint,
    damage: blocker(unlistedCode(code), title, `${message} ${next}`),
  };
}

/** No blocker, because the volumes and files that the damage does not affect can still be restored. */
function dataDamageLines({ backup, manifest = backup?.manifest }: StoredSource): RestorePlanItem[] {
  if (!isDataDamage(manifest?.verification)) return [];
  const detail = `${manifest?.verification?.message ?? ''} The restore may fail halfway. Use another backup if you can.`;
  return [warning(unlistedCode(DATA_DAMAGE), 'Data of this backup is damaged', detail)];
}

/** No blocker, because the cause may be a mistyped key, or affect only a part of the backup. */
function failedRehearsalLines({ inFolder, backup, manifest }: StoredSource): RestorePlanItem[] {
  const rehearsal = ((inFolder ?? backup)?.manifest ?? manifest)?.drill;
  if (rehearsal === undefined || rehearsal.result === 'ok') return [];
  const detail = `${rehearsal.message ?? ''} Rehearse the backup again first, or use another backup.`;
  return [
    warning('core.rehearsalFailed', 'The last rehearsal of this backup failed', detail.trim()),
  ];
}

async function planBySystem(
  source: StoredSource,
  deps: ClusterDependencies,
  { content, damage, listings }: SourceReport,
  { choices, payloads, known, safetyBackup }: PlanOptions,
  context: RunContext,
): Promise<
  Partial<ItemisedPlan> & WholeRestorePlan & Pick<RestorePlan, 'databases' | 'countedRows'>
> {
  const { adapter } = deps;
  if (!restoresFromBackupFolder(adapter)) throw notRestorableFromBackupFolderError(deps);
  const request = { content, choices: choices ?? {}, payloads: payloads ?? {} };
  const manifest = source.backup?.manifest ?? source.manifest;
  if (!isItemised(adapter, choices)) {
    const whole = await adapter.planRestore({ ...request, manifest }, context);
    if (!damage) return whole;
    // The other lines describe a restore that can't happen, from contents that were not fully read.
    return { ...whole, items: whole.items.filter(({ severity }) => severity === 'blocker') };
  }
  // The contents of a damaged backup can't be trusted, so they are not read.
  if (damage) return { items: [], changes: [] };
  const open = () => openHead(source, deps, context);
  const safety = safetyBackup && { safetyBackup: { encryption: deps.encryption } };
  const { cachedReads, countedRows: earlierRows } = readsForNextPlan(known, context);
  const data = content.incremental && (await source.openData?.(deps));
  const plan = await adapter.planChanges(
    { ...request, ...safety, open, data, cachedReads, listings },
    context,
  );
  const lines = await dataLines(deps, plan, request);
  const planned = { content, changes: plan.changes, choices: plan.choices };
  // An answer may lead to other servers.
  const hasSameAnswers = isDeepStrictEqual(
    known?.choices?.answers,
    (plan.choices ?? choices)?.answers,
  );
  const earlier = hasSameAnswers ? earlierRows : undefined;
  const countedRows = await countReplacedRows(deps, planned, earlier, context);
  const changes = withoutFalseConflicts(
    withNewDatabases(withSavedPaths(plan.changes, plan.data?.places), countedRows),
    content,
    countedRows,
  );
  return {
    ...plan,
    items: [
      ...lines,
      ...plan.items,
      ...wholeServerLines(changes, countedRows, manifest),
      ...followerLines({ content, changes }, countedRows),
    ],
    changes,
    ...replacedDatabases({ content, changes }, countedRows),
    ...defined({ countedRows }),
  };
}

/** The error for a cluster type that restores only backups on its platform. */
export function notRestorableFromBackupFolderError({ definition }: ClusterDependencies) {
  const { exports } = definition.capabilities;
  return coreErrors.unsupported({
    message:
      exports === undefined
        ? `Backups in a backup folder can't be restored to ${definition.title}: its backups are stored on the platform.`
        : `${exports.plural} of ${definition.title} can be viewed and compared, but not restored.`,
    next: 'Restore one of the backups on the platform.',
  });
}

/** Opens the backup's plain bytes without reporting progress, to read their beginning. */
export async function openHead(
  source: StoredSource,
  deps: Pick<ClusterDependencies, 'encryptor' | 'decryption'>,
  context: RunContext,
): Promise<Readable> {
  const quiet = { ...context, progress: () => undefined };
  return (await openPlain(source, deps.encryptor, deps.decryption, quiet, '')).stream;
}

/** Identifies the exact bytes and the cluster of a plan. */
export function planFingerprint(
  storedSha256: string,
  content: SnapshotReport,
  deps: ClusterDependencies,
): string {
  return createHash('sha256')
    .update(JSON.stringify([storedSha256, content.identity.id, content.totalSize, deps.name]))
    .digest('hex');
}

function compareCounts(
  content: SnapshotReport,
  current: Inventory,
  { countTitles }: SystemDefinition,
): RestoreComparison[] {
  const names = new Set([...Object.keys(current.counts), ...Object.keys(content.counts)]);
  return [...names]
    .filter((name) => current.counts[name] !== undefined)
    .map((name) => ({
      name,
      ...defined({ title: countTitles?.[name] }),
      now: current.counts[name],
      after: content.counts[name] ?? 0,
    }));
}
