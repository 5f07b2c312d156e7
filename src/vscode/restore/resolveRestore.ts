import { type ClusterEntry, unfinishedRestoresOf } from '../../runtime/cluster/clusterEntry';
import type { Way } from '../../runtime/messages/planMessages';
import type { ResolvedCluster } from '../../runtime/cluster/resolvedCluster';
import { coreErrors, toErrorInfo } from '../../core/errors';
import { unfinishedText } from '../../core/operations/replace/unfinishedText';
import type { UnfinishedRestore, WayOut } from '../../core/model/restoreRecord';
import type { UnfinishedEnd } from '../../core/operations/interruptedRuns';
import { needsWayOut } from '../../core/model/needsWayOut';
import { endUnfinishedRestore, recordedWay } from '../../flows/restore/endUnfinishedRestore';
import { staysLine } from '../../sheets/restoreOutcome';
import { keepRisk, keptThings, wayButtons } from '../../sheets/unfinished';
import type { Services } from '../services';
import { dismiss } from '../ui/dismissal';
import { showDetailsPage } from '../ui/messages/detailsPage';
import { fitDialog } from '../ui/messages/dialog';
import { detailsSheet, messageFrom } from '../ui/messages/message';
import { offerWaysOut, unfinishedMessage } from '../ui/messages/unfinishedMessage';
import { chooseCluster, type ClusterArgument } from '../commands/choose';
import { filterOf } from '../commands/filters';
import { logFailure } from './planRun';
import { recordedSource, unlockRecord } from './restoreRecords';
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
    if (!(await takeStep(services, { entry, cluster, way }, step))) dismiss();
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
        way === 'keep' && !found.some(({ record }) => record)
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
  await ui.confirm({
    ...dialog,
    accept: all.every(({ record }) => record) ? 'Keep State' : 'Keep Files',
  });
}

/** Shows the plan of one step of a way out. Returns true if it is over or had nothing to do. */
async function takeStep(
  services: Services,
  { entry, cluster, way }: { entry: ClusterEntry; cluster: ResolvedCluster; way: Way | undefined },
  step: WayOut,
): Promise<boolean> {
  const { recordId: id } = step;
  const { opened, decryption = {} } =
    id === undefined ? {} : await unlockRecord(services, entry, { cluster, id });
  const selected = id === undefined ? step : recordedWay(step, opened);
  if (selected === undefined) {
    throw coreErrors.unknownBackup({
      message: `The record of the restore with ${step.backup} can't be read.`,
      next: 'Restore that backup, and select the objects in its plan.',
    });
  }
  const reverts = 'by' in selected ? { stays: staysLine(selected.stays) } : undefined;
  if ('by' in selected && selected.by === 'undo') {
    const { undoAsWayBack } = await import('./undoChanges');
    return undoAsWayBack(services, entry, selected, decryption);
  }
  const source = await recordedSource(services, entry, step, decryption);
  const choices = selected.choices ?? {};
  return restoreFrom(services, entry, source, { dryRun: false, choices, reverts, way });
}
