import { isActiveChange, isChosen } from '../../../../core/model/restoreChoices';
import { isOnShare } from '../../../../core/model/changeGuards';
import {
  DEFINITION_KINDS,
  definitionId,
  type Definition,
  type DefinitionKind,
} from '../../archive/layout';
import { decideContainer } from '../../compose/projects/decideContainer';
import { decideMountedFile } from '../../compose/files/decideFile';
import { isMountedFile } from '../../objects/mountedFiles';
import { sortByDependencies } from '../../objects/containers/order';
import { skippedInRehearsal } from '../../changes/rehearsal';
import { decideSecretOrConfig } from '../../swarm/restore/decideSecretOrConfig';
import { decideFolder, withBoundFolder } from '../../changes/decideFolder';
import { decideNetwork } from '../../changes/decideNetwork';
import { decideNode, decideSwarm, labelsAfter } from '../../swarm/restore/decideSwarm';
import { decideService } from '../../swarm/restore/decideService';
import { decideVolume } from '../../changes/decideVolume';
import {
  cannotRestore,
  BLOCKER_CODES,
  type Decision,
  type DefinitionChange,
  type ObjectDecision,
  type PlanInput,
  type Planning,
  type TargetNode,
} from '../../changes/model';
import { hasNewName, nameInBackup, withUnnamedNote } from '../../changes/unnamed';
import { withProjectNeeds } from '../../compose/projects/selection';
import { blockedByUsers, withStops } from '../../compose/projects/stops';
import { replacedTogether, withMark, blockedTogether } from '../../compose/projects/halfRestored';
import { isRenamedNode, targetNodeFor } from '../../changes/targetNode';
import { withLoads } from '../../changes/loads';
import { ownerOf } from '../../changes/placeOwner';
import { shareIdOf, withShareOnce } from '../../changes/shares';
import { placeOf } from '../../../../core/protection/movedServices';
import { defined } from '../../../../core/util/defined';
import { withRerun } from '../../changes/idlePrograms';
import { deletionsOf } from './deletions';
import { withWholeStacks } from './wholeStacks';

const DECIDE_BY_KIND: Record<
  DefinitionKind,
  (definition: Definition, planning: Planning) => Decision | ObjectDecision
> = {
  swarm: decideSwarm,
  node: decideNode,
  network: decideNetwork,
  secret: decideSecretOrConfig,
  config: decideSecretOrConfig,
  volume: (volume, planning) => withBoundFolder(decideVolume(volume, planning), volume, planning),
  folder: decideFolder,
  service: decideService,
  container: decideContainer,
};

/** Whether an object can't be restored under another name. */
function hasFixedName(definition: Definition): boolean {
  const { kind, value } = definition;
  const isSole = kind === 'swarm' || kind === 'node';
  return isSole || kind === 'folder' || value.ConfigOnly === true || isMountedFile(definition);
}

/** Decides how to restore each object of a backup, in creation order. It makes no requests. */
export function planObjects(input: PlanInput): DefinitionChange[] {
  return withWholeStacks(draftObjects(input), emptyPlanning(input));
}

/** As `planObjects`, while facts are missing. So a blocker may still go, and does not block its stack. */
export function draftObjects(input: PlanInput): DefinitionChange[] {
  const together = new Map<string, Decision>();
  let planner = new Planner(input).decideAll();
  // Each further place can stop further programs.
  for (;;) {
    const known = together.size;
    for (const [id, decision] of replacedTogether(planner.changes, planner))
      together.set(id, decision);
    if (together.size === known) break;
    planner = new Planner(input).decideAll(together);
  }
  // What can't be restored also changes the decisions on the objects that need it.
  const blocked = new Map([
    ...blockedTogether(planner.changes, planner),
    ...blockedByUsers(planner.changes, planner),
  ]);
  if (blocked.size === 0) return planner.finish();
  return new Planner(input).decideAll(new Map([...together, ...blocked])).finish();
}

/** Compares each object with the target, without what restoring one means for the others. */
export function compareObjects(input: PlanInput): DefinitionChange[] {
  return new Planner(input).decideAll().changes;
}

/** Returns a plan in which nothing is restored yet, to check one object against the target. */
export function emptyPlanning(input: PlanInput): Planning {
  return new Planner(input);
}

class Planner implements Planning {
  readonly changes: DefinitionChange[] = [];
  readonly source: PlanInput['source'];
  readonly target: PlanInput['target'];
  readonly facts: PlanInput['facts'];
  readonly choices: PlanInput['choices'];
  readonly payloads: PlanInput['payloads'];
  private readonly decided = new Map<string, DefinitionChange>();
  private readonly byId: ReadonlyMap<string, Definition>;
  private readonly labels = new Map<string, Readonly<Record<string, string>>>();

  constructor(input: PlanInput) {
    this.source = input.source;
    this.target = input.target;
    this.facts = input.facts;
    this.choices = withProjectNeeds(input.choices, input.source);
    this.payloads = input.payloads;
    this.byId = new Map(input.target.definitions.map((one) => [one.id, one]));
  }

  /** @param blocked decisions that take the place of the usual ones, by ID */
  decideAll(blocked: ReadonlyMap<string, Decision> = new Map()): this {
    // Config-only networks come first, because other networks take their settings from them.
    const order = ({ kind, value }: Definition) =>
      DEFINITION_KINDS.indexOf(kind) - (value.ConfigOnly === true ? 0.5 : 0);
    const { definitions, names } = this.source;
    const inOrder = sortByDependencies(definitions, names.container).sort(
      (a, b) => order(a) - order(b),
    );
    for (const definition of inOrder) this.decide(definition, blocked.get(definition.id));
    return this;
  }

  /** Returns the changes with what they mean for each other, and for what runs. */
  finish(): DefinitionChange[] {
    const changes = this.changes.map((change) => withRerun(change, this));
    const all = [...withStops(changes, this), ...deletionsOf(this)];
    const definitions = new Map(this.source.definitions.map((one) => [one.id, one]));
    return all.map((change) => {
      const definition = definitions.get(change.id);
      return definition ? withUnnamedNote(change, definition, this.source, all) : change;
    });
  }

  changeOf(id: string): DefinitionChange | undefined {
    return this.decided.get(id);
  }

  nodeFor(name: string): TargetNode | undefined {
    return targetNodeFor(name, this);
  }

  labelsOf(node: TargetNode): Readonly<Record<string, string>> {
    return this.labels.get(node.name) ?? node.labels;
  }

  findLive(kind: DefinitionKind, name: string, node?: string): Definition | undefined {
    return this.byId.get(definitionId(kind, name, node));
  }

  targetNameOf(kind: DefinitionKind, name: string, node?: string): string | undefined {
    const targetNode = node === undefined ? undefined : this.nodeFor(node)?.name;
    const change = this.decided.get(definitionId(kind, name, node));
    const existingName = () =>
      this.findLive(kind, name, targetNode) === undefined ? undefined : name;
    if (change?.chosen !== true) return existingName();
    const { action, target } = change;
    if (action === 'create' || action === 'update' || action === 'leave') return target ?? name;
    return existingName();
  }

  isNameTaken(kind: DefinitionKind, name: string, node?: string): boolean {
    if (this.findLive(kind, name, node) !== undefined) return true;
    const isOnNode = (one: Definition) =>
      node === undefined || this.nodeFor(one.node ?? '')?.name === node;
    // The names of objects that are still undecided are reserved for them.
    return this.source.definitions.some(
      (one) =>
        one.kind === kind &&
        isOnNode(one) &&
        (one.name === name || this.decided.get(one.id)?.target === name),
    );
  }

  /** Prevents two objects of the backup from becoming the same one: a volume with one name on one node, or one node. */
  private resolveDuplicate(definition: Definition, change: DefinitionChange): DefinitionChange {
    const { kind, node } = definition;
    if (!isActiveChange(change) || (kind !== 'volume' && kind !== 'node')) return change;
    const targetNode = kind === 'volume' ? this.nodeFor(node ?? '')?.name : undefined;
    const duplicate = this.changes.find(
      (one) =>
        one.kind === kind &&
        (isActiveChange(one) || (one.chosen && one.action === 'leave' && !isOnShare(one))) &&
        (one.target ?? one.name) === (change.target ?? change.name) &&
        (kind === 'node' || this.nodeFor(this.nodeOfVolume(one.id))?.name === targetNode),
    );
    if (duplicate === undefined) return change;
    const name = change.target ?? change.name;
    if (kind === 'node') {
      const reason = `${name} also replaces ${duplicate.name}, and gets the settings of that node.`;
      return { ...change, action: 'leave', reason };
    }
    const reason = `${duplicate.id} gets the name ${name} on ${targetNode ?? 'its node'} as well. Give one of them another name.`;
    return { ...change, ...cannotRestore(BLOCKER_CODES.nameTaken, reason) };
  }

  private nodeOfVolume(volume: string): string {
    return this.source.definitions.find(({ id }) => id === volume)?.node ?? '';
  }

  private decide(definition: Definition, blocked: Decision | undefined): void {
    const { id, kind, stack } = definition;
    const name = nameInBackup(definition);
    const savedNode = kind === 'node' ? name : (definition.node ?? '');
    const node = this.nodeFor(savedNode);
    const isMoved =
      definition.node !== undefined && node !== undefined && node.name !== placeOf(id).node;
    const base = {
      id,
      kind,
      name,
      ...(stack !== undefined && { group: stack, groupKind: 'stack' }),
      ...(stack !== undefined &&
        this.source.manifest.swarm === undefined && { groupNoun: 'project' }),
      ...(isMoved && this.target.nodes.length > 1 && { targetNode: node.name }),
      ...(!hasFixedName(definition) && { renamable: true }),
      ...(isRenamedNode(savedNode, this) && { isSameNode: true }),
      ...defined({ owner: ownerOf(definition, this), shareId: shareIdOf(id, this.source) }),
    };
    const decide = isMountedFile(definition) ? decideMountedFile : DECIDE_BY_KIND[kind];
    const decision =
      skippedInRehearsal(definition, this.choices) ??
      blocked ??
      withLoads(withMark(decide(definition, this), definition, this), definition, this);
    const change = this.resolveDuplicate(definition, {
      ...base,
      chosen: isChosen(this.choices, base),
      ...(hasNewName(definition) && { target: definition.name }),
      ...withShareOnce(decision, definition, this),
    });
    this.changes.push(change);
    this.decided.set(id, change);
    this.decided.set(definitionId(kind, definition.name, definition.node), change);
    if (kind !== 'node' || !isActiveChange(change)) return;
    if (node !== undefined) this.labels.set(node.name, labelsAfter(node, definition, decision));
  }
}
