import { locationText } from '../../core/copies/copyAddress';
import { fromErrorInfo } from '../../core/errors';
import { incrementalSettingsIn } from '../../core/incremental/settings';
import {
  intactCopiesOf,
  refillBytes,
  refillWarnings,
  repairsText,
} from '../../core/operations/refill/refillPlan';
import { backupTimeText } from '../../sheets/rows/backupTime';
import { bytesText, counted, listText, truncatedListText } from '../../text/figures';
import { copyTargets } from '../store/copyLocations';
import { configuredDecryption } from '../secrets/decryption';
import type { Services } from '../services';
import { chooseCluster, type ClusterArgument } from '../commands/choose';
import { hasCopies } from '../commands/filters';
import { runOperation } from '../commands/runOperation';
import { fitDialog } from '../ui/messages/dialog';
import { notify } from '../ui/messages/notify';
import { commands } from '../../ids';

/** *Refill Backup Folder from Copies…* */
export async function refillFolder(services: Services, argument?: ClusterArgument): Promise<void> {
  const { ui, store } = services;
  const entry = await chooseCluster(
    services,
    argument,
    'Select a cluster to download its copies',
    hasCopies,
  );
  const { name, system, backupFolder, connection } = entry.config;
  const bucket = incrementalSettingsIn(connection)?.bucket;
  const cluster = { name, system, backupFolder, bucket, policy: { copies: copyTargets(entry) } };
  const plan = await runOperation(services, entry, `List the copies of ${name}`, 'planRefill', {
    cluster,
  });
  const { wanted, damaged, unknown, notMounted } = plan;
  const show = ['Show Overview', commands.showOverview, { entry }] as const;
  const gaps = [
    ...unknown.map(({ where }) => `${locationText(where)} can't be read.`),
    ...(damaged.length > 0
      ? [`No intact copy was found of ${counted(damaged.length, 'backup')}.`]
      : []),
  ];
  if (wanted.length === 0) {
    if (unknown[0] !== undefined) throw fromErrorInfo(unknown[0].error);
    notify(ui.info, gaps[0] ?? `No lost or damaged backup of ${name} has an intact copy.`, show);
    return;
  }
  const isReplacing = wanted.every(({ canReplace }) => canReplace);
  const accept = isReplacing ? 'Replace' : 'Download';
  const noun = isReplacing ? 'damaged backup' : 'backup';
  const question = `${accept} ${counted(wanted.length, noun)} of "${name}" (${bytesText(refillBytes(plan))})?`;
  const locations = wanted.flatMap((one) => intactCopiesOf(one)[0]?.location ?? []);
  const from = `From ${listText([...new Set(locations.map(locationText))])}.`;
  const times = wanted.map((one) => backupTimeText(one, one.created));
  const repairs = repairsText(plan);
  const mustRead = [
    isReplacing && `Failed verification: ${truncatedListText(times, 2)}.`,
    notMounted
      ? 'A new backup folder is created.\nIf its disk is only unmounted, cancel and mount it.'
      : repairs === undefined
        ? 'Nothing in the backup folder is replaced.'
        : `${repairs} The cluster is not changed.`,
    gaps.length > 0 && 'Some backups may stay lost: see Details.',
  ];
  const damage = wanted.flatMap(({ files: [file] }) => file.manifest.verification?.message ?? []);
  const more = [
    `Backup folder: ${backupFolder}`,
    ...new Set(damage),
    ...gaps,
    ...refillWarnings(plan),
  ];
  const whole = fitDialog(question, [...mustRead, from], more);
  const dialog =
    whole.unabridged === undefined ? whole : fitDialog(question, mustRead, [from, ...more]);
  await ui.confirm({ ...dialog, accept });
  const decryption = await configuredDecryption(services, entry);
  const title = `${accept} ${counted(wanted.length, noun)} of ${name}`;
  const { refilled, failed } = await runOperation(services, entry, title, 'refill', {
    cluster,
    plan,
    decryption,
  });
  if (failed[0] !== undefined) throw fromErrorInfo(failed[0].error);
  // A file that can't be verified now stays marked as damaged.
  const { backups } = store.entries.find(({ key }) => key === entry.key) ?? entry;
  const isVerified = refilled.every((id) => backups.find((one) => one.id === id)?.check === 'ok');
  const replaced = isVerified ? 'Replaced and verified' : 'Replaced';
  const done = isReplacing ? replaced : 'Downloaded';
  notify(ui.info, `${done} ${counted(refilled.length, noun)} of ${name}.`, show);
}
