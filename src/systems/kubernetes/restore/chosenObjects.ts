import { coreErrors } from '../../../core/errors';
import { type ItemSelector, parseSelector } from '../../../core/model/model';
import { type Selectable, selectingPaths, selectorPath } from '../../../core/model/restoreChoices';
import { listAt, textAt } from '../../shared/jsonValues';
import { isReleaseRecord, releaseOf } from '../objects/helm';
import { type ObjectRef, pathOf } from '../objects/paths';
import { namesOf, type ObjectNames } from './changes';
import { uidOf } from '../cluster/cluster';
import { CLAIMS, CRDS, VOLUMES, isCustom } from '../objects/known';
import { isClaimOf, volumeOfClaim } from './resources/volumes';
import type { ObjectSource } from './sources';
import type { SourceObject } from './step';
import { PRIORITY_CLASSES, priorityClassOf } from './resources/platform';
import { claimsOf } from '../objects/pods';
import type { KubernetesObject } from '../objects/object';
import { NODES, processorOf } from '../objects/nodes';
import { digestsOf, SETTINGS, type SettingDigests } from '../objects/settings';

/** The chosen objects are kept in memory, so their total size is limited. */
const MAX_CHOSEN_BYTES = 256 << 20;
const DEPENDENCIES = ['namespaces', CRDS, CLAIMS, VOLUMES.id, PRIORITY_CLASSES];

export interface ChosenObjects {
  /** Of all nodes in the backup. */
  processors: Set<string>;
  objects: SourceObject[];
  /** How a plan names them, by ID. */
  names: Map<string, ObjectNames>;
  excepted: ObjectNames[];
  /** Helm's records, chosen or not, without their data. */
  records: SourceObject[];
  /** Of all ConfigMaps and Secrets, chosen or not, by their paths. */
  savedSettings: Map<string, SettingDigests>;
}

function releasePathOf({ ref, object }: SourceObject): string | undefined {
  const release = releaseOf(ref, object);
  return release && `release/${release.namespace}/${release.name}`;
}

/**
 * Verifies a backup, and returns the selected objects with what they need, or lose when they are deleted.
 *
 * @param only paths of objects or folders, and `release/NAMESPACE/NAME`. Default: everything
 * @param except the same, as text
 * @param needed objects that are only created if they are missing
 */
export async function readChosen<Facts>(
  read: ObjectSource<Facts>,
  only: readonly ItemSelector[] | undefined,
  except: readonly string[] = [],
  needed: readonly ItemSelector[] = [],
): Promise<ChosenObjects & Facts> {
  const wanted = new Set(only?.map(selectorPath));
  const unwanted = new Set(except.flatMap((text) => parseSelector(text) ?? []).map(selectorPath));
  const neededPaths = new Set(needed.map(selectorPath));
  const releases = [...wanted, ...unwanted].filter((path) => path.startsWith('release/'));
  const candidates = new Map<string, SourceObject>();
  const names = new Map<string, ObjectNames>();
  const isIn = (paths: Set<string>, one?: Selectable) =>
    one !== undefined && selectingPaths(one).some((path) => paths.has(path));
  const isChosen = (one?: Selectable) =>
    (only === undefined || isIn(wanted, one)) && !isIn(unwanted, one);

  const records: SourceObject[] = [];
  const processors = new Set<string>();
  const savedSettings = new Map<string, SettingDigests>();
  let bytes = 0;
  const documents = await read(({ ref, resource, object, json }) => {
    const source = { id: pathOf(ref), ref, resource, object };
    const processor = ref.resource === NODES.id && processorOf(object);
    if (processor) processors.add(processor);
    if (isReleaseRecord(ref)) {
      records.push({ ...source, object: { metadata: structuredClone(object.metadata) } });
    } else if (SETTINGS.includes(ref.resource)) {
      savedSettings.set(source.id, digestsOf(object));
    }
    const named = namesOf(source, releasePathOf(source));
    const isCandidate =
      isChosen(named) ||
      isIn(neededPaths, named) ||
      DEPENDENCIES.includes(ref.resource) ||
      isOfOperator(object) ||
      releases.some((path) => path.startsWith(`release/${ref.namespace ?? ''}/`));
    if (isCandidate || isIn(unwanted, named)) names.set(source.id, named);
    if (!isCandidate) return;
    candidates.set(source.id, source);
    bytes += json.length;
    if (bytes <= MAX_CHOSEN_BYTES) return;
    throw coreErrors.unsupported({
      message: `The selected objects have over ${MAX_CHOSEN_BYTES >> 20} MiB, the limit for one restore.`,
      next: 'Restore a few namespaces at a time.',
    });
  });
  const all = [...candidates.values()];
  const unmarked = new Map([...candidates].filter(([id]) => !names.get(id)?.partOf));
  for (const release of releases) {
    const marked = all.filter(({ id }) => names.get(id)?.partOf === release);
    for (const owned of takeOwned(marked, unmarked)) names.set(owned.id, namesOf(owned, release));
  }
  const objects = all.filter(({ id }) => isChosen(names.get(id)));
  const extra = all.filter(({ id }) => isIn(neededPaths, names.get(id)));
  const isLeftOut = ({ id }: SourceObject) => isIn(unwanted, names.get(id));
  const parts = partsOf(
    objects,
    all.filter((one) => !isChosen(names.get(one.id)) && !isLeftOut(one)),
  );
  for (const part of parts) part.isPart = true;
  extra.push(...parts);
  const refs = [...extra.map(({ ref }) => ref), ...[...objects, ...extra].flatMap(dependenciesOf)];
  const dependencies = [...new Set(refs.map(pathOf))]
    .filter((id) => !isChosen(names.get(id)) && !isIn(unwanted, names.get(id)))
    .flatMap((id) => candidates.get(id) ?? []);
  return {
    ...documents,
    names,
    records,
    savedSettings,
    processors,
    excepted: [...names.values()].filter((one) => isIn(unwanted, one)),
    objects: [...objects, ...dependencies.map((one) => ({ ...one, isDependency: true }))],
  };
}

const isOfOperator = (object: KubernetesObject) =>
  listAt(object.metadata, 'ownerReferences').some((owner) =>
    isCustom({ apiVersion: textAt(owner, 'apiVersion') ?? '' }),
  );

/** Without these, a StatefulSet or an operator would make empty claims and new passwords. */
function partsOf(chosen: readonly SourceObject[], rest: readonly SourceObject[]): SourceObject[] {
  const others = new Map(
    rest
      .filter(({ ref, object }) => ref.resource === CLAIMS || isOfOperator(object))
      .map((one) => [one.id, one]),
  );
  const owned = takeOwned(chosen, others);
  const mounted = [...chosen, ...owned].flatMap(({ ref: { namespace }, object }) =>
    claimsOf(object).flatMap(
      (name) => others.get(pathOf({ resource: CLAIMS, namespace, name })) ?? [],
    ),
  );
  return [...owned, ...new Set(mounted)];
}

/** Helm does not mark what controllers make for a release, such as the claims of a StatefulSet. */
function takeOwned(
  owners: readonly SourceObject[],
  others: Map<string, SourceObject>,
): SourceObject[] {
  if (owners.length === 0) return [];
  const uids = new Set(owners.map(({ object }) => uidOf(object)));
  const sets = owners.filter(({ ref }) => ref.resource === 'statefulsets.apps');
  const owned = [...others.values()].filter(
    ({ ref, object }) =>
      listAt(object.metadata, 'ownerReferences').some((owner) =>
        uids.has(textAt(owner, 'uid') ?? ''),
      ) || sets.some((set) => isClaimOf(set, ref)),
  );
  for (const { id } of owned) others.delete(id);
  return [...owned, ...takeOwned(owned, others)];
}

function dependenciesOf({ ref, object }: SourceObject): ObjectRef[] {
  return [
    { resource: CRDS, name: ref.resource },
    ...[priorityClassOf(object) ?? []].flat(),
    ...(ref.namespace === undefined ? [] : [{ resource: 'namespaces', name: ref.namespace }]),
    ...[ref.resource === CLAIMS ? (volumeOfClaim(object) ?? []) : []].flat(),
  ];
}
