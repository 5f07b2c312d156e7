import type { PlanLine } from '../core/plan';
import type { Decision } from './ui';
import { noticeText } from '../core/sheet';
import { planNotice, planNotices } from '../sheets/planLines';

/** The button that goes on with the backup alone. */
export const BACK_UP = 'Back Up';

/** Lines that stop a backup, as one message; undefined where none does. */
export function blockedText(cluster: string, items: readonly PlanLine[]): string | undefined {
  const blockers = items.filter(({ severity }) => severity === 'blocker');
  if (blockers.length === 0) return undefined;
  return `Cluster "${cluster}" can't be backed up now: ${blockers.map(lineText).join(' ')}`;
}

/**
 * The question before a backup that warns of something.
 *
 * @param companion the button that backs up another system beside it
 */
export function backupDecision(
  title: string,
  items: readonly PlanLine[],
  companion: string | undefined,
): Decision {
  const notices = planNotices(items.filter(({ severity }) => severity !== 'blocker'));
  return {
    message: `${title}?`,
    detail: notices
      .map((one) => (one.tone === 'warning' ? 'Warning: ' : '') + noticeText(one))
      .join('\n\n'),
    buttons: companion === undefined ? [BACK_UP] : [BACK_UP, companion],
  };
}

export function warns(items: readonly PlanLine[]): boolean {
  return items.some(({ severity }) => severity === 'warning');
}

/** What is said while nothing has come yet. */
export function openingText(items: readonly PlanLine[]): string | undefined {
  const titles = items.map(({ title }) => noticeText({ tone: 'info', title }));
  return titles.length === 0 ? undefined : titles.join(' ');
}

/** A line as sentences: its title, and why or what then. */
export function lineText(line: PlanLine): string {
  return noticeText(planNotice(line));
}
