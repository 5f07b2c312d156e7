import type { PlanLine } from '../../core/model/plan';
import { applicableEntries, noticeText } from '../../core/model/sheet';
import { planNotice, planNotices } from '../../sheets/planLines';
import { counted } from '../../text/figures';
import { type Decision, fitDialog } from '../ui/messages/dialog';
import { editorLine } from '../ui/messages/editorLine';
import { FIX_BUTTONS } from '../ui/messages/fixButtons';

/** The button that starts the backup without its companion. */
export const BACK_UP = 'Back Up';

/** Joins the blockers of a backup into one message. */
export function backupBlockedText(cluster: string, items: readonly PlanLine[]): string {
  const blockers = items.filter(({ severity }) => severity === 'blocker');
  return `Cluster "${cluster}" can't be backed up now: ${blockers.map(planLineText).join(' ')}`;
}

/**
 * Builds the dialog for a backup plan with warnings.
 *
 * @param companion the label of the button that also backs up the companion cluster
 * @param undecidedCode the code of the lines that each name an undecided folder
 */
export function backupWarningDialog(
  title: string,
  items: readonly PlanLine[],
  companion: string | undefined,
  undecidedCode?: string,
): Decision {
  const lines = items.filter(({ severity }) => severity !== 'blocker');
  const notices = planNotices(lines.map(editorLine));
  const undecided = items.filter(({ code }) => code === undecidedCode).length;
  const warnings = notices.filter(({ tone, code }) => tone === 'warning' && code !== undecidedCode);
  return {
    ...fitDialog(
      `${title}?`,
      [
        undecided > 0 &&
          `The backup will lack ${counted(undecided, 'folder')} that you have not decided on.`,
        ...warnings.map(({ tone, title }) => noticeText({ tone, title })),
      ],
      notices
        .filter((notice) => notice.text !== undefined || !warnings.includes(notice))
        .map((notice) => noticeText(notice)),
    ),
    buttons: applicableEntries([
      undecided > 0 && FIX_BUTTONS.chooseFolders.title,
      BACK_UP,
      companion,
    ]),
  };
}

/** Returns the progress text to show until the first data arrives. The log has the whole plan. */
export function initialProgressText(items: readonly PlanLine[]): string | undefined {
  return planNotices(items)[0]?.title;
}

/** Formats a plan line as sentences: its title and its detail. */
export function planLineText(line: PlanLine): string {
  return noticeText(planNotice(editorLine(line)));
}
