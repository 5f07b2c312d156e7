import type { AgentState } from '../../core/agent/ports';
import { placeText } from '../../core/copyAddress';
import type { Readiness, ReportedState } from './readiness';

/** What keeps the agent from some of its work. The message is only in the log: it may contain paths and addresses. */
export interface HealthProblem {
  /** Left out where it concerns the agent as a whole. */
  cluster?: string;
  /** The location that backups of the cluster can't be copied to, without the options of its address. */
  location?: string;
  /** As in docs/reference/errors.md. */
  code: string;
}

export interface Health {
  status: 200 | 503;
  body: {
    /**
     * `degraded`: the agent runs, and `problems` keep it from some of its work; `stalled`: the loop did not come round;
     * `notConfigured`: the configuration could not be read yet.
     */
    status: 'ok' | 'degraded' | 'stalled' | 'notConfigured';
    /** How backups stand. It makes the agent no less healthy: a restart would not help. */
    clusters: Record<string, string>;
    problems?: HealthProblem[];
    /** What `doctor` reports, by cluster. It does not change the status. */
    readiness?: Record<string, Readiness>;
  };
}

/** The loop comes round once a minute at least. */
const STALLED_MS = 3 * 60_000;

/**
 * Whether the agent does its work, so that a service manager knows when a new one would help. One that is degraded goes
 * on by what it knows, which a new one would not.
 */
export function health(state: ReportedState, now: Date): Health {
  const { started, lastTurn, clusters, error, readiness } = state;
  const states = Object.fromEntries(clusters.map(({ name, standing }) => [name, standing.state]));
  const problems = problemsOf(state);
  const isStalled = now.getTime() - (lastTurn ?? started) > STALLED_MS;
  const isConfigured = clusters.length > 0 || error === undefined;
  const working = problems.length === 0 ? 'ok' : 'degraded';
  const status = isStalled ? 'stalled' : isConfigured ? working : 'notConfigured';
  return {
    status: status === 'ok' || status === 'degraded' ? 200 : 503,
    body: {
      status,
      clusters: states,
      ...(problems.length === 0 ? {} : { problems }),
      ...(readiness && { readiness }),
    },
  };
}

function problemsOf({ clusters, error, programGone }: AgentState): HealthProblem[] {
  const own = [error, programGone].flatMap((problem) => (problem ? [{ code: problem.code }] : []));
  const theirs = clusters.flatMap(({ name, problem, copies = [] }) => [
    ...(problem ? [{ cluster: name, code: problem.code }] : []),
    ...copies.flatMap(({ to, problem: failure }) =>
      failure ? [{ cluster: name, location: placeText(to), code: failure.code }] : [],
    ),
  ]);
  return [...own, ...theirs];
}
