/* A deletion usually cascades. The plan names the rows that went with the missing ones, and one answer brings them back. */
import type { RestoreChoices } from '../../core/model/model';
import type { ListedQuestion, PlanLine } from '../../core/model/plan';
import { applicableLines, info, warning } from '../../core/model/planLines';
import { selectorOfId } from '../../core/model/restoreChoices';
import { tablePath } from '../../core/model/tablePaths';
import { counted, truncatedListText } from '../../text/figures';
import type { Finding, LoadRequest } from '../liveEngine';
import { loadOf, shortName, type RequestedPart } from './decide';
import { liveEngineOf } from './engines';
import type { StoredExtract } from './extractStore';
import type { LiveTarget } from './targets';

const RELATED_QUESTION: ListedQuestion = {
  answer: 'relatedRows',
  title: 'Rows that went with the deleted rows',
  options: [
    { value: 'yes', label: 'Restore them too' },
    { value: 'no', label: 'Leave them out' },
  ],
};

interface Destination extends Omit<LoadRequest, 'loads'> {
  extract: StoredExtract;
  target: LiveTarget;
}

interface Examined {
  requested: RequestedPart;
  finding: Finding;
}

/** Returns the further tables that the user has chosen, or else the line that offers them. */
export async function planRelated(
  batch: Destination,
  selected: readonly RequestedPart[],
  choices: RestoreChoices,
): Promise<{ requestedParts: RequestedPart[]; items: PlanLine[] }> {
  const { tables = [], elsewhere = [], unknown } = batch.extract.related ?? {};
  const originals = selected.filter(({ newName }) => newName === undefined);
  const [first] = originals;
  const hasNone = tables.length + elsewhere.length === 0 && unknown === undefined;
  if (first === undefined || hasNone) return { requestedParts: [], items: [] };
  const candidates = tables.map((table) => requestRelatedTable(first, table, choices));
  const { examined, reasons } = await examinePossible(batch, [
    ...originals.map(withDefaultPolicy),
    ...candidates,
  ]);
  const own = examined.filter(({ requested }) => !requested.isRelated);
  if (own.some(isBlocked) || own.every(({ finding }) => finding.rows.missing === 0))
    return { requestedParts: [], items: [] };
  if (unknown !== undefined) {
    const title = 'It is not known whether rows of other tables were deleted too';
    return { requestedParts: [], items: [warning('database.afterRestore', title, unknown)] };
  }
  const affected = examined.filter((table) => table.requested.isRelated && lossText(table) !== '');
  const isWanted = choices.answers?.['relatedRows'] === 'yes';
  const offer = withRelatedRows(choices, originals);
  const left = affected.filter(({ requested }) => !isWanted || !requested.change.chosen);
  return {
    requestedParts: isWanted ? affected.map(({ requested }) => requested) : [],
    items: applicableLines(
      affected.length > left.length &&
        info('database.relatedRows', 'Other tables get rows back too', undefined, {
          questions: [RELATED_QUESTION],
        }),
      left.length > 0 && leftOutLine(left, isWanted ? undefined : offer),
      reasons.length > 0 &&
        warning(
          'database.afterRestore',
          "Some rows that went with the deleted rows can't come back with them",
          `${reasons.join(' ')} To get their saved rows, restore these tables under other names.`,
        ),
      elsewhere.length > 0 &&
        warning(
          'database.afterRestore',
          'Rows of other databases may have gone with the deleted rows, and stay missing',
          `Afterwards, add the missing rows of ${truncatedListText(elsewhere)}.`,
        ),
    ),
  };
}

/** The related rows need their parents. A table without a choice gets its missing rows, which replaces nothing. */
const withDefaultPolicy = (requested: RequestedPart): RequestedPart =>
  requested.policy === 'skip' ? { ...requested, policy: 'add' } : requested;

const isBlocked = ({ finding }: Examined) => finding.obstacles.length > 0;

function requestRelatedTable(
  parent: RequestedPart,
  table: string,
  { except = [] }: RestoreChoices,
): RequestedPart {
  const id = tablePath(parent.dump, { database: parent.database, name: table }, parent);
  const change = { id, ...selectorOfId(id), chosen: !except.includes(id) };
  return { ...parent, change, table, policy: 'add', isRelated: true };
}

/**
 * Leaves out the related tables that can't get their rows, so that they block nothing, and says why. A dropped table is
 * another loss, and must not come back with only some of its rows.
 */
async function examinePossible(
  batch: Destination,
  requestedParts: readonly RequestedPart[],
): Promise<{ examined: Examined[]; reasons: string[] }> {
  if (requestedParts.length === 0) return { examined: [], reasons: [] };
  const { connection } = batch.target;
  const engine = await liveEngineOf(connection.type);
  const findings = await engine.examine(connection, {
    ...batch,
    loads: requestedParts.map(loadOf),
  });
  const examined = requestedParts.flatMap((requested, at) => {
    const finding = findings[at];
    return finding ? { requested, finding } : [];
  });
  const dropped = examined.filter(({ finding }) => !finding.exists);
  const blocked = examined.filter((table) => table.requested.isRelated && isBlocked(table));
  const impossible = dropped.length > 0 ? dropped : blocked;
  if (impossible.length === 0) return { examined, reasons: [] };
  const others = examined
    .filter((table) => !impossible.includes(table))
    .map(({ requested }) => requested);
  const rest = await examinePossible(batch, others);
  const reasons = impossible.filter(({ requested }) => requested.isRelated).map(impossibleText);
  return { ...rest, reasons: [...reasons, ...rest.reasons] };
}

function impossibleText({ requested, finding }: Examined): string {
  const name = shortName(requested.table ?? '');
  if (!finding.exists)
    return `${name}, with ${counted(finding.rows.saved, 'such row')}, was dropped or renamed.`;
  return `${name}: ${finding.obstacles.map(({ text }) => text).join(' ')}`;
}

function lossText({ finding: { rows } }: Examined): string {
  const { missing = rows.saved, changed = 0 } = rows;
  const losses = [
    missing > 0 && counted(missing, 'row'),
    changed > 0 && counted(changed, 'reference'),
  ];
  return losses.filter(Boolean).join(' and ');
}

function withRelatedRows(
  choices: RestoreChoices,
  parents: readonly RequestedPart[],
): RestoreChoices {
  const undecided = parents.filter(({ policy }) => policy === 'skip');
  const conflicts = { ...choices.conflicts };
  for (const { change } of undecided) conflicts[change.id] = 'add';
  return { conflicts, answers: { ...choices.answers, relatedRows: 'yes' } };
}

function leftOutLine(left: readonly Examined[], offer: RestoreChoices | undefined): PlanLine {
  const losses = left.map(
    (table) => `${shortName(table.requested.table ?? '')}: ${lossText(table)}`,
  );
  const detail = `${losses.join(', ')}. After this restore, you can only add all missing rows of these tables.`;
  const title = 'Rows of other tables went with the deleted rows, and stay missing';
  const more = offer && { instead: [{ action: 'Restore These Rows Too', choices: offer }] };
  return warning('database.afterRestore', title, detail, more);
}
