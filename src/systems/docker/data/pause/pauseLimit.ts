import { counted, listText } from '../../../../text/figures';
import type { Definition } from '../../archive/layout';
import type { RunningContainer } from './containers';
import type { VolumeGroup } from './volumeGroups';

/** The usual minimum speed at which an engine sends a volume. */
export const BYTES_PER_SECOND = 100e6;

/** `isPartial`: the content has at least this size. */
export interface ContentSize {
  bytes: number;
  isPartial?: boolean;
}
/** The sizes of volumes and mounted folders by ID. */
export type ContentSizes = ReadonlyMap<string, ContentSize>;

/**
 * Returns a sentence if reading the volumes would take longer than a pause may last.
 *
 * @param sizes by volume ID; missing volumes count as empty
 */
export function checkPauseLimit(
  volumes: readonly Definition[],
  running: readonly RunningContainer[],
  sizes: ContentSizes,
  limitSeconds: number,
): string | undefined {
  const bytes = volumes.reduce((sum, { id }) => sum + (sizes.get(id)?.bytes ?? 0), 0);
  const seconds = Math.ceil(bytes / BYTES_PER_SECOND);
  if (running.length === 0 || seconds <= limitSeconds) return undefined;
  const names = listText(running.map(({ name }) => name));
  if (volumes.some(({ id }) => sizes.get(id)?.isPartial === true)) {
    return `Reading it would pause ${names} for longer than the limit of ${counted(limitSeconds, 'second')}. To allow more, increase \`timeouts.pause\` in the cluster’s entry.`;
  }
  return `Reading it would pause ${names} for about ${counted(seconds, 'second')}, and the limit is ${limitSeconds}. ${pauseLimitHint(seconds)}`;
}

/**
 * Splits the group of a project that can't be read within the limit, so that a large folder does not keep its database
 * from being paused.
 *
 * @returns the groups to read, and a sentence if the project is not paused at once
 */
export function splitAtPauseLimit(
  group: VolumeGroup,
  sizes: ContentSizes,
  limitSeconds: number,
): { groups: VolumeGroup[]; reason?: string } {
  const { volumes, users = [], projects } = group;
  const running = users.filter(({ isRunning }) => isRunning);
  const why = checkPauseLimit(volumes, running, sizes, limitSeconds);
  if (why === undefined || projects === undefined || projects.parts.length < 2) {
    return { groups: [group] };
  }
  const reason = `Project ${listText(projects.names)} is not paused at once. ${why}`;
  return { groups: projects.parts, reason };
}

/** Returns a hint with the setting that allows a pause of this length. */
export function pauseLimitHint(seconds: number): string {
  return `To allow more, set "timeouts": { "pause": ${seconds} } in the cluster’s entry.`;
}
