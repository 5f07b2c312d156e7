/* Turns the user's choices into loads, and what a server says about those into the changes and lines of a plan. */
import { TABLES_FORMAT } from '../../core/model/dumpId';
import type { ConflictPolicy, RestoreChoices } from '../../core/model/model';
import type { PlanLine, PlannedChange, RowChanges } from '../../core/model/plan';
import { blocker, warning } from '../../core/model/planLines';
import { conflictPolicyOf } from '../../core/model/restoreChoices';
import { hasSchemas } from '../../core/model/tablePaths';
import { rowNounOf } from '../../core/model/tableNouns';
import { defined } from '../../core/util/defined';
import { counted } from '../../text/figures';
import type { Finding, Load } from '../liveEngine';
import type { SelectedPart } from './selection';

const TABLE_POLICIES: ConflictPolicy[] = ['skip', 'replace', 'add', 'rename'];
const DATABASE_POLICIES: ConflictPolicy[] = ['replace', 'skip', 'rename'];
const INSTEAD_OF_ADDING =
  'Replace it, or make a copy and take what you need from that with your own query.';
const HELD_WRITES = 'Writes to it wait or fail while it is saved and replaced.';

const DATABASE_QUESTION = {
  answer: 'intoDatabase',
  title: 'Database',
  action: 'Use This Database',
} as const;

export const lacksDatabase = ({ obstacles }: Finding): boolean =>
  obstacles.some(({ code }) => code === 'noDatabase');

export interface Wish extends SelectedPart {
  policy: ConflictPolicy;
  newName: string | undefined;
  canCopyDatabase: boolean;
  /** As in `Load`. */
  isRelated?: boolean;
}

export interface Decided {
  wish: Wish;
  finding: Finding;
  change: PlannedChange;
  /** The name that is offered for a copy, if the server was asked for an unused one. */
  unusedName?: string | undefined;
}

export function policiesOf(parts: readonly SelectedPart[]): ConflictPolicy[] {
  return parts.some(({ table }) => table !== undefined) ? TABLE_POLICIES : DATABASE_POLICIES;
}

export function wishesOf(
  parts: readonly SelectedPart[],
  choices: RestoreChoices,
  format?: string,
): Wish[] {
  return parts.map((part) => {
    const policy = conflictPolicyOf(choices, part.change.id, policiesOf(parts));
    const usual = policy === 'rename' ? copyNameOf(part) : undefined;
    const canCopyDatabase = !part.single && format !== TABLES_FORMAT;
    return { ...part, policy, canCopyDatabase, newName: choices.rename?.[part.change.id] ?? usual };
  });
}

export function copyNameOf({ dump, database, table, single }: SelectedPart): string {
  const name = hasSchemas(dump, { single }) ? table?.slice(table.indexOf('.') + 1) : table;
  return `${name ?? database}_restored`;
}

/** A conflict is examined like a replacement, so that the plan can say what that would do. */
export function loadOf({ table, policy, newName, isRelated }: Wish): Load {
  if (table === undefined) return { mode: 'replace' };
  if (isRelated) return { table, mode: 'add', isRelated };
  if (newName !== undefined) return { table, mode: 'create', copyAs: newName };
  return { table, mode: policy === 'add' ? 'add' : 'replace' };
}

export function rowsText(
  part: Pick<SelectedPart, 'dump' | 'single'>,
  rows: number,
  kind = '',
): string {
  return counted(rows, `${kind} ${rowNounOf(part.dump, part)}`.trim());
}

export function changeOf(wish: Wish, finding: Finding): PlannedChange {
  return {
    ...wish.change,
    ...defined({ target: wish.newName }),
    shortName: shortName(wish.table ?? wish.database),
    renamable: !wish.isRelated,
    rows: finding.rows,
    ...decide(wish, finding),
  };
}

type Decision = Pick<PlannedChange, 'action' | 'reason' | 'code' | 'destructive'>;

function decide(
  wish: Wish,
  { exists, rows, obstacles: [obstacle], promises = [], isUnfinished }: Finding,
): Decision {
  const { table, policy, newName } = wish;
  if (exists && newName !== undefined && (table !== undefined || policy === 'rename')) {
    const reason = `${newName} exists. Choose another name for the copy.`;
    return { action: 'cannot', code: 'nameTaken', reason };
  }
  if (exists && policy === 'add' && table === undefined) {
    const reason = 'Missing rows can only be added to tables. Select those.';
    return { action: 'cannot', code: 'noKey', reason };
  }
  if (wish.isRelated) return { action: 'update', reason: relatedText(wish, rows) };
  if (!exists) {
    const subject =
      newName === undefined ? 'It is missing now, and gets' : `Its copy ${newName} gets`;
    return {
      action: 'create',
      reason: [`${subject} ${rowsText(wish, rows.saved)}.`, ...promises].join(' '),
    };
  }
  const { missing, changed, newer } = rows;
  const canLeave = !obstacle && !isUnfinished;
  if (canLeave && table !== undefined && missing === 0 && changed === 0 && newer === 0)
    return { action: 'leave', reason: 'It has the same values as in the backup.' };
  if (policy === 'add') {
    if (canLeave && missing === 0)
      return { action: 'leave', reason: changed ? 'No key is missing.' : 'Nothing is missing.' };
    const added = missing === undefined ? 'what is missing' : rowsText(wish, missing, 'missing');
    return {
      action: 'update',
      reason: [
        `It gets ${added}, and keeps its ${rowsText(wish, rows.now)}.`,
        ...(isUnfinished ? promises : []),
      ].join(' '),
    };
  }
  const reason = [`Replacing it ${replacementText(wish, rows)}.`, ...promises].join(' ');
  return policy === 'skip'
    ? { action: 'conflict', reason: `It exists, with ${rowsText(wish, rows.now)}. ${reason}` }
    : { action: 'update', destructive: true, reason: `${reason} ${HELD_WRITES}` };
}

function relatedText(wish: Wish, { saved, missing = saved, changed }: RowChanges): string {
  const effects = [
    missing && `${rowsText(wish, missing)} that went with the deleted rows`,
    changed && `${counted(changed, 'reference')} to the deleted rows`,
  ];
  return `It gets back ${effects.filter(Boolean).join(', and ')}. Nothing else in it changes.`;
}

/** After a TRUNCATE, new rows get the keys of the saved ones. */
function takenKeyLines({ wish, finding }: Decided, name: string): PlanLine[] {
  const { changed } = finding.rows;
  if (wish.policy !== 'add' || wish.isRelated || wish.newName !== undefined || !changed) return [];
  const title = `${name}: ${rowsText(wish, changed, 'saved')} ${changed === 1 ? 'does' : 'do'} not come back`;
  const detail = `The same keys are in use with other values now. ${INSTEAD_OF_ADDING}`;
  return [warning('database.afterRestore', title, detail)];
}

function replacementText(wish: Wish, { saved, now, missing, changed, newer }: RowChanges): string {
  const effects = [
    missing && `brings back ${rowsText(wish, missing)}`,
    changed && `resets ${rowsText(wish, changed, 'changed')}`,
    newer && `deletes ${rowsText(wish, newer, 'newer')}`,
  ].filter((effect) => typeof effect === 'string');
  if (effects.length > 0) return new Intl.ListFormat('en').format(effects);
  if (now === 0) return `loads ${rowsText(wish, saved)}`;
  return `deletes its ${rowsText(wish, now)}, and loads ${rowsText(wish, saved)}`;
}

export const shortName = (table: string) => table.replace(/^public\./, '');

/** An obstacle is a line, so that the user can still choose another way for the change itself. */
export function linesOf(decided: Decided, instead: NonNullable<PlanLine['instead']>): PlanLine[] {
  const { wish, change, finding } = decided;
  const { database, table, policy } = wish;
  const { exists, obstacles, notes } = finding;
  const name = shortName(table ?? database);
  if (change.action === 'leave') return takenKeyLines(decided, name);
  if (change.action === 'cannot') {
    const title = `${name} can't be restored in this way`;
    const more = change.code === 'nameTaken' ? { instead } : {};
    return [blocker('database.obstacle', title, change.reason, more)];
  }
  const lines = notes.map((note) =>
    warning('database.afterRestore', `${name}: ${note.replace(/\.$/, '')}`),
  );
  if (obstacles.length === 0) return [...takenKeyLines(decided, name), ...lines];
  if (lacksDatabase(finding)) {
    const next = `${obstacles[0]?.text ?? ''} Name another database, or restore the whole database.`;
    const more = { instead, questions: [DATABASE_QUESTION] };
    return [blocker('database.obstacle', `${name} needs a database`, next, more)];
  }
  const cannotAdd =
    policy === 'add' &&
    exists &&
    obstacles.some(({ code }) => code === 'noKey' || code === 'duplicates');
  const detail = [
    ...obstacles.map(({ text }) => text),
    ...(cannotAdd ? [INSTEAD_OF_ADDING] : []),
  ].join(' ');
  const needsStop = obstacles.every((obstacle) => obstacle.code === 'needsStop');
  const code = needsStop ? 'database.needsStop' : 'database.obstacle';
  const line =
    change.action === 'conflict'
      ? warning(code, `${name} can't be replaced as it is now`, detail, { instead })
      : blocker(code, `${name} can't be restored in this way`, detail, { instead });
  // The notes describe a load that does not happen.
  return change.action === 'conflict' ? [line, ...lines] : [line];
}
