import { missingObjectsOf } from '../../backups/halfRestored';
import { missingObjectsText, type Manifest } from '../../model/model';
import type { PlanLine, RestorePlan } from '../../model/plan';
import { warning } from '../../model/planLines';
import { inventoryReasons } from '../../protection/protection';
import { UNDUMPED } from '../../protection/reasons';

/** The causes that have lines of their own, or that do not mean that data is missing. */
const OTHER_CAUSES = new Set([
  ...UNDUMPED,
  'helperFails',
  'imageGone',
  'imageNotSaved',
  'noFiles',
  'noSecretValue',
  'notFound',
  'unusedExclusion',
  'stopped',
  'uncheckedPipe',
]);

/** With these causes, the backup has the data, but it may be damaged. The databases are asked after the restore. */
const DOUBTS = new Set<string>([
  'changedWhileRead',
  'databaseCrashed',
  'dumpInexact',
  'dumpOnly',
  'liveDatabase',
  'rewritten',
]);

/** Names what a backup is known to lack of the selected data, unless the plan says so already. */
export function lackLines(
  backup: Pick<Manifest, 'incomplete' | 'halfRestored' | 'gaps' | 'inventory'>,
  {
    cluster,
    items,
    changes = [],
    choices,
  }: Pick<RestorePlan, 'cluster' | 'items' | 'changes' | 'choices'>,
): PlanLine[] {
  const isAll = choices?.only === undefined && !changes.some(({ cloneOf }) => cloneOf);
  const isSelected = (id: string) =>
    choices?.except?.includes(id) !== true &&
    !items.some(({ keeps }) => keeps?.includes(id)) &&
    (isAll ||
      changes.some(
        (change) => change.chosen && `${id}/`.startsWith(`${(change.cloneOf ?? change).id}/`),
      ));
  const missing = (missingObjectsOf(backup) ?? []).filter(isSelected);
  const gaps = (backup.gaps ?? [])
    .filter(({ cause, ids }) => !OTHER_CAUSES.has(cause) && (ids?.some(isSelected) ?? isAll))
    .filter(
      ({ cause, text }) =>
        !items.some(({ code, detail }) => code === cause || detail?.includes(text)),
    );
  const lacking = (backup.inventory?.lacking ?? []).filter(
    ({ id, cause }) => !OTHER_CAUSES.has(cause) && isSelected(id),
  );
  const inventory = backup.inventory && { ...backup.inventory, lacking, lost: [] };
  const reasons = inventoryReasons({ inventory }, cluster);
  const texts = [...gaps, ...reasons].map(({ text }) => text);
  const causes = [...gaps.map(({ cause }) => cause), ...reasons.map(({ code }) => code)];
  const isLack = missing.length > 0 || causes.some((cause) => !DOUBTS.has(cause));
  if (missing.length > 0) texts.unshift(missingObjectsText(missing));
  if (texts.length === 0) return [];
  const title = 'This backup may not bring all data back';
  return [warning('core.lacking', title, texts.join(' '), isLack ? { isLack } : {})];
}
