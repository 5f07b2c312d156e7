import type {
  AdapterPlaces,
  ConnectedCluster,
  ItemisedAdapter,
  RunContext,
} from '../../core/ports';
import { startBackup } from './backup';
import type { Environment } from '../shared/docker/cluster/engines';
import { readContents } from './contents';
import { liveText } from './definitions';
import { readRecovery, takeRecoveryStep } from '../shared/docker/recovery/recovery';
import { applyChanges } from './restore/application';
import { planChanges } from './restore/plan';
import { interruptedReplacements, resumeReplacements } from './containers/replace';
import { planLines } from './planLines';
import { countDefinitions, readStatus } from './status';
import { SwarmConnections } from './connections';
import { isCancellation, messageOf } from '../../core/errors';
import { readJournals } from '../shared/docker/cluster/journal';
import {
  interruptedRuns as interruptedHere,
  resumeRuns as resumeHere,
} from '../shared/docker/cluster/resume';
import { leftPauses, leftText, resumeLeft } from './pause/records';

/** Docker Swarm through the Engine API. The environment is the one of Docker's own tool. */
export function createSwarmAdapter(
  cluster: ConnectedCluster,
  env: Environment,
  places: AdapterPlaces,
  pauses?: readonly number[],
): ItemisedAdapter {
  const { state, vault, scratch } = places;
  const swarm = new SwarmConnections(cluster, env, state, pauses, vault, scratch);
  return {
    status: (context) => readStatus(swarm, context),
    inventory: (context) => countDefinitions(swarm, context),
    contents: (context) => readContents(swarm, context),
    liveText: (id, context) => liveText(swarm, id, context),
    planBackup: (request, context) => planLines(swarm, request, context),
    backup: (request, context) => startBackup(swarm, request, context),
    interrupted: async () => [
      ...(await interruptedRuns(swarm)),
      ...(await interruptedReplacements(swarm)),
    ],
    resume: async (context) => [
      ...(await resumeRuns(swarm, context)),
      ...(await resumeReplacements(swarm, context)),
    ],
    planChanges: (request, context) => planChanges(swarm, request, context),
    comparesContent: true,
    applyChanges: (request, context) => applyChanges(swarm, request, context),
    recovery: (context) => readRecovery(swarm, context),
    recover: (step, answers, context) => takeRecoveryStep(swarm, step, answers, context),
    close: () => swarm.close(),
  };
}

/** Milliseconds that the engines may take to say what is paused: all else works without. */
const PATIENCE = 10_000;

/**
 * What runs that were cut off have left: by the journals of this machine, and by the records that backups of any machine
 * write on the engines. An engine that does not answer is passed over.
 */
async function interruptedRuns(connections: SwarmConnections): Promise<string[]> {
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
async function resumeRuns(connections: SwarmConnections, context: RunContext): Promise<string[]> {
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
