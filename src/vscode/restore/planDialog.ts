// The last question before a restore or an undo. The details are on the plan's page.
import type { ItemSelector } from '../../core/model/model';
import { isLiveLoad } from '../../core/model/changeGuards';
import {
  type AnyPlan,
  isHostedPlan,
  isUndoPlan,
  type PlanLine,
  type PlannedChange,
} from '../../core/model/plan';
import {
  chosenWith,
  countActions,
  destructiveChanges,
  destructiveLines,
  isActiveChange,
} from '../../core/model/restoreChoices';
import { applicableEntries, factsWithValues } from '../../core/model/sheet';
import { THIS_MACHINE, withServer } from '../../runtime/cluster/clusterEntry';
import { databasesOf, tableFacts, tableLoadTexts } from '../../sheets/databaseChanges';
import { serverNameOf } from '../../sheets/databases';
import { isPlacementOnly, shareName } from '../../sheets/planAnswer';
import { bringBackText, planActionTitle, wordsOf } from '../../sheets/planWords';
import {
  restoreEffectParts,
  restoreEffectText,
  restoreQuestion,
  safetyBackupText,
  dangersOf,
} from '../../sheets/restore';
import { loadedPart } from '../../sheets/tableActions';
import { counted, countText, truncatedListText } from '../../text/figures';
import { withLocalTimes } from '../../text/localTime';
import type { DialogText } from '../ui/messages/dialog';

const MAX_NAMES = 2;
const MAX_LOADS = 3;

/** @param only what the user has selected, if that is not the whole backup */
export function restoreDialog(
  plan: AnyPlan,
  backup: string,
  only: readonly ItemSelector[] = [],
  on = THIS_MACHINE,
) {
  const databases = 'databases' in plan ? plan.databases : [];
  const destructive = destructiveChanges(plan.changes ?? []);
  const replaced = destructive.filter(
    (change) => !isLiveLoad(change) && (isUndoPlan(plan) || isReplaced(change)),
  );
  const losesSettings = ({ kind }: PlannedChange) => kind === 'service' && !isUndoPlan(plan);
  const services = replaced.filter(losesSettings).map(({ id }) => id);
  const overwritten = replaced
    .filter((change) => !losesSettings(change))
    .map((change) => {
      const name = shareName(change) ?? change.id;
      const database = databases.find(({ place }) => place === change.id);
      return database ? `${name} with the database ${serverNameOf(database.id)}` : name;
    });
  const message = isHostedPlan(plan)
    ? `Restore ${withServer(`"${plan.cluster}"`, on)} from ${backup}?`
    : restoreQuestion(plan, on);
  const counts = restoreEffectParts(plan).join(', ');
  const effect = isHostedPlan(plan) ? '' : `From ${backup}${counts && `: ${counts}`}.`;
  const losses = lossLines(plan.items, overwritten, wordsOf(plan).overwritten);
  if (services.length > 0)
    losses.push(`The present settings of ${truncatedListText(services, MAX_NAMES)} are lost.`);
  if (isUndoPlan(plan))
    return {
      ...dialog(message, [restoreEffectText(plan)], losses, plan),
      accept: withServer(`Undo in ${plan.cluster}`, on),
    };
  const deleted = chosenWith(plan, 'delete').map(({ id }) => id);
  if (deleted.length > 0) {
    const names = truncatedListText(deleted, MAX_NAMES);
    losses.push(
      `Deletes ${names}, which ${deleted.length === 1 ? 'is' : 'are'} not in the backup.`,
    );
  }
  const tables = tableFacts(databasesOf(plan, destructive)).losses;
  for (const [name, value] of factsWithValues(tables)) losses.push(`${name}: ${value}.`);
  const loads = tableLoadTexts(
    isHostedPlan(plan) || destructive.length === 0 ? plan : { ...plan, changes: destructive },
  );
  const moreLoads = loads.splice(MAX_LOADS).length;
  losses.push(...loads);
  if (moreLoads > 0) losses.push(`The plan lists ${countText(moreLoads)} more.`);
  const { conflict, cannot } = countActions(plan.changes ?? []);
  if (conflict + cannot > 0)
    losses.push(`${counted(conflict + cannot, 'object is', 'objects are')} not restored.`);
  const paths = only.map(({ kind, name }) => `${kind}/${name}`);
  const selected = paths.length > 0 && `Selected: ${truncatedListText(paths, MAX_NAMES)}.`;
  const [written, ...further] = plan.changes?.filter(isActiveChange) ?? [];
  const part = written && further.length === 0 ? loadedPart(plan, written.id) : undefined;
  const summary = part
    ? [`From ${backup}.`]
    : applicableEntries([selected, effect !== '' && effect]);
  return {
    ...dialog(message, summary, losses, plan),
    accept: withServer(`${planActionTitle(plan)} ${part?.name ?? plan.cluster}`, on),
  };
}

function isReplaced(change: PlannedChange): boolean {
  return change.action !== 'delete' && !isPlacementOnly(change);
}

function lossLines(items: readonly PlanLine[], paths: string[], subject: string): string[] {
  return applicableEntries([
    ...destructiveLines(items).map(({ title }) => `${withLocalTimes(title)}.`),
    paths.length > 0 && `${subject} is lost from ${truncatedListText(paths, MAX_NAMES)}.`,
  ]);
}

/** A restore is confirmed once, so only its further warnings are left to the details. */
function dialog(message: string, summary: string[], losses: string[], plan: AnyPlan): DialogText {
  const prominent = plan.items.flatMap((line) => (line.prominent ? `${line.title}.` : []));
  const [first, ...further] = dangersOf(plan.items)
    .map((title) => `${withLocalTimes(title)}.`)
    .filter((line) => ![...prominent, ...losses].includes(line));
  const shown = applicableEntries([
    ...prominent,
    ...summary,
    ...new Set(losses),
    first,
    applicableEntries([safetyBackupText(plan), bringBackText(plan)]).join(' '),
  ]);
  return { message, detail: shown.join('\n'), more: further.join('\n\n') || undefined };
}
