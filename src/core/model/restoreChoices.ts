import type { ChangeResult, ConflictPolicy, ItemSelector, RestoreChoices } from './model';
import type { ChangeAction, ResourceChange, ObjectChange } from './changeTypes';
import type { AnyPlan, PlannedChange, PlanLine } from './plan';

/*
 * Pure functions for the choices of a restore of single objects. The page, the editor, the command line and the
 * adapters all use them, so that they change and read choices in the same way.
 */

/** The members of a change that selectors match. */
export type Selectable = Pick<
  ObjectChange,
  'id' | 'kind' | 'name' | 'group' | 'groupKind' | 'cloneOf'
> &
  Partial<Pick<ResourceChange, 'path' | 'partOf'>>;

/** The selector that names exactly this change: its kind, and the rest of its path. */
export function selectorOf({ id, kind: ownKind, name, path }: Selectable) {
  const kind = path === undefined ? ownKind : id.slice(0, id.indexOf('/'));
  const exact = id.startsWith(`${kind}/`) ? id.slice(kind.length + 1) : name;
  return { kind, name: exact } satisfies ItemSelector;
}

/**
 * Whether a selector matches a change: by kind and name, by group, or by folder. A folder's final slash is optional.
 */
export function selectorMatches(selector: ItemSelector, change: Selectable): boolean {
  if (selector.kind === change.groupKind && selector.name === change.group) return true;
  if (change.cloneOf !== undefined) {
    const { cloneOf, ...clone } = change;
    if (selectorMatches(selector, { ...clone, ...cloneOf })) return true;
  }
  if (change.path !== undefined) return selectingPaths(change).includes(selectorPath(selector));
  const { name } = selectorOf(change);
  return (
    selector.kind === change.kind &&
    (selector.name === '' ||
      selector.name === change.name ||
      selector.name === name ||
      `${selector.name}/` === name ||
      (selector.name.endsWith('/') && name.startsWith(selector.name)))
  );
}

/** Splits an ID such as `volume/node1/data` into its kind and the rest. */
export function selectorOfId(id: string): ItemSelector {
  const slash = id.indexOf('/');
  return { kind: id.slice(0, slash), name: id.slice(slash + 1) };
}

export function selectorPath({ kind, name }: ItemSelector): string {
  return `${kind}/${name}`.replace(/\/$/, '');
}

/** Each `selectorPath` that matches a change with a path: itself, its folders, its group, and what it is part of. */
export function selectingPaths({ id, groupKind = '', group, partOf }: Selectable): string[] {
  return [
    ...id.split('/').map((_, at, parts) => parts.slice(0, at + 1).join('/')),
    ...(group === undefined ? [] : [`${groupKind}/${group}`]),
    ...(partOf === undefined ? [] : [partOf]),
  ];
}

export function isChosen(choices: RestoreChoices, change: Selectable): boolean {
  if (choices.except?.includes(change.id) === true) return false;
  return choices.only?.some((selector) => selectorMatches(selector, change)) ?? true;
}

/** Returns the choices with these changes selected or deselected. */
export function withChangesSelected(
  choices: RestoreChoices,
  changes: readonly PlannedChange[],
  chosen: boolean,
): RestoreChoices {
  // The ID in the backup stays valid if a clone gets another name.
  const savedIds = new Set(changes.map(({ id, cloneOf }) => cloneOf?.id ?? id));
  const ids = new Set([...savedIds, ...changes.map(({ id }) => id)]);
  const except = (choices.except ?? []).filter((id) => !ids.has(id));
  if (!chosen) return { ...choices, except: [...except, ...savedIds] };
  const { only } = choices;
  const missing = changes.filter((change) => !isChosen({ only }, change)).map(selectorOf);
  return {
    ...choices,
    except,
    ...(only !== undefined && { only: [...only, ...missing] }),
  };
}

/** The policies of a plan that can't rename, the default first. */
export const SKIP_BY_DEFAULT: ConflictPolicy[] = ['skip', 'replace'];
/** For objects that the user has selected one by one. */
export const REPLACE_BY_DEFAULT: ConflictPolicy[] = ['replace', 'skip'];

/**
 * Returns what to do if the object already exists and differs.
 *
 * @param policies as `RestorePlan.conflictPolicies`
 */
export function conflictPolicyOf(
  choices: RestoreChoices,
  id: string,
  policies?: readonly ConflictPolicy[],
): ConflictPolicy {
  return choices.conflicts?.[id] ?? choices.conflict ?? policies?.[0] ?? 'skip';
}

/** Sets the conflict policy for one change. Undefined resets it to the default. */
export function withConflictPolicy(
  choices: RestoreChoices,
  id: string,
  policy: ConflictPolicy | undefined,
): RestoreChoices {
  return { ...choices, conflicts: withEntry(choices.conflicts, id, policy) };
}

/** Sets a new name for one change. An empty name removes it. */
export function withName(choices: RestoreChoices, id: string, name: string): RestoreChoices {
  return { ...choices, rename: withEntry(choices.rename, id, name.trim() || undefined) };
}

/** Sets the answer to a plan's question. An empty answer removes it. */
export function withAnswer(choices: RestoreChoices, answer: string, value: string): RestoreChoices {
  return { ...choices, answers: withEntry(choices.answers, answer, value.trim() || undefined) };
}

/** Accepts a blocker, or withdraws that. */
export function withBlockerAccepted(
  choices: RestoreChoices,
  code: string,
  accepted: boolean,
): RestoreChoices {
  const accept = (choices.accept ?? []).filter((other) => other !== code);
  return { ...choices, accept: accepted ? [...accept, code] : accept };
}

/** Returns the choices of the second plan, if the plan offers one after this error. */
export function secondPlanChoices(
  { items, choices = {} }: Pick<AnyPlan, 'items' | 'choices'>,
  errorCode: string,
): RestoreChoices | undefined {
  const line = items.find(({ offeredAfter }) => offeredAfter === errorCode);
  return line && withBlockerAccepted(choices, line.code, true);
}

function withEntry<T>(
  entries: Readonly<Record<string, T>> | undefined,
  key: string,
  value: T | undefined,
): Record<string, T> {
  const others = Object.entries(entries ?? {}).filter(([other]) => other !== key);
  return Object.fromEntries(value === undefined ? others : [...others, [key, value]]);
}

/**
 * Common to names in Docker, Consul and Kubernetes, so that names that no system accepts are reported while the user
 * types.
 */
const NAME_PATTERN = /^[A-Za-z0-9](?:[A-Za-z0-9_.-]*[A-Za-z0-9])?$/;
const MAX_NAME_LENGTH = 63;

/** Returns why something can't get this name, whatever else exists. */
export function newNameProblem(saved: string, name: string): string | undefined {
  if (name.length > MAX_NAME_LENGTH) return `A name has at most ${MAX_NAME_LENGTH} characters.`;
  if (!NAME_PATTERN.test(name)) {
    return 'A name has letters, digits, "_", "." and "-", and begins and ends with a letter or digit.';
  }
  return name === saved ? 'This is the name in the backup; choose another one.' : undefined;
}

/** Returns why a new name is invalid. An empty name is valid, and means no rename. */
export function nameProblem(
  changes: readonly PlannedChange[],
  change: PlannedChange,
  name: string,
): string | undefined {
  const text = name.trim();
  if (text === '') return undefined;
  const problem = newNameProblem(change.name, text);
  if (problem !== undefined) return problem;
  const duplicate = changes.find(
    (other) =>
      other.id !== change.id &&
      other.kind === change.kind &&
      idPrefixOf(other) === idPrefixOf(change) &&
      (other.target ?? other.name) === text,
  );
  return duplicate === undefined ? undefined : `${duplicate.id} already has this name.`;
}

/** Returns the part of the ID before the name, because volumes on two nodes may have the same name. */
function idPrefixOf({ id, name }: PlannedChange): string {
  return id.endsWith(name) ? id.slice(0, -name.length) : id;
}

/** Counts the chosen changes by action. */
export function countActions(changes: readonly PlannedChange[]): Record<ChangeAction, number> {
  const counts = { create: 0, update: 0, delete: 0, leave: 0, conflict: 0, cannot: 0 };
  for (const { action, chosen } of changes) if (chosen) counts[action]++;
  return counts;
}

/** Returns the chosen changes that have one of these actions. */
export function chosenWith({ changes = [] }: AnyPlan, ...actions: ChangeAction[]): PlannedChange[] {
  return changes.filter(({ chosen, action }) => chosen && actions.includes(action));
}

/** Whether a change is chosen and has something to do. */
export function isActiveChange({
  chosen,
  action,
}: Pick<PlannedChange, 'chosen' | 'action'>): boolean {
  return chosen && (action === 'create' || action === 'update' || action === 'delete');
}

/** Whether only a folder's time differs, which every new or deleted file in it changes. */
export function isFolderTime({
  id,
  differences,
}: Pick<PlannedChange, 'id' | 'differences'>): boolean {
  return id.endsWith('/') && differences?.join() === 'time';
}

/** Whether an object neither exists nor is restored, although nothing is blocked: it lacks a value. */
export function staysMissing(change: { action: ChangeAction; code?: string | undefined }): boolean {
  return change.action === 'leave' && change.code === 'payloadMissing';
}

/** Returns the chosen changes that delete or replace existing data. */
export function destructiveChanges(changes: readonly PlannedChange[]): PlannedChange[] {
  return changes.filter((change) => isActiveChange(change) && change.destructive === true);
}

const MAX_LIKE_RESULTS = 50;

/** Keeps all failures, but only the first of many results that read the same. */
export function notableResults(results: readonly ChangeResult[]): ChangeResult[] {
  const counts = new Map<string, number>();
  return results.filter(({ result, message, warning }) => {
    const key = [result, message, warning].join();
    const count = (counts.get(key) ?? 0) + 1;
    counts.set(key, count);
    return result === 'failed' || count <= MAX_LIKE_RESULTS;
  });
}

/** Returns the lines that announce the loss of existing data. */
export function destructiveLines(items: readonly PlanLine[]): PlanLine[] {
  return items.filter(({ destructive }) => destructive === true);
}

/** Converts a secret's ID to the name that `--secret` uses. */
export function secretName(id: string): string {
  return id.startsWith('secret/') ? id.slice('secret/'.length) : id;
}
