import type { Mark, MarkStyle } from '../../runtime/messages/timelineMark';
import { type Backup, isStored } from '../../core/backups/backup';
import { hasIntactFile, isProtection, lacksParts } from '../../core/backups/restorable';
import type { JudgedCluster } from '../../core/verdict/verdict';
import type { Differences } from '../../core/model/model';
import { parseScheduledLabel } from '../../core/backups/hostedPolicy';
import { applicableEntries } from '../../core/model/sheet';
import { changesText } from '../../sheets/backup';
import { bytesText } from '../../text/figures';
import { sizeOf } from '../../core/backups/sizes';
import { incrementalSizeText } from '../../sheets/rows/sizeFacts';
import { flawsOf } from '../../core/protection/flaws';

type Requirement = Pick<JudgedCluster, 'policy' | 'selection'>;

/**
 * Returns the marks of a cluster's backups, oldest first. A backup without a known time has no place on a timeline.
 *
 * @param backups newest first
 * @param changesOf what changed since the backup before, if that is known
 */
export function backupMarks(
  backups: readonly Backup[],
  requirement: Requirement,
  changesOf: (backup: Backup) => Differences | undefined,
): Mark[] {
  const marks = backups
    .filter(({ undated }) => !undated)
    .map((backup): Mark => {
      const { id, created: time, pinned, copyOnly } = backup;
      const manifest = isStored(backup) ? backup.files[0].manifest : undefined;
      const bytes = sizeOf(manifest ?? { bytes: backup.bytes });
      const [style, state] = stateOf(backup, requirement);
      const changes = changesOf(backup);
      const text = applicableEntries([
        state,
        ...namesOf(backup),
        pinned && 'pinned',
        copyOnly && 'only a copy',
        changes && changesText(changes),
        (manifest && incrementalSizeText(manifest)) ?? (bytes > 0 && bytesText(bytes)),
      ]).join(' · ');
      const amount = changes && changes.added + changes.removed + changes.changed;
      // The size of a part would look like a loss of data.
      const isWhole = isProtection(backup) && !lacksParts(backup, requirement);
      return { id, time, style, text, amount, size: isWhole ? bytes : undefined };
    });
  return marks.reverse();
}

/** Only a backup that the cluster could be restored from is green. */
function stateOf(backup: Backup, requirement: Requirement): [MarkStyle, string] {
  const { failed, missing, check, copyOnly, hosted } = backup;
  if (failed) return ['bad', 'failed'];
  if (missing || check === 'damaged') {
    const loss = missing ? 'file missing' : hosted ? 'can’t be restored' : 'damaged';
    return hasIntactFile(backup) ? ['warning', `${loss}, intact copy`] : ['bad', loss];
  }
  if (backup.safety) return ['minor', 'safety backup'];
  if (backup.isExport) return ['minor', 'export'];
  if (backup.isOtherFile) return ['minor', 'not a backup'];
  if (!isProtection(backup) || lacksParts(backup, requirement)) return ['minor', 'partial'];
  const [flaw] = flawsOf(backup, requirement.selection);
  if (flaw !== undefined) return ['warning', flaw.label];
  if (!hasIntactFile(backup)) return ['open', hosted ? 'not finished' : 'not verified'];
  return [copyOnly === undefined ? 'good' : 'info', 'restorable'];
}

/** Returns the label, and the environment on a platform. Names that were generated say nothing new. */
function namesOf(backup: Backup): (string | false | undefined)[] {
  if (isStored(backup)) return [!backup.safety && backup.files[0].manifest.label];
  const { onPlatform, safety } = backup;
  const isGenerated =
    safety || onPlatform.name === onPlatform.id || parseScheduledLabel(onPlatform);
  return [onPlatform.group, !isGenerated && onPlatform.name];
}
