/* Turns the user's choices into loads, and what a server says about those into the changes and lines of a plan. */
import type { LiveLoadChange, RowChanges } from '../../core/model/changeTypes';
import { TABLES_FORMAT } from '../../core/model/dumpId';
import type { ConflictPolicy, RestoreChoices } from '../../core/model/model';
import type { PlanLine } from '../../core/model/plan';
import { blocker, unlessAccepted, warning } from '../../core/model/planLines';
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

export interface RequestedPart extends SelectedPart {
  policy: ConflictPolicy;
  newName: string | undefined;
  canCopyDatabase: boolean;
  /** As in `Load`. */
  isRelated?: boolean;
}

export interface Decided {
  requested: RequestedPart;
  finding: Finding;
  change: LiveLoadChange;
  /** The name that is offered for a copy, if the server was asked for an unused one. */
  unusedName?: string | undefined;
}

export function policiesOf(parts: readonly SelectedPart[]): ConflictPolicy[] {
  return parts.some(({ table }) => table !== undefined) ? TABLE_POLICIES : DATABASE_POLICIES;
}

export function listRequestedParts(
  parts: readonly SelectedPart[],
  choices: RestoreChoices,
  format?: string,
): RequestedPart[] {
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
export function loadOf({ table, policy, newName, isRelated }: RequestedPart): Load {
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

export function changeOf(requested: RequestedPart, finding: Finding): LiveLoadChange {
  return {
    ...requested.change,
    ...defined({ target: requested.newName }),
    shortName: shortName(requested.table ?? requested.database),
    renamable: !requested.isRelated,
    rows: finding.rows,
    ...decide(requested, finding),
  };
}

type Decision = Pick<LiveLoadChange, 'action' | 'reason' | 'code' | 'destructive'>;

function decide(
  requested: RequestedPart,
  { exists, rows, obstacles: [obstacle], promises = [], isUnfinished }: Finding,
): Decision {
  const { table, policy, newName } = requested;
  if (exists && newName !== undefined && (table !== undefined || policy === 'rename')) {
    const reason = `${newName} exists. Choose another name for the copy.`;
    return { action: 'cannot', code: 'nameTaken', reason };
  }
  if (exists && policy === 'add' && table === undefined) {
    const reason = 'Missing rows can only be added to tables. Select those.';
    return { action: 'cannot', code: 'noKey', reason };
  }
  if (requested.isRelated) return { action: 'update', reason: relatedText(requested, rows) };
  if (!exists) {
    const subject =
      newName === undefined ? 'It is missing now, and gets' : `Its copy ${newName} gets`;
    return {
      action: 'create',
      reason: [`${subject} ${rowsText(requested, rows.saved)}.`, ...promises].join(' '),
    };
  }
  const { missing, changed, newer } = rows;
  const canLeave = !obstacle && !isUnfinished;
  if (canLeave && table !== undefined && missing === 0 && changed === 0 && newer === 0)
    return { action: 'leave', reason: 'It has the same values as in the backup.' };
  if (policy === 'add') {
    if (canLeave && missing === 0)
      return { action: 'leave', reason: changed ? 'No key is missing.' : 'Nothing is missing.' };
    const added =
      missing === undefined ? 'what is missing' : rowsText(requested, missing, 'missing');
    return {
      action: 'update',
      reason: [
        `It gets ${added}, and keeps its ${rowsText(requested, rows.now)}.`,
        ...(isUnfinished ? promises : []),
      ].join(' '),
    };
  }
  const reason = [`Replacing it ${replacementText(requested, rows)}.`, ...promises].join(' ');
  return policy === 'skip'
    ? { action: 'conflict', reason: `It exists, with ${rowsText(requested, rows.now)}. ${reason}` }
    : { action: 'update', destructive: true, reason: `${reason} ${HELD_WRITES}` };
}

function relatedText(
  requested: RequestedPart,
  { saved, missing = saved, changed }: RowChanges,
): string {
  const effects = [
    missing && `${rowsText(requested, missing)} that went with the deleted rows`,
    changed && `${counted(changed, 'reference')} to the deleted rows`,
  ];
  return `It gets back ${effects.filter(Boolean).join(', and ')}. Nothing else in it changes.`;
}

/** After a TRUNCATE, new rows get the keys of the saved ones. */
function takenKeyLines({ requested, finding }: Decided, name: string): PlanLine[] {
  const { changed } = finding.rows;
  if (
    requested.policy !== 'add' ||
    requested.isRelated ||
    requested.newName !== undefined ||
    !changed
  )
    return [];
  const title = `${name}: ${rowsText(requested, changed, 'saved')} ${changed === 1 ? 'does' : 'do'} not come back`;
  const detail = `The same keys are in use with other values now. ${INSTEAD_OF_ADDING}`;
  return [warning('database.afterRestore', title, detail)];
}

function replacementText(
  requested: RequestedPart,
  { saved, now, missing, changed, newer }: RowChanges,
): string {
  const effects = [
    missing && `brings back ${rowsText(requested, missing)}`,
    changed && `resets ${rowsText(requested, changed, 'changed')}`,
    newer && `deletes ${rowsText(requested, newer, 'newer')}`,
  ].filter((effect) => typeof effect === 'string');
  if (effects.length > 0) return new Intl.ListFormat('en').format(effects);
  if (now === 0) return `loads ${rowsText(requested, saved)}`;
  return `deletes its ${rowsText(requested, now)}, and loads ${rowsText(requested, saved)}`;
}

export const shortName = (table: string) => table.replace(/^public\./, '');

export function lossLines({ requested, change, finding }: Decided, choices: RestoreChoices) {
  const { losses = [], obstacles } = finding;
  if (losses.length === 0 || obstacles.length > 0 || change.action === 'cannot') return [];
  const title = `${shortName(requested.table ?? requested.database)} does not come back as it was saved`;
  const line = blocker('database.inexact', title, losses.join(' '), { acceptable: true });
  return [unlessAccepted(line, choices.accept)];
}

/** An obstacle is a line, so that the user can still choose another way for the change itself. */
export function linesOf(decided: Decided, instead: NonNullable<PlanLine['instead']>): PlanLine[] {
  const { requested, change, finding } = decided;
  const { database, table, policy } = requested;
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
