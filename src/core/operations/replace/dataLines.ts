import { advise } from '../../advice';
import { bytesText, counted, truncatedListText } from '../../../text/figures';
import type { RestoreChoices } from '../../model/model';
import type { PlanLine, PlannedChange } from '../../model/plan';
import { applicableLines, blocker, info, warning, unlessAccepted } from '../../model/planLines';
import type { ItemisedPlan, Place, SnapshotReport, ClusterDependencies } from '../../ports';
import { isActiveChange } from '../../model/restoreChoices';
import { concerns, endsMark } from './marks';
import { withEndedRuns } from './records';
import { shortagesOf } from './shortages';
import { unfinishedText } from './unfinishedText';
import { UNFINISHED_RESTORE_CODE, unfinishedOf, waysOutAdvice } from './waysOut';

type Content = Pick<SnapshotReport, 'leftOut'>;

/** The checks before any data is replaced, as lines of the plan. */
export async function dataLines(
  { name, adapter: { site } }: Pick<ClusterDependencies, 'name' | 'adapter'>,
  { data, changes }: ItemisedPlan,
  { choices, content }: { choices: RestoreChoices; content: Content },
): Promise<PlanLine[]> {
  if (site === undefined || data === undefined) return [];
  const records = await withEndedRuns(site, data.records);
  const running = records.find((one) => !one.hasEnded && concerns(data, one));
  const staying = records
    .filter(({ marks }) => marks.some((mark) => !endsMark(data.places, mark)))
    .map(unfinishedOf);
  const lines = applicableLines(
    ...spaceLines(data.places),
    halfRestoredBackupLine(content, changes),
    running &&
      blocker(
        'core.otherRestore',
        'Another restore of this data may still be running',
        `It began at ${running.since}, in another process or on another machine. Wait for it, or accept this if it has ended.`,
        { acceptable: true },
      ),
    staying.length > 0 &&
      warning(
        UNFINISHED_RESTORE_CODE,
        'An earlier restore did not finish, and this one does not complete it',
        advise`${unfinishedText(staying)} ${waysOutAdvice(name, staying)}`,
      ),
  );
  return lines.map((line) => unlessAccepted(line, choices.accept));
}

function spaceLines(places: readonly Place[]): PlanLine[] {
  const unknown = new Map<string, string[]>();
  for (const { id, space } of places) {
    if (space && 'because' in space)
      unknown.set(space.because, [...(unknown.get(space.because) ?? []), id]);
  }
  return [
    ...shortagesOf(places).map(({ ids, unit, free, growth }) =>
      blocker(
        'core.noSpace',
        `There is not enough space for ${truncatedListText(ids)}`,
        unit === 'inodes'
          ? `The restore adds ${counted(growth, 'file')}, and the disk has ${counted(free, 'free inode')}. Delete other files or enlarge the disk. Accept this only if the disk grows.`
          : `The restore needs ${bytesText(growth)} more, and ${bytesText(free)} is free. Free up space or enlarge the disk. Accept this only if the disk compresses files or grows.`,
        { acceptable: true },
      ),
    ),
    ...[...unknown].map(([because, ids]) =>
      info(
        'core.spaceUnknown',
        `The free space for ${truncatedListText(ids)} was not checked`,
        `It is not known, because ${because}.`,
      ),
    ),
  ];
}

function halfRestoredBackupLine({ leftOut }: Content, changes: readonly PlannedChange[]) {
  const active = changes.filter(isActiveChange);
  const mixed = (leftOut?.halfRestored ?? []).filter((place) =>
    active.some(({ id, cloneOf }) => `${cloneOf?.id ?? id}/`.startsWith(`${place}/`)),
  );
  return mixed.length > 0 && halfRestoredBlocker(mixed);
}

export function halfRestoredBlocker(mixed: readonly string[]): PlanLine {
  return blocker(
    'core.halfRestoredBackup',
    `This backup was made during an unfinished restore of ${truncatedListText(mixed)}`,
    'Its data may be a mix of two states. Select another backup, or accept this to get exactly that data.',
    { acceptable: true },
  );
}
