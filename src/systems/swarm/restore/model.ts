import { createHash } from 'node:crypto';
import { defined } from '../../../core/defined';
import type { RestoreChoices } from '../../../core/model';
import type { PlannedChange } from '../../../core/plan';
import { policyOf } from '../../../core/restoreChoices';
import type { Definition, DefinitionKind, SwarmManifest } from '../archive/layout';
import type { NameMap } from '../archive/portable';

/** What a backup says of itself and of its objects. */
export interface Source {
  manifest: SwarmManifest;
  definitions: readonly Definition[];
  names: NameMap;
  /** Contents of volumes by the volume's id. */
  contents: ReadonlyMap<string, SourceContent>;
  /** Contents of dumps by the dump's ID. */
  dumps: ReadonlyMap<string, SourceContent>;
  /** Values of secrets that the backup has, by the secret's ID, in base64. */
  secrets: Readonly<Record<string, string>>;
}

export interface SourceContent {
  folder: string;
  /** Hex, of the tar. */
  sha256: string | undefined;
  /** Of the tar. */
  bytes: number | undefined;
  /** Why its content is not put back, as the check of the archive found it. */
  refused?: string;
  /** Files and folders whose times an engine can't set. */
  lostTimes?: number;
}

/** A node of the target. */
export interface TargetNode {
  /** Host name. */
  name: string;
  id: string | undefined;
  role: string;
  labels: Readonly<Record<string, string>>;
  /** Whether its engine is given, so that volumes can be put there. */
  reached: boolean;
}

/** What there is where it shall be restored. */
export interface Target {
  /** A manager was reached: services can be asked for. */
  swarm: boolean;
  swarmId: string | undefined;
  /** Of the main engine: `inactive` where it is in no swarm. */
  state: string;
  /** Host name and version of the main engine. */
  engine: { name: string; version: string };
  definitions: readonly Definition[];
  names: NameMap;
  nodes: readonly TargetNode[];
  /** Subnets in use, the swarm's ingress included. */
  subnets: readonly { network: string; subnet: string }[];
  /** The swarm has one at most. */
  ingress?: { id: string; name: string };
  /** Who uses a network, by its name; a volume, by its id. For people. */
  networkUsers: ReadonlyMap<string, readonly string[]>;
  volumeUsers: ReadonlyMap<string, readonly string[]>;
  /** Unnamed volumes that tasks use now, by the service's name: an engine deletes them with their containers. */
  unnamedVolumes?: ReadonlyMap<string, readonly LiveVolume[]>;
  /** Engines that were given and not reached, for people. */
  unreached: readonly string[];
}

/** A volume of the target, and where a container has it. */
export interface LiveVolume {
  node: string;
  name: string;
  path: string;
}

/** What is found out by looking closer. */
export interface Facts {
  /** `stored`: no engine has it, and the backup does. */
  images: ReadonlyMap<string, 'found' | 'missing' | 'stored' | 'unknown'>;
  /**
   * Content of a volume of the target against the backup's, by the target's id. `begun`: an earlier restore made it and
   * did not finish; `restored`: an earlier restore of this content finished it, and
   * what is there now differs or was not compared.
   */
  contents: ReadonlyMap<string, VolumeState>;
  /** Folders and files that containers mount from their machines, as `node:/path`. */
  paths?: ReadonlyMap<string, 'found' | 'missing'>;
  /** Files that Compose projects mount, against those of the backup; keys as above. */
  files?: ReadonlyMap<string, 'same' | 'differs' | 'missing'>;
}

export type VolumeState = 'same' | 'differs' | 'empty' | 'unknown' | 'begun' | 'restored';

export interface PlanInput {
  source: Source;
  target: Target;
  facts: Facts;
  choices: RestoreChoices;
  payloads: Readonly<Record<string, string>>;
}

/** What a decision adds to a change. */
export type Decision = Pick<PlannedChange, 'action'> &
  Partial<Omit<PlannedChange, 'id' | 'kind' | 'name'>>;

/** A plan in the making: objects are decided in the order in which they are made, so needs come first. */
export interface Planning extends PlanInput {
  /** The target's node for one of the backup's; undefined where there is none. */
  nodeFor(name: string): TargetNode | undefined;
  /** Labels of a node of the target once the chosen changes are made. */
  labelsOf(node: TargetNode): Readonly<Record<string, string>>;
  /** The name under which an object of the backup will be there; undefined where it will not be. */
  available(kind: DefinitionKind, name: string, node?: string): string | undefined;
  /** The object of that name on the target. */
  live(kind: DefinitionKind, name: string, node?: string): Definition | undefined;
  /** Whether a name on the target is there already, or given to another object of this restore. */
  taken(kind: DefinitionKind, name: string, node?: string): boolean;
}

/** Codes of hindrances, of a change that is `cannot` or `conflict`. */
export const CODES = {
  differs: 'differs',
  payloadMissing: 'payloadMissing',
  payloadUnusable: 'payloadUnusable',
  imageMissing: 'imageMissing',
  nodeLabelGone: 'nodeLabelGone',
  nodeMissing: 'nodeMissing',
  volumeInUse: 'volumeInUse',
  volumeMissing: 'volumeMissing',
  volumeSplit: 'volumeSplit',
  inUse: 'inUse',
  subnetTaken: 'subnetTaken',
  portTaken: 'portTaken',
  nameTaken: 'nameTaken',
  dependencyMissing: 'dependencyMissing',
  mountedElsewhere: 'mountedElsewhere',
  modeDiffers: 'modeDiffers',
  noContent: 'noContent',
  unsafeContent: 'unsafeContent',
  pathMissing: 'pathMissing',
  otherKind: 'otherKind',
} as const;

/** What happens to an object of a node that is gone, or whose engine is not connected. @param node that of the target */
export function withoutNode(
  definition: Pick<Definition, 'node'>,
  node: TargetNode | undefined,
): Decision {
  const reason =
    node === undefined
      ? `The target has no node ${definition.node ?? ''}. Choose a replacement node.`
      : `The engine of node ${node.name} is not connected. List it under \`engines\`, or choose a replacement node.`;
  return cannot(CODES.nodeMissing, reason);
}

/** Whether the person goes on in spite of a hindrance. */
export function accepts(choices: RestoreChoices, code: string): boolean {
  return choices.accept?.includes(code) === true;
}

/** Answers that are a yes. */
export function answered(choices: RestoreChoices, answer: string): boolean {
  const value = choices.answers?.[answer];
  return value !== undefined && value !== '' && value !== 'false' && value !== 'no';
}

/** Longest name of a secret or config (swarmkit api/validation). */
const MAX_NAME = 64;

/** The name of something that can't be changed in place: with a short sum of what it holds. */
export function nameByContent(name: string, content: string): string {
  const sum = createHash('sha256').update(content).digest('hex').slice(0, 8);
  return `${name.slice(0, MAX_NAME - sum.length - 1)}-${sum}`;
}

/** Names to try for something that is restored beside what is there: `web-restored`, `web-restored-2`, … */
export function* otherNames(name: string): Generator<string, never> {
  for (let n = 1; ; n++) {
    const ending = n === 1 ? '-restored' : `-restored-${n}`;
    yield `${name.slice(0, MAX_NAME - ending.length)}${ending}`;
  }
}

/** Tried one after the other before we give up on finding a free name. */
const MAX_TRIES = 100;

/**
 * Something that gets another name than the one in the backup: the person's, or the first free one. One that is there
 * under such a name and is the same was made by an earlier run, and stays.
 */
export function underOtherName(
  definition: Definition,
  planning: Planning,
  how: { same(live: Definition): boolean; create(target: string): Decision },
): Decision {
  const { kind, id, name, node } = definition;
  const place = node === undefined ? undefined : planning.nodeFor(node)?.name;
  const wanted = planning.choices.rename?.[id];
  const names = wanted === undefined ? otherNames(name) : [wanted];
  let tries = 0;
  for (const target of names) {
    const live = planning.live(kind, target, place);
    if (live !== undefined && how.same(live)) return { action: 'leave', target };
    if (!planning.taken(kind, target, place)) return how.create(target);
    if (++tries >= MAX_TRIES) break;
  }
  const reason = `The name ${wanted ?? `${name}-restored`} is already in use. Choose another name.`;
  return cannot(CODES.nameTaken, reason);
}

/** What differs between the kinds that are created, renamed and replaced in the same way. */
interface KindRules {
  /** The object of the same name on the target. */
  live: Definition | undefined;
  differences(live: Definition, isRenamed: boolean): string[];
  create(name: string, isRenamed: boolean): Decision;
  /** Why the existing object can't be replaced. */
  refusal(live: Definition): Decision | undefined;
  /** What replacing adds to the decision to create it. */
  replacing(created: Decision): Partial<Decision>;
}

/** Creates what is missing, leaves what is the same, and follows the user's choice for what differs. */
export function decideBy(definition: Definition, planning: Planning, rules: KindRules): Decision {
  const { id, name } = definition;
  const { live } = rules;
  const rename = () =>
    underOtherName(definition, planning, {
      same: (other) => rules.differences(other, true).length === 0,
      create: (target) => ({ ...rules.create(target, true), target }),
    });
  if (planning.choices.rename?.[id] !== undefined) return rename();
  if (live === undefined) return rules.create(name, false);
  const differences = rules.differences(live, false);
  if (differences.length === 0) return { action: 'leave' };
  const policy = policyOf(planning.choices, id);
  if (policy === 'rename') return rename();
  if (policy === 'skip') return { action: 'conflict', code: CODES.differs, differences };
  const made = rules.refusal(live) ?? rules.create(name, false);
  if (made.action !== 'create') return { ...made, differences };
  return { ...made, action: 'update', differences, destructive: true, ...rules.replacing(made) };
}

/** The object can't be restored. */
export function cannot(code: string, reason: string, more?: Partial<Decision>): Decision {
  return { action: 'cannot', code, reason, ...more };
}

/** The existing object is changed, and something of it is lost. */
export function overwrite(differences: string[], reason: string): Decision {
  return { action: 'update', differences, destructive: true, reason };
}

/** What stands in the way of a service or container; what can be accepted is asked. */
export interface Hindrance {
  code: string;
  reason: string;
  acceptable?: boolean;
}

/** Creates an object, unless there is a hindrance that the user has not accepted. @param note added if it is created */
export function createUnless(hindrances: Hindrance[], planning: Planning, note?: string): Decision {
  const stop =
    hindrances.find(({ acceptable }) => acceptable !== true) ??
    hindrances.find(({ code }) => !accepts(planning.choices, code));
  const reasons = hindrances.map(({ reason }) => reason);
  if (stop !== undefined) return { action: 'cannot', ...stop, reason: reasons.join(' ') };
  if (note !== undefined) reasons.push(note);
  const reason = reasons.join(' ') || undefined;
  return { action: 'create', ...defined({ code: hindrances[0]?.code, reason }) };
}
