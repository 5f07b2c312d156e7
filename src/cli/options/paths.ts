// Options name objects by the paths that `ls` prints. A final slash is optional.
import { InvalidArgumentError } from 'commander';
import { type ItemSelector, parseSelector, type RestoreChoices } from '../../core/model/model';
import { hasPath, hasTargetNode, isOnShare } from '../../core/model/changeGuards';
import type { PlannedChange } from '../../core/model/plan';
import { selectorMatches, selectorPath } from '../../core/model/restoreChoices';
import { defined } from '../../core/util/defined';
import { writtenId } from '../../sheets/planAnswer';
import { kindAliases } from '../../systems/kindAliases';

/** A top folder, such as `kv/`, has an empty name. */
function parsePath(text: string): ItemSelector | undefined {
  const [, top] = /^([a-z]+)\/?$/.exec(text) ?? [];
  const selector = top === undefined ? parseSelector(text) : { kind: top, name: '' };
  return selector && { ...selector, kind: kindAliases.get(selector.kind) ?? selector.kind };
}

export function pathOf({ kind, name }: ItemSelector): string {
  return `${kind}/${name}`;
}

/** Adds the final slash, or removes it. */
export function otherSpelling(path: string): string {
  return path.endsWith('/') ? path.slice(0, -1) : `${path}/`;
}

/** Parses the repeatable `--only` of a restore. An absolute path has no kind, and is refused once the backup is known. */
export function collectPaths(text: string, previous: ItemSelector[] = []): ItemSelector[] {
  const selector = parsePath(text);
  if (selector !== undefined) return [...previous, selector];
  if (text.startsWith('/')) return [...previous, { kind: '', name: text.slice(1) }];
  throw new InvalidArgumentError('Write a path as "ls" shows it, e.g. kv/app/db.');
}

/** Parses the repeatable `--only` of a backup, which always takes all that is below a path. */
export function collectScopes(text: string, previous: ItemSelector[] = []): ItemSelector[] {
  const selector = parsePath(text.replace(/(?<=[^/])\/$/, ''));
  if (selector?.name) return [...previous, selector];
  throw new InvalidArgumentError('Write a path such as namespace/shop.');
}

/** Returns the path as an ID: without a final slash. */
export function idOfPath(text: string): string {
  const selector = parsePath(text);
  return selector === undefined ? text : selectorPath(selector);
}

/** Returns a path without another word for its kind. */
export function usualSpelling(text: string): string {
  const selector = parsePath(text);
  return selector === undefined ? text : pathOf(selector);
}

/** Returns the changes that a path selects in the plan of a restore or an undo: also a stack, namespace or release. */
export function changesAt(text: string, changes: readonly PlannedChange[]): PlannedChange[] {
  const selector = parsePath(text);
  if (selector === undefined) return [];
  const spellings = [selector, { ...selector, name: otherSpelling(selector.name) }];
  const found = spellings.find((one) => selectsAny(one, changes));
  return found ? changes.filter((one) => selectorMatches(found, one)) : [];
}

export function selectsAny(selector: ItemSelector, changes: readonly PlannedChange[]): boolean {
  return changes.some((change) => selectorMatches(selector, change));
}

/** Whether a cluster type resolves this path itself. */
export function isResolvedByType(text: string, changes: readonly PlannedChange[]): boolean {
  const selector = parseSelector(text);
  const withPaths = changes.filter(hasPath);
  return selector !== undefined && selectsAny(selector, withPaths);
}

/** Returns the choices in which each `--only` that selects nothing is spelled the other way. */
export function withOtherSpellings(
  choices: RestoreChoices,
  changes: readonly PlannedChange[],
): RestoreChoices {
  const only = choices.only?.map((one) =>
    one.name === '' || selectsAny(one, changes) ? one : { ...one, name: otherSpelling(one.name) },
  );
  return { ...choices, ...defined({ only }) };
}

/** Each node has its own definition of a shared volume. Whoever leaves that out by name also means the share's files. */
export function withSharesLeftOut(
  choices: RestoreChoices,
  changes: readonly PlannedChange[],
): RestoreChoices {
  const { except = [] } = choices;
  const named = new Set(except.map(idOfPath));
  const shares = changes.flatMap((change) =>
    named.has(change.id) && 'shareId' in change && !named.has(change.shareId) ? change.shareId : [],
  );
  return shares.length === 0 ? choices : { ...choices, except: [...except, ...shares] };
}

/** Returns the choices with IDs in place of the paths of `--except` and `--conflict`. Unknown paths stay. */
export function withIds(
  choices: RestoreChoices,
  changes: readonly PlannedChange[],
): RestoreChoices {
  const known = new Set(changes.map(({ id }) => id));
  const idsAt = (text: string): string[] => {
    if (known.has(text)) return [text];
    const found = changesAt(text, changes);
    if (found.length > 0) return found.map(({ id }) => id);
    // The plan shows the data of a lost node under the name of its replacement.
    return [changes.find((one) => hasTargetNode(one) && writtenId(one) === text)?.id ?? text];
  };
  const except = choices.except?.flatMap((text) =>
    isResolvedByType(text, changes) ? text : idsAt(text),
  );
  // The path of a node means neither a share that it has read, nor a folder that its replacement has too.
  const isNotMeant = (text: string, id: string) =>
    idOfPath(text) === id.split('/', 2).join('/') &&
    changes.some(
      (change) => change.id === id && (isOnShare(change) || change.code === 'nameTaken'),
    );
  // The path that selects fewer objects decides.
  const conflicts =
    choices.conflicts &&
    Object.fromEntries(
      Object.entries(choices.conflicts)
        .map(([text, policy]) =>
          idsAt(text)
            .filter((id) => !isNotMeant(text, id))
            .map((id) => [id, policy] as const),
        )
        .sort((a, b) => b.length - a.length)
        .flat(),
    );
  return { ...choices, ...defined({ except, conflicts }) };
}
