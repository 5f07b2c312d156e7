import type { ListedQuestion, PlanLine, PlannedChange } from '../../../../core/model/plan';
import { blocker, unlessAccepted, warning } from '../../../../core/model/planLines';
import { textAt } from '../../../shared/jsonValues';
import { findDefinition } from '../../archive/layout';
import { shortListText } from '../../changes/decideNetwork';
import { BLOCKER_CODES, type PlanInput, type TargetNode } from '../../changes/model';
import { backupNodeNames, targetNodeFor } from '../../changes/targetNode';

type Input = Pick<PlanInput, 'source' | 'target' | 'choices'>;

function isOtherSwarm({ source: { manifest }, target: { swarmId } }: Input): boolean {
  return Boolean(manifest.swarm?.id && swarmId && manifest.swarm.id !== swarmId);
}

/** Another swarm has none of the data, so there the services must not start until it has nodes to go to. */
export function missingNodesLine(
  missing: readonly string[],
  input: Input,
  changes: readonly PlannedChange[],
): PlanLine {
  const title = `Missing or not connected: ${shortListText(missing)}`;
  const questions = replacementQuestions(missing, input);
  const lacksData = changes.some(
    ({ kind, chosen, code }) =>
      chosen && code === BLOCKER_CODES.nodeMissing && (kind === 'volume' || kind === 'folder'),
  );
  if (!lacksData || !isOtherSwarm(input)) {
    const detail = 'Their objects are not restored, unless you choose replacement nodes.';
    return warning('swarm.nodeMissing', title, detail, { questions });
  }
  const detail = 'Choose the nodes that get their data, or accept a restore without that data.';
  const line = blocker('swarm.nodeMissing', title, detail, { questions, acceptable: true });
  return unlessAccepted(line, input.choices.accept);
}

/**
 * Asks which node replaces each missing one, and proposes a different node for each. A node with the same role comes
 * first, and then a node that is new since the backup. In a smaller swarm, a node replaces several.
 */
export function replacementQuestions(missing: readonly string[], input: Input): ListedQuestion[] {
  const { source, target, choices } = input;
  const saved = backupNodeNames(source);
  const taken = new Set([...saved].map((name) => choices.answers?.[`node:${name}`]));
  const remaining = new Set(
    [...saved].map((name) => targetNodeFor(name, { source, target, choices: {} })),
  );
  const roleOf = (name: string) =>
    textAt(findDefinition(source.definitions, 'node', name)?.value, 'Spec', 'Role') ?? 'worker';
  const managersFirst = [...missing].sort((a, b) => roleOf(a).localeCompare(roleOf(b)));
  return managersFirst.map((name) => {
    const hasOtherRole = (node: TargetNode) => Number(node.role !== roleOf(name));
    const isOld = (node: TargetNode) => Number(remaining.has(node));
    const candidates = target.nodes
      .filter((node) => !node.isDown && node.name !== name)
      .sort((a, b) => hasOtherRole(a) - hasOtherRole(b) || isOld(a) - isOld(b));
    const current = targetNodeFor(name, input);
    // A node that is up needs a connection, not a replacement.
    const isLost = current === undefined || current.isDown === true;
    const usable = candidates.filter((node) => isLost && node.reached && !node.isUnavailable);
    const proposed =
      usable.find((node) => !taken.has(node.name)) ?? (isOtherSwarm(input) ? usable[0] : undefined);
    taken.add(proposed?.name);
    const options = candidates.map((node) => ({
      value: node.name,
      label: labelOf(node, proposed),
    }));
    return {
      answer: `node:${name}`,
      title: `Replacement for node ${name}`,
      options,
      ...(proposed && {
        value: proposed.name,
        isDefault: true,
        action: `Replace ${name} with ${proposed.name}`,
      }),
    };
  });
}

function labelOf(node: TargetNode, proposed: TargetNode | undefined): string {
  if (node === proposed) return `${node.name} (proposed)`;
  return node.reached ? node.name : `${node.name} (its engine is not connected)`;
}
