import type { CopyRecord } from '../core/operations/copy/copyRecords';

/**
 * Describes whether and how a copy was verified, and until when it is locked.
 * @param time formats an ISO time
 */
export function copyStateText(record: CopyRecord, time: (iso: string) => string): string {
  const { locked } = record;
  const lock = locked && `, locked until ${time(locked.until)} (${locked.mode})`;
  return verificationText(record, time) + (record.damaged || record.unreadable ? '' : (lock ?? ''));
}

function verificationText(
  { verified, checked, unreadable, damaged }: CopyRecord,
  time: (iso: string) => string,
) {
  if (damaged !== undefined) return `DAMAGED, found ${time(damaged.at)}: ${damaged.message}`;
  if (unreadable !== undefined)
    return `NOT READABLE since ${time(unreadable.at)}: ${unreadable.message}`;
  if (checked !== undefined) return `verified ${time(checked)}`;
  if (verified === 'readBack') return 'verified while copying, by reading it back';
  if (verified === 'requests') return 'accepted with the checksum of each request, not read back';
  return verified === 'checksum' ? 'verified while copying, by checksum' : 'never verified';
}
