import { bytesText, listText } from '../../text/figures';
import { advise, commandPart, fixedBy, type Fixable } from '../advice';
import type { DiskSpace, Observations } from '../backups/observations';
import type { ClusterConfig } from '../config/parse';
import { tellsSomebody } from '../config/tellsSomebody';
import { applicableEntries } from '../model/sheet';
import type { JudgedCluster } from './verdict';

/** A weakness of a cluster's set-up. It may be intended, so it changes neither the verdict nor an exit code. */
export interface ClusterNote extends Fixable {
  /** Stable. */
  code: 'largeData' | 'nobodyTold' | 'sameDisk';
  text: string;
}

/** @param sameDisk the locations on the disk of the backup folder */
export function clusterNotes(
  { name, policy }: Pick<ClusterConfig, 'name' | 'policy'>,
  sameDisk: readonly string[] = [],
): ClusterNote[] {
  const isUnwatched = (policy?.schedules ?? []).length > 0 && !tellsSomebody(policy);
  return applicableEntries<ClusterNote>([
    sameDisk.length > 0 && sameDiskNote(sameDisk),
    isUnwatched && {
      code: 'nobodyTold',
      text: 'Nobody is told if scheduled backups stop.',
      ...fixedBy(advise`Run ${commandPart('addRecipient', name)}.`, 'addRecipient'),
    },
  ]);
}

export function sameDiskNote(locations: readonly string[]): ClusterNote {
  return {
    code: 'sameDisk',
    text: `Copies at ${listText(locations)} are on the same disk as the backup folder, and would be lost with it.`,
    ...fixedBy(
      'Mount the disk or share, or set "copies" to a location on another disk or machine.',
      'openConfiguration',
    ),
  };
}

/** The existing backups can still be restored, so this is a problem, but no reason of the verdict. */
export function lowSpaceProblem(
  { storage }: Pick<JudgedCluster, 'storage'>,
  { lowSpace }: Observations = {},
) {
  if (lowSpace === undefined || storage === 'platform') return undefined;
  return {
    code: 'lowSpace',
    label: 'disk full',
    text: `The backup folder has no space for the next backup. ${spaceText(lowSpace)}`,
    ...fixedBy(
      'Free up space on its disk, or keep fewer backups and prune.',
      'correct',
      'refresh',
      'openConfiguration',
    ),
  };
}

export function spaceText({ freeBytes, neededBytes }: DiskSpace): string {
  const need = neededBytes === 0 ? '' : `, and about ${bytesText(neededBytes)} is needed`;
  return `The disk has ${bytesText(freeBytes)} left${need}.`;
}

/** By the first word of an open problem's key. The verdict and the activity log show the agent's other problems. */
export const FAILED_WORK_LABELS = new Map([
  ['copy', 'copying failed'],
  ['copyCheck', 'copies not verified'],
  ['heartbeat', 'heartbeat failed'],
  ['hook', 'hook failed'],
  ['prune', 'pruning failed'],
  ['rehearsal', 'rehearsal failed'],
  ['verification', 'verification failed'],
]);

/** The existing backups can still be restored, so these are problems, but no reasons of the verdict. */
export function failedWorkProblems({ failedWork = [] }: Observations = {}) {
  return failedWork.flatMap(({ work, text, next = 'Correct the problem.' }) => {
    const label = FAILED_WORK_LABELS.get(work);
    // A server may have a later version.
    if (label === undefined) return [];
    const step =
      work === 'copy' ? fixedBy(next, 'copy') : fixedBy(next, 'correct', 'openConfiguration');
    return { code: `${work}Failed`, label, text, ...step };
  });
}
