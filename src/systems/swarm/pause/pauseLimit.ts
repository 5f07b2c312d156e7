import { counted, listText } from '../../../text/figures';
import type { Definition } from '../archive/layout';
import type { VolumeSize } from '../volumes';
import type { RunningContainer } from './containers';

/** The usual minimum speed at which an engine sends a volume. */
const BYTES_PER_SECOND = 100e6;

/**
 * Returns a sentence if reading the volumes would take longer than a pause may last.
 *
 * @param sizes by volume ID; missing volumes count as empty
 */
export function checkPauseLimit(
  volumes: readonly Definition[],
  running: readonly RunningContainer[],
  sizes: ReadonlyMap<string, VolumeSize>,
  limitSeconds: number,
): string | undefined {
  const bytes = volumes.reduce((sum, { id }) => sum + (sizes.get(id)?.bytes ?? 0), 0);
  const seconds = Math.ceil(bytes / BYTES_PER_SECOND);
  if (running.length === 0 || seconds <= limitSeconds) return undefined;
  const names = listText(running.map(({ name }) => name));
  return `Reading it would pause ${names} for about ${counted(seconds, 'second')}, and the limit is ${limitSeconds}. ${pauseLimitHint(seconds)}`;
}

/** Returns a hint with the setting that allows a pause of this length. */
export function pauseLimitHint(seconds: number): string {
  return `To allow more, set "timeouts": { "pause": ${seconds} } in the cluster’s entry.`;
}
