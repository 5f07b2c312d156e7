// A share is one place that several nodes reach. The node in its ID only says through which of them it was read.
import type { ItemSelector, RestoreChoices } from '../../../core/model/model';
import {
  isActiveChange,
  isChosen,
  selectorOfId,
  selectorPath,
} from '../../../core/model/restoreChoices';
import { defined } from '../../../core/util/defined';
import { isWithin } from '../../../core/util/posixPaths';
import { definitionId, sharesOf, type Definition } from '../archive/layout';
import { declaredStorageOf, isSameShare, type Storage } from '../objects/storage';
import type { Decision, PlanInput, Planning, RestoreSource } from './model';
import { isReplacedByNamesake, targetNodeFor } from './targetNode';

/** Returns what a volume or folder of the backup is stored on, on the target. */
export function storageOf(place: Definition, { storage }: RestoreSource): Storage {
  return storage?.get(place.id) ?? declaredStorageOf(place);
}

/** Returns the backup with each share on a node that still has it, because a replacement may not. IDs do not change. */
export function withShareNodes(
  input: Pick<PlanInput, 'source' | 'target' | 'choices'>,
): RestoreSource {
  const { source, target, choices } = input;
  const shares = sharesOf(source.manifest);
  if (shares.length === 0 || source.manifest.swarm?.id !== target.swarmId) return source;
  const remains = (node: string) =>
    !choices.answers?.[`node:${node}`] &&
    targetNodeFor(node, input)?.reached === true &&
    !isReplacedByNamesake(node, input);
  const nodes = new Map(
    shares.map(({ id, node, sharedWith }) => [id, [node, ...sharedWith].find(remains)]),
  );
  const definitions = source.definitions.map((definition) => {
    const node = nodes.get(definition.id);
    return node === undefined ? definition : { ...definition, node };
  });
  return { ...source, definitions };
}

/** Returns the choices in which the path of a share on any of its nodes, or their replacements, means the share. */
export function withSharePaths(choices: RestoreChoices, source: RestoreSource): RestoreChoices {
  const shares = sharesOf(source.manifest);
  if (shares.length === 0) return choices;
  // Each node has its own definition of a volume, which stays selected.
  const isObject = (path: string) => source.definitions.some(({ id }) => id === path);
  const pathsFor = (path: string, meansFiles = false): string[] => {
    for (const { id, kind, name, node, sharedWith, otherIds } of shares) {
      const onReplacements = [node, ...sharedWith]
        .flatMap((saved) => choices.answers?.[`node:${saved}`] ?? [])
        .map((replacement) => definitionId(kind, name, replacement))
        .filter((otherId) => !isObject(otherId));
      const other = [...otherIds, ...onReplacements].find((otherId) => isWithin(path, otherId));
      if (other === undefined) continue;
      return [...(isObject(path) && !meansFiles ? [path] : []), id + path.slice(other.length)];
    }
    return [path];
  };
  const sharesBelow = (path: string) =>
    shares
      .filter(({ id }) => !isWithin(id, path))
      .filter(({ otherIds }) => otherIds.some((other) => other !== path && isWithin(other, path)))
      .map(({ id }) => id);
  const isGiven = (path: string) => choices.only?.some((given) => selectorPath(given) === path);
  const selectorsFor = (selector: ItemSelector) => {
    const path = selectorPath(selector);
    const ending = selector.name.endsWith('/') ? '/' : '';
    const added = pathsFor(path, ending !== '').filter(
      (found) => found === path || !isGiven(found),
    );
    const below = sharesBelow(path);
    const hasOwn =
      below.length === 0 ||
      source.definitions.some(({ id }) => isWithin(id, path) || isWithin(path, id));
    return [
      ...added
        .filter((found) => hasOwn || found !== path)
        .map((found) => (found === path ? selector : selectorOfId(found + ending))),
      ...below.filter((id) => !isGiven(id)).map(selectorOfId),
    ];
  };
  const policies = Object.entries(choices.conflicts ?? {}).flatMap(([path, policy]) =>
    pathsFor(path).map((id) => [id, choices.conflicts?.[id] ?? policy] as const),
  );
  return {
    ...choices,
    ...defined({
      only: choices.only?.flatMap(selectorsFor),
      except: choices.except?.flatMap((path) => (isObject(path) ? path : pathsFor(path))),
      conflicts: choices.conflicts && Object.fromEntries(policies),
    }),
  };
}

/** See `EnginePlaceChange.shareId`. */
export function shareIdOf(id: string, { manifest }: RestoreSource): string | undefined {
  return sharesOf(manifest).find(({ otherIds }) => otherIds.includes(id))?.id;
}

/** Corrects the decision on a place, so that a share is written through one node at most, and no node is missed for it. */
export function withShareOnce(decision: Decision, place: Definition, planning: Planning): Decision {
  if (place.kind !== 'volume' && place.kind !== 'folder') return decision;
  const { source } = planning;
  const saved = shareIdOf(place.id, source);
  const main = saved
    ? source.definitions.find(({ id }) => id === saved)
    : writtenTwinOf(decision, place, planning);
  if (main === undefined) return decision;
  const reason = `It is on a share. Its files are those of ${main.id}.`;
  const isOnSameNode = planning.nodeFor(main.node ?? '') === planning.nodeFor(place.node ?? '');
  const needsVolume =
    place.kind === 'volume' &&
    decision.action === 'create' &&
    !(isOnSameNode && isWanted(main, planning));
  if (!needsVolume) return { action: 'leave', reason };
  return saved ? { ...decision, reason } : decision;
}

/** Earlier releases have saved a share once for each node. */
function writtenTwinOf(decision: Decision, place: Definition, planning: Planning) {
  const { source } = planning;
  const storage = storageOf(place, source);
  if (storage.kind !== 'share') return undefined;
  const twins = source.definitions.filter(
    (other) =>
      other.id !== place.id &&
      other.name === place.name &&
      source.contents.has(other.id) &&
      isSameShare(storage, storageOf(other, source)),
  );
  const isReached = ({ node = '' }: Definition) => planning.nodeFor(node)?.reached === true;
  if (!isReached(place)) return twins.find((twin) => isWanted(twin, planning) && isReached(twin));
  // The files of a database work only with the log that was saved on its node.
  const hasLoads = ({ id }: Definition) => source.contents.get(id)?.loads !== undefined;
  if (hasLoads(place) || decision.target !== undefined) return undefined;
  return twins.find((twin) => {
    const change = planning.changeOf(twin.id);
    if (change === undefined) return hasLoads(twin) && isWanted(twin, planning) && isReached(twin);
    return isActiveChange(change) && change.bytes !== undefined && change.target === undefined;
  });
}

export function isWanted({ id, kind, name, stack }: Definition, { choices }: Planning): boolean {
  return isChosen(choices, { id, kind, name, groupKind: 'stack', ...defined({ group: stack }) });
}
