import type { StoredBackup } from '../../core/backups/backup';
import { chooseBackupAtTime, skipReasonOf } from '../../core/history/backupAtTime';
import { applicableEntries } from '../../core/model/sheet';
import { parsePastTime, type PastTime } from '../../core/time/pastTime';
import { machineZone, zoneOffset } from '../../core/time/timeZone';
import { type TimeProblem, zonedTimeText } from '../../core/time/zonedTime';
import { counted, spanText } from '../../text/figures';
import { fullTimeText, timeText } from '../../text/localTime';
import type { ClusterEntry } from '../store/clusterStore';
import { messageFrom } from '../ui/messages/message';
import type { PickItem } from '../ui/quickPickItems';

export type TimeItem = PickItem & { value?: StoredBackup };
type Entry = Pick<ClusterEntry, 'config' | 'backups' | 'unknown'>;

/** The zone in which a typed time is read, as on the command line. */
export function typedZoneOf({ config }: Entry): string {
  return config.policy?.timeZone ?? 'UTC';
}

/** Returns the items that show which time a text means, and which backup that selects. */
export function timeItems(entry: Entry, text: string, now: Date): TimeItem[] | TimeProblem {
  // The list shows a backup of 14:00:05 on the user's clock as "3 May 14:00", so that text must select it.
  const listed = entry.backups.find(
    ({ created }) => timeText(created, now).toLowerCase() === text.trim().toLowerCase(),
  );
  const parsed = listed
    ? { time: listed.created, start: listed.created, zone: machineZone() }
    : parsePastTime(text, typedZoneOf(entry), now);
  return 'problem' in parsed ? parsed : itemsAtTime(entry, parsed);
}

function itemsAtTime(entry: Entry, parsed: PastTime): TimeItem[] {
  const { config, backups, unknown } = entry;
  const { time, zone } = parsed;
  const isLocal = zoneOffset(time, zone) === zoneOffset(time, machineZone());
  const resolved = isLocal
    ? { label: fullTimeText(time) }
    : { label: zonedTimeText(time, zone), description: `${timeText(time)} on your clock` };
  const request = { cluster: config.name, time, zone, policy: config.policy };
  const choice = chooseBackupAtTime(backups, request);
  const warnings = applicableEntries([
    parsed.warning,
    unknown[0] && `Not searched: ${unknown[0].error.message}`,
  ])
    .map(messageFrom)
    .map(({ text, more = '' }) => ({ icon: 'warning', label: text, detail: more }));
  if ('problem' in choice) {
    const oldest = backups.findLast((backup) => skipReasonOf(backup, request) === undefined);
    const detail =
      oldest === undefined
        ? 'No backup is complete and intact. Clear the text to select one anyway.'
        : `No backup is that old. The oldest usable one is from ${timeText(oldest.created)}.`;
    return [{ ...resolved, icon: 'circle-slash', detail }, ...warnings];
  }
  const { used, olderBySeconds, skipped } = choice;
  const age = olderBySeconds === 0 ? '' : `, ${spanText(olderBySeconds)} earlier`;
  const reasons = [...new Set(skipped.map(({ reason }) => reason))].join(', ');
  const skips = reasons === '' ? '' : ` Skips ${counted(skipped.length, 'backup')} (${reasons}).`;
  const detail = `Uses the backup of ${timeText(used.created)}${age}.${skips}`;
  return [{ ...resolved, icon: 'history', detail, value: used }, ...warnings];
}
