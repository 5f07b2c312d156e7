import type { PlanLine } from '../../../core/model/plan';
import { applicableLines, blocker, unlessAccepted, warning } from '../../../core/model/planLines';
import type { RunContext } from '../../../core/ports';
import { markedPlaces } from '../../../core/model/restoreRecord';
import { truncatedListText } from '../../../text/figures';
import type { Content } from '../archive/layout';
import { gapsText, inspectDatabase, skippedTables, type Inspection } from '../export/inspection';
import type { Database } from '../export/places';
import { listRecords, markId } from '../export/records';
import { fitsOneTransaction } from './loadContent';
import type { Planning } from './planning';
import { PLATFORM_BACKUP, planPlatformBackup } from './platformBackup';

export interface TargetPlan {
  items: PlanLine[];
  isEmpty: boolean;
  /** One of `PLATFORM_BACKUP`. */
  code?: string;
}

/** Plans whether a dump can be loaded, and how the present data comes back if that fails. */
export async function planDatabase(
  content: Content,
  target: Database,
  { survey, choices, safetyBackup, content: report }: Planning,
  { signal }: RunContext,
): Promise<TargetPlan> {
  const now = await inspectDatabase(survey, target, signal);
  const plan = { items: dumpLines(content, target, now, choices.accept), isEmpty: now.isEmpty };
  const skipped = skippedTables(now, report.tables?.[content.id]?.tables);
  if (skipped.length > 0)
    plan.items.push(
      unlessAccepted(
        blocker(
          'upsun.extensionRows',
          `The rows of ${truncatedListText(skipped)} in ${target.id} are not restored`,
          "The app may not write these tables of an extension. If rows are missing, ask the vendor's support to add them from the dump.",
          { acceptable: true },
        ),
        choices.accept,
      ),
    );
  const { gaps } = now.facts;
  if (now.isEmpty || (gaps.length === 0 && fitsOneTransaction(content, now))) return plan;
  // A backup of half-restored data could push out the one from before.
  const marked = markedPlaces(await listRecords(survey.api, signal));
  if (marked.has(markId(target.id, survey.environment))) return plan;

  const risk =
    gaps.length > 0
      ? `A safety backup lacks ${gapsText(gaps)}.`
      : 'The database is emptied before the load, and a dump can fail to load, also that of a safety backup.';
  const { isMade, blockers = [] } = safetyBackup
    ? await planPlatformBackup(survey, choices, signal)
    : {};
  if (!isMade) {
    const line = warning(
      'upsun.noWayBack',
      `You may not get ${target.id} back exactly as it is now`,
      risk,
      { destructive: true, prominent: true },
    );
    return { ...plan, items: [line, ...plan.items] };
  }
  const line = warning(
    'upsun.platformBackup',
    `A backup on the platform is made first, to keep ${target.id} exactly as it is now`,
    `${risk} The backup pauses the site for 15 to 30 seconds. It is ${gaps.length > 0 ? 'kept' : 'deleted'} after a successful restore.`,
  );
  const code = gaps.length > 0 ? PLATFORM_BACKUP.kept : PLATFORM_BACKUP.temporary;
  return { ...plan, items: [line, ...blockers, ...plan.items], code };
}

function dumpLines(
  content: Content,
  target: Database,
  { offers, isEmpty }: Inspection,
  accepted: readonly string[] = [],
): PlanLine[] {
  const { id, type, facts } = content;
  const { needs = [], grantees = [] } = facts ?? {};
  const unmet = needs.filter((need) => !offers.includes(need));
  const strangers = grantees.filter((role) => !offers.includes(`the role ${role}`));
  return applicableLines(
    type === 'mongodb' &&
      warning(
        'upsun.notOneMoment',
        `The collections of ${id} were read one after the other`,
        'What was written during the export may be in some of them, and not in others.',
      ),
    unmet.length > 0 &&
      blocker(
        'upsun.databaseLacks',
        `${target.id} lacks ${truncatedListText(unmet)}`,
        'Give the service the version, extensions and endpoints that it had, and push that. Or leave the database out.',
      ),
    strangers.length > 0 &&
      warning(
        'upsun.unknownRoles',
        `The privileges of ${truncatedListText(strangers)} are not restored, because ${target.id} has no such role`,
        'To keep them, first add the endpoints to the service.',
      ),
    inexactLine(content, !isEmpty, accepted),
  );
}

/** Says what a dump lacks. Rows that it lacks are deleted only with consent. */
export function inexactLine(
  { id, facts }: Content,
  replacesRows: boolean,
  accepted: readonly string[] = [],
): PlanLine | undefined {
  const gaps = facts?.gaps ?? [];
  if (gaps.length === 0) return undefined;
  const losesRows = replacesRows && gaps.some(({ kind }) => kind === 'hiddenRows');
  return (losesRows && !accepted.includes('upsun.inexact') ? blocker : warning)(
    'upsun.inexact',
    `${id} does not come back exactly`,
    `The export lacks ${gapsText(gaps)}. A backup on the platform has all of it.`,
    losesRows ? { acceptable: true, destructive: true } : {},
  );
}
