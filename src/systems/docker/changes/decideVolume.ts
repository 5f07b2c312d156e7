import { defined } from '../../../core/util/defined';
import { maskSharePasswords } from '../../../core/util/redact';
import { conflictPolicyOf } from '../../../core/model/restoreChoices';
import { definitionId, type Definition, excludedIn } from '../archive/layout';
import { INCOMPLETE_CODE, refusalText } from '../archive/refusals';
import type { MountedBy } from '../inventory/unnamedVolumes';
import { isBoundInProject } from './decideFolder';
import { differencesUnderName } from './expectedState';
import {
  acceptsBlocker,
  answeredYes,
  cannotRestore,
  BLOCKER_CODES,
  decideOverwrite,
  decideRename,
  decideMissingNode,
  type Decision,
  type Planning,
  type RestoreSource,
  type SourceContent,
  type TargetNode,
  type VolumeState,
} from './model';
import { shortListText } from './decideNetwork';
import { storageOf } from './shares';
import { isEmptyPlace, isScratchVolume, KEEP_UNNAMED, unnamedVolumeUser } from './unnamed';
import { serviceVolumes } from './placeIds';
import { mountMatchesVolume } from '../inventory/volumes';
import { isInMemoryVolume, externalStorageOf } from '../objects/volumeStorage';

/** Decides how to restore a volume: its definition, and its content if the backup has it. */
export function decideVolume(definition: Definition, planning: Planning): Decision {
  const { choices, source } = planning;
  const content = source.contents.get(definition.id);
  const node = planning.nodeFor(definition.node ?? '');
  const size = defined({ bytes: content?.fileBytes ?? content?.bytes });
  const unneeded = whyUnneeded(definition, node, planning);
  if (unneeded !== undefined) return { action: 'leave', reason: unneeded };
  if (node?.reached !== true) return { ...size, ...decideMissingNode(definition, node) };
  const user = answeredYes(choices, KEEP_UNNAMED)
    ? undefined
    : unnamedVolumeUser(source, definition);
  const missingReason = missingContentReason(definition, content, planning);
  if (missingReason !== undefined) {
    return cannotRestore(BLOCKER_CODES.noContent, missingReason);
  }
  if (content?.refused !== undefined) {
    return {
      action: 'cannot',
      ...size,
      code: BLOCKER_CODES.unsafeContent,
      reason: refusalText(content.refused),
    };
  }
  const blocker = externalDataBlocker(definition, content, planning);
  if (blocker !== undefined) return { ...blocker, ...size };
  const explicit = choices.rename?.[definition.id];
  const state = volumeStateOf(definition, definition.name, node, planning);
  const live = planning.findLive('volume', definition.name, node.name);
  if (live === undefined && explicit === undefined && user === undefined)
    return decideCreation(definition, content);
  const differences = (other: Definition, has: VolumeState): string[] => {
    const paths = differencesUnderName(definition, other.name, other, planning);
    return content === undefined || has === 'same' ? paths : [...paths, 'content'];
  };
  const found = live === undefined ? [] : differences(live, state);
  if (explicit === undefined && live !== undefined && found.length === 0) {
    return { action: 'leave', ...size };
  }
  const policy = conflictPolicyOf(choices, definition.id);
  if (explicit === undefined && user !== undefined) {
    return { ...size, ...decideDetachedVolume(user, policy === 'skip') };
  }
  if (policy === 'rename' || explicit !== undefined) {
    return decideRename(definition, planning, {
      same: (other) => {
        const otherState = volumeStateOf(definition, other.name, node, planning);
        // A copy from an earlier run is not made again just because it has been used since.
        const kept = otherState === 'restored' ? 'same' : otherState;
        return differences(other, kept).length === 0;
      },
      create: (target) => ({ ...decideCreation(definition, content), target }),
    });
  }
  return { ...size, ...decideExistingVolume(definition, node, found, state, content, planning) };
}

/** Returns why a volume needs neither a node nor a name, because its service works with any new one. */
function whyUnneeded(
  volume: Definition,
  node: TargetNode | undefined,
  planning: Planning,
): string | undefined {
  const { source, choices } = planning;
  const { id, name } = volume;
  if (choices.rename?.[id] !== undefined || answeredYes(choices, KEEP_UNNAMED)) return undefined;
  const isEmpty = isEmptyPlace(id, source) && externalStorageOf(volume) === undefined;
  if (isScratchVolume(id, source))
    return isEmpty
      ? 'It is empty and has no name. Each task gets a new one.'
      : `It has no name, and each replica gets a new one. To get its files, restore with \`--answer ${KEEP_UNNAMED}=yes\`.`;
  if (!isEmpty) return undefined;
  const isMounted = source.definitions
    .flatMap(serviceVolumes)
    .some((mount) => mountMatchesVolume(mount, name));
  const hasNamesake = source.definitions.some(
    (other) =>
      other.kind === 'volume' &&
      other.name === name &&
      planning.changeOf(other.id)?.chosen === true &&
      planning.nodeFor(other.node ?? '') === node,
  );
  return isMounted && (node?.reached !== true || hasNamesake)
    ? 'It is empty. Docker creates it where a task needs it.'
    : undefined;
}

/**
 * Decides on an unnamed volume whose service now uses another one. Only updating the service can attach this content.
 */
function decideDetachedVolume({ service, path }: MountedBy, isSkipped: boolean): Decision {
  const reason = `The service ${service} has other data at ${path} now.`;
  if (isSkipped) {
    return { action: 'conflict', code: BLOCKER_CODES.differs, differences: ['content'], reason };
  }
  return cannotRestore(
    BLOCKER_CODES.dependencyMissing,
    `${reason} Restore the service as well, with "replace", or give this volume a name.`,
    { differences: ['content'] },
  );
}

/** Explains why a volume counts as different, if its differences do not show that. */
const STATE_REASONS: Partial<Record<VolumeState, string>> = {
  unknown: 'Its content was not compared, because it is large or can’t be read.',
  restored: 'It was restored from this backup before, but may have newer data by now.',
};

/** Decides on a volume that exists and differs from the backup. */
function decideExistingVolume(
  definition: Definition,
  node: TargetNode,
  found: string[],
  state: VolumeState,
  content: SourceContent | undefined,
  planning: Planning,
): Decision {
  const users = volumeUsers(definition, node, planning);
  const isFill = state === 'empty' && found.every((path) => path === 'content');
  if (isFill && users.length === 0) {
    return {
      action: 'update',
      differences: found,
      reason: excludedIn(planning.source.manifest, content?.folder)
        ? 'The volume exists and is empty, except for excluded files. Its content is restored.'
        : 'The volume exists and is empty. Its content is restored.',
    };
  }
  if (conflictPolicyOf(planning.choices, definition.id) === 'skip') {
    const isShare = storageOf(definition, planning.source).kind === 'share';
    const reason =
      STATE_REASONS[state] ??
      (isShare && isRefilled(found) ? 'Its share has other content.' : undefined);
    return {
      action: 'conflict',
      code: BLOCKER_CODES.differs,
      differences: found,
      ...defined({ reason }),
    };
  }
  if (content === undefined && !isInMemoryVolume(definition)) {
    const reason = 'Its content is not in the backup, so the existing data would be lost.';
    return cannotRestore(BLOCKER_CODES.noContent, reason, { differences: found });
  }
  if (users.length === 0 || !acceptsBlocker(planning.choices, BLOCKER_CODES.volumeInUse)) {
    const kept = excludedIn(planning.source.manifest, content?.folder) && ' Excluded files stay.';
    const reason = isRefilled(found)
      ? `Its files are replaced, and newer ones are deleted.${kept ?? ''}`
      : 'The volume and all its data are deleted and created again.';
    return decideOverwrite(found, reason);
  }
  return {
    action: 'update',
    code: BLOCKER_CODES.volumeInUse,
    differences: found,
    destructive: true,
    reason: `Its content is restored while ${shortListText(users)} uses it. Files that are not in the backup stay.`,
  };
}

/** Whether a volume is restored in place. The engine can't change a volume's settings, so it must be deleted for those. */
export function isRefilled(differences: readonly string[]): boolean {
  return differences.every((path) => path === 'content');
}

function decideCreation(definition: Definition, content: SourceContent | undefined): Decision {
  const text = isInMemoryVolume(definition)
    ? 'It is in memory (tmpfs), so it starts empty.'
    : content === undefined
      ? 'The backup does not contain its content, so the volume starts empty.'
      : undefined;
  return {
    action: 'create',
    ...defined({ bytes: content?.fileBytes ?? content?.bytes, reason: text }),
  };
}

/**
 * Returns why the backup lacks the volume's content, if it should have it. An empty volume would look like the real
 * one.
 */
function missingContentReason(
  definition: Definition,
  content: SourceContent | undefined,
  { source }: Planning,
): string | undefined {
  if (content?.refused?.code === INCOMPLETE_CODE) {
    return `The backup lacks its content: ${content.refused.message}`;
  }
  // Data stored outside Docker is available again as soon as the volume exists.
  if (externalStorageOf(definition) !== undefined || isInMemoryVolume(definition)) return undefined;
  const left = source.manifest.left.find(
    ({ kind, name, node, reason }) =>
      kind === 'volume' &&
      reason === 'notKept' &&
      definitionId('volume', name, node) === definition.id,
  );
  return left === undefined ? undefined : `The backup lacks its content: ${left.message}`;
}

/** Returns a blocker for a volume whose data is stored outside Docker, because restoring would overwrite that data. */
function externalDataBlocker(
  definition: Definition,
  content: SourceContent | undefined,
  planning: Planning,
): Decision | undefined {
  const device = externalStorageOf(definition);
  const isLive = planning.findLive(
    'volume',
    definition.name,
    planning.nodeFor(definition.node ?? '')?.name,
  );
  if (content === undefined || device === undefined || isLive !== undefined) return undefined;
  if (acceptsBlocker(planning.choices, BLOCKER_CODES.mountedElsewhere)) return undefined;
  if (isBoundInProject(definition, planning)) return undefined;
  const reason = `Its data is stored at ${maskSharePasswords(device)}, outside Docker. If you accept this, the content is written there, unless there are files.`;
  return cannotRestore(BLOCKER_CODES.mountedElsewhere, reason, { acceptable: true });
}

function volumeUsers(
  { name }: Definition,
  node: TargetNode,
  { target }: Planning,
): readonly string[] {
  return target.volumeUsers.get(volumeIdOn(name, node)) ?? [];
}

export function volumeStateOf(
  { id }: Definition,
  name: string,
  node: TargetNode,
  { facts, source }: Planning,
): VolumeState {
  return facts.contents.get(volumeStateId(id, volumeIdOn(name, node), source)) ?? 'unknown';
}

/** Returns a key of `TargetFacts.contents`. A replacement's own volume is compared with two contents of the backup. */
export function volumeStateId(savedId: string, targetId: string, source: RestoreSource): string {
  if (savedId === targetId) return targetId;
  // The node may have had another name in the backup, so the volumes of all nodes count.
  const ending = targetId.slice(targetId.lastIndexOf('/'));
  const hasRival = [...source.contents.keys()].some((id) => id !== savedId && id.endsWith(ending));
  return hasRival ? `${savedId} ${targetId}` : targetId;
}

function volumeIdOn(name: string, node: TargetNode): string {
  return definitionId('volume', name, node.name);
}
