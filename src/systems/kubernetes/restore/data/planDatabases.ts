import type { DataContent } from '../../../../core/model/incrementalData';
import type { RestoreChoices } from '../../../../core/model/model';
import type { ClaimDataChange } from '../../../../core/model/changeTypes';
import type { PlanLine } from '../../../../core/model/plan';
import { applicableLines } from '../../../../core/model/planLines';
import type { Place, StoppedDump } from '../../../../core/ports';
import { isActiveChange } from '../../../../core/model/restoreChoices';
import {
  type PlaceUser,
  type RestoreRecord,
  markedPlaces,
} from '../../../../core/model/restoreRecord';
import { dumpInsteadLines } from '../../../../databases/load/dumpInstead';
import { inexactDumpLines, loadLine } from '../../../../databases/load/loadLine';
import {
  loadReason,
  placeOfLoad,
  singleDatabaseLine,
  targetNameProblem,
} from '../../../../databases/load/loadPlan';
import { stoppedDumpOf } from '../../../../databases/load/stoppedDump';
import { isLog } from '../../../../databases/record';
import { type DatabaseDump, dumpId, volumeId } from '../../archive/storedData';
import { uidOf } from '../../cluster/cluster';
import { StepError } from '../../cluster/waitFor';
import { isBound } from '../../data/chosenClaims';
import type { DataRun } from '../../data/dataRun';
import { admittedPod } from '../../data/helper/admission';
import { withDatabasePod } from '../../data/helper/databasePod';
import { volumeSiteOf } from '../../data/helper/volumeSite';
import { afterOtherHelpers } from '../../data/helper/withHelper';
import { CLAIM_RESOURCE, CLAIMS } from '../../objects/known';
import { isHalfFilled } from '../../objects/marks';
import { newDatabaseNames } from '../choices';
import type { Step } from '../step';
import { type DatabaseLoad, type DataPlanning, type Fill, isActive } from './fill';
import { block, planStops } from './planFill';
import { serverOnTarget } from './serverOnTarget';

/** Loads a dump, or single databases in it, into the claim of an existing server. */
export interface Reload extends DatabaseLoad {
  changes: ClaimDataChange[];
  users: PlaceUser[];
  stoppedDump?: StoppedDump | undefined;
}

/** Completes the changes. @param changes one for the whole dump, or one for each chosen database */
export async function planReload(
  {
    dump,
    content,
    changes,
  }: { dump: DatabaseDump; content: DataContent; changes: ClaimDataChange[] },
  { fills, steps }: { fills: readonly Fill[]; steps: readonly Step[] },
  planning: DataPlanning,
): Promise<Reload> {
  const { cluster, choices } = planning;
  const chosen = changes.filter((one) => one.chosen);
  const only = chosen.flatMap((change) => {
    if (change.id === content.id) return [];
    const database = change.id.slice(content.id.length + 1);
    const target = newDatabaseNames(choices).get(change.id) ?? database;
    Object.assign(change, { renamable: true }, target !== database && { target });
    return { database, target };
  });
  const request = await serverOnTarget(cluster, steps, dump, true);
  request.keepsFiles = true;
  request.database.hasScratch = only.length > 0;
  const reload = { dump, content, changes, request, users: [], ...(only.length > 0 && { only }) };
  if (chosen.length > 0)
    await decide(reload, chosen, fills, planning).catch((error: unknown) => block(chosen, error));
  return reload;
}

async function decide(
  reload: Reload,
  changes: readonly ClaimDataChange[],
  fills: readonly Fill[],
  planning: DataPlanning,
): Promise<void> {
  const { cluster, run, data } = planning;
  const { dump, content, request, only } = reload;
  const { namespace, claim } = request;
  const place = volumeId(request);
  const active = fills.filter(isActive);
  const loading = active.find((fill) => fill.databases.some((one) => one.content === content));
  if (loading && only === undefined) {
    for (const change of changes) change.reason = `It is loaded with ${loading.content.id}.`;
    return;
  }
  if (loading || active.some((fill) => volumeId(fill) === place))
    throw new StepError(`${place} is restored too. Restore them one after the other.`);
  const nameProblem = targetNameProblem(dump.database, only);
  if (nameProblem !== undefined) throw new StepError(nameProblem);
  const ref = { resource: CLAIMS, namespace, name: claim };
  const live = await cluster.get({ resource: CLAIM_RESOURCE, ref });
  if (live === undefined || !isBound(live) || isHalfFilled(live))
    throw new StepError(`${place} has no files to load it into. Restore ${dump.database.place}.`);
  await data.assertPresent(content, cluster.signal);
  const { users, ...stops } = await planStops(planning, request);
  await volumeSiteOf(run, request);
  await afterOtherHelpers(run, namespace, () => admittedPod(run, request));
  reload.users = users;
  reload.stoppedDump = planStoppedDump(reload, run);
  for (const [at, change] of changes.entries()) {
    const reason = loadReason(dump.database, place, only?.[at]?.target);
    const decision = { action: 'update', destructive: true, version: uidOf(live), reason };
    Object.assign(change, decision, stops, only === undefined && { bytes: content.bytes });
  }
}

function planStoppedDump({ dump, request, only = [] }: Reload, run: DataRun) {
  const place = volumeId(request);
  const database = { ...dump.database, place, image: { name: request.database.image } };
  return stoppedDumpOf({
    id: dumpId(dump),
    entry: { ...dump, database },
    targets: only.map(({ target }) => target),
    within: request.database.mount.target,
    async withContainer(_, work) {
      // A claim may allow only one pod.
      await run.helpers.take(place)?.stop();
      await withDatabasePod(run, request, work);
    },
  });
}

export function reloadedPlaces({ changes, request, dump, only, stoppedDump }: Reload): Place[] {
  const id = volumeId(request);
  return changes
    .filter(isActiveChange)
    .map((change, at) => placeOfLoad(id, change.id, dump.name, only?.[at]?.target, stoppedDump));
}

export function databaseLines(
  fills: readonly Fill[],
  reloads: readonly Reload[],
  choices: RestoreChoices,
): PlanLine[] {
  const dumps = [...fills.flatMap(({ databases }) => databases), ...reloads]
    .map(({ dump }) => dump)
    .filter(({ database }) => !isLog(database));
  const names = dumps.map(({ namespace, workload }) => `${namespace}/${workload}`);
  const alone = reloads.flatMap(({ only, content, dump }) =>
    only ? [] : dump.contents.databases.map((name) => `${content.id}/${name}`),
  );
  return applicableLines(
    ...inexactDumpLines(dumps, choices),
    names.length > 0 && loadLine(names, choices),
    singleDatabaseLine(alone),
  );
}

export function fallbackLines(
  fills: readonly Fill[],
  records: readonly RestoreRecord[],
): PlanLine[] {
  const marked = markedPlaces(records);
  const retried = fills.filter((fill) => isActive(fill) && marked.has(volumeId(fill)));
  const loads = retried.flatMap(({ databases }) => databases);
  return dumpInsteadLines(loads.flatMap(({ fallback }) => fallback ?? []));
}
