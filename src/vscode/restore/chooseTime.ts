import type { StoredBackup } from '../../core/backups/backup';
import { chooseBackupAtTime, skipReasonOf } from '../../core/history/backupAtTime';
import { parsePastTime } from '../../core/time/pastTime';
import type { PastTime } from '../../core/time/pastTime';
import { wallTimeText } from '../../core/time/zonedTime';
import { machineZone, zoneOffset } from '../../core/time/timeZone';
import { applicableEntries } from '../../core/sheet';
import { counted, spanText } from '../../text/figures';
import { fullTimeText, timeText } from '../../text/localTime';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { hasFile } from '../tree/backupItem';
import { messageFrom } from '../ui/messages/message';
import type { PickItem } from '../ui/quickPickItems';
import { backupPicks, chooseBackup } from '../commands/choose';

type Item = PickItem & { value?: StoredBackup };

/** Lets the user type a time, or pick one of a cluster's backups. Shows which backup a typed time selects. */
export async function chooseBackupByTime(
  services: Services,
  entry: ClusterEntry,
  title: string,
): Promise<StoredBackup | undefined> {
  const backups = backupPicks(entry, hasFile).map(({ backup, ...item }) => ({
    ...item,
    value: backup,
  }));
  // Says why there is nothing to pick.
  if (backups.length === 0)
    return (await chooseBackup(services, { entry }, title, hasFile))?.backup;
  const ownZone = machineZone();
  return services.ui.pickOrType({
    title,
    placeHolder: 'Select a backup, or type a time like "yesterday 14:00" or "2 hours ago"',
    itemsFor: (text): Item[] => {
      const typed = text.trim().toLowerCase();
      if (typed === '') return backups;
      const matches = backups.filter(({ label, description = '' }) =>
        `${label} ${description}`.toLowerCase().includes(typed),
      );
      const zone = entry.config.policy?.timeZone ?? 'UTC';
      const parsed = parsePastTime(text, zone, new Date(), ownZone);
      if ('time' in parsed)
        return itemsAtTime(entry, withSecondsOfBackup(entry, parsed, text), ownZone);
      const { message, next } = parsed.problem;
      return matches.length > 0 ? matches : [{ icon: 'info', label: message, detail: next }];
    },
  });
}

/** The editor shows a backup of 14:00:05 as "14:00", so that text must select it. */
function withSecondsOfBackup({ backups }: ClusterEntry, parsed: PastTime, text: string): PastTime {
  const shown = backups.find(
    ({ created }) => timeText(created).toLowerCase() === text.trim().toLowerCase(),
  );
  return shown === undefined ? parsed : { ...parsed, time: shown.created };
}

function itemsAtTime(entry: ClusterEntry, parsed: PastTime, ownZone: string): Item[] {
  const { config, backups, unknown } = entry;
  const { time, zone } = parsed;
  const isLocal = zoneOffset(time, zone) === zoneOffset(time, ownZone);
  const resolved = {
    label: fullTimeText(time),
    description: isLocal ? '' : `${wallTimeText(time, zone).slice(11, 16)} in ${zone}`,
  };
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
