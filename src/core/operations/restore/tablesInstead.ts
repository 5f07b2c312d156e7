/* What the plan of a whole volume or dump adds about the rows that were written since the backup. */
import { capitalised, truncatedListText } from '../../../text/figures';
import type { Manifest } from '../../model/model';
import type { PlanLine, RestorePlan } from '../../model/plan';
import { info } from '../../model/planLines';
import { destructiveChanges, selectorOfId } from '../../model/restoreChoices';
import { rowNounOf, tableNounOf } from '../../model/tableNouns';
import { databasePath, findPart, tablePath } from '../../model/tablePaths';
import type { DatabaseChange, TableChange } from '../../ports';

/** Nobody checks a longer command. */
const MAX_OFFERED_PATHS = 20;

type Compared = Pick<RestorePlan, 'content' | 'changes' | 'databases' | 'countedRows'>;

export function newerRowLines(plan: Compared, restored: Manifest | undefined): PlanLine[] {
  // A safety backup may have only the counts of its tables, and no backup has a clone's under their paths.
  const hasTables =
    restored?.origin.kind !== 'safety' && !plan.changes?.some(({ cloneOf }) => cloneOf);
  // Tables alone would not bring back another release.
  const replacesPrograms = destructiveChanges(plan.changes ?? []).some(
    ({ kind }) => kind === 'service' || kind === 'container',
  );
  return (plan.databases ?? []).flatMap((server) => [
    ...uncountedLines(plan, server),
    ...(hasTables && !replacesPrograms ? offerLines(plan, server) : []),
  ]);
}

/** Estimates hide an hour's rows, so a plan without a listed loss would look harmless. */
function uncountedLines({ changes = [], countedRows }: Compared, { id, place }: DatabaseChange) {
  const { tables = [], digest } = countedRows?.tables[id] ?? {};
  const isEstimated = digest === undefined && tables.some(({ isEstimate }) => isEstimate);
  const replaced = destructiveChanges(changes).find((change) => [id, place].includes(change.id));
  if (!isEstimated || replaced === undefined) return [];
  const title = `All newer ${rowNounOf(id)}s in ${replaced.id} are lost, and their exact number is not known`;
  const detail = 'The server has only given estimates.';
  return [info('database.uncounted', title, detail, { destructive: true })];
}

/** A table that has only grown is what the user wants to keep. */
function hasLostValues({ before, after, hasOtherValues }: TableChange): boolean {
  if (before === undefined || after === undefined) return false;
  return hasOtherValues === true || before.rows < after.rows;
}

function offerLines({ content, countedRows }: Compared, { id, state, tables }: DatabaseChange) {
  const saved = content.tables?.[id];
  const now = countedRows?.tables[id];
  if (state !== 'changed' || now === undefined || findPart(content, id) === undefined) return [];
  const present = new Set([
    ...(now.takenNames ?? []),
    ...now.tables.map(({ database }) => database),
  ]);
  const missing = tables.filter(({ before }) => before === undefined);
  const noun = tableNounOf(id, saved);
  const pathOf = (table: TableChange) => tablePath(id, table, saved);
  const gone = new Set(missing.flatMap(({ database }) => (present.has(database) ? [] : database)));
  const offers = [
    { kind: 'Missing Database', paths: [...gone].map((name) => databasePath(id, name, saved)) },
    {
      kind: `Missing ${capitalised(noun)}`,
      paths: missing.filter(({ database }) => !gone.has(database)).map(pathOf),
    },
    { kind: `Changed ${capitalised(noun)}`, paths: tables.filter(hasLostValues).map(pathOf) },
  ].filter(
    ({ paths }) => paths.length > 0 && paths.length <= MAX_OFFERED_PATHS && !paths.includes(id),
  );
  if (offers.length === 0) return [];
  const instead: PlanLine['instead'] = offers.map(({ kind, paths }) => ({
    action: `Restore Only the ${kind}${paths.length > 1 ? 's' : ''}`,
    choices: {
      only: paths.map(selectorOfId),
      except: [],
      conflict: 'skip',
      conflicts: {},
      rename: {},
    },
  }));
  const names = offers.flatMap(({ paths }) => paths).map((path) => path.replace(/.*\//, ''));
  const title = `You can restore only ${truncatedListText(names)} instead`;
  const detail = `Then nothing stops, and the other ${noun}s keep their newer ${rowNounOf(id, saved)}s.`;
  return [info('database.tablesInstead', title, detail, { instead })];
}
