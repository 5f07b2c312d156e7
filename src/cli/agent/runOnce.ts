import { createAgent } from '../../core/agent/agent';
import type { Failure } from '../../core/agent/clusterNotifier';
import { agentErrors } from '../../core/agent/clusterProblem';
import type { AgentState } from '../../core/agent/ports';
import { verdictText } from '../../core/verdict/verdictReport';
import { throwIfCancelled } from '../../core/errors';
import type { Cli } from '../cli';
import { EXIT } from '../cliErrors';
import type { PreparedAgent } from './prepareAgent';

/** The problems that do not mean that work has failed. */
const AT_RISK: ReadonlySet<string> = new Set(['missed', 'incomplete', 'verdictWorse']);

/**
 * Does the work that is due and returns, for external schedulers such as cron. A problem is notified once, but
 * shown for as long as it lasts. If the worst is one of `AT_RISK`, the command exits with `EXIT.incomplete`.
 *
 * @throws `agent.runsFailed` if any due work was not done or a verification found a damaged backup, or if backups have
 *   vanished, or a notification is not delivered; `agent.noClusters`; `core.cancelled`; the error of a configuration
 *   that can't be read, after the last known recipients were told
 */
export async function runOnce(
  prepared: PreparedAgent,
  cli: Cli,
  programProblem?: Failure,
): Promise<void> {
  const deps = prepared.deps('once');
  const { log, hooks } = deps;
  const logged: string[] = [];
  const warn = (message: string) => {
    logged.push(message);
    log.warn(message);
  };
  const agent = createAgent(
    { ...deps, log: { ...log, warn } },
    { programProblem: () => programProblem },
  );
  const { signal } = cli.context;
  await prepared.warnOfMissingSecrets();
  await agent.runOnce(signal);
  throwIfCancelled(signal);
  const { file, clusters, problems: invalid } = await cli.configuration();
  if (clusters.length === 0 && invalid.length === 0)
    throw agentErrors.noClusters({ message: `${file} has no cluster, so no backups are made.` });
  const state = agent.state();
  if (state.noClusters !== undefined) log.warn(state.noClusters.message);
  const open = state.clusters.flatMap(({ openProblems = [], verdict }) =>
    openProblems.map(({ kind, text, next }) => ({
      kind,
      next,
      isLogged: logged.some((message) => message.startsWith(text)),
      text:
        kind === 'verdictWorse' || kind === 'vanished'
          ? `${text} Verdict: ${verdictText(verdict)}`
          : text,
    })),
  );
  for (const { kind, text, isLogged } of open) if (AT_RISK.has(kind) && !isLogged) log.warn(text);
  const failed = open
    .filter(({ kind }) => !AT_RISK.has(kind))
    .map(({ text, next }) => (next ? `${text} ${next}` : text));
  const problems = [...failed, ...skippedWorkMessages(state), ...(hooks.undelivered?.() ?? [])];
  if (problems.length > 0) {
    throw agentErrors.runsFailed({
      message: ['Some of the due tasks failed.', ...problems].join(' '),
    });
  }
  if (open.length > 0) cli.outcome.exit = EXIT.incomplete;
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
