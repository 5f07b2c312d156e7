import { createAgent } from '../../core/agent/agent';
import { agentErrors } from '../../core/agent/problem';
import type { AgentEvent, AgentState } from '../../core/agent/ports';
import { throwIfCancelled } from '../../core/errors';
import type { Cli } from '../cli';
import { EXIT } from '../cliErrors';
import type { PreparedAgent } from './prepareAgent';

/** What a run that ends well may tell as well. */
const GOOD: ReadonlySet<AgentEvent['kind']> = new Set([
  'before',
  'done',
  'missed',
  'incomplete',
  'recovered',
]);

/**
 * Does what is due now and ends, for those who have another program start it. Where the worst that happened is an
 * incomplete backup, the command ends with `EXIT.incomplete`.
 *
 * @throws `agent.runsFailed` where anything that was due is not done, or a check found a damaged backup; `core.cancelled`
 */
export async function runOnce(prepared: PreparedAgent, cli: Cli): Promise<void> {
  const parts = prepared.parts('once');
  const { tells, log } = parts;
  const told: AgentEvent[] = [];
  const agent = createAgent({
    ...parts,
    tells: {
      before: (cluster, event, signal) => tells.before(cluster, event, signal),
      after: (cluster, event, signal, tell) => tells.after(cluster, event, signal, tell),
      notice(cluster, event) {
        told.push(event);
        return tells.notice(cluster, event);
      },
    },
  });
  const { signal } = cli.context;
  await prepared.tellMissingSecrets();
  await agent.runOnce(signal);
  throwIfCancelled(signal);
  const failed = told.filter(({ kind }) => !GOOD.has(kind)).map(({ text }) => text);
  const undone = [...failed, ...notBegun(agent.state())];
  if (undone.length > 0) {
    throw agentErrors.runsFailed({
      message: ['Some of the due tasks failed.', ...undone].join(' '),
    });
  }
  if (told.some(({ kind }) => kind === 'incomplete')) cli.outcome.exit = EXIT.incomplete;
  else log.info('All due tasks are done.');
}

/** What nobody is told of, for who goes on running looks again soon: the configuration, and what another run holds. */
function notBegun({ error, clusters }: AgentState): string[] {
  return [
    ...(error === undefined ? [] : [error.message]),
    ...clusters.flatMap(({ name, locked }) =>
      locked === undefined ? [] : [`"${name}" was skipped: ${locked.message}`],
    ),
  ];
}
