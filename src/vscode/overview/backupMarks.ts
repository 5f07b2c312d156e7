import type { Mark, MarkStyle } from '../../runtime/messages/timelineMark';
import { type Backup, isStored } from '../../core/backups/backup';
import { hasIntactFile, isProtection, lacksParts } from '../../core/backups/restorable';
import type { JudgedCluster } from '../../core/verdict/verdict';
import type { Differences } from '../../core/model/model';
import { parseScheduledLabel } from '../../core/backups/hostedPolicy';
import { applicableEntries } from '../../core/model/sheet';
import { changesText } from '../../sheets/backup';
import { hostedVerdict } from '../../sheets/hosted';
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
        pinned && 'pinned, so it is kept',
        copyOnly && 'only its copy is left',
      ]).join(' · ');
      const amountText = changes && `Since the previous backup: ${changesText(changes, 'object')}`;
      const size = (manifest && incrementalSizeText(manifest)) ?? (bytes > 0 && bytesText(bytes));
      const sizeText = size ? `Size: ${size}` : undefined;
      const amount = changes && changes.added + changes.removed + changes.changed;
      // The size of a part would look like a loss of data.
      const isWhole = isProtection(backup) && !lacksParts(backup, requirement);
      return {
        id,
        time,
        style,
        text,
        amount,
        amountText,
        size: isWhole ? bytes : undefined,
        sizeText,
      };
    });
  return marks.reverse();
}

/** Only a backup that the cluster could be restored from is green. A problem has the colour of the backup's row. */
function stateOf(backup: Backup, requirement: Requirement): [MarkStyle, string] {
  const { missing, check, copyOnly, hosted } = backup;
  if (!isStored(backup)) {
    const { tone, title } = hostedVerdict(backup.onPlatform);
    if (tone === 'bad' || tone === 'warning') return [tone, title.toLowerCase()];
    if (backup.onPlatform.state === 'deleting') return ['minor', title.toLowerCase()];
  }
  if (missing || check === 'damaged') {
    const loss = missing ? 'file missing' : 'damaged';
    return ['bad', hasIntactFile(backup) ? `${loss}, but its copy is intact` : loss];
  }
  if (backup.safety) return ['minor', 'safety backup, made automatically for a restore'];
  if (backup.isExport) return ['minor', 'export'];
  if (backup.isOtherFile) return ['minor', 'not a backup'];
  if (!isProtection(backup) || lacksParts(backup, requirement))
    return ['minor', 'backup of only a part of the cluster'];
  const [flaw] = flawsOf(backup, requirement.selection);
  if (flaw !== undefined) return ['warning', flaw.label];
  if (!hasIntactFile(backup))
    return ['open', hosted ? 'backup not finished' : 'backup not verified yet'];
  return [copyOnly === undefined ? 'good' : 'info', 'restorable backup'];
}

/** Returns the label, and the environment on a platform. Names that were generated say nothing new. */
function namesOf(backup: Backup): (string | false | undefined)[] {
  if (isStored(backup)) return [!backup.safety && backup.files[0].manifest.label];
  const { onPlatform, safety } = backup;
  const isGenerated =
    safety || onPlatform.name === onPlatform.id || parseScheduledLabel(onPlatform);
  return [onPlatform.group, !isGenerated && onPlatform.name];
}
