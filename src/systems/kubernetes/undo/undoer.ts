import { isDeepStrictEqual } from 'node:util';
import type { ContentsObject, Undoer, UndoWrite } from '../../../core/ports';
import { textAt } from '../../shared/jsonValues';
import type { KubernetesConnections } from '../connections';
import { releaseOf } from '../objects/helm';
import { parsePath } from '../objects/paths';
import { isBeingDeleted, uidOf } from '../cluster/cluster';
import { isSame, versionOf } from '../cluster/differences';
import { isUnfinished } from '../restore/mark';
import { isEmptyAccount } from '../restore/resources/accounts';
import { isMadeByCluster } from '../restore/resources/clusterOwn';
import type { SourceObject, Step } from '../restore/step';
import { prepareUndo } from './prepareUndo';
import { assertPath } from './spelling';
import { sourceOf } from './stored';
import { MARK } from '../objects/marks';
import { belongsToPlatform } from '../restore/resources/platform';

export function createUndoer(connections: KubernetesConnections): Undoer {
  return {
    version,
    same: (one, other) => Promise.resolve(isSameState(sourceOf(one), sourceOf(other))),
    // A claim that was made again looks the same, but has other data.
    wasRewritten: (to, now) => version(to) !== version(now),
    otherKindReason: (write) => (isNode(write) ? 'An undo does not change nodes.' : undefined),
    leaveReason,
    isUnfinished: (write) => isSlowDeletion(write) || isInterrupted(write),
    countsUncovered: true,
    assertPath,
    partOf,
    prepare: (request, context) => prepareUndo(connections, request, context),
  };
}

function version(entry: ContentsObject): string {
  const { ref, object } = sourceOf(entry);
  return versionOf(ref, object);
}

/** The objects of a namespace need it, so their folder also selects a namespace that is missing. */
function partOf({ from, to, now }: UndoWrite): string | undefined {
  const entry = from ?? to;
  if (entry === undefined || parsePath(entry.path) === undefined) return undefined;
  const { ref, object } = sourceOf(entry);
  if (ref.resource === 'namespaces' && from && !now) return `namespace/${ref.name}`;
  const release = releaseOf(ref, object);
  return release && `release/${release.namespace}/${release.name}`;
}

function isNode({ path }: UndoWrite): boolean {
  return parsePath(path)?.resource === 'nodes';
}

function isMarked({ object: { metadata } }: SourceObject): boolean {
  return ['labels', 'annotations'].some((field) => textAt(metadata, field, MARK) !== undefined);
}

function isSameState(a: SourceObject, b: SourceObject): boolean {
  return (
    isMarked(a) === isMarked(b) &&
    isBeingDeleted(a.object) === isBeingDeleted(b.object) &&
    isSame(a.ref, a.object, b.object)
  );
}

function differsOnlyInFinalizers(a: SourceObject, b: SourceObject): boolean {
  const [one, other] = [a, b].map(({ object }) => object.metadata['finalizers']);
  return !isDeepStrictEqual(one, other) && isSameState(a, b);
}

function leaveReason({ from, to }: UndoWrite): string | undefined {
  const entry = from ?? to;
  if (entry && [isMadeByCluster, belongsToPlatform].some((is) => is(sourceOf(entry))))
    return 'The cluster or a controller makes it.';
  if (from && to && differsOnlyInFinalizers(sourceOf(from), sourceOf(to)))
    return 'Only its finalizers differ. They belong to controllers, so an undo keeps them.';
  return from && isBeingDeleted(sourceOf(from).object)
    ? 'It was already being deleted when the earlier backup was made.'
    : undefined;
}

function isSlowDeletion({ from, to, now }: UndoWrite): boolean {
  const later = to && sourceOf(to).object;
  // The deletion that the later backup saw has ended.
  if (now === undefined) return isBeingDeleted(later);
  const { ref, object } = sourceOf(now);
  if (!isBeingDeleted(object)) return false;
  // Planning refuses to write it, so there is no conflict to overwrite.
  if (from !== undefined) return true;
  return later !== undefined && uidOf(later) === uidOf(object) && isSame(ref, later, object);
}

function isInterrupted({ from, to, now }: UndoWrite): boolean {
  if (from === undefined || now === undefined) return false;
  const source = sourceOf(from);
  const { object: live } = sourceOf(now);
  const step: Step = {
    ...source,
    live,
    wanted: source.object,
    action: 'finish',
    owners: new Map(),
    needs: [],
    notes: [],
  };
  // The cluster adds an empty default account to a restored namespace, so an interrupted undo can leave one.
  return isUnfinished(step) || (to === undefined && isEmptyAccount(step, live));
}
