// What a plan does to the cluster, in the few lines that the terminal and the page show first.
import type { Replaced } from '../core/operations/restore/replaced';
import {
  hasTargetNode,
  isLiveLoad,
  isOnShare,
  isUndoChange,
  renamesGroup,
  stoppedNames,
} from '../core/model/changeGuards';
import {
  type AnyPlan,
  isHostedPlan,
  isUndoPlan,
  type PlannedChange,
  type RestorePlan,
} from '../core/model/plan';
import { countActions, isActiveChange } from '../core/model/restoreChoices';
import { applicableEntries, type Fact } from '../core/model/sheet';
import { counted, countText, pluralOf } from '../text/figures';
import { databasesOf, tableFacts } from './databaseChanges';
import { serverNameOf } from './databases';
import { targetText } from './restoreChanges';

const MAX_NAMES = 3;
const MAX_LOSSES = 20;
const MAX_KINDS = 6;

const WORKLOAD_KINDS = [
  'service',
  'container',
  'job',
  'Deployment',
  'StatefulSet',
  'DaemonSet',
  'CronJob',
  'Job',
];

/** Workloads and data, which people look for first. */
const MAIN_KINDS = new Set([
  ...WORKLOAD_KINDS,
  ...['volume', 'folder', 'mount', 'dump', 'PersistentVolumeClaim'],
]);

/** The ID of a dump of a server that keeps its accounts among its data. */
const HAS_ACCOUNTS = /\/(postgres|mysql|mariadb|mongodb)[^/]*$/;

const EFFECTS = [
  { change: 'removed', verb: 'delete', word: 'Deleted', tone: 'warning', icon: 'diff-removed' },
  { change: 'changed', verb: 'change', word: 'Changed', tone: 'info', icon: 'diff-modified' },
  { change: 'added', verb: 'create', word: 'Created', tone: 'info', icon: 'diff-added' },
] as const;
const LABELS = { removed: 'Deletes', changed: 'Changes', added: 'Creates' };

/** Returns what a restore deletes, changes and creates, each with a text such as `1 key, 2 policies`. */
export function effectsOf({ differences = {} }: Partial<Replaced>) {
  return EFFECTS.flatMap((effect) => {
    const counts = Object.entries(differences).flatMap(([kind, { [effect.change]: count }]) =>
      count ? counted(count, kind, pluralOf(kind)) : [],
    );
    const total = Object.values(differences).reduce((sum, one) => sum + one[effect.change], 0);
    return total === 0 ? [] : { ...effect, total, text: counts.join(', ') };
  });
}

/** Returns the ID with the node or server that gets the object. */
export function writtenId(change: PlannedChange): string {
  if (isLiveLoad(change)) return change.targetId ?? change.id;
  if (hasTargetNode(change)) return change.id.split('/').with(1, change.targetNode).join('/');
  return change.id;
}

export function overwrittenName(change: PlannedChange): string {
  const { target } = change;
  const name = shareName(change) ?? writtenId(change);
  return applicableEntries([name, target && targetText(change, target)]).join(' as ');
}

/** The files of a share change for all its nodes, so none is named. A volume itself is created on one node. */
export function shareName(change: PlannedChange): string | undefined {
  if (!isOnShare(change)) return undefined;
  const { kind, name, action, destructive } = change;
  if (kind === 'folder') return `shared folder /${name}`;
  return action === 'create' && !destructive ? undefined : `shared volume ${name}`;
}

/** Whether all that changes is where a service runs. */
export function isPlacementOnly({ differences = [] }: PlannedChange): boolean {
  return (
    differences.length > 0 && differences.every((path) => path.startsWith('TaskTemplate.Placement'))
  );
}

/**
 * @param pathText escapes the name of an object for its target
 * @param loss follows the names of the objects that are replaced
 */
export function answerFacts(
  plan: AnyPlan,
  pathText: (path: string) => string = String,
  loss?: string,
): Fact[] {
  const isHopeless = plan.items.some(
    ({ severity, acceptable, questions, asks }) =>
      severity === 'blocker' && !(acceptable ?? questions ?? asks),
  );
  // What a platform replaces is in the lines of its plan.
  if (isHopeless || isHostedPlan(plan)) return [];
  const names = namesWith(pathText);
  const active = (plan.changes ?? []).filter(isActiveChange);
  const stops = new Set([
    ...active.flatMap(stoppedNames),
    ...plan.items.flatMap(({ stops = [] }) => stops),
    ...active
      .filter(isUndoChange)
      .flatMap(({ action, kind, id }) =>
        action === 'delete' && WORKLOAD_KINDS.includes(kind) ? id : [],
      ),
  ]);
  const restarts = new Set(active.filter(isUndoChange).flatMap((change) => change.restarts ?? []));
  const renamed = (plan.changes ?? [])
    .filter(renamesGroup)
    .flatMap(({ chosen, name, target }) =>
      chosen && target !== undefined ? `${name} as ${target}` : [],
    );
  return [
    ['Restores', names(renamed)],
    ...(isUndoPlan(plan) || plan.changes
      ? objectFacts(active, pathText, loss)
      : wholeFacts(plan, names)),
    ...tableFacts(databasesOf(plan, active), pathText).losses,
    ['Passwords', passwordsText(plan, active, names)],
    ['Stops', names([...stops])],
    ['Restarts', names([...restarts])],
    ['To decide', decisionsText(plan), { tone: 'warning' }],
  ];
}

/** A single database has no accounts, so only whole servers count. */
function passwordsText(plan: AnyPlan, active: readonly PlannedChange[], names: Names): string {
  const replaced = new Set(active.flatMap(({ id, destructive }) => (destructive ? id : [])));
  const servers = databasesOf(plan, active)
    .filter(({ id, place }) => HAS_ACCOUNTS.test(id) && (replaced.has(id) || replaced.has(place)))
    .map(({ id }) => serverNameOf(id));
  return servers.length === 0 ? '' : `go back to those of the backup in ${names(servers)}`;
}

type Names = (all: readonly string[], total?: number) => string;

function namesWith(pathText: (path: string) => string, limit = MAX_NAMES): Names {
  return (all, total = all.length) => {
    const shown = all.slice(0, limit).map(pathText);
    const more = total - shown.length;
    return shown.join(', ') + (more > 0 && shown.length > 0 ? ` and ${countText(more)} more` : '');
  };
}

/** What the restore of a whole cluster has done. */
export function replacedFacts(replaced: Replaced, pathText: (path: string) => string): Fact[] {
  return effectsOf(replaced).map(({ change, word, total, text }) => [
    word,
    `${text}: ${namesWith(pathText)(replaced.differingPaths[change], total)}`,
  ]);
}

function objectFacts(
  active: readonly PlannedChange[],
  pathText: (path: string) => string,
  loss: string | undefined,
): Fact[] {
  const names = namesWith(pathText);
  const losses = namesWith(pathText, MAX_LOSSES);
  const idsOf = (isWanted: (change: PlannedChange) => boolean) =>
    active.filter(isWanted).map(overwrittenName);
  const replaces = ({ action, destructive }: PlannedChange) =>
    action !== 'delete' && destructive === true;
  const deleted = [
    ...idsOf(({ action }) => action === 'delete'),
    ...active.filter(isUndoChange).flatMap(({ deletes = [] }) => deletes),
  ];
  const harmless = (action: PlannedChange['action']) => {
    const all = active.filter((change) => change.action === action && !replaces(change));
    // A table has the kind of its dump, and a file that of its volume or folder. So they are named, and not counted.
    const hasTables = all.some(isLiveLoad);
    const mayBeFiles = all.every(({ kind }) => kind === 'volume' || kind === 'folder');
    // A count would hide where renamed objects go.
    const areRenamed = all.every(({ target }) => target !== undefined);
    const isCounted = all.length > MAX_NAMES && !hasTables && !mayBeFiles && !areRenamed;
    return names(isCounted ? [kindsText(all)] : all.map(overwrittenName));
  };
  const detail = active.filter(replaces).every(isPlacementOnly) ? 'only the placement' : loss;
  return [
    ['Replaces', losses(idsOf(replaces)), loss && detail ? { detail } : { tone: 'warning' }],
    ['Deletes', losses(deleted), { tone: 'warning' }],
    ['Changes', harmless('update')],
    ['Creates', harmless('create')],
  ];
}

/** `45 configs, 4 secrets`: the main kinds first, then the most frequent. */
/** The kind of a change is the top folder of its path, which may be an abbreviation. */
const nounOf = (kind: string) => (kind === 'kv' ? 'key' : kind);

function kindsText(changes: readonly PlannedChange[]): string {
  const counts = new Map<string, number>();
  for (const { kind } of changes) counts.set(kind, (counts.get(kind) ?? 0) + 1);
  const rank = (kind: string) => (MAIN_KINDS.has(kind) ? 0 : 1);
  const sorted = [...counts].sort((a, b) => rank(a[0]) - rank(b[0]) || b[1] - a[1]);
  // A single kind takes no more room than "other objects".
  const rest = sorted.length > MAX_KINDS + 1 ? sorted.splice(MAX_KINDS) : [];
  const others = rest.reduce((sum, [, count]) => sum + count, 0);
  return applicableEntries([
    ...sorted.map(([kind, count]) => counted(count, nounOf(kind), pluralOf(nounOf(kind)))),
    others > 0 && counted(others, 'other object'),
  ]).join(', ');
}

function wholeFacts(plan: RestorePlan, names: Names): Fact[] {
  const everything = `everything in "${plan.cluster}"; what was written since the backup is lost`;
  // A comparison with another backup does not show what happens to the cluster.
  const effects = plan.comparedWith ? [] : effectsOf(plan);
  return [
    ['Replaces', everything, { tone: 'warning' }],
    ...effects.map(({ change, total, text }): Fact => {
      const paths = names(plan.differingPaths?.[change] ?? [], total);
      return [LABELS[change], paths === '' ? text : `${text}: ${paths}`];
    }),
  ];
}

function decisionsText({ items, changes = [] }: AnyPlan): string {
  const { conflict, cannot } = countActions(changes);
  const blockers = items.filter(({ severity }) => severity === 'blocker').length;
  return applicableEntries([
    blockers > 0 && counted(blockers, 'blocker'),
    conflict > 0 && counted(conflict, 'conflict'),
    cannot > 0 && counted(cannot, 'blocked object'),
  ]).join(', ');
}
