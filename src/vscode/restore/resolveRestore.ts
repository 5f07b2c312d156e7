import {
  backupSourceOf,
  type ClusterEntry,
  unfinishedRestoresOf,
} from '../../runtime/cluster/clusterEntry';
import type { Way } from '../../runtime/messages/planMessages';
import { isRemote, splitAddress } from '../../core/copies/copyAddress';
import { coreErrors, toErrorInfo } from '../../core/errors';
import { unfinishedText } from '../../core/operations/replace/unfinishedText';
import type { UnfinishedRestore, WayOut } from '../../core/model/restoreRecord';
import type { UnfinishedEnd } from '../../core/operations/interruptedRuns';
import { needsWayOut } from '../../core/model/needsWayOut';
import { endUnfinishedRestore } from '../../flows/restore/endUnfinishedRestore';
import { keepRisk, keptThings, wayButtons } from '../../sheets/unfinished';
import { configuredDecryption } from '../secrets/decryption';
import type { Services } from '../services';
import { dismiss } from '../ui/dismissal';
import { showDetailsPage } from '../ui/messages/detailsPage';
import { fitDialog } from '../ui/messages/dialog';
import { detailsSheet, messageFrom } from '../ui/messages/message';
import { offerWaysOut, unfinishedMessage } from '../ui/messages/unfinishedMessage';
import { chooseCluster, type ClusterArgument } from '../commands/choose';
import { filterOf } from '../commands/filters';
import { logFailure } from './planRun';
import type { ChosenSource } from './chosenSource';
import { restoreFrom } from './restoreFrom';
import { runOperation } from '../commands/runOperation';

const mayBeUnfinished = filterOf(
  (entry: ClusterEntry) =>
    entry.health.state !== 'known' ||
    entry.health.status.stopped !== undefined ||
    unfinishedRestoresOf(entry).length > 0,
  { text: 'No cluster has an unfinished restore.' },
);

/** *Show Unfinished Restore*: finishes it, goes back, or keeps the files. Without `way`, a page offers all three. */
export async function resolveRestore(
  services: Services,
  argument?: ClusterArgument & { way?: Way },
): Promise<void> {
  const { store, machines, ui } = services;
  const entry = await chooseCluster(services, argument, 'Select a cluster', mayBeUnfinished);
  const { name } = entry.config;
  const cluster = await store.resolve(entry, 'storedOrPrompt');
  const unfinished = () => {
    void store.refreshHealth(entry);
    return machines.of(entry).call('unfinished', { cluster });
  };
  const way = argument?.way ?? (await chooseWay(entry, await unfinished()));
  const done: string[] = [];
  const cleanUp = async (end: UnfinishedEnd) => {
    const params = { cluster, ...end };
    done.push(...(await runOperation(services, entry, `Clean up ${name}`, 'resume', params)));
  };
  const restore = async (step: WayOut) => {
    const source = await findSource(services, entry, step);
    const options = { dryRun: false, choices: step.choices, way };
    if (!(await restoreFrom(services, entry, source, options))) dismiss();
  };
  try {
    const { found, left } = await endUnfinishedRestore(
      { unfinished, cleanUp, restore },
      {
        confirmKeeping: (all) => confirmKeeping(services, name, all),
        warn: (text) => void ui.warn(messageFrom(text)),
      },
      { way },
    );
    if (left.length > 0)
      offerWaysOut(ui, entry, left, { more: [...done, unfinishedText(left)].join(' ') });
    else if (way === 'keep' || !needsWayOut(found)) {
      const text =
        way === 'keep'
          ? `Nothing in "${name}" is kept stopped any more.`
          : `"${name}" has no unfinished restore.`;
      void ui.info(done.length === 0 ? text : { text, more: done.join(' ') });
    }
  } catch (error) {
    const info = toErrorInfo(error);
    if (info.unfinished === undefined) throw error;
    logFailure(services, info);
    offerWaysOut(ui, entry, info.unfinished, { more: info.message, code: info.code });
  }
}

async function chooseWay(
  entry: ClusterEntry,
  all: readonly UnfinishedRestore[],
): Promise<Way | undefined> {
  // Another machine may have ended the restore. The clean-up then releases the backups that it needed.
  if (all.length === 0) return undefined;
  const buttons = wayButtons(all);
  const titles = buttons.map(({ title }) => title);
  const answer = await showDetailsPage(detailsSheet(unfinishedMessage(entry, all), 'bad', titles));
  return buttons.find(({ title }) => title === answer)?.way ?? dismiss();
}

async function confirmKeeping(
  { ui }: Services,
  name: string,
  all: readonly UnfinishedRestore[],
): Promise<void> {
  const mayBeRunning = all.some((restore) => restore.mayBeRunning);
  const risks = [keepRisk(all), mayBeRunning && 'The restore may still be running.'];
  const dialog = fitDialog(`Keep ${keptThings(all)} of "${name}"?`, risks, [unfinishedText(all)]);
  await ui.confirm({ ...dialog, accept: 'Keep Files' });
}

async function findSource(
  services: Services,
  entry: ClusterEntry,
  { backup: id, path }: WayOut,
): Promise<ChosenSource> {
  const listed = services.store.findBackup(entry, id);
  const configured = await configuredDecryption(services, listed?.entry ?? entry);
  if (
    path !== undefined &&
    (await services.machines.of(entry).call('modifiedTime', { path })) !== undefined
  )
    return { ref: { kind: 'file', path }, name: path, configured };
  if (listed !== undefined)
    return { ref: backupSourceOf(listed.entry, id), name: listed.backup.files[0].path, configured };
  const copy = path !== undefined && isRemote(path) ? splitAddress(path) : undefined;
  if (copy !== undefined)
    return { ref: { kind: 'backup', backupFolder: copy.address, id }, name: copy.file, configured };
  throw coreErrors.unknownBackup({
    message: `The unfinished restore needs a backup that is not available here. It is ${path ?? id}.`,
    next: 'Continue on the machine that began the restore, or restore the half-restored data from any backup and replace what exists.',
  });
}
