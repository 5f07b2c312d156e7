import pLimit from 'p-limit';
import { listAt, textAt, valueAt } from '../../shared/jsonValues';
import { findOwnAccess } from '../cluster/ownAccess';
import { NAMESPACES } from '../cluster/survey';
import { parsePath, pathOf } from '../objects/paths';
import { type Cluster, orRefusal, PARALLEL_REQUESTS, Refusal } from '../cluster/cluster';
import { CLAIMS, CRDS, VOLUMES } from '../objects/known';
import { claimOfVolume } from '../restore/resources/volumes';
import type { SourceObject, Step } from '../restore/step';
import { onPlannedVersion } from '../cluster/plannedVersion';
import { type Cascade, lossesOf, readCascades } from './cascade';

const WITH_CONTENTS = [NAMESPACES.id, CRDS, CLAIMS, VOLUMES.id];

export interface Deletion extends SourceObject {
  cascade: Cascade;
  /** As `lossesOf`. */
  losses: string[];
  needsConfirmation: boolean;
  /** See `findOwnAccess`. */
  isOwnAccess: boolean;
}

export interface PlannedDeletions {
  deletions: Deletion[];
  /** Why an object is not deleted, by its path. */
  refused: Map<string, string>;
  /** As in `Cascades`. */
  unread: string[];
}

/** Deletes only the planned version. Returns the server's refusal, which has the status 409 for another version. */
export async function deletePlanned(
  cluster: Cluster,
  source: SourceObject,
): Promise<Refusal | undefined> {
  const result = await orRefusal(
    onPlannedVersion(cluster, source, source.object, (current) =>
      cluster.delete(source, current, 'Background'),
    ),
  );
  return result instanceof Refusal ? result : undefined;
}

/** @param cluster makes dry runs */
export async function planDeletions(
  cluster: Cluster,
  sources: readonly SourceObject[],
  steps: readonly Step[],
): Promise<PlannedDeletions> {
  const refused = new Map<string, string>();
  const remaining = () => sources.filter(({ id }) => !refused.has(id));
  await pLimit(PARALLEL_REQUESTS).map(sources, async (source) => {
    const refusal = await deletePlanned(cluster, source);
    if (refusal === undefined || refusal.status === 409) return;
    refused.set(source.id, `The server refuses to delete it: ${refusal.message}.`);
  });
  const { byPath, unread } = await readCascades(cluster, remaining(), steps);
  const cascadeOf = (id: string) => byPath.get(id) ?? { objects: [], data: [], finalized: [] };
  const free = remaining().filter((source) => keeperOf(source) === undefined);
  const going = new Set(free.flatMap(({ id }) => [id, ...cascadeOf(id).objects]));
  for (const source of remaining()) {
    const keeper = keeperOf(source);
    if (keeper === undefined || going.has(keeper) || going.has(source.id)) continue;
    refused.set(source.id, `It belongs to ${keeper}, which is kept.`);
  }

  const deleted = new Set(remaining().map(({ id }) => id));
  const access = await findOwnAccess(cluster, remaining());
  const deletions = remaining().map((source): Deletion => {
    const cascade = cascadeOf(source.id);
    const losses = lossesOf(cascade, deleted);
    const hasContents = [source.id, ...cascade.objects].some((path) =>
      WITH_CONTENTS.includes(parsePath(path)?.resource ?? ''),
    );
    const needsConfirmation = hasContents || losses.length > 0 || unread.includes(CLAIMS);
    return { ...source, cascade, losses, needsConfirmation, isOwnAccess: access.includes(source) };
  });
  return { deletions, refused, unread };
}

/** The claim that uses a volume, or the controller that would make an object again. */
function keeperOf({ ref, object }: SourceObject): string | undefined {
  const isBound = ref.resource === VOLUMES.id && textAt(object, 'status', 'phase') === 'Bound';
  const claim = isBound ? claimOfVolume(object) : undefined;
  if (claim !== undefined) return pathOf(claim);
  const owner = listAt(object.metadata, 'ownerReferences').find(
    (one) => valueAt(one, 'controller') === true,
  );
  if (owner === undefined) return undefined;
  return `the ${textAt(owner, 'kind') ?? ''} ${textAt(owner, 'name') ?? ''}`;
}
