import type { SecretNeed } from '../../core/config/secrets';
import { webhookNeeds } from '../../core/config/secretNeeds';
import { chooseCluster, type ClusterArgument } from '../commands/choose';
import { filterOf } from '../commands/filters';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { unlessDismissed } from '../ui/dismissal';
import { withStatusBarProgress } from '../ui/progress';
import { fitDialog } from '../ui/messages/dialog';
import { notify } from '../ui/messages/notify';
import { commands } from '../../ids';
import { testResultMessage } from './testResultMessage';

const ADD_RECIPIENT = { button: 'Add Recipient…', command: commands.addRecipient };

const notifies = filterOf(({ config }: ClusterEntry) => (config.policy?.notices ?? []).length > 0, {
  text: 'No cluster sends notifications.',
  next: ADD_RECIPIENT,
});

/** *Send Test Notification*: as the command `notify`, with the secrets of the editor. */
export async function sendTestNotification(
  services: Services,
  argument?: ClusterArgument,
): Promise<void> {
  const { ui, store } = services;
  const entry = await chooseCluster(
    services,
    argument,
    'Select a cluster to test its notifications',
    notifies,
  );
  const { name, policy: { notices = [] } = {} } = entry.config;
  const programs = notices.flatMap((hook) => ('command' in hook ? hook.command.join(' ') : []));
  if (programs.length > 0) {
    await ui.confirm({
      ...fitDialog(`Run the notification commands of cluster "${name}"?`, programs),
      accept: 'Run',
    });
  }
  const machine = services.machines.of(entry);
  const secrets: { need: SecretNeed; value: string | undefined }[] = [];
  for (const need of webhookNeeds({ ...entry.config, policy: { notices } })) {
    // Without this secret, the other recipients are still tested.
    const value = await unlessDismissed(machine.secrets.storedOrPrompt(need));
    secrets.push({ need, value });
  }
  const reports = await withStatusBarProgress(`Sending a test notification for ${name}`, () =>
    store.refreshAfter(entry, machine.call('testNotifications', { config: entry.config, secrets })),
  );
  const configure = ['Open Configuration', commands.openConfig, { entry }] as const;
  if (reports.length === 0) {
    const text = `${name} has no recipient of notifications.`;
    notify(ui.warn, text, [ADD_RECIPIENT.button, ADD_RECIPIENT.command, { entry }]);
  } else if (reports.some(({ error }) => error !== undefined)) {
    const again = ['Try Again', commands.testNotification, { entry }] as const;
    notify(ui.error, testResultMessage(reports), again, configure);
  } else notify(ui.info, testResultMessage(reports));
}
