import { type ErrorInfo, messageOf } from '../../core/errors';
import { needsWayOut } from '../../core/model/needsWayOut';
import type { AnyRestorePlan } from '../../core/model/plan';
import type { OpenedRecord } from '../../core/operations/restore/recordDetails';
import { type ClusterEntry, unfinishedRestoresOf } from '../../runtime/cluster/clusterEntry';
import type { PlanOutcome } from '../../runtime/messages/planMessages';
import { spanText } from '../../text/figures';
import type { Services } from '../services';
import type { PlanSession } from './planSession';
import { recordedOutcome, type StartedRestore } from './restoreOutcomes';
import type { RecordAddress } from './restoreRecords';

/** The activity log notices a killed process only when its file is stale. The record shows it at once. */
const POLL_MS = 3_000;

interface FollowedRestore {
  entry: ClusterEntry;
  address: RecordAddress;
  /** As for `recordedOutcome`. */
  seenError?: ErrorInfo;
}

/** Keeps a page as the record of its restore is, whichever window or command runs it, finishes it or goes back. */
export function followRestore(
  services: Services,
  page: PlanSession<AnyRestorePlan>,
  followed: FollowedRestore,
): void {
  const { entry, address } = followed;
  const isShown = () => !page.ended.aborted && page.shown.restoreId === address.id;
  let poll: NodeJS.Timeout | undefined;
  const read = async () => {
    clearTimeout(poll);
    const machine = services.machines.of(entry);
    const opened = isShown() ? await machine.call('recordedRestore', address) : undefined;
    if (opened?.shown === undefined) {
      stop();
      return;
    }
    if (opened.record.isRunning) {
      poll = setTimeout(readAgain, POLL_MS).unref();
      if (page.shown.outcome?.kind === 'running') return;
    }
    const outcome = await readOutcome(services, followed, page.shown, opened);
    if (isShown()) page.setOutcome(outcome);
    if (opened.record.state === 'ended' && outcome.unfinished === undefined) stop();
  };
  let reading = Promise.resolve();
  const readAgain = () => {
    reading = reading.then(read).catch((error: unknown) => {
      services.log.warn(`The record of the restore could not be read: ${messageOf(error)}`);
    });
  };
  const subscriptions = [
    services.runs.onDidChange(readAgain),
    // A platform ends its restore without any activity here.
    services.store.onDidCheck(({ key }) => key === entry.key && readAgain()),
  ];
  const stop = () => subscriptions.forEach((subscription) => void subscription.dispose());
  page.ended.addEventListener('abort', stop);
  readAgain();
}

/** Asks the cluster for the ways out, if the restore may have any. */
async function readOutcome(
  services: Services,
  { entry, address: { cluster }, seenError }: FollowedRestore,
  { plan, way }: Omit<StartedRestore, 'definition'>,
  opened: OpenedRecord,
): Promise<PlanOutcome> {
  const { record, shown } = opened;
  const isOpen = !record.isRunning && record.state !== 'ended' && record.state !== 'saving';
  const hasStoppedPrograms = (shown?.error ?? seenError)?.unfinished !== undefined;
  const all =
    isOpen || hasStoppedPrograms
      ? await services.machines
          .of(entry)
          .call('unfinished', { cluster })
          .catch(() => unfinishedRestoresOf(entry))
      : [];
  const unfinished = all.filter((one) => isOpen || !needsWayOut([one]));
  const restore = { plan, way, definition: entry.definition };
  return {
    ...recordedOutcome(restore, opened, unfinished, seenError),
    ...durationOf(services, entry, record.id),
  };
}

function durationOf({ store }: Services, entry: ClusterEntry, id: string) {
  const {
    started = '',
    finished,
    state,
  } = store.activitiesOf(entry).find((one) => one.id === id) ?? {};
  if (finished === undefined || state === 'interrupted') return undefined;
  return { duration: spanText((Date.parse(finished) - Date.parse(started)) / 1000) };
}
