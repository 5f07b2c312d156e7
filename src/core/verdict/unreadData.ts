import { utcTimeText } from '../../text/terminal';
import { advise, commandPart, fixedBy } from '../advice';
import { isDatedBy, isVerified, type PolicyBackup } from '../backups/policyBackup';
import type { PolicyConfig } from '../config/policy';
import { DEFAULT_MB_PER_SECOND, verifyScheduleOf } from '../schedule/verificationDue';
import { addInterval, parseInterval } from '../time/interval';

/** An agent reads new data at once. This allows for its other work, and for a timer that runs once a day. */
const FIRST_READING_MS = 2 * 86_400_000;

/**
 * The verdict's reason if the data of an incremental backup was not read in time. Backups share their data, so the
 * last reading of any of them counts.
 */
export function unreadDataReason(
  backup: PolicyBackup,
  backups: readonly PolicyBackup[],
  policy: PolicyConfig | undefined,
  now: Date,
) {
  const schedule = verifyScheduleOf(policy, [backup]);
  const every = schedule && parseInterval(schedule.every, 'backupFolder');
  if (!backup.incremental || backup.copyOnly || !isVerified(backup) || !every) return undefined;
  const time = now.getTime();
  const sharing = backups.filter((one) => one.incremental && isVerified(one) && !one.copyOnly);
  const lastRead = Math.max(
    ...sharing.map(({ checked = Infinity }) => (checked <= time ? checked : -Infinity)),
  );
  const wasRead = lastRead !== -Infinity;
  if (wasRead && addInterval(new Date(lastRead), every) >= now) return undefined;
  const unread = sharing.filter((one) => isDatedBy(one, time) && one.created > lastRead);
  if (unread.length > 0) {
    // Not `every`: retention may delete each backup before it is that old.
    const readingMs = backup.incremental.size / ((schedule.rate ?? DEFAULT_MB_PER_SECOND) * 1000);
    const oldest = Math.min(...unread.map(({ created }) => created));
    if (time <= oldest + FIRST_READING_MS + 2 * readingMs) return undefined;
  } else if (!wasRead) return undefined;
  const text = `The data of the incremental backups ${wasRead ? `was last read at ${utcTimeText(lastRead)}` : 'was never read'}, so damage would not be noticed.`;
  return reasonToVerify(backup.id, 'data not read', text);
}

/** Only a verification can tell which backups need the lost files. */
export function lostDataReason(id: string) {
  const text =
    'Files of the repository are missing or incomplete. The newest backup may need them.';
  return reasonToVerify(id, 'data missing', text);
}

function reasonToVerify(id: string, label: string, text: string) {
  const verify = { type: 'verify', id } as const;
  const step = fixedBy(advise`Run ${commandPart(verify)}.`, verify);
  return { code: 'dataUnread', id, label, text, ...step } as const;
}
