import { defined } from '../../util/defined';
import { runBothOrCancel } from '../../util/concurrent';
import { coreErrors } from '../../errors';
import { featuresOf } from '../../model/formatVersions';
import type { HostedRef, Inventory, RestoreChoices } from '../../model/model';
import type {
  AnyRestorePlan,
  HostedRestorePlan,
  RestoreComparison,
  RestorePlan,
  RestorePlanItem,
} from '../../model/plan';
import { unlessAccepted, warning } from '../../model/planLines';
import {
  type ClusterDependencies,
  isItemised,
  restoresFromBackupFolder,
  type RunContext,
  type SnapshotReport,
  type SystemDefinition,
} from '../../ports';
import { SOME_OBJECTS } from '../../backups/halfRestored';
import { halfRestoredBlocker } from '../replace/dataLines';
import { isPossible } from '../planGuards';
import { planOnPlatform } from './hostedRestore';
import { manifestOf, type StoredSource } from '../storedSource';
import {
  encryptedLikeSourceLine,
  safetyEncryptionLines,
  withSafetyEncryption,
} from './safetyEncryption';
import { lossLines } from './lossLines';
import { joinedNeeds, needLines } from '../../model/restoreNeeds';
import { liveEntryDifferences } from './entryDifferences';
import { summarize } from './replaced';
import { lackLines } from './lackLines';
import { newerRowLines } from './tablesInstead';
import { ifStillVerified } from './proofs';
import { otherMachineLines } from './otherMachineLines';
import { readSource, sourceLines, type SourceReport } from './readSource';
import { whyUnwritable, withSafetyDecided } from './safetyPlan';
import {
  notRestorableFromBackupFolderError,
  planBySystem,
  type PlanOptions,
  type SystemPlan,
} from './systemPlan';

/** A file has a `RestorePlan`, and a backup on the platform a `HostedRestorePlan`. */
type PlanFor<Source> = Source extends StoredSource ? RestorePlan : HostedRestorePlan;

/** Works out what a restore of a file, or of a backup on the platform, would do. Changes nothing. */
export async function planRestore<Source extends StoredSource | HostedRef>(
  source: Source,
  deps: ClusterDependencies,
  options: PlanOptions,
  context: RunContext,
): Promise<PlanFor<Source>> {
  const { choices = {}, safetyBackup } = options;
  if (choices.patch && deps.definition.capabilities.patches !== true) {
    throw coreErrors.unsupported({
      message: `A restore of ${deps.definition.title} can't apply patches.`,
      next: 'Remove --kustomize.',
    });
  }
  const fileOrRef: StoredSource | HostedRef = source;
  const found =
    'open' in fileOrRef
      ? await readAndCompare(fileOrRef, deps, options, context)
      : (await planOnPlatform(deps, { ref: fileOrRef, choices, safetyBackup }, context)).found;
  const plan: AnyRestorePlan = {
    cluster: deps.name,
    system: deps.definition.id,
    ...withSafetyDecided(found, safetyBackup),
  };
  return plan as PlanFor<Source>;
}

/** Plans the restore of a file. A damaged backup or an incompatible cluster is no error, but a blocker in the plan. */
async function readAndCompare(
  source: StoredSource,
  deps: ClusterDependencies,
  requested: PlanOptions,
  context: RunContext,
): Promise<Omit<RestorePlan, 'cluster' | 'system' | 'possible' | 'safetyBackup'>> {
  if (!restoresFromBackupFolder(deps.adapter)) throw notRestorableFromBackupFolderError(deps);
  const known = await ifStillVerified(requested.known, source);

  // 1. Read the cluster, and verify the backup.
  const [current, report] = await readClusterAndSource(
    source,
    deps,
    { ...requested, known },
    context,
  );
  const { content, damage } = report;
  const options = { ...requested, known, choices: withOwnSelection(requested.choices, content) };

  // 2. Let the cluster type decide what the restore changes.
  const savesFirst = options.safetyBackup && damage === undefined;
  const safetyDeps = savesFirst ? await withSafetyEncryption(deps, source) : deps;
  const encryptionLines = options.safetyBackup
    ? await safetyEncryptionLines(safetyDeps, source.backup?.manifest, options.choices?.accept)
    : [];
  const systemPlan = await planBySystem(source, safetyDeps, report, options, context);

  // 3. Add the lines that all cluster types have.
  const items = [
    ...sourceLines(source, report),
    ...otherClusterLines(source, deps, options.choices),
    ...encryptionLines,
    ...(await changeLines(source, deps, report, systemPlan, options.choices)),
  ];
  const recordedLacks = manifestOf(source) ?? content.leftOut ?? {};
  if (recordedLacks.halfRestored?.includes(SOME_OBJECTS))
    items.push(unlessAccepted(halfRestoredBlocker([SOME_OBJECTS]), options.choices?.accept));
  const selection = defined({ changes: systemPlan.changes, choices: options.choices });
  items.push(...lackLines(recordedLacks, { cluster: deps.name, items, ...selection }));

  // 4. Find out whether a safety backup can be made.
  const needsSaving = options.safetyBackup && systemPlan.needsNoSafetyBackup === undefined;
  const noSafetyBackup =
    systemPlan.noSafetyBackup ?? (needsSaving ? await whyUnwritable(deps) : undefined);
  if (needsSaving && noSafetyBackup === undefined && safetyDeps !== deps)
    items.push(encryptedLikeSourceLine());

  // 5. A whole snapshot has no list of changes, so compare its objects with those of the cluster.
  const isWhole = systemPlan.changes === undefined;
  const shouldCompare = isWhole && !options.known?.differences && isPossible({ items });
  const differences = shouldCompare ? await liveEntryDifferences(source, deps, context) : undefined;
  if (differences) items.push(...(await differenceLines(deps.definition, differences)));
  const hasCounts = isWhole && content.notUnderstood === undefined && damage === undefined;

  return {
    ...defined({ backupId: source.backup?.manifest.id }),
    source: source.name,
    ...contentAge(source, content, context),
    content,
    current,
    comparison: hasCounts ? compareCounts(content, current, deps.definition) : [],
    ...(differences && summarize(differences)),
    items: prominentFirst(items),
    ...defined({
      changes: systemPlan.changes,
      conflictPolicies: systemPlan.conflictPolicies,
      choices: systemPlan.choices ?? options.choices ?? (isWhole ? undefined : {}),
      clusterId: systemPlan.clusterId,
      safetyScope: systemPlan.safety,
      databases: systemPlan.databases,
      countedRows: systemPlan.countedRows,
      cachedReads: systemPlan.cachedReads,
      listings: systemPlan.listings ?? report.listings,
      sourceVersion: report.sourceVersion,
      noSafetyBackup,
      needsNoSafetyBackup: systemPlan.needsNoSafetyBackup,
      asksForSecret: systemPlan.asksForSecret,
    }),
    fingerprint: report.fingerprint,
  };
}

/** A safety backup of single objects must never replace the whole cluster, so without a selection it has its own. */
function withOwnSelection(
  choices: RestoreChoices | undefined,
  { manifestVersion, leftOut }: SnapshotReport,
): RestoreChoices | undefined {
  if (featuresOf(manifestVersion).savedPart !== 'objects') return choices;
  return { ...choices, only: choices?.only ?? leftOut?.scope?.only ?? [] };
}

/** Reads both at the same time. A backup that the `known` plan has verified is not read again. */
function readClusterAndSource(
  source: StoredSource,
  deps: ClusterDependencies,
  { known, choices = {} }: PlanOptions,
  context: RunContext,
): Promise<[Inventory, SourceReport]> {
  context.progress({ phase: 'Reading the contents of the cluster' });
  return runBothOrCancel(
    context,
    (inner) => deps.adapter.inventory(inner),
    async (inner): Promise<SourceReport> => known ?? readSource(source, deps, choices, inner),
  );
}

/** @param consequence a sentence about what happens to the cluster that is changed */
export function otherClusterWarning(cluster: string, consequence: string): RestorePlanItem {
  const title = `This is a backup of another cluster, "${cluster}"`;
  return warning('core.otherCluster', title, consequence);
}

function otherClusterLines(
  source: StoredSource,
  { name, adapter }: ClusterDependencies,
  choices: RestoreChoices | undefined,
): RestorePlanItem[] {
  const origin = source.backup?.manifest.cluster;
  if (origin === undefined || origin === name) return [];
  const consequence = isItemised(adapter, choices)
    ? `Objects from "${origin}" will be restored into "${name}".`
    : `Everything in "${name}" will be replaced with the contents of "${origin}".`;
  return [otherClusterWarning(origin, consequence)];
}

/** Returns the cluster type's own lines, between those about what its changes lose and what they need. */
async function changeLines(
  source: StoredSource,
  deps: ClusterDependencies,
  { content, damage }: SourceReport,
  systemPlan: SystemPlan,
  choices: RestoreChoices | undefined,
): Promise<RestorePlanItem[]> {
  const manifest = manifestOf(source);
  const restoresWhole = damage === undefined && systemPlan.changes === undefined;
  return [
    ...(systemPlan.stoppedServerLine ? [systemPlan.stoppedServerLine] : []),
    ...(await otherMachineLines(deps, source, systemPlan.changes)),
    ...(await lossLines(
      deps,
      source.backup?.manifest,
      defined({ changes: systemPlan.changes, choices }),
    )),
    ...systemPlan.items,
    ...newerRowLines({ ...systemPlan, content }, manifest),
    ...(restoresWhole ? needLines(joinedNeeds(content, manifest), systemPlan.items) : []),
  ];
}

/** Asks the cluster type what follows from the objects that go back to an earlier value. */
async function differenceLines(
  { capabilities }: SystemDefinition,
  differences: readonly { change: string; path: string }[],
): Promise<RestorePlanItem[]> {
  const changed = differences.filter(({ change }) => change === 'changed');
  return (await capabilities.changeLines?.(changed.map(({ path }) => path))) ?? [];
}

/**
 * Takes the earlier of the snapshot's and the manifest's time. Usually that is the manifest's, which lists show too.
 * An imported or downloaded file has content that is older than its manifest.
 */
function contentAge(
  source: StoredSource,
  content: SnapshotReport,
  { clock }: RunContext,
): Pick<RestorePlan, 'contentTime' | 'age'> {
  const times = [content.identity.time, source.backup?.manifest.created];
  const knownTimes = times.filter((time) => time !== undefined);
  const [earliest] = knownTimes.sort((a, b) => Date.parse(a) - Date.parse(b));
  if (earliest === undefined) return {};
  const seconds = (clock.now().getTime() - Date.parse(earliest)) / 1000;
  return { contentTime: earliest, age: Math.max(0, seconds) };
}

function prominentFirst(items: readonly RestorePlanItem[]): RestorePlanItem[] {
  const prominent = items.filter((item) => item.prominent);
  const others = items.filter((item) => !item.prominent);
  return [...prominent, ...others];
}

/** Returns the number of objects of each kind, now and after the restore. Kinds that the cluster can't count are left out. */
function compareCounts(
  content: SnapshotReport,
  current: Inventory,
  { countTitles }: SystemDefinition,
): RestoreComparison[] {
  return Object.keys(current.counts)
    .filter((name) => current.counts[name] !== undefined)
    .map((name) => ({
      name,
      ...defined({ title: countTitles?.[name] }),
      now: current.counts[name],
      after: content.counts[name] ?? 0,
    }));
}
