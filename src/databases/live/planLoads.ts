import { coreErrors, hasCode, isClusterBackupError, rewordError } from '../../core/errors';
import type { LiveLoadChange, ObjectChange } from '../../core/model/changeTypes';
import { TABLES_FORMAT } from '../../core/model/dumpId';
import type { RestoreChoices } from '../../core/model/model';
import type { PlanLine } from '../../core/model/plan';
import { blocker, unlessAccepted, warning } from '../../core/model/planLines';
import { isActiveChange } from '../../core/model/restoreChoices';
import type { ItemisedRequest, RunContext } from '../../core/ports';
import { truncatedListText } from '../../text/figures';
import { ignoredErrorsProblem, inexactDumpLines, isLenient } from '../load/loadLine';
import { KEEP_UNLOGGED_ROWS, losesRows, selectedTables, tableText } from '../unloggedRows';
import { chooseTarget } from './chooseTarget';
import {
  changeOf,
  copyNameOf,
  linesOf,
  loadOf,
  lossLines,
  listRequestedParts,
  type Decided,
  type RequestedPart,
} from './decide';
import { liveEngineOf } from './engines';
import type { StoredExtract } from './extractStore';
import type { LoadRequest, Selection } from '../liveEngine';
import { canBeCopied, offersOf } from './offers';
import type { ExtractTarget } from './readExtracts';
import { planRelated } from './relatedRows';
import type { SelectedPart } from './selection';
import type { LiveTarget, LiveTargets } from './targets';

const LOCK_SECONDS = 10;
const MAX_COPIES = 20;

/** What goes into one database, all or nothing. */
export interface Batch extends LoadRequest {
  extract: StoredExtract;
  target: LiveTarget;
  /** The ID of each load's change. */
  ids: string[];
}

export interface PlannedLoads {
  changes: (LiveLoadChange | ObjectChange)[];
  items: PlanLine[];
  batches: Batch[];
}

type EmptyBatch = Omit<Batch, 'loads' | 'ids'>;
interface Draft extends PlannedLoads {
  changes: LiveLoadChange[];
  decided: (Decided & { batch: EmptyBatch })[];
}

interface Planning extends Pick<ItemisedRequest, 'content' | 'choices'> {
  parts: readonly SelectedPart[];
  servers: readonly LiveTarget[];
  renamed?: LiveTargets['renamed'];
  /** The backup is of another cluster. */
  isOtherCluster: boolean;
  extractsOf: (
    dump: string,
    selections: Selection[],
    target: ExtractTarget,
  ) => Promise<StoredExtract[]>;
}

const isChosen = ({ change }: RequestedPart) => change.chosen;

/** Asks the running servers what the selected tables and databases would change. */
export async function planLoads(planning: Planning, context: RunContext): Promise<PlannedLoads> {
  const { content, choices, parts, servers, renamed = (id: string) => id } = planning;
  const lockSeconds = lockSecondsOf(choices);
  const all = listRequestedParts(parts, choices, content.format);
  const chosen = all.filter(isChosen);
  const isSafetyBackup = content.format === TABLES_FORMAT;
  const plan: Draft = { changes: [], items: [], batches: [], decided: [] };
  for (const dump of new Set(chosen.map((requested) => requested.dump))) {
    const { place, single } = content.tables?.[dump] ?? {};
    const wanted = { dump: renamed(dump), place: place && renamed(place), single };
    const { target, items } = chooseTarget(wanted, servers, choices);
    plan.items.push(...items);
    if (target === undefined) continue;
    const own = chosen.filter((requested) => requested.dump === dump);
    plan.items.push(...emptiedLines(dump, selectionsOf(own), planning));
    const isOtherServer = planning.isOtherCluster || target.id !== dump;
    const nameOf = (saved: string) => choices.answers?.['intoDatabase'] ?? target.database ?? saved;
    const extracts = await planning.extractsOf(dump, selectionsOf(own), { ...target, nameOf });
    const caveat = extracts.find((extract) => extract.caveat)?.caveat;
    plan.items.push(...inexactDumpLines([{ database: { place: place ?? dump, caveat } }], choices));
    for (const extract of extracts) {
      context.progress({ phase: `Comparing with ${target.names[0]}` });
      const requestedParts = own.filter(({ database }) => database === extract.database);
      const newName = requestedParts.find(({ table }) => table === undefined)?.newName;
      const batch = {
        extract,
        target,
        database: newName ?? nameOf(extract.database),
        isOtherServer,
        isSafetyBackup,
        lockSeconds,
        isLenient: isLenient(choices),
      };
      const related = await planRelated(batch, requestedParts, choices);
      plan.items.push(...related.items);
      all.push(...related.requestedParts);
      await addBatch(plan, batch, [...requestedParts, ...related.requestedParts.filter(isChosen)]);
    }
  }
  assertWrittenOnce(plan.batches);
  const changes = all.map(
    ({ change }): LiveLoadChange | ObjectChange =>
      plan.changes.find(({ id }) => id === change.id) ?? {
        ...change,
        action: change.chosen ? 'cannot' : 'update',
        ...(change.chosen && { code: 'dependencyMissing', reason: 'It needs a running server.' }),
      },
  );
  const hasOffers = plan.decided.some(
    ({ finding, change }) => finding.obstacles.length > 0 || change.code === 'nameTaken',
  );
  for (const own of hasOffers ? plan.decided.filter(canBeCopied) : [])
    own.unusedName = await findUnusedName(own.requested, own.batch);
  const decided = plan.decided.map((own) => withSavedTablesOnly(own, content));
  const lines = decided.flatMap((own) => linesOf(own, offersOf(own, decided, choices)));
  // Going back must not be refused for what the replaced table had.
  if (!isSafetyBackup) lines.push(...decided.flatMap((own) => lossLines(own, choices)));
  return { changes, items: [...plan.items, ...lines], batches: plan.batches };
}

/** Without a dump, such tables would seem to be empty in the backup. */
function emptiedLines(dump: string, selections: Selection[], { content, choices }: Planning) {
  if (content.databases?.[dump] !== undefined) return [];
  const lost = selectedTables(content.tables?.[dump]?.tables ?? [], selections).filter(losesRows);
  if (lost.length === 0) return [];
  const line = blocker(
    'database.unlogged',
    `This backup lacks the rows of unlogged tables: ${truncatedListText(lost.map(tableText))}`,
    `Select a backup with a dump, or accept this to get these tables without rows. ${KEEP_UNLOGGED_ROWS}`,
    { acceptable: true },
  );
  return [unlessAccepted(line, choices.accept)];
}

/** An obstacle names tables as the server does now. One that was renamed or created since the backup can't be selected. */
function withSavedTablesOnly(own: Decided, content: Planning['content']): Decided {
  const { dump, database } = own.requested;
  const { tables, unlisted, isSelection } = content.tables?.[dump] ?? {};
  if (tables === undefined || unlisted || isSelection) return own;
  const isSaved = (name: string) =>
    tables.some((table) => table.database === database && table.name === name);
  const obstacles = own.finding.obstacles.map((obstacle) => ({
    ...obstacle,
    tables: obstacle.tables?.filter(isSaved) ?? [],
  }));
  return { ...own, finding: { ...own.finding, obstacles } };
}

function selectionsOf(parts: readonly SelectedPart[]): Selection[] {
  return [...new Set(parts.map(({ database }) => database))].map((database) => {
    const tables = parts.flatMap((part) => (part.database === database ? (part.table ?? []) : []));
    return tables.length > 0 ? { database, tables } : { database };
  });
}

async function addBatch(
  plan: Draft,
  batch: EmptyBatch,
  requestedParts: readonly RequestedPart[],
): Promise<void> {
  const { connection } = batch.target;
  const engine = await liveEngineOf(connection.type);
  const findings = await engine
    .examine(connection, { ...batch, loads: requestedParts.map(loadOf) })
    .catch((error: unknown) => adviseOnDamage(error, requestedParts));
  const decided = requestedParts.flatMap((requested, at) => {
    const finding = findings[at];
    return finding ? { requested, finding, change: changeOf(requested, finding) } : [];
  });
  const active = decided.filter(({ change }) => isActiveChange(change));
  const idle = decided.filter(({ change }) => !isActiveChange(change));
  for (const { requested, finding, change } of idle.length > 0 ? idle : active) {
    const targetId = targetIdOf(requested, batch);
    plan.changes.push({ ...change, ...(targetId !== change.id && { targetId }) });
    plan.decided.push({ requested, finding, change, batch });
  }
  if (active.length === 0) return;
  // The foreign keys of the others may have counted on a table that now stays as it is.
  if (idle.length > 0) {
    const intact = idle.filter(({ change }) => change.action === 'leave');
    const intactTables = intact.flatMap(({ requested }) => requested.table ?? []);
    intactTables.push(...(batch.intactTables ?? []));
    const remaining = active.map(({ requested }) => requested);
    return addBatch(plan, { ...batch, intactTables }, remaining);
  }
  const problem = ignoredErrorsProblem(batch.extract.ignored);
  if (problem) plan.items.push(warning('database.lenient', 'The dump has errors', problem));
  plan.batches.push({
    ...batch,
    ids: active.map(({ change }) => change.id),
    loads: active.map(({ requested, finding }) => ({
      ...loadOf(requested),
      ...(!finding.exists && { mode: 'create' as const }),
    })),
  });
}

/** Asks the server about NAME_restored, NAME_restored_2 and so on. A failure is left to the plan of that copy. */
async function findUnusedName(
  requested: RequestedPart,
  batch: EmptyBatch,
): Promise<string | undefined> {
  const { connection } = batch.target;
  const engine = await liveEngineOf(connection.type);
  try {
    for (let number = 1; number <= MAX_COPIES; number++) {
      const newName = copyNameOf(requested) + (number === 1 ? '' : `_${number}`);
      const database = requested.table === undefined ? newName : batch.database;
      const loads = [loadOf({ ...requested, newName })];
      const [finding] = await engine.examine(connection, { ...batch, database, loads });
      if (!finding?.exists) return newName;
    }
  } catch (error) {
    if (!hasCode(error, /^database\./)) throw error;
  }
  return undefined;
}

/** A plan for staging must not say that it replaces the path of production. */
function targetIdOf(
  requested: RequestedPart,
  { target, database }: Pick<Batch, 'target' | 'database'>,
): string {
  const inDump = requested.change.id.slice(requested.dump.length);
  // The path of a server's only database lacks its name, and a database's new name follows its path.
  if (requested.single || (requested.table === undefined && requested.newName !== undefined))
    return target.id + inDump;
  return `${target.id}/${database}${inDump.slice(requested.database.length + 1)}`;
}

/** Rows that can't be read can be neither compared nor saved. A copy does not read them. */
function adviseOnDamage(error: unknown, requestedParts: readonly RequestedPart[]): never {
  if (requestedParts.every(({ newName }) => newName !== undefined)) throw error;
  if (!isClusterBackupError(error) || error.code !== 'database.failed' || !error.hasDefaultNext)
    throw error;
  throw rewordError(error, ({ next }) => ({
    next: `${next} If the present table is damaged, restore a copy under another name.`,
  }));
}

/** A later batch would replace what an earlier one has loaded. */
function assertWrittenOnce(batches: readonly Batch[]): void {
  const twice = batches.find((batch, at) =>
    batches
      .slice(0, at)
      .some(({ target, database }) => target === batch.target && database === batch.database),
  );
  if (twice === undefined) return;
  throw coreErrors.unsupported({
    message: `Several databases would go into ${twice.database} of ${twice.target.names[0]}.`,
    next: 'Select only one of them.',
  });
}

function lockSecondsOf({ answers }: RestoreChoices): number {
  const text = answers?.['lockSeconds'] ?? String(LOCK_SECONDS);
  if (/^[1-9]\d{0,3}$/.test(text)) return Number(text);
  throw coreErrors.unsupported({
    message: `The answer lockSeconds can't be "${text}".`,
    next: 'Give a number from 1 to 9999.',
  });
}
