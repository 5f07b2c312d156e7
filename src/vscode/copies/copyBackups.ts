import { locationText } from '../../core/copies/copyAddress';
import { defectTexts } from '../../core/operations/copy/copyText';
import type { CopyDependencies } from '../../core/operations/copy/copyTypes';
import { counted, listText } from '../../text/figures';
import { copiedText, copyTargets } from '../store/copyLocations';
import { commands, views } from '../../ids';
import { TRY_AGAIN, runCommand, withCurrentEntry } from '../commands/runCommand';
import { runInBackground, runOperation } from '../commands/runOperation';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { chooseCluster, type ClusterArgument } from '../commands/choose';
import { hasCopies } from '../commands/filters';
import { notify } from '../ui/messages/notify';
import { type Message, messageFrom } from '../ui/messages/message';
import { errorMessage } from '../ui/messages/errorMessage';
import { sendCopyAlert } from '../../flows/backup/backupAlerts';
import { alertSender } from '../commands/alertSender';
import { copyEncryptionOf } from '../../runtime/cluster/copyEncryption';
import { resolveCluster } from '../../runtime/cluster/resolvedCluster';

interface CopyOptions extends Pick<CopyDependencies, 'prunesOnly'> {
  /** After a backup or a prune: shows only failures, and sends them to the recipients. */
  isQuiet?: boolean;
}

/**
 * *Copy Backups Now*: copies missing backups to the configured locations. Failures are shown as they happen.
 */
export async function copyBackupsNow(
  services: Services,
  argument?: ClusterArgument,
  { isQuiet = false, prunesOnly }: CopyOptions = {},
): Promise<void> {
  const entry = await chooseCluster(
    services,
    argument,
    'Select a cluster to copy its backups',
    hasCopies,
  );
  if (!isQuiet) warnOfReadOnlyLocations(services, entry);
  const { name, backupFolder, policy } = entry.config;
  const run: typeof runInBackground = isQuiet ? runInBackground : runOperation;
  const { secrets } = services.machines.of(entry);
  const showActivity = ['Show Activity', `${views.activity}.focus`] as const;
  const reports = await run(services, entry, `Copy backups of ${name}`, 'copyBackups', {
    backupFolder,
    cluster: name,
    policy,
    targets: copyTargets(entry),
    prunesOnly,
    encryption: await copyEncryptionOf(entry.config, (config) =>
      resolveCluster(config, entry.definition, secrets.stored, secrets.keyFile),
    ),
    onReport: (report) => {
      const { to, error } = report;
      if (isQuiet) void sendCopyAlert(entry.config, alertSender(services, entry), report);
      for (const text of defectTexts(report)) void services.ui.warn(messageFrom(text));
      if (error === undefined || error.code === 'vault.locked') return;
      const text = `Backups of ${name} could not be copied to ${locationText(to)}.`;
      void offerToCopyAgain(services, entry, errorMessage(error, text));
    },
  });
  if (reports === undefined) {
    if (isQuiet) return;
    notify(services.ui.info, `Backups of ${name} are already being copied.`, showActivity);
    return;
  }
  const done = reports.filter(({ error }) => error === undefined).map(({ to }) => to);
  if (done.length === 0 || isQuiet) return;
  notify(services.ui.info, messageFrom(copiedText(entry, done)), showActivity);
}

function warnOfReadOnlyLocations({ ui }: Services, entry: ClusterEntry): void {
  const skipped = copyTargets(entry).flatMap(({ to, readOnly }) =>
    readOnly ? locationText(to) : [],
  );
  if (skipped.length === 0) return;
  const text = `Backups of ${entry.config.name} are not copied to ${counted(skipped.length, 'read-only location')}.`;
  const next = `To copy to ${listText(skipped)}, remove "readOnly" from the configuration, unless another machine still copies there.`;
  notify(
    ui.warn,
    messageFrom(`${text} ${next}`),
    ['Add Location for Copies…', commands.addLocation, { entry }],
    ['Open Configuration', commands.openConfig, { entry }],
  );
}

async function offerToCopyAgain(services: Services, entry: ClusterEntry, message: Message) {
  if ((await services.ui.error(message, TRY_AGAIN)) === undefined) return;
  const retry = () =>
    copyBackupsNow(services, withCurrentEntry(services, { entry }) as ClusterArgument);
  await runCommand(services, commands.copyBackups, retry, { retry });
}

/** Copies a manual or safety backup in the background, and shows only failures. */
export async function copyNewBackup(services: Services, entry: ClusterEntry): Promise<void> {
  if (hasCopies(entry)) await copyBackupsNow(services, { entry }, { isQuiet: true });
}
