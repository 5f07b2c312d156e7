import { isActiveChange } from '../../../../core/model/restoreChoices';
import { truncatedListText } from '../../../../text/figures';
import {
  BLOCKER_CODES,
  cannotRestore,
  type DefinitionChange,
  type Planning,
} from '../../changes/model';
import { isReplacedStack } from '../../changes/replacedStacks';
import { isInReplacedProject, liveContainers } from '../../compose/projects/selection';

/** Other objects count through the programs that need them. */
const ESSENTIAL_KINDS = ['service', 'container', 'volume', 'folder'];

/** Blocks all of a replaced stack if a part of it is blocked. Otherwise a release would run on the data of another. */
export function withWholeStacks(
  changes: readonly DefinitionChange[],
  planning: Planning,
): DefinitionChange[] {
  const reasons = new Map<string | undefined, string>();
  const chosen = changes.filter((change) => change.chosen);
  for (const [stack, members] of Map.groupBy(chosen, ({ group }) => group)) {
    const blocked = members
      .filter(({ action, kind }) => action === 'cannot' && ESSENTIAL_KINDS.includes(kind))
      .map(({ id }) => id);
    const replaces = members.some((change) => isActiveChange(change) && change.destructive);
    if (blocked.length === 0 || !replaces || !isReplaced(stack, planning)) continue;
    reasons.set(
      stack,
      `${stack ?? ''} comes back only as a whole, and ${truncatedListText(blocked, 3)} can't be restored. Resolve that, or leave it out.`,
    );
  }
  return changes.map((change) => {
    const reason = reasons.get(change.group);
    if (reason === undefined || !isActiveChange(change)) return change;
    const { destructive: _, stops: _services, stopsContainers: _containers, ...rest } = change;
    return { ...rest, ...cannotRestore(BLOCKER_CODES.stackIncomplete, reason) };
  });
}

function isReplaced(stack: string | undefined, planning: Planning): boolean {
  return (
    isReplacedStack(stack, planning) ||
    planning.target.nodes
      .flatMap(({ name }) => liveContainers(planning, name))
      .some((container) => container.stack === stack && isInReplacedProject(container, planning))
  );
}
