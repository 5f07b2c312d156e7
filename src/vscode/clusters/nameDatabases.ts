import { dumpsObstacle, withWeeklyRehearsal } from '../../core/config/databases';
import { messageOf } from '../../core/errors';
import type { ListedDatabase } from '../../core/ports';
import { databaseProblems, foundDatabasesText } from '../../sheets/foundDatabases';
import { counted } from '../../text/figures';
import { changeConfigText, configFileOf } from '../configText';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { currentEntry } from './chooseFolders';
import { WIZARD_TITLE } from './clusterWizard';

/** Names the databases of a new cluster, and sets a weekly rehearsal if it has any. @returns the cluster with that */
export async function nameDatabases(
  services: Services,
  entry: ClusterEntry,
): Promise<ClusterEntry> {
  const { config, definition } = entry;
  if (definition.capabilities.databases === undefined) return entry;
  const found = await find(services, entry);
  if (found.length === 0) return entry;
  const setsRehearsal = config.policy?.drill === undefined;
  if (setsRehearsal) {
    await changeConfigText(services, configFileOf(entry), (text) =>
      withWeeklyRehearsal(text, config.name),
    );
  }
  const problems = [dumpsObstacle(config, definition) ?? [], databaseProblems(found)].flat();
  const names = foundDatabasesText(found);
  const rehearsal = setsRehearsal
    ? ' While the schedules run, a restore is rehearsed each week.'
    : '';
  const message = {
    text: `Found ${found.length === 1 ? names : counted(found.length, 'database')}.`,
    more:
      problems.length > 0
        ? `${names}. ${problems.join(' ')}${rehearsal}`
        : `Each backup contains ${names}.${rehearsal}`,
  };
  void (problems.length > 0 ? services.ui.warn(message) : services.ui.info(message));
  return currentEntry(services, entry);
}

/** A failure is only logged, because each backup looks again. */
async function find(
  { machines, log, store, ui }: Services,
  entry: ClusterEntry,
): Promise<ListedDatabase[]> {
  const config = { ...entry.config, encryption: 'none' as const };
  const cluster = await store.resolve({ ...entry, config }, 'storedOrPrompt');
  const abort = new AbortController();
  const found = machines
    .of(entry)
    .call('listDatabases', { cluster }, { signal: abort.signal, own: true })
    .catch((error: unknown) => {
      log.warn(`Databases of ${config.name}: ${messageOf(error)}`);
      return [];
    });
  const step = { title: WIZARD_TITLE, canGoBack: false };
  if ((await ui.busyStep(step, 'Looking for databases…', found)) === 'loaded') return found;
  abort.abort();
  return [];
}
