import type { OnMachine, Silence } from '../runtime/cluster/clusterEntry';
import { clockText, dayText, timeText } from '../text/localTime';

export const machineTitle = ({ server }: OnMachine): string => server ?? 'This machine';

/** `not known since 14:02`. */
export function silenceLabel({ since, error }: Silence, now = new Date()): string {
  if (since !== undefined)
    return `not known since ${dayText(since) === dayText(now.getTime()) ? clockText(since) : timeText(since, now)}`;
  return error ? 'not known' : 'connecting…';
}

/** The code of the problem that a machine does not respond. */
export const MACHINE_SILENT = 'machineSilent';
