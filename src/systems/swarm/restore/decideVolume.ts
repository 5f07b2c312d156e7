import { defined } from '../../../core/defined';
import { maskSharePasswords } from '../../../core/redact';
import { policyOf } from '../../../core/restoreChoices';
import { objectAt, textAt } from '../archive/jsonValues';
import { definitionId, type Definition } from '../archive/layout';
import { INCOMPLETE } from '../archive/checker';
import { listText } from '../../../text/figures';
import type { MountedBy } from '../unnamedVolumes';
import { differencesAs } from './expected';
import {
  accepts,
  answered,
  cannot,
  CODES,
  overwrite,
  underOtherName,
  withoutNode,
  type Decision,
  type Planning,
  type SourceContent,
  type TargetNode,
  type VolumeState,
} from './model';
import { list } from './decideNetwork';
import { isJob } from './decideService';
import { KEEP_UNNAMED, userOfUnnamed } from './unnamed';

/** Decides how to restore a volume: its definition, and its content if the backup has it. */
export function decideVolume(definition: Definition, planning: Planning): Decision {
  const { choices, source } = planning;
  const content = source.contents.get(definition.id);
  const node = planning.nodeFor(definition.node ?? '');
  const size = content?.bytes === undefined ? {} : { bytes: content.bytes };
  if (node?.reached !== true) return { ...size, ...withoutNode(definition, node) };
  const user = answered(choices, KEEP_UNNAMED) ? undefined : userOfUnnamed(source, definition);
  const lacking = lackingOf(definition, content, planning);
  if (lacking !== undefined) {
    return cannot(CODES.noContent, lacking);
  }
  if (content?.refused !== undefined) {
    return { action: 'cannot', ...size, code: CODES.unsafeContent, reason: content.refused };
  }
  const hindrance = elsewhere(definition, content, planning);
  if (hindrance !== undefined) return { ...hindrance, ...size };
  const explicit = choices.rename?.[definition.id];
  const state = stateOf(definition.name, node, planning);
  const live = planning.live('volume', definition.name, node.name);
  // If the volume has users, they may have written to it since.
  const isHalf =
    live !== undefined && state === 'begun' && usersOf(definition, node, planning).length === 0;
  if ((live === undefined || isHalf) && explicit === undefined && user === undefined) {
    return make(
      definition,
      content,
      isHalf ? 'An earlier restore was interrupted, so the volume is created again.' : undefined,
    );
  }
  const differences = (other: Definition, has: VolumeState): string[] => {
    const paths = differencesAs(definition, other.name, other, planning);
    return content === undefined || has === 'same' ? paths : [...paths, 'content'];
  };
  const found = live === undefined ? [] : differences(live, state);
  if (explicit === undefined && live !== undefined && found.length === 0) {
    return { action: 'leave', ...size };
  }
  const policy = policyOf(choices, definition.id);
  if (explicit === undefined && user !== undefined) {
    return { ...size, ...otherContent(user, policy === 'skip') };
  }
  if (policy === 'rename' || explicit !== undefined) {
    return underOtherName(definition, planning, {
      same: (other) => {
        const there = stateOf(other.name, node, planning);
        // A copy from an earlier run is not made again just because it has been used since.
        const kept = there === 'restored' ? 'same' : there;
        return differences(other, kept).length === 0;
      },
      create: (target) => ({ ...make(definition, content), target }),
    });
  }
  return { ...size, ...existing(definition, node, found, state, content, planning) };
}

/**
 * Decides on an unnamed volume whose service now uses another one. Only updating the service can attach this content.
 */
function otherContent({ service, path }: MountedBy, isSkipped: boolean): Decision {
  const reason = `The service ${service} has other data at ${path} now.`;
  if (isSkipped) {
    return { action: 'conflict', code: CODES.differs, differences: ['content'], reason };
  }
  return cannot(
    CODES.dependencyMissing,
    `${reason} Restore the service as well, with "replace", or give this volume a name.`,
    { differences: ['content'] },
  );
}

/** Explains why a volume counts as different, if its differences do not show that. */
const REASONS: Partial<Record<VolumeState, string>> = {
  unknown: 'Its content was not compared, because it is large or can’t be read.',
  restored: 'An earlier restore created this content. It has changed since, or was not compared.',
};

/** Decides on a volume that exists and differs from the backup. */
function existing(
  definition: Definition,
  node: TargetNode,
  found: string[],
  state: VolumeState,
  content: SourceContent | undefined,
  planning: Planning,
): Decision {
  const users = usersOf(definition, node, planning);
  const isFill = state === 'empty' && found.every((path) => path === 'content');
  if (isFill && users.length === 0) {
    return {
      action: 'update',
      differences: found,
      reason: 'The volume exists and is empty. Its content is restored.',
    };
  }
  if (policyOf(planning.choices, definition.id) === 'skip') {
    const reason = REASONS[state];
    return { action: 'conflict', code: CODES.differs, differences: found, ...defined({ reason }) };
  }
  if (content === undefined && !isInMemory(definition)) {
    const reason = 'Its content is not in the backup, so the existing data would be lost.';
    return cannot(CODES.noContent, reason, { differences: found });
  }
  if (users.length === 0) {
    return overwrite(found, 'The volume and all its data are deleted and created again.');
  }
  const stops = servicesToStop(users, planning);
  if (!accepts(planning.choices, CODES.volumeInUse) && stops !== undefined) {
    const [what, are] = stops.length === 1 ? ['The service', 'is'] : ['The services', 'are'];
    return {
      action: 'update',
      differences: found,
      destructive: true,
      stops,
      reason:
        `${what} ${listText(stops)} ${are} stopped, the volume and all its data are deleted and created again, and ` +
        `${stops.length === 1 ? 'the service is' : 'the services are'} started again.`,
    };
  }
  if (!accepts(planning.choices, CODES.volumeInUse)) {
    const reason =
      `It is used by ${list(users)}. Stop them first. If you accept this, the content is restored while the volume is in ` +
      'use, and files that are not in the backup stay.';
    return cannot(CODES.volumeInUse, reason, { acceptable: true, differences: found });
  }
  return {
    action: 'update',
    code: CODES.volumeInUse,
    differences: found,
    destructive: true,
    reason: `Its content is restored while ${list(users)} uses it. Files that are not in the backup stay.`,
  };
}

/** Lists the services that use a volume. Undefined if anything else uses it, or a service can't be stopped. */
function servicesToStop(users: readonly string[], planning: Planning): string[] | undefined {
  const names: string[] = [];
  for (const user of users) {
    const name = /^service (.+)$/.exec(user)?.[1];
    const service = name === undefined ? undefined : planning.live('service', name);
    if (service === undefined || isJob(service)) return undefined;
    names.push(service.name);
  }
  return names.sort();
}

/** Whether a volume's data is in memory, and so is lost as soon as no container uses the volume. */
export function isInMemory({ value }: Pick<Definition, 'value'>): boolean {
  const type = textAt(value, 'Options', 'type');
  return (textAt(value, 'Driver') ?? 'local') === 'local' && (type === 'tmpfs' || type === 'ramfs');
}

function make(
  definition: Definition,
  content: SourceContent | undefined,
  reason?: string,
): Decision {
  const text = isInMemory(definition)
    ? 'It is in memory (tmpfs), so it starts empty.'
    : content === undefined
      ? 'The backup does not contain its content, so the volume starts empty.'
      : reason;
  return { action: 'create', ...defined({ bytes: content?.bytes, reason: text }) };
}

/**
 * Returns why the backup lacks the volume's content, if it should have it. An empty volume would look like the real
 * one.
 */
function lackingOf(
  definition: Definition,
  content: SourceContent | undefined,
  { source }: Planning,
): string | undefined {
  if (content?.refused?.startsWith(INCOMPLETE) === true) {
    return `The backup lacks its content: ${content.refused.slice(INCOMPLETE.length + 1)}`;
  }
  // Data stored outside Docker is available again as soon as the volume exists.
  if (deviceOf(definition) !== undefined || isInMemory(definition)) return undefined;
  const left = source.manifest.left.find(
    ({ kind, name, node, reason }) =>
      kind === 'volume' &&
      reason === 'notKept' &&
      definitionId('volume', name, node) === definition.id,
  );
  return left === undefined ? undefined : `The backup lacks its content: ${left.message}`;
}

/** Returns a blocker for a volume whose data is stored outside Docker, because restoring would overwrite that data. */
function elsewhere(
  definition: Definition,
  content: SourceContent | undefined,
  planning: Planning,
): Decision | undefined {
  const device = deviceOf(definition);
  const isLive = planning.live(
    'volume',
    definition.name,
    planning.nodeFor(definition.node ?? '')?.name,
  );
  if (content === undefined || device === undefined || isLive !== undefined) return undefined;
  if (accepts(planning.choices, CODES.mountedElsewhere)) return undefined;
  const reason = `Its data is stored at ${maskSharePasswords(device)}, outside Docker, and would be overwritten.`;
  return cannot(CODES.mountedElsewhere, reason, { acceptable: true });
}

/** Returns where a volume's data is stored, unless that is the engine's own folder. */
export function deviceOf({ value }: Pick<Definition, 'value'>): string | undefined {
  if (isInMemory({ value })) return undefined;
  const options = objectAt(value, 'Options');
  const device = textAt(options, 'device');
  if (device !== undefined && device !== '' && device !== 'tmpfs') return device;
  const driver = textAt(value, 'Driver') ?? 'local';
  return driver === 'local' ? undefined : `its driver ${driver}`;
}

function usersOf({ name }: Definition, node: TargetNode, { target }: Planning): readonly string[] {
  return target.volumeUsers.get(idOn(name, node)) ?? [];
}

function stateOf(name: string, node: TargetNode, { facts }: Planning): VolumeState {
  return facts.contents.get(idOn(name, node)) ?? 'unknown';
}

function idOn(name: string, node: TargetNode): string {
  return definitionId('volume', name, node.name);
}
