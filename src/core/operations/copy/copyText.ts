import { counted, truncatedListText } from '../../../text/figures';
import type { BackupFile } from '../../model/model';
import { locationText } from '../../copies/copyAddress';
import { groupBy } from '../../util/groups';
import type { CopyReport, UnreadableCopy } from './copyTypes';

const MAX_LISTED_NAMES = 5;

/** Returns one message for each reason why copies at a location can't be read, with the names of the copies. */
export function unreadableTexts(to: string, copies: readonly UnreadableCopy[]): string[] {
  const reasons = new Map<string, string[]>();
  for (const { name, error } of copies) {
    const reason = `${error.message} ${error.next}`;
    reasons.set(reason, [...(reasons.get(reason) ?? []), name]);
  }
  return [...reasons].map(([reason, names]) => {
    const more = names.length - MAX_LISTED_NAMES;
    const list =
      names.slice(0, MAX_LISTED_NAMES).join(', ') + (more > 0 ? ` and ${more} more` : '');
    const count = names.length === 1 ? '1 copy' : `${names.length} copies`;
    return `${count} at ${locationText(to)} can't be read: ${list}. ${reason}`;
  });
}

/** Returns the messages about a location other than what was copied, deleted or failed. */
export function locationRemarks(report: CopyReport): string[] {
  const {
    to,
    stored,
    rule,
    unreadable = [],
    readDenied,
    notRemoved,
    notReplaced,
    notKept,
    error,
    moreErrors = [],
  } = report;
  const count = notRemoved?.ids.length ?? 0;
  return [
    ...moreErrors.map(({ message }) => `Also failed: ${message}`),
    ...defectTexts(report),
    ...(stored === 0 && error === undefined
      ? ['There is nothing to copy: the backup folder has no intact backup of this cluster.']
      : []),
    ...(notKept === undefined
      ? []
      : [
          `"keep" of this location leaves out ${counted(notKept, 'older backup')} of the backup folder.`,
        ]),
    ...(report.leftBehind === undefined
      ? []
      : [
          `Delete these copies of the cluster's previous name by hand when you no longer need them: ${truncatedListText(report.leftBehind)}.`,
        ]),
    ...(rule === undefined ? [] : [rule]),
    ...(notRemoved === undefined
      ? []
      : [
          `${count === 1 ? '1 expired copy was' : `${count} expired copies were`} not deleted${notRemoved.error.code === 'copies.locked' ? ' yet' : ''}. ${notRemoved.error.message}`,
        ]),
    ...(notReplaced === undefined
      ? []
      : [
          `${counted(notReplaced.ids.length, 'copy', 'copies')} from before the re-encryption could not be deleted. ${notReplaced.error.message}`,
        ]),
    ...(readDenied === undefined || readDenied.onlyCopies === 0
      ? []
      : [
          `This key can't read copies, so it deletes none: ${counted(readDenied.onlyCopies, 'copy', 'copies')} of deleted backups ${readDenied.onlyCopies === 1 ? 'is' : 'are'} kept.`,
        ]),
    ...unreadableTexts(to, unreadable),
  ];
}

/** Says that copies at a location exist only as hidden versions, if any do. */
export function hiddenTexts(to: string, copies: readonly BackupFile[]): string[] {
  const hidden = copies.flatMap((copy) => copy.hidden ?? []);
  const [since] = hidden.map(({ at }) => at).sort();
  if (since === undefined) return [];
  const how = [...new Set(hidden.map((one) => one.how))].sort().join(' or ');
  return [
    `Someone has ${how} ${counted(hidden.length, 'copy', 'copies')} at ${locationText(to)}, beginning at ${since}. The bucket has kept hidden versions, which are used instead. If this was an attack, do not trust copies that were added since then.`,
  ];
}

const DEFECT_TEXTS = {
  missing: 'disappeared',
  damaged: 'turned out to be damaged',
  deleted: 'been deleted by someone',
  overwritten: 'been overwritten by someone',
};

/** Returns a sentence for each kind of defect that a run found at a location, with what became of the copies. */
export function defectTexts({ to, defects = [] }: Pick<CopyReport, 'to' | 'defects'>): string[] {
  const groups = groupBy(
    defects,
    ({ cause, repaired, noSource = false }) => `${cause} ${repaired} ${noSource}`,
  );
  return [...groups.values()].flatMap(([first, ...others]) => {
    const { cause, repaired, noSource } = first;
    const why = noSource ? ', because the backup folder has no intact file to copy' : '';
    const [has, it, was] = others.length === 0 ? ['has', 'It', 'was'] : ['have', 'They', 'were'];
    const ids = truncatedListText([first, ...others].map(({ id }) => id));
    const isHidden = cause === 'deleted' || cause === 'overwritten';
    const outcome = repaired
      ? `${it} ${was} made again.`
      : isHidden
        ? `${it} can still be restored from hidden versions. To repair this, run "cluster-backup repair --refill --all", then "cluster-backup manage copy".`
        : `${it} could not be made again${why}.`;
    const advice = isHidden ? ' Find out who has the keys of the bucket.' : '';
    return `${counted(others.length + 1, 'copy', 'copies')} at ${locationText(to)} ${has} ${DEFECT_TEXTS[cause]}: ${ids}. ${outcome}${advice}`;
  });
}
