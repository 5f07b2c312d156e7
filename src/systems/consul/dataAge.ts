import type { BackupRequest } from '../../core/ports';
import { spanText } from '../../text/figures';
import type { HttpReply } from '../shared/http/client';
import type { ConsulTarget } from './api/connection';
import { consulErrors } from './errors';

/** A server that has had no leader since its start reports Go's longest duration, 292 years. */
const NEVER_MS = 9e12;

export interface DataAge {
  notes: string[];
  /** Set for old data, so that no version takes the backup for a current one. */
  incomplete: string[];
}

/**
 * Says how old the data of a stale snapshot is.
 *
 * @throws `consul.staleTooOld` for a schedule, which would replace its good backups with the same old data
 */
export function dataAgeOf(
  { headers }: HttpReply,
  { where, staleLimit }: ConsulTarget,
  { isScheduled }: BackupRequest,
): DataAge {
  const hasLeader = headers['x-consul-knownleader'] !== 'false';
  const ageMs = Number(headers['x-consul-lastcontact'] ?? Number.NaN);
  // Only a leader has an age of 0.
  const isKnown = ageMs < NEVER_MS && (hasLeader || ageMs > 0);
  const age = spanText(ageMs / 1000);
  const note = isKnown
    ? `The data is from the server's last contact with a leader: ${age} before the backup.`
    : 'The age of the data is not known, because the server reported no contact with a leader.';
  const isOld = ageMs > staleLimit || (!isKnown && !hasLeader);
  if (isOld && isScheduled)
    throw consulErrors.staleTooOld({ message: `${where} has no current data. ${note}` });
  const missing = isKnown ? `any writes of the last ${age}` : 'any recent writes';
  return { notes: isKnown && ageMs === 0 ? [] : [note], incomplete: isOld ? [missing] : [] };
}
