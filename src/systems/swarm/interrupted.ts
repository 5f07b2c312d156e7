import { isCancellation, messageOf } from '../../core/errors';
import type { RunContext } from '../../core/ports';
import { readJournals } from '../shared/docker/cluster/journal';
import {
  interruptedRuns as interruptedHere,
  resumeRuns as resumeHere,
} from '../shared/docker/cluster/resume';
import type { SwarmConnections } from './connections';
import { leftPauses, leftText, resumeLeft } from './pause/records';

/** Milliseconds that the engines may take to say what is paused: all else works without. */
const PATIENCE = 10_000;

/**
 * What runs that were cut off have left: by the journals of this machine, and by the records that backups of any machine
 * write on the engines. An engine that does not answer is passed over.
 */
export async function interruptedRuns(connections: SwarmConnections): Promise<string[]> {
  const signal = AbortSignal.timeout(PATIENCE);
  const dead = await deadRuns(connections);
  const [here, left] = await Promise.all([
    interruptedHere(connections),
    connections
      .reach(signal)
      .then((reached) => leftPauses(reached, signal, dead))
      .catch(() => []),
  ]);
  return [...here, ...left.map(leftText)];
}

/** Runs of this machine that were cut off. */
async function deadRuns({ journals }: SwarmConnections): Promise<Set<string>> {
  const left = await readJournals(journals);
  return new Set(left.filter(({ alive }) => !alive).map(({ run }) => run));
}

/** Resumes what they had paused, scales back up what earlier releases had stopped, and removes what they had made. */
export async function resumeRuns(
  connections: SwarmConnections,
  context: RunContext,
): Promise<string[]> {
  const { signal, log } = context;
  const said: string[] = [];
  try {
    const reached = await connections.reach(signal, log);
    const left = await leftPauses(reached, signal, await deadRuns(connections));
    said.push(...(await resumeLeft(left, context)));
  } catch (error) {
    if (signal.aborted || isCancellation(error)) throw error;
    log.warn(`It is not known whether a backup left containers paused: ${messageOf(error)}`);
  }
  return [...said, ...(await resumeHere(connections, context))];
}
