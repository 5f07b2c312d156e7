import type { HistoryQuery } from '../../core/search/historySearch';
import { unreadPart } from '../../core/search/searchResults';
import { coreErrors, isCancellation, toErrorInfo } from '../../core/errors';
import { machineTitle } from '../../sheets/silence';
import { editorErrors } from '../editorErrors';
import { configuredDecryption } from '../secrets/decryption';
import type { Services } from '../services';
import { searchMachines } from '../store/searchMachines';
import { withProgress } from '../ui/progress';
import { progressAsText } from '../ui/progressText';
import { openObjectOfBackup } from '../documents/objectDocuments';
import type { ClusterArgument } from '../commands/choose';
import { type SearchedEntry, SearchResults, type SearchRow } from './searchRows';
import { SearchView } from './searchView';
import { unlockBackup } from './unlockBackup';

const SCOPES = [
  { icon: 'search', label: 'Search Paths and Values', by: undefined, secrets: false },
  {
    icon: 'list-tree',
    label: 'Search Paths Only',
    description: 'fastest',
    by: 'path',
    secrets: false,
  },
  {
    icon: 'key',
    label: 'Search Secrets Too',
    description: 'select this first to type a password hidden',
    by: undefined,
    secrets: true,
  },
] as const;

/** The view is created by the first search of a window. */
let view: SearchView | undefined;

/** *Search All Backups…*: searches the cluster that it was run on, or else all clusters. */
export async function searchBackups(
  services: Services,
  argument?: ClusterArgument,
): Promise<SearchResults> {
  const { store, ui } = services;
  const entries = argument?.entry === undefined ? store.entries : [argument.entry];
  if (entries.length === 0)
    throw editorErrors.noItems({ message: 'No cluster is configured yet.' });
  const title = `Search All Backups of ${entries.length === 1 ? entries[0]?.config.name : 'All Clusters'}`;
  const scope = await ui.pickOrType({
    title,
    placeHolder: 'Enter the text to find',
    itemsFor: (typed) => SCOPES.map((one) => ({ ...one, value: { ...one, typed } })),
  });
  const { by, secrets, typed } = scope;
  const text =
    typed !== ''
      ? typed
      : await ui.input({
          title,
          prompt: 'Enter the text to find. Case is ignored.',
          password: secrets,
          validateInput: (value) => (value === '' ? 'Enter at least one character.' : undefined),
        });
  const clusters = await Promise.all(
    entries.map(async (entry) => ({
      entry,
      decryption: await configuredDecryption(services, entry),
    })),
  );
  return runSearch(services, clusters, { text, by, secrets }, argument?.entry === undefined);
}

async function runSearch(
  services: Services,
  clusters: readonly SearchedEntry[],
  query: HistoryQuery,
  isEverything: boolean,
): Promise<SearchResults> {
  const results = new SearchResults(clusters, query, isEverything);
  for (const { server, cluster, file, line, message } of isEverything
    ? services.store.problems
    : []) {
    if (clusters.some(({ entry }) => entry.server === server && entry.config.name === cluster))
      continue;
    const error = coreErrors.unknownCluster({
      message: `${file}:${line}: ${message}`,
      next: 'Correct the configuration.',
    });
    results.notSearched.push({ name: cluster ?? file, part: unreadPart(toErrorInfo(error)) });
  }
  for (const machine of isEverything ? services.store.unknownMachines : []) {
    const { error } = machine.silence;
    if (error) results.notSearched.push({ name: machineTitle(machine), part: unreadPart(error) });
  }
  if (view === undefined) services.context.subscriptions.push((view = new SearchView()));
  const shown = view;
  await shown.show(results);
  const update = (change: () => void) => {
    change();
    shown.refreshSoon();
    return Promise.resolve();
  };
  const search = (signal: AbortSignal, report: (message: string) => void) =>
    searchMachines(
      clusters,
      {
        ...query,
        changes: true,

        onFound: (at, found) => update(() => results.addMatches(at, found)),
        onNotSearched: (at, parts) => update(() => results.addNotSearched(at, parts)),
      },
      (on, params) =>
        services.machines.of(on).call('searchAllBackups', params, {
          own: true,
          signal,
          progress: progressAsText(report),
        }),
    );
  try {
    await withProgress(
      'Search All Backups',
      ({ signal, report }) => search(signal, report),
      results.abort,
    );
    results.state = 'done';
    return results;
  } catch (error) {
    results.state = isCancellation(error) ? 'cancelled' : 'failed';
    throw error;
  } finally {
    shown.refresh();
  }
}

/** Opens a result's object in its backup. For locked backups, it asks for their secret and searches again. */
export async function openSearchResult(
  services: Services,
  row?: SearchRow,
): Promise<SearchResults | undefined> {
  const action = row?.action;
  const results = view?.results;
  if (action === undefined || results === undefined) return undefined;
  const { cluster, backupId } = action;
  const found = services.store.entryOfBackup(cluster.entry, backupId);
  if (action.path !== undefined) {
    await openObjectOfBackup(services, found, action.path, cluster.decryption);
    return undefined;
  }
  const decryption = await unlockBackup(services, found, cluster.decryption);
  const clusters = results.clusters.map((one) => (one === cluster ? { ...one, decryption } : one));
  return runSearch(services, clusters, results.query, results.isEverything);
}

/** Stops the search, and forgets its text and results. */
export async function closeSearch(): Promise<void> {
  await view?.close();
}
