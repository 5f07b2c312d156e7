import type { Command } from 'commander';
import { recipientReportText } from '../../../runtime/notifications/testNotifications';
import { advise, commandPart } from '../../../core/advice';
import { agentErrors } from '../../../core/agent/clusterProblem';
import { counted } from '../../../text/figures';
import type { Cli, WithCli } from '../../cli';
import { cliErrors } from '../../cliErrors';
import { assertAllClustersValid, requireCluster } from '../../configuration';
import { createSecretLookup } from '../../secrets';
import { testRecipientsBySchedules } from '../../../runtime/notifications/scheduleTests';

export function notifyCommand(program: Command, withCli: WithCli): void {
  program
    .command('notify')
    .description(
      'send a test notification to each recipient in "notices", and deliver the notifications that are waiting',
    )
    .argument('[cluster]', 'only the recipients of this cluster')
    .option('--add', 'ask for a new recipient: a heartbeat, mail, Slack, ntfy or a webhook')
    .action(
      withCli<{ add?: boolean }>(async (cli, [name], { add }) =>
        add ? (await import('./addRecipient')).addRecipient(cli, name) : notify(cli, name),
      ),
    );
}

export async function notify(cli: Cli, name: string | undefined): Promise<void> {
  const { out, context, terminal } = cli;
  const configuration = await cli.configuration();
  const clusters =
    name === undefined ? configuration.clusters : [requireCluster(configuration, name)];
  const { backupFolder: defaultBackupFolder, state } = await cli.services.folders();
  const results = await testRecipientsBySchedules(clusters, {
    // Like the agent, it never prompts: a typed secret would make the test pass where the agent fails.
    lookup: createSecretLookup(cli, false),
    env: terminal.env,
    log: context.log,
    signal: context.signal,
    defaultBackupFolder,
    state,
  });
  for (const result of results) {
    const text = recipientReportText(result);
    if (result.error === undefined) out.text(`${text}\n`);
    else out.warn(text);
  }
  if (results.length > 0) out.document({ results });
  const failed = results.filter(({ error }) => error !== undefined).length;
  if (failed > 0) {
    const message = `Notifications did not reach ${counted(failed, 'recipient')}.`;
    throw agentErrors.undelivered({ message });
  }
  if (name === undefined) assertAllClustersValid(out, configuration);
  if (results.length === 0) {
    throw cliErrors.usage({
      message: 'No recipient of notifications is configured.',
      next: advise`Run ${commandPart('addRecipient', name)}, or add "notices" to the policy. A heartbeat gets no test here, because that would count as a backup.`,
    });
  }
}
