import { createHash } from 'node:crypto';
import type { Refusal } from '../archive/refusals';
import { defined } from '../../../core/util/defined';
import type { RestoreChoices } from '../../../core/model/model';
import type {
  EngineObjectChange,
  EnginePlaceChange,
  ObjectChange,
} from '../../../core/model/changeTypes';
import { conflictPolicyOf } from '../../../core/model/restoreChoices';
import type { SnapshotReport } from '../../../core/ports';
import type { RestoreRecord } from '../../../core/model/restoreRecord';
import type { AnswerName } from '../../../core/model/planCodes';
import type { DatabaseDump, Definition, DefinitionKind, SwarmManifest } from '../archive/layout';
import type { NameMap } from '../objects/portable';
import type { BuildLocation, ImageLocation, ServiceImageState } from './images/imageLocation';
import type { SparseFiles } from '../../../archives/tar/holes';
import type { Storage } from '../objects/storage';

/** The backup that is restored: its manifest and objects. */
export interface RestoreSource {
  manifest: SwarmManifest;
  definitions: readonly Definition[];
  names: NameMap;
  /** The contents of volumes and mounted folders, by their IDs. */
  contents: ReadonlyMap<string, SourceContent>;
  /** Contents of dumps by the dump's ID. */
  dumps: ReadonlyMap<string, SourceContent>;
  /** Values of secrets that the backup has, by the secret's ID, in base64. */
  secrets: Readonly<Record<string, string>>;
  /** The tables of its database servers. */
  saved?: Pick<SnapshotReport, 'tables' | 'databases'>;
  /** What the target stores the volumes and folders on, by their IDs, if it was asked. See `storageOf`. */
  storage?: ReadonlyMap<string, Storage>;
}

export interface SourceContent {
  folder: string;
  /** The tar's checksum, in hex. */
  sha256: string | undefined;
  /** The tar's size. */
  bytes: number | undefined;
  /** The size of its files, as the backup's page shows it. */
  fileBytes?: number;
  /** Why the content is not restored, as found when the archive was verified. */
  refused?: Refusal;
  /** The number of files and folders whose times an engine can't set. */
  lostTimes?: number;
  /** The number of its ACLs, if it has any attribute that Docker does not report. Not known for a content in a repository. */
  acls?: number;
  /** Not known for a content in a repository. */
  sparse?: SparseFiles;
  /** Its programs were not paused. */
  isReadLive?: boolean;
  /** The dumps that are loaded after the content is written, because it has no files of theirs from a pause. */
  loads?: readonly DatabaseDump[];
}

/** A node of the target. */
export interface TargetNode {
  /** Host name. */
  name: string;
  id: string | undefined;
  /** Only without a swarm. */
  engineId?: string | undefined;
  role: string;
  labels: Readonly<Record<string, string>>;
  /** Whether its engine is connected, so that volumes can be restored on it. */
  reached: boolean;
  /** The swarm has lost contact with it. */
  isDown?: boolean;
  /** It is drained or paused, so it gets no new task. */
  isUnavailable?: boolean;
}

/** The current state of the cluster that is restored to. */
export interface RestoreTarget {
  /** Whether a manager was reached, so that services can be queried. */
  swarm: boolean;
  swarmId: string | undefined;
  /** The main engine's swarm state: `inactive` if it is in no swarm. */
  state: string;
  /** The main engine. `name` is its host name. */
  engine: { name: string; version: string; architecture?: string | undefined };
  definitions: readonly Definition[];
  names: NameMap;
  nodes: readonly TargetNode[];
  /** Subnets in use, the swarm's ingress included. */
  subnets: readonly { network: string; subnet: string }[];
  /** A swarm has at most one ingress network. */
  ingress?: { id: string; name: string };
  /** The users of each network (by name) and volume (by ID), as text for messages. */
  networkUsers: ReadonlyMap<string, readonly string[]>;
  volumeUsers: ReadonlyMap<string, readonly string[]>;
  /** The nodes that have containers of each service, by service name. */
  taskNodes?: ReadonlyMap<string, readonly string[]>;
  /** The unnamed volumes that tasks use now, by service name. The engine deletes them with their containers. */
  unnamedVolumes?: ReadonlyMap<string, readonly LiveVolume[]>;
  /** The name of the service in which this program runs. */
  ownService?: string | undefined;
  records?: RestoreRecord[];
  /** The configured engines that were not reached, as text for messages. */
  unreached: readonly string[];
}

/** A volume on the target, and the path at which a container mounts it. */
export interface LiveVolume {
  node: string;
  name: string;
  path: string;
}

/** What keeps the tasks of a service from running. */
export interface TaskTrouble {
  /** Why a task gets no node. */
  pending: string | undefined;
  /** Why a node refuses a task. */
  rejection: string | undefined;
  /** A task has failed, and its successor has not run for long. Only `watchStarts` can tell whether it recovers. */
  hasCrashed: boolean;
  /** Why tasks of another release still run. */
  outdated?: string | undefined;
}

/** Facts about the target that take extra requests to find out. */
export interface TargetFacts {
  images: ReadonlyMap<string, ServiceImageState>;
  /** The nodes that get an image of services from the backup, by the image's name. */
  imageLoads?: ReadonlyMap<string, readonly string[]>;
  /** For services whose tag or tasks have another build than the backup, by their IDs in the backup. */
  builds?: ReadonlyMap<string, BuildLocation>;
  /** For the selected services that match the backup, by their IDs in the backup. */
  troubles?: ReadonlyMap<string, TaskTrouble>;
  /** How the values of secrets that were created again compare with the backup, by ID, if a task could be asked. */
  secrets?: ReadonlyMap<string, 'same' | 'differs'>;
  /** Where the images of containers come from, by the containers' IDs. `images` is about those of services. */
  containerImages?: ReadonlyMap<string, ImageLocation>;
  /**
   * How each target volume's content compares with the backup, by its ID on the target.
   * `restored`: an earlier restore of this content finished, but the volume now differs
   * or was not compared.
   */
  contents: ReadonlyMap<string, VolumeState>;
  /** The ports through which this program reaches the engines and the backup folder. */
  ownPorts?: ReadonlyMap<number, string>;
  /** What is at the paths of mounted folders, and of volumes with `o: bind`, by their IDs in the backup. */
  folders?: ReadonlyMap<string, FolderFacts>;
  /** Folders and files that containers mount from their machines, as `node:/path`. */
  paths?: ReadonlyMap<string, 'found' | 'missing'>;
  /** How the files that Compose projects mount compare with the backup, by `node:/path`. */
  files?: ReadonlyMap<string, FileFact>;
}

/** How a file on the target compares with the backup. `same`: also any existing secret whose value the backup lacks. */
export interface FileFact {
  state: 'same' | 'differs' | 'missing' | 'otherKind' | 'unknown';
  differences?: string[];
  /** For a Compose file: the override files next to it, which Compose reads by default. */
  overrides?: string[];
  /** A sentence about what is at the path, if that is no readable file. */
  problem?: string;
  /** The path without symbolic links. */
  realPath?: string;
  isSkipped?: boolean;
  /** Why the safety backup can't contain the file, and what to do. */
  unsaved?: string | undefined;
}

export type VolumeState = 'same' | 'differs' | 'empty' | 'unknown' | 'restored';

export interface FolderFacts {
  /** `empty`: it has only folders, and files that are left out. */
  state: VolumeState | 'missing';
  /** The path without symbolic links. */
  realPath?: string;
  /** What exists at the path, if the backup has the other kind. */
  otherKind?: 'file' | 'folder';
  /** Whether `folders.exclude` excludes all of it today. */
  isExcluded?: boolean;
  /** Why nothing is written there. */
  refusal?: string;
}

export interface PlanInput {
  source: RestoreSource;
  target: RestoreTarget;
  facts: TargetFacts;
  choices: RestoreChoices;
  payloads: Readonly<Record<string, string>>;
}

/** The change to one `Definition` of a backup. */
export type DefinitionChange = EngineObjectChange | EnginePlaceChange;

/** What a decision adds to a change of any kind. */
export type Decision = Pick<ObjectChange, 'action'> &
  Partial<Omit<ObjectChange, 'id' | 'kind' | 'name' | 'group' | 'groupKind'>>;

/** What a decision adds to the change of an object that is no volume, folder or file in those. */
export type ObjectDecision = Decision & Pick<EngineObjectChange, 'asks' | 'stops' | 'targetNode'>;

/** A plan under construction. Objects are decided in creation order, so dependencies come first. */
export interface Planning extends PlanInput {
  /** Returns the target node for a node of the backup, if there is one. */
  nodeFor(name: string): TargetNode | undefined;
  /** Returns a target node's labels after the chosen changes. */
  labelsOf(node: TargetNode): Readonly<Record<string, string>>;
  /** Returns the name that an object of the backup will have on the target, or undefined if it will not exist. */
  targetNameOf(kind: DefinitionKind, name: string, node?: string): string | undefined;
  /** Returns the change to an object of the backup, if that is decided. */
  changeOf(id: string): DefinitionChange | undefined;
  /** Returns the existing object with this name on the target. */
  findLive(kind: DefinitionKind, name: string, node?: string): Definition | undefined;
  /** Whether a name exists on the target, or is assigned to another object of this restore. */
  isNameTaken(kind: DefinitionKind, name: string, node?: string): boolean;
}

/** The codes that explain why a change is `cannot` or `conflict`. */
export const BLOCKER_CODES = {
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
  halfRestored: 'halfRestored',
  stackIncomplete: 'stackIncomplete',
  notInSafetyBackup: 'notInSafetyBackup',
} as const;

/** Decides on an object whose node is gone, or whose engine is not connected. @param node the target node */
export function decideMissingNode(
  definition: Pick<Definition, 'node'>,
  node: TargetNode | undefined,
): Decision {
  if (node?.isDown)
    return cannotRestore(
      BLOCKER_CODES.nodeMissing,
      `The node ${node.name} is down. Start it, or choose a replacement node.`,
    );
  const reason =
    node === undefined
      ? `The target has no node ${definition.node ?? ''}. Choose a replacement node.`
      : `The engine of node ${node.name} is not connected. Set "relay": true, list the node under "engines", or choose a replacement node.`;
  return cannotRestore(BLOCKER_CODES.nodeMissing, reason);
}

/** Whether the user has accepted a blocker. */
export function acceptsBlocker(choices: RestoreChoices, code: string): boolean {
  return choices.accept?.includes(code) === true;
}

/** Whether the user answered yes. */
export function answeredYes(choices: RestoreChoices, answer: AnswerName): boolean {
  const value = choices.answers?.[answer];
  return value !== undefined && value !== '' && value !== 'false' && value !== 'no';
}

/** The maximum length of a secret's or config's name (swarmkit api/validation). */
const MAX_NAME_LENGTH = 64;

/** Appends a short checksum of the content to a name, for objects that can't be changed in place. */
export function nameByContent(name: string, content: string): string {
  const checksum = createHash('sha256').update(content).digest('hex').slice(0, 8);
  return `${name.slice(0, MAX_NAME_LENGTH - checksum.length - 1)}-${checksum}`;
}

/** Yields names for an object that is restored next to an existing one: `web-restored`, `web-restored-2`, … */
export function* candidateNames(name: string): Generator<string, never> {
  for (let n = 1; ; n++) {
    const ending = n === 1 ? '-restored' : `-restored-${n}`;
    yield `${name.slice(0, MAX_NAME_LENGTH - ending.length)}${ending}`;
  }
}

/** How many names are tried to find a free one. */
const MAX_NAME_ATTEMPTS = 100;

/**
 * Decides on an object that gets a new name: the user's, or the first free one. An identical object with such a name
 * comes from an earlier run, and is kept.
 */
export function decideRename(
  definition: Definition,
  planning: Planning,
  rules: { same(live: Definition): boolean; create(target: string): Decision },
): Decision {
  const { kind, id, name, node } = definition;
  const targetNode = node === undefined ? undefined : planning.nodeFor(node)?.name;
  const explicitName = planning.choices.rename?.[id];
  const names = explicitName === undefined ? candidateNames(name) : [explicitName];
  let attempts = 0;
  for (const target of names) {
    const live = planning.findLive(kind, target, targetNode);
    if (live !== undefined && rules.same(live)) return { action: 'leave', target };
    if (!planning.isNameTaken(kind, target, targetNode)) return rules.create(target);
    if (++attempts >= MAX_NAME_ATTEMPTS) break;
  }
  const reason = `The name ${explicitName ?? `${name}-restored`} is already in use. Choose another name.`;
  return cannotRestore(BLOCKER_CODES.nameTaken, reason);
}

/** The kind-specific rules for objects that are created, renamed and replaced in the same way. */
export interface KindRules {
  /** The object of the same name on the target. */
  findLive: Definition | undefined;
  differences(live: Definition, isRenamed: boolean): string[];
  create(name: string, isRenamed: boolean): ObjectDecision;
  /** Whether the user's other choices mean that it is replaced, unless they set a policy for its path. */
  isReplacedByDefault?(live: Definition): boolean;
  /** Returns a decision if the existing object can't be replaced. */
  refusal(live: Definition): Decision | undefined;
  /** Returns the fields to add to the creation decision when the object is replaced. */
  replacing(created: Decision): Partial<ObjectDecision>;
}

/** Creates a missing object, keeps an identical one, and follows the user's choice for a different one. */
export function decideByRules(
  definition: Definition,
  planning: Planning,
  rules: KindRules,
): ObjectDecision {
  const { id, name } = definition;
  const { findLive } = rules;
  const rename = () =>
    decideRename(definition, planning, {
      same: (other) => rules.differences(other, true).length === 0,
      create: (target) => ({ ...rules.create(target, true), target }),
    });
  if (planning.choices.rename?.[id] !== undefined) return rename();
  if (findLive === undefined) return rules.create(name, false);
  const differences = rules.differences(findLive, false);
  if (differences.length === 0) return { action: 'leave' };
  // Scripts confirm the default with a general `skip`, so that must give the same plan.
  const { conflict: general = 'skip' } = planning.choices;
  const conflict =
    general === 'skip' && rules.isReplacedByDefault?.(findLive) ? 'replace' : general;
  const policy = conflictPolicyOf({ ...planning.choices, conflict }, id);
  if (policy === 'rename') return rename();
  if (policy === 'skip') return { action: 'conflict', code: BLOCKER_CODES.differs, differences };
  const creation = rules.refusal(findLive) ?? rules.create(name, false);
  if (creation.action !== 'create') return { ...creation, differences };
  return {
    ...creation,
    action: 'update',
    differences,
    destructive: true,
    ...rules.replacing(creation),
  };
}

/** Returns the decision that an object can't be restored. */
export function cannotRestore(code: string, reason: string, more?: Partial<Decision>): Decision {
  return { action: 'cannot', code, reason, ...more };
}

/** Returns the decision to change an existing object destructively. */
export function decideOverwrite(differences: string[], reason: string): Decision {
  return { action: 'update', differences, destructive: true, reason };
}

/** A reason not to restore a service or container. The user is asked about acceptable ones. */
export interface ObjectBlocker {
  code: string;
  reason: string;
  acceptable?: boolean;
}

/** Creates an object, unless there is a blocker that the user has not accepted. @param note added if it is created */
export function createUnlessBlocked(
  blockers: ObjectBlocker[],
  planning: Planning,
  note?: string,
): Decision {
  const blocking =
    blockers.find(({ acceptable }) => acceptable !== true) ??
    blockers.find(({ code }) => !acceptsBlocker(planning.choices, code));
  const reasons = blockers.map(({ reason }) => reason);
  if (blocking !== undefined) return { action: 'cannot', ...blocking, reason: reasons.join(' ') };
  if (note !== undefined) reasons.push(note);
  const reason = reasons.join(' ') || undefined;
  return { action: 'create', ...defined({ code: blockers[0]?.code, reason }) };
}
