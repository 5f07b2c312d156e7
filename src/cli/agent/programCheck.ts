import { existsSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import type { Failure } from '../../core/agent/clusterNotifier';
import { agentErrors } from '../../core/agent/clusterProblem';
import { failureOf } from '../../core/agent/runs';
import { homeFolder } from '../../core/util/home';
import { untilCancelled } from '../../core/util/untilCancelled';
import { VERSION } from '../../core/version';
import {
  findReleases,
  type RunnableRelease,
  tryRelease,
} from '../../runtime/program/installedReleases';
import { compareVersions } from '../../core/util/versions';
import type { AgentProcess } from './agentProcess';

/** A problem counts only if it lasts this long, because an update takes a moment. */
const UPDATE_MS = 10_000;
/** The PATH may have a folder on a share that does not respond. */
const SEARCH_TIMEOUT_MS = 30_000;

export interface ProgramState {
  /** The release that should run instead of this process. */
  successor?: RunnableRelease | undefined;
  problem?: Failure | undefined;
}

/** Finds out whether this process is the newest release, and could be started again. Never rejects. */
export async function checkProgram(own: AgentProcess, signal: AbortSignal): Promise<ProgramState> {
  const state = await programState(own);
  if (state.problem === undefined) return state;
  await delay(UPDATE_MS, undefined, { signal }).catch(() => undefined);
  return signal.aborted ? {} : programState(own);
}

async function programState(own: AgentProcess): Promise<ProgramState> {
  const isMissing = (file: string) => !existsSync(file);
  const deleted = [own.script, process.execPath].find(isMissing);
  const state = own.isScheduled ? await findSuccessor(own, deleted !== undefined) : {};
  const gone = own.unitFiles.find(isMissing) ?? deleted;
  if (state.successor !== undefined || gone === undefined) return state;
  const message = `The program file of this agent, ${gone}, no longer exists, probably because of an update. The agent keeps running, but can't be restarted from this path.`;
  return { problem: failureOf(agentErrors.programGone({ message })) };
}

/** @param isDeleted another installation of the same release is a successor too */
async function findSuccessor(own: AgentProcess, isDeleted: boolean): Promise<ProgramState> {
  const isNewer = (version: string) => compareVersions(version, VERSION) > 0;
  const isWanted = (version: string) => isNewer(version) || (isDeleted && version === VERSION);
  const { releases, nodes } = await untilCancelled(
    findReleases(own.script, homeFolder(), own.env),
    AbortSignal.timeout(SEARCH_TIMEOUT_MS),
  ).catch(() => ({ releases: [], nodes: [] }));
  let problem: Failure | undefined;
  for (const release of releases.filter(({ version }) => isWanted(version))) {
    const tried = await tryRelease(release, nodes);
    if ('node' in tried && isWanted(tried.version)) return { successor: tried };
    if ('node' in tried || !isNewer(release.version)) continue;
    const message = `The schedules still run Cluster Backup ${VERSION}, because ${release.version} at ${release.script} does not start: ${tried.reason.replace(/\.$/, '')}.`;
    problem ??= failureOf(agentErrors.outdatedProgram({ message }));
  }
  return { problem };
}
