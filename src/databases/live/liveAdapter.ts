import { coreErrors } from '../../core/errors';
import { TABLES_FORMAT } from '../../core/model/dumpId';
import {
  isItemised,
  type ItemisedAdapter,
  type ItemisedPlan,
  type ItemisedRequest,
  type LiveRestore,
  type RunContext,
} from '../../core/ports';
import { defined } from '../../core/util/defined';
import { truncatedListText } from '../../text/figures';
import { isLenient } from '../load/loadLine';
import type { OpenDatabaseSite } from '../rehearse/site';
import { tablesFormatInfo } from '../safety/formatInfo';
import { applyLoads } from './applyLoads';
import { askRunning, findFollowers } from './askFollowers';
import { policiesOf } from './decide';
import { ExtractStore } from './extractStore';
import { overwrittenBy, type Selection } from '../liveEngine';
import { planLoads } from './planLoads';
import { readExtracts, type ExtractTarget } from './readExtracts';
import { choicesForSaved, Overwritten, readSavedExtracts } from './safetyBackup';
import { selectedParts } from './selection';
import { fitsStoppedWay, stoppedLine, stoppedLineFor } from './stoppedWay';
import type { FindTargets, LiveTarget } from './targets';

/** As `TemporaryDatabases.liveAdapter`. It serves one plan, or one restore with its plan under the lock. */
export function liveAdapter(
  openSite: OpenDatabaseSite,
  findTargets: FindTargets,
  {
    adapter,
    content,
    choices: given,
    isOtherCluster,
    readKnownFolders,
    endMarks,
    ...where
  }: LiveRestore,
): ItemisedAdapter | undefined {
  const isSafetyBackup = content.format === TABLES_FORMAT;
  const choices = isSafetyBackup ? choicesForSaved(content, given) : given;
  const { parts, others } = selectedParts(content, choices);
  if (parts.length === 0 || !isItemised(adapter, choices)) return undefined;
  const mayStop = !isSafetyBackup && fitsStoppedWay(parts, choices);
  // A restore has one safety backup, so all of it takes the same way.
  const rest = choices.patch ? [...others, 'patches'] : others;
  const together = rest.length > 0 && `restored together with ${truncatedListText(rest)}`;
  if (together && !mayStop) {
    throw coreErrors.unsupported({
      message: `Tables and databases go into a running server, so they can't be ${together}.`,
      next: choices.patch
        ? 'Remove --kustomize.'
        : 'Check the paths, and restore them one after the other.',
    });
  }
  const store = new ExtractStore(where.state);
  const safetyStore = new ExtractStore(where.state);
  const overwritten = new Overwritten(safetyStore);
  // The core asks the adapter for the safety backup and about the servers, so those need the plan's targets.
  let targets: { servers: readonly LiveTarget[]; answers?: Record<string, string> } = {
    servers: [],
  };
  const plan = async (
    { open, data, listings }: ItemisedRequest,
    context: RunContext,
  ): Promise<ItemisedPlan> => {
    if (together)
      return { changes: [], items: [], stoppedServerLine: stoppedLine(`They are ${together}.`) };
    await store.takeOver(listings);
    const dumps = parts.map(({ dump }) => dump);
    const search = {
      dumps,
      choices,
      knownFolders: await readKnownFolders(),
      open: isSafetyBackup ? undefined : open,
    };
    const found = await findTargets(adapter.connections, search, context);
    const { servers, items = [], clusterId, renamed } = found;
    const source = { ...where, report: content, open, data };
    const reading = { store, openSite, isLenient: isLenient(choices) };
    const extractsOf = (dump: string, selections: Selection[], target: ExtractTarget) =>
      isSafetyBackup
        ? readSavedExtracts(store, source, dump, selections)
        : readExtracts(
            { ...reading, target, source: { ...source, target: target.id } },
            dump,
            selections,
            context,
          );
    const planning = { content, choices, parts, servers, renamed, isOtherCluster, extractsOf };
    const { batches, ...loads } = await store.whileInUse(() => planLoads(planning, context));
    const stoppedServerLine = mayStop ? stoppedLineFor(loads.items) : undefined;
    if (stoppedServerLine) await store.deleteAll();
    targets = found;
    const loaded = batches.map(({ target }) => target);
    return {
      changes: loads.changes,
      items: [...items, ...loads.items],
      conflictPolicies: policiesOf(parts),
      listings: { ...listings, ...store.listings },
      safetyName: { label: 'tables', ending: tablesFormatInfo.ending },
      ...(!batches.some(overwrittenBy) && { needsNoSafetyBackup: true }),
      ...(isSafetyBackup && { choices }),
      ...defined({ clusterId, stoppedServerLine }),
      holdsWriters: true,
      ...(adapter.askDatabases && { findFollowers: () => findFollowers(loaded, servers) }),
      // The extracts have all that is loaded, and were compared with the verification's report.
      apply: ({ save }, applying) => {
        const loading = () => applyLoads(batches, { endMarks, overwritten, save }, applying);
        return store
          .whileInUse(() => safetyStore.whileInUse(loading))
          .finally(() => Promise.all([store.deleteAll(), safetyStore.deleteAll()]));
      },
    };
  };
  return {
    status: (context) => adapter.status(context),
    inventory: (context) => adapter.inventory(context),
    // A platform's servers allow no such questions.
    ...(adapter.askDatabases && { askDatabases: (wanted) => askRunning(wanted, targets.servers) }),
    backup: (_, context) => overwritten.backup(targets.answers ?? {}, context),
    openRestore: (request) => ({ plan: (context) => plan(request, context) }),
    close: () => adapter.close(),
  };
}
