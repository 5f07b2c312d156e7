import { defined } from '../../../core/defined';
import { isActive, isChosen } from '../../../core/restoreChoices';
import type { PlannedChange } from '../../../core/plan';
import {
  DEFINITION_KINDS,
  definitionId,
  type Definition,
  type DefinitionKind,
} from '../archive/layout';
import { decideContainer } from '../containers/decide';
import { decideFile } from '../containers/decideFile';
import { isMountedFile } from '../containers/mountedFiles';
import { inOrderOfNeed } from '../containers/order';
import { notRehearsed } from '../containers/rehearsed';
import { decideData } from './decideData';
import { decideNetwork } from './decideNetwork';
import { decideNode, decideSwarm, labelsAfter } from './decideSwarm';
import { decideService } from './decideService';
import { decideVolume } from './decideVolume';
import {
  cannot,
  CODES,
  type Decision,
  type PlanInput,
  type Planning,
  type TargetNode,
} from './model';
import { hasNewName, nameInBackup, withUnnamedNote } from './unnamed';

const DECIDE: Record<DefinitionKind, (definition: Definition, planning: Planning) => Decision> = {
  swarm: decideSwarm,
  node: decideNode,
  network: decideNetwork,
  secret: decideData,
  config: decideData,
  volume: decideVolume,
  service: decideService,
  container: decideContainer,
};

/** Whether an object can't be restored under another name. */
function hasFixedName(definition: Definition): boolean {
  const { kind, value } = definition;
  const isSole = kind === 'swarm' || kind === 'node';
  return isSole || value.ConfigOnly === true || isMountedFile(definition);
}

/** Decides how to restore each object of a backup, in creation order. It makes no requests. */
export function planObjects(input: PlanInput): PlannedChange[] {
  return new Plan(input).changes;
}

/**
 * Returns the target node for a node of the backup: the user's answer, the node with the same name, or the only node.
 * An ID without a node in the backup belongs to a node that had already left, and matches only that same node.
 */
export function nodeOf(
  name: string,
  { source, target, choices }: Pick<PlanInput, 'source' | 'target' | 'choices'>,
): TargetNode | undefined {
  const answer = choices.answers?.[`node:${name}`];
  if (answer !== undefined && answer !== '')
    return target.nodes.find((node) => node.name === answer);
  const same = target.nodes.find((node) => node.name === name || node.id === name);
  if (same !== undefined || target.nodes.length !== 1) return same;
  const known = nodesOf(source);
  return known.size === 1 && known.has(name) ? target.nodes[0] : undefined;
}

/** Returns the names of the nodes that a backup mentions. */
export function nodesOf({ definitions }: Pick<PlanInput['source'], 'definitions'>): Set<string> {
  return new Set(
    definitions.flatMap(({ kind, name, node }) => (kind === 'node' ? [name] : (node ?? []))),
  );
}

class Plan implements Planning {
  readonly changes: PlannedChange[] = [];
  readonly source: PlanInput['source'];
  readonly target: PlanInput['target'];
  readonly facts: PlanInput['facts'];
  readonly choices: PlanInput['choices'];
  readonly payloads: PlanInput['payloads'];
  private readonly decided = new Map<string, PlannedChange>();
  private readonly byId: ReadonlyMap<string, Definition>;
  private readonly labels = new Map<string, Readonly<Record<string, string>>>();

  constructor(input: PlanInput) {
    this.source = input.source;
    this.target = input.target;
    this.facts = input.facts;
    this.choices = input.choices;
    this.payloads = input.payloads;
    this.byId = new Map(input.target.definitions.map((one) => [one.id, one]));
    // Config-only networks come first, because other networks take their settings from them.
    const order = ({ kind, value }: Definition) =>
      DEFINITION_KINDS.indexOf(kind) - (value.ConfigOnly === true ? 0.5 : 0);
    const { definitions, names } = input.source;
    const inOrder = inOrderOfNeed(definitions, names.container).sort((a, b) => order(a) - order(b));
    for (const definition of inOrder) this.decide(definition);
    const all = [...this.changes];
    inOrder.forEach((definition, index) => {
      const change = all[index];
      if (change === undefined) return;
      this.changes[index] = withUnnamedNote(change, definition, input.source, all);
    });
  }

  nodeFor(name: string): TargetNode | undefined {
    return nodeOf(name, this);
  }

  labelsOf(node: TargetNode): Readonly<Record<string, string>> {
    return this.labels.get(node.name) ?? node.labels;
  }

  live(kind: DefinitionKind, name: string, node?: string): Definition | undefined {
    return this.byId.get(definitionId(kind, name, node));
  }

  available(kind: DefinitionKind, name: string, node?: string): string | undefined {
    const place = node === undefined ? undefined : this.nodeFor(node)?.name;
    const change = this.decided.get(definitionId(kind, name, node));
    const isThere = () => (this.live(kind, name, place) === undefined ? undefined : name);
    if (change?.chosen !== true) return isThere();
    const { action, target } = change;
    if (action === 'create' || action === 'update' || action === 'leave') return target ?? name;
    return isThere();
  }

  taken(kind: DefinitionKind, name: string, node?: string): boolean {
    if (this.live(kind, name, node) !== undefined) return true;
    const isPlaced = (one: Definition) =>
      node === undefined || this.nodeFor(one.node ?? '')?.name === node;
    // The names of objects that are still undecided are reserved for them.
    return this.source.definitions.some(
      (one) =>
        one.kind === kind &&
        isPlaced(one) &&
        (one.name === name || this.decided.get(one.id)?.target === name),
    );
  }

  /** Prevents two objects of the backup from becoming the same one: a volume with one name on one node, or one node. */
  private withoutTwin(definition: Definition, change: PlannedChange): PlannedChange {
    const { kind, node } = definition;
    if (!isActive(change) || (kind !== 'volume' && kind !== 'node')) return change;
    const place = kind === 'volume' ? this.nodeFor(node ?? '')?.name : undefined;
    const twin = this.changes.find(
      (one) =>
        one.kind === kind &&
        (isActive(one) || (one.chosen && one.action === 'leave')) &&
        (one.target ?? one.name) === (change.target ?? change.name) &&
        (kind === 'node' || this.nodeFor(this.placeOf(one.id))?.name === place),
    );
    if (twin === undefined) return change;
    const name = change.target ?? change.name;
    if (kind === 'node') {
      const reason = `${name} also replaces ${twin.name}, and gets the settings of that node.`;
      return { ...change, action: 'leave', reason };
    }
    const reason = `${twin.id} gets the name ${name} on ${place ?? 'its node'} as well. Give one of them another name.`;
    return { ...change, ...cannot(CODES.nameTaken, reason) };
  }

  private placeOf(volume: string): string {
    return this.source.definitions.find(({ id }) => id === volume)?.node ?? '';
  }

  private decide(definition: Definition): void {
    const { id, kind, stack } = definition;
    const name = nameInBackup(definition);
    const base = {
      id,
      kind,
      name,
      ...defined({ group: stack }),
      ...(!hasFixedName(definition) && { renamable: true }),
    };
    const decide = isMountedFile(definition) ? decideFile : DECIDE[kind];
    const decision = notRehearsed(definition, this.choices) ?? decide(definition, this);
    const change = this.withoutTwin(definition, {
      ...base,
      chosen: isChosen(this.choices, base),
      ...(hasNewName(definition) && { target: definition.name }),
      ...decision,
    });
    this.changes.push(change);
    this.decided.set(id, change);
    this.decided.set(definitionId(kind, definition.name, definition.node), change);
    if (kind !== 'node' || !isActive(change)) return;
    const node = this.nodeFor(name);
    if (node !== undefined) this.labels.set(node.name, labelsAfter(node, definition, decision));
  }
}
