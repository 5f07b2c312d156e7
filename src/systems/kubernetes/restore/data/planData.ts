import pLimit from 'p-limit';
import type { ClaimDataChange } from '../../../../core/model/changeTypes';
import type { PlanLine } from '../../../../core/model/plan';
import { applicableLines, info, warning } from '../../../../core/model/planLines';
import { isActiveChange, selectorOf, selectorOfId } from '../../../../core/model/restoreChoices';
import { truncatedListText } from '../../../../text/figures';
import type { Place, PlannedData } from '../../../../core/ports';
import { awaitAll } from '../../../../core/util/concurrent';
import { isLog } from '../../../../databases/record';
import { pathOf } from '../../objects/paths';
import { dataNamesOf, newNamespaces } from '../choices';
import { CLAIMS } from '../../objects/known';
import { isWritten, type SourceObject, type Step } from '../step';
import { podSpecOf } from '../../objects/pods';
import {
  contentOf,
  databaseDumpsOf,
  dumpId,
  readServersOf,
  serversOf,
  type StoredData,
  type StoredVolume,
  volumeId,
} from '../../archive/storedData';
import { distinctUsers } from '../../data/site/workloads';
import { chooseLoads } from './chooseLoads';
import { DataSelection } from './dataSelection';
import { isDumpOf, type Load, loadAnswerOf, planLoad } from './loads';
import { databaseLines, planReload, type Reload, reloadedPlaces } from './planDatabases';
import { planReplicas, type Replica } from './replicas';
import { planFill } from './planFill';
import { isActive, replacesData, type DataPlanning, type Fill } from './fill';
import { startedPlaces } from './startGuard';
import { tablesByServer } from '../../../../databases/backup/serverTables';
import { linkedPlaceLines } from '../../../../databases/files/linkedPlaces';
import { serverFileLines } from '../../../../databases/files/serverFileLines';
import { isNew } from '../mark';
import { STORAGE_CLASS_QUESTION } from '../plan/lines';

export interface DataPlan {
  fills: Fill[];
  reloads: Reload[];
  loads: Load[];
  /** The pods of the namespaces that get new volumes. */
  replicas: Replica[];
  items: PlanLine[];
}

const claimPathOf = ({ namespace, claim }: StoredVolume) =>
  pathOf({ resource: CLAIMS, namespace, name: claim });

/** Tells the plan of the objects which claims need no old volume. */
export function markFilledClaims(
  sources: readonly SourceObject[],
  { volumes }: StoredData,
  selection: DataSelection,
): void {
  const filled = new Set(
    volumes.filter((one) => !selection.isExcepted(volumeId(one))).map(claimPathOf),
  );
  for (const source of sources) source.isFilled = filled.has(source.id);
}

/** Plans the data of the claims among the steps, and the dumps that the user has named. */
export async function planData(
  stored: StoredData,
  steps: readonly Step[],
  planning: DataPlanning,
): Promise<DataPlan> {
  const selection = new DataSelection(planning.choices);
  const targetOf = (namespace: string) =>
    newNamespaces(planning.choices).get(namespace) ?? namespace;
  const contents = new Map(stored.incremental.contents.map((one) => [one.id, one]));
  const changeOf = (id: string): ClaimDataChange => {
    const names = dataNamesOf(id, planning.choices);
    return {
      ...names,
      ...(names.path !== id && { target: selectorOfId(names.path).name }),
      action: 'leave',
      chosen: !selection.isExcepted(id),
      revertedBy: 'restore',
    };
  };
  const fills: Fill[] = [];
  for (const volume of stored.volumes) {
    const content = contents.get(volumeId(volume));
    const step = steps.find(({ id }) => id === claimPathOf(volume));
    if (content === undefined || step === undefined) continue;
    fills.push({
      databases: await chooseLoads(stored, content.id, {
        cluster: planning.cluster,
        choices: planning.choices,
        steps,
        targetOf,
      }),
      claim: volume.claim,
      namespace: targetOf(volume.namespace),
      user: volume.user,
      excluded: volume.excluded,
      changes: selection.pathsIn(content.id, bringsData(step)).map(changeOf),
      step,
      content,
      users: [],
      lines: [],
    });
  }
  await planFills(fills, stored, planning);
  const active = fills.filter(isActive);
  const saved = stored.volumes.map((one) => ({ ...one, namespace: targetOf(one.namespace) }));
  const replicas = await planReplicas(planning.cluster, active, steps, saved);
  const loads: Load[] = [];
  const started = [
    ...steps
      .filter((step) => isWritten(step) && 'containers' in podSpecOf(step.wanted))
      .map(({ ref }) => pathOf(ref)),
    ...active.flatMap(({ users }) => users.map(({ id }) => id)),
  ];
  const reloads: Reload[] = [];
  for (const one of stored.dumps) {
    const id = dumpId(one);
    const dump = { ...one, namespace: targetOf(one.namespace) };
    if (selection.isExcepted(id)) {
      // The plan lists it, so that the exception is known to match something.
      loads.push({ change: changeOf(id), content: contentOf(stored, one), dump, isStarted: false });
    } else if (dump.database && planning.choices.answers?.[loadAnswerOf(id)] === undefined) {
      const changes = selection.partsOf(id, dump.contents.databases).map(changeOf);
      if (changes.length === 0) continue;
      const wanted = { dump, content: contentOf(stored, one), changes };
      reloads.push(await planReload(wanted, { fills, steps }, planning));
    } else if (selection.isNamed(id)) {
      const isStarted = started.some((path) => isDumpOf(path, dump));
      const load = { change: changeOf(id), content: contentOf(stored, one), dump, isStarted };
      await planLoad(load, planning);
      loads.push(load);
    }
  }
  const restored = new Set(
    steps.filter(({ action }) => action === 'create').map(({ ref }) => ref.namespace),
  );
  for (const { namespace } of active) restored.add(namespace);
  const unloaded = stored.dumps
    .filter((one) => restored.has(targetOf(one.namespace)) && !selection.isNamed(dumpId(one)))
    // Otherwise it comes with its claim.
    .filter(({ database }) => !database || !contents.has(database.place));
  const servers = serversOf(stored).map((server) => ({
    ...server,
    id: dumpId(server),
    isLoaded: fills.some(({ databases }) =>
      databases.some(({ content }) => content.id === dumpId(server)),
    ),
  }));
  const logs = active
    .flatMap(({ databases }) => databases)
    .flatMap(({ content: { id }, dump: { database } }) =>
      isLog(database) ? { id, database } : [],
    );
  const written = [...fills, ...reloads].flatMap(({ changes }) => changes);
  const items = [
    ...linesOf(stored, active, reloads, unloaded.map(dumpId).map(changeOf)),
    ...linkedPlaceLines(servers, written),
    ...serverFileLines([...servers, ...logs], written, {
      tables: tablesByServer(readServersOf(stored)),
      databases: Object.fromEntries(
        databaseDumpsOf(stored).map((dump) => [dumpId(dump), dump.contents]),
      ),
    }),
    ...databaseLines(active, reloads.filter(isActive), planning.choices),
  ];
  return { fills, reloads, loads, replicas, items };
}

function bringsData(claim: Step): boolean {
  return claim.isDependency !== true || (claim.isPart === true && isNew(claim));
}

/** Ends only when no helper is left, also after a failure. */
async function planFills(
  fills: readonly Fill[],
  { incremental }: StoredData,
  planning: DataPlanning,
): Promise<void> {
  const limit = pLimit(planning.run.parallel);
  const all = fills.map((fill) => {
    const repository = incremental.repositories.find(
      ({ name }) => name === fill.content.repository,
    );
    return limit(() => planFill(fill, repository?.address, planning));
  });
  await awaitAll(all);
}

/** @param steps tell which claims belong together before their workload exists */
export function placesOf(
  { fills = [], reloads = [], loads = [] }: Partial<DataPlan>,
  steps: readonly Step[],
): Omit<PlannedData, 'records'> {
  const active = fills.filter(isActive);
  const workloads = steps.filter((step) => startedPlaces(step).length > 0);
  const places = active.map((fill): Place => {
    const { paths, space, content, changes, isUnseen } = fill;
    const id = volumeId(fill);
    const isReplaced = changes.some(replacesData);
    const applications = workloads
      .filter((step) => startedPlaces(step).includes(id))
      .map(({ ref }) => pathOf(ref));
    return {
      id,
      paths,
      space,
      isReplaced,
      isUnseen,
      applications,
      change: paths ? undefined : content.id,
      savedAs: isReplaced ? id : undefined,
    };
  });
  return {
    places: [
      ...places,
      ...reloads.flatMap(reloadedPlaces),
      ...loads.flatMap(({ place }) => place ?? []),
    ],
    users: distinctUsers([...active, ...reloads].flatMap(({ users }) => users)),
  };
}

/** What the safety backup must contain. */
export function replacedData({ fills, reloads, loads }: DataPlan): string[] {
  return [
    ...fills.filter(({ changes }) => changes.some(replacesData)).map(volumeId),
    ...reloads.flatMap(reloadedPlaces).map(({ id }) => id),
    ...loads.filter(({ change }) => replacesData(change)).map(({ dump }) => dumpId(dump)),
  ];
}

function linesOf(
  { volumes }: StoredData,
  fills: readonly Fill[],
  reloads: readonly Reload[],
  unloaded: readonly ClaimDataChange[],
): PlanLine[] {
  const live = volumes
    .filter(({ wasInUse }) => wasInUse)
    .map(volumeId)
    .filter((id) =>
      fills.some(({ content, databases }) => content.id === id && databases.length === 0),
    );
  const changes = fills.flatMap((fill) => fill.changes).filter(isActiveChange);
  const stops = [
    ...new Set(
      [...changes, ...reloads.flatMap((one) => one.changes)].flatMap(
        (change) => change.stops ?? [],
      ),
    ),
  ];
  // A second restore without the new name would load the dumps into the original.
  const isRenamed = unloaded.some(({ target }) => target !== undefined);
  return applicableLines(
    ...fills.flatMap(({ lines }) => lines),
    stops.length > 0 &&
      warning(
        'kubernetes.stops',
        `Stopped, and started again: ${truncatedListText(stops)}`,
        'If the restore does not finish, they stay stopped. Pause Argo CD or Flux first.',
        { stops },
      ),
    live.length > 0 &&
      warning(
        'kubernetes.readLive',
        'Some volumes were read while they were in use',
        `${truncatedListText(live)}. Files that changed meanwhile may not match each other.`,
      ),
    unloaded.length > 0 &&
      warning(
        'kubernetes.dumps',
        'Dumps are not loaded',
        `${isRenamed ? 'To load them into the new namespace, also select' : 'When the database runs, restore'} ${truncatedListText(unloaded.map(({ id }) => id))}.`,
        isRenamed ? {} : { afterwards: { action: 'Load Dumps…', only: unloaded.map(selectorOf) } },
      ),
    changes.some(({ target }) => target !== undefined) &&
      info(
        'kubernetes.otherNamespace',
        "The helper in the new namespace gets the password of the original namespace's repository",
      ),
    changes.some(({ action }) => action === 'create') &&
      info('kubernetes.newClaims', 'New claims are filled before they are used', undefined, {
        questions: [STORAGE_CLASS_QUESTION],
      }),
  );
}
