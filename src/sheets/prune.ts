import { labelText } from '../core/backups/safetyName';
import { locationText } from '../core/copies/copyAddress';
import type { ExpiringCopies } from '../core/operations/copy/expiringCopies';
import type { PruneItem, PrunePlan, PruneResult } from '../core/operations/prune/prune';
import { applicableEntries, type Table } from '../core/model/sheet';
import { bytesText, counted } from '../text/figures';
import { keptByText } from './keepReasons';
import { FOREIGN_REASON } from '../core/retention/manualRule';
import { tableBodyLines } from './renderTable';

/** The terminal shows times in UTC, the editor in the local zone. */
type TimeFormatter = (iso: string) => string;

/** Returns the backups to delete, oldest first, which is the order of deletion. */
export function itemsToDelete({ items }: PrunePlan): PruneItem[] {
  return items.filter(({ keep }) => !keep).reverse();
}

/** Returns a plan that deletes only the chosen backups. */
export function narrowPrunePlan(plan: PrunePlan, chosen: ReadonlySet<string>): PrunePlan {
  const items = plan.items.map((item) =>
    item.keep || chosen.has(item.id) ? item : { ...item, keep: true, why: 'you chose to keep it' },
  );
  const frees = items.reduce((sum, { keep, bytes }) => sum + (keep ? 0 : bytes), 0);
  return { ...plan, items, frees };
}

/** Uses the names as labels, because backups on a platform are known by their names. */
export function withNamesAsLabels(plan: PrunePlan): PrunePlan {
  return { ...plan, items: plan.items.map((item) => ({ ...item, label: item.file })) };
}

/** Some platforms report no sizes. */
const withSize = (text: string, bytes: number) => (bytes ? `${text} (${bytesText(bytes)})` : text);

/** `2 of 14 backups (3 MB)`. */
export function pruneAmountText(plan: PrunePlan): string {
  return withSize(
    `${itemsToDelete(plan).length} of ${counted(plan.items.length, 'backup')}`,
    plan.frees,
  );
}

/** Describes what a prune would delete, or why it would delete nothing. */
export function pruneSummary(plan: PrunePlan, timeText: TimeFormatter): string {
  const { cluster, items, stopped, lastGood } = plan;
  if (stopped) {
    // A notification shows only the first sentence, and no row of the tree names this cause.
    const cause = stopped.code === 'clockJumped' ? ' until the time is confirmed' : '';
    return `Pruning of cluster "${cluster}" is paused${cause}. ${stopped.text} ${stopped.next}`;
  }
  if (items.length === 0) return `Cluster "${cluster}" has no backups to prune.`;
  const deleted = itemsToDelete(plan);
  const kept = counted(items.length - deleted.length, 'backup');
  if (deleted.length === 0) return `Nothing to prune: cluster "${cluster}" keeps its ${kept}.`;
  const firstAndLast = new Set(applicableEntries([deleted[0], deleted.at(-1)]));
  const span = [...firstAndLast].map(({ label, created }) =>
    applicableEntries([label && labelText(label), !!created && timeText(created)]).join(', '),
  );
  const lastGoodText = lastGood
    ? ` That includes the newest backup that can be restored, made ${timeText(lastGood)}.`
    : '';
  return `Pruning "${cluster}" deletes ${pruneAmountText(plan)}: ${span.join(' to ')}. It keeps ${kept}.${lastGoodText}`;
}

/** Builds a table of every backup of a cluster: whether it is kept, and why. */
export function pruneTable({ cluster, at, items }: PrunePlan, timeText: TimeFormatter) {
  return {
    id: 'prune',
    title: `Prune plan of cluster "${cluster}", made ${timeText(at)}`,
    noun: ['backup', 'backups'],
    columns: ['ID', 'Created', 'Size', 'Prune', 'Kept by', 'Why'].map((title) => ({ title })),
    rows: items.map(({ id, created, bytes, label, keep, holds, why }) => ({
      cells: [
        id,
        created ? timeText(created) : '-',
        bytes ? bytesText(bytes) : '-',
        keep ? 'keep' : 'DELETE',
        why === FOREIGN_REASON ? 'platform' : keptByText(holds) || '-',
        label === undefined ? why : `${why} (${labelText(label)})`,
      ],
    })),
  } satisfies Table;
}

/** `3 copies at /mnt/backups are deleted too`, for each location. */
export function expiringCopiesTexts(expiring: readonly ExpiringCopies[]): string[] {
  return expiring.map(({ to, ids: { length }, hasLock }) => {
    const verb = length === 1 ? 'is' : 'are';
    const lock = hasLock ? ', as soon as no lock prevents that' : '';
    return `${counted(length, 'copy', 'copies')} at ${locationText(to)} ${verb} deleted too${lock}`;
  });
}

/** `3 copies are deleted too.` A dialog has no room for the locations. */
export function expiringCopiesSummary(expiring: readonly ExpiringCopies[]): string | undefined {
  const { length } = expiring.flatMap(({ ids }) => ids);
  return length === 0 ? undefined : `${counted(length, 'copy is', 'copies are')} deleted too.`;
}

/** Describes what a prune has done. */
export function pruneResultText(cluster: string, { removed, frees, stopped }: PruneResult): string {
  const why = stopped === undefined ? '' : ` ${stopped.text} ${stopped.next}`;
  return removed.length === 0
    ? `No backups of cluster "${cluster}" were deleted: the policy now keeps all of them.${why}`
    : `${withSize(`Deleted ${counted(removed.length, 'backup')} of cluster "${cluster}"`, frees)}.`;
}

/** Formats the whole plan as a text document for the editor. */
export function pruneDocument(plan: PrunePlan, timeText: TimeFormatter): string {
  const table = pruneTable(plan, timeText);
  const lines = tableBodyLines(table, { width: Infinity });
  return [table.title, '', pruneSummary(plan, timeText), '', ...lines, ''].join('\n');
}
