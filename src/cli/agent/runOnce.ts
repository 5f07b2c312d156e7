import { createAgent } from '../../core/agent/agent';
import { agentErrors } from '../../core/agent/clusterProblem';
import type { AgentEvent, AgentState } from '../../core/agent/ports';
import { throwIfCancelled } from '../../core/errors';
import type { Cli } from '../cli';
import { EXIT } from '../cliErrors';
import type { PreparedAgent } from './prepareAgent';

/** The events that do not mean that a run failed. */
const NON_FAILURE_EVENTS: ReadonlySet<AgentEvent['kind']> = new Set([
  'before',
  'done',
  'missed',
  'incomplete',
  'verdictWorse',
  'recovered',
]);

/**
 * Does the work that is due and returns, for external schedulers such as cron. If the worst result is an incomplete
 * backup, the command exits with `EXIT.incomplete`.
 *
 * @throws `agent.runsFailed` if any due work was not done or a verification found a damaged backup, or if backups have
 *   vanished; `agent.noClusters`; `core.cancelled`
 */
export async function runOnce(prepared: PreparedAgent, cli: Cli): Promise<void> {
  const { file, clusters, problems: invalid } = await cli.configuration();
  if (clusters.length === 0 && invalid.length === 0)
    throw agentErrors.noClusters({ message: `${file} has no cluster, so no backups are made.` });
  const deps = prepared.deps('once');
  const { hooks, log } = deps;
  const events: AgentEvent[] = [];
  const agent = createAgent({
    ...deps,
    hooks: {
      before: (cluster, event, signal) => hooks.before(cluster, event, signal),
      after: (cluster, event, signal, notify) => hooks.after(cluster, event, signal, notify),
      notice(cluster, event) {
        events.push(event);
        return hooks.notice(cluster, event);
      },
    },
  });
  const { signal } = cli.context;
  await prepared.warnOfMissingSecrets();
  await agent.runOnce(signal);
  throwIfCancelled(signal);
  const { noClusters } = agent.state();
  if (noClusters !== undefined) log.warn(noClusters.message);
  const failed = events.filter(({ kind }) => !NON_FAILURE_EVENTS.has(kind)).map(({ text }) => text);
  const problems = [...failed, ...skippedWorkMessages(agent.state())];
  if (problems.length > 0) {
    throw agentErrors.runsFailed({
      message: ['Some of the due tasks failed.', ...problems].join(' '),
    });
  }
  if (events.some(({ kind }) => kind === 'incomplete')) cli.outcome.exit = EXIT.incomplete;
  else log.info('All due tasks are done.');
}

/**
 * Returns the problems that cause no notification, because a running agent would soon retry: configuration errors, and
 * clusters locked by another run.
 */
function skippedWorkMessages({ error, clusters }: AgentState): string[] {
  return [
    ...(error === undefined ? [] : [error.message]),
    ...clusters.flatMap(({ name, locked }) =>
      locked === undefined ? [] : [`"${name}" was skipped: ${locked.message}`],
    ),
  ];
}
