import { createHash } from 'node:crypto';
import { defined } from '../../../core/util/defined';
import {
  MARATHON_FORMAT,
  MARATHON_KINDS,
  MARATHON_VERSION,
  type MarathonExport,
  type MarathonKind,
  type MarathonObject,
  type MarathonTree,
} from './layout';

/** A group, an app or a pod of a tree. */
export interface TreeEntry {
  kind: MarathonKind;
  /** `marathonApp//shop/web` */
  id: string;
  object: MarathonObject;
}

/** Yields all objects: the root first, and each group before its children. */
export function* walkTree(tree: MarathonTree): Generator<TreeEntry> {
  const entryOf = (kind: MarathonKind, object: MarathonObject) => ({
    kind,
    id: `${kind}/${object.id}`,
    object,
  });
  yield entryOf(MARATHON_KINDS.group, tree);
  for (const app of tree.apps ?? []) yield entryOf(MARATHON_KINDS.app, app);
  for (const pod of tree.pods ?? []) yield entryOf(MARATHON_KINDS.pod, pod);
  for (const group of tree.groups ?? []) yield* walkTree(group);
}

/** Returns the JSON of an object, including a group's children, or undefined for an unknown ID. */
export function objectText(tree: MarathonTree, id: string): string | undefined {
  for (const one of walkTree(tree)) if (one.id === id) return canonicalJson(one.object);
  return undefined;
}

/** Returns JSON that is equal for equal objects: fields are sorted by name, and groups, apps and pods by ID. */
export function canonicalJson(tree: MarathonObject): string {
  return toJson(sortDeep(tree));
}

/** Returns the content of an export file. */
export function exportText(
  groups: MarathonTree,
  about: Pick<MarathonExport, 'takenAt' | 'address' | 'dcosVersion' | 'marathonVersion'>,
): string {
  const { takenAt, address, dcosVersion, marathonVersion } = about;
  return toJson({
    format: MARATHON_FORMAT,
    version: MARATHON_VERSION,
    takenAt,
    ...defined({ address, dcosVersion, marathonVersion }),
    sha256: groupsChecksum(groups),
    groups: sortDeep(groups),
  });
}

/** Returns the SHA-256 (hex) of the groups' canonical JSON. */
export function groupsChecksum(groups: MarathonTree): string {
  return createHash('sha256').update(canonicalJson(groups)).digest('hex');
}

const UNORDERED_FIELDS = ['apps', 'groups', 'pods'];

function toJson(value: unknown): string {
  return `${JSON.stringify(value, undefined, 2)}\n`;
}

function sortDeep(value: unknown, field = ''): unknown {
  if (Array.isArray(value)) {
    const items: unknown[] = value.map((one) => sortDeep(one));
    // Marathon returns these lists in any order. In other lists the order matters.
    return UNORDERED_FIELDS.includes(field) && items.every(hasId) ? items.sort(byId) : items;
  }
  if (typeof value !== 'object' || value === null) return value;
  const fields = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  // Not by assignment: a field may be called `__proto__`.
  return Object.fromEntries(fields.map(([name, child]) => [name, sortDeep(child, name)]));
}

function hasId(value: unknown): value is { id: string } {
  return (
    typeof value === 'object' && value !== null && 'id' in value && typeof value.id === 'string'
  );
}

function byId(a: { id: string }, b: { id: string }): number {
  return a.id < b.id ? -1 : a.id > b.id ? 1 : 0;
}
