import { bytesText, counted, truncatedListText } from '../../../text/figures';
import { formatIntervalText } from '../../time/interval';
import {
  type CopyChecks,
  type CopySchedule,
  isLasting,
  type KnownCopy,
  LIMIT_DAYS,
  limitOf,
  planCopyVerification,
} from '../../schedule/copyVerificationDue';
import { locationText } from '../../copies/copyAddress';

/** Why copies at a location are not verified as the policy asks. */
export interface CopyCheckRemark {
  /** Stable. `waiting` is the only one that needs no action. */
  code: 'damaged' | 'notReadable' | 'tooLarge' | 'limitTooSmall' | 'overdue' | 'waiting';
  message: string;
  next: string;
}

/** Returns the name of a copy's file. */
export function copyFileText(path: string): string {
  return locationText(path).replace(/^.*[/\\]/, '');
}

/** Says what happens to a damaged copy. */
export function repairText(cluster: string, canBeMadeAgain: boolean): string {
  return canBeMadeAgain
    ? `The agent makes it again from the backup folder, and so does "cluster-backup manage copy ${cluster}".`
    : "It can't be made again, because the backup folder has no intact file of this backup. Use another copy or backup, and delete this copy.";
}

/** @param canBeMadeAgain whether the backup folder has an intact file for a copy */
export function copyCheckRemarks(
  { cluster, to, schedule }: { cluster: string; to: string; schedule: CopySchedule },
  checks: CopyChecks,
  canBeMadeAgain: (copy: KnownCopy) => boolean,
  now: Date,
): CopyCheckRemark[] {
  const { waiting, tooLarge, overdue, neededLimit } = planCopyVerification(schedule, checks, now);
  const limitBytes = limitOf(schedule, checks);
  const limit = `the download limit of ${bytesText(limitBytes)} in ${LIMIT_DAYS} days`;
  const every = formatIntervalText(schedule.every);
  const verifyAll = `To verify all copies now, run "cluster-backup verify --copies ${cluster}".`;
  const remarks: CopyCheckRemark[] = [];
  const add = (code: CopyCheckRemark['code'], copies: KnownCopy[], text: string, next: string) => {
    if (copies.length === 0) return;
    const subject = `${counted(copies.length, 'copy', 'copies')} at ${locationText(to)}`;
    const message = `${subject} ${copies.length === 1 ? 'is' : 'are'} ${text}`;
    remarks.push({ code, message, next });
  };

  for (const copy of checks.copies.filter(({ damage }) => damage !== undefined)) {
    const next = repairText(cluster, canBeMadeAgain(copy));
    add('damaged', [copy], `damaged: ${copyFileText(copy.path)}.`, next);
  }
  for (const code of new Set(checks.copies.flatMap(({ problem }) => problem?.code ?? []))) {
    const copies = checks.copies.filter(({ problem }) => problem?.code === code);
    const { message = '', next = '' } = copies[0]?.problem ?? {};
    const switchOff = ' If this is intended, set "downloadLimit" to "0" for this location.';
    const advice = next + (isLasting({ code }) ? switchOff : '');
    add('notReadable', copies, `not verified, because reading failed: ${message}`, advice);
  }
  const names = truncatedListText(tooLarge.map(({ path }) => copyFileText(path)));
  const needed = tooLarge.reduce((most, { bytes }) => Math.max(most, bytes), neededLimit);
  add(
    'tooLarge',
    tooLarge,
    `larger than ${limit}, and never verified on schedule: ${names}.`,
    `Set "downloadLimit" to more than ${bytesText(needed)}. ${verifyAll}`,
  );
  if (waiting.some((copy) => overdue.includes(copy))) {
    const next = `Set "downloadLimit" to more than ${bytesText(Math.max(neededLimit, limitBytes))}, or verify less often. ${verifyAll}`;
    add('limitTooSmall', overdue, `not verified ${every}: ${limit} is too small.`, next);
  } else {
    const next = `Start the agent, or run "cluster-backup verify --due ${cluster}".`;
    add('overdue', overdue, `not verified ${every}.`, next);
    add('waiting', waiting, `verified later, because of ${limit}.`, verifyAll);
  }
  return remarks;
}
