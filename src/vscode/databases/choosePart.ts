import type { StoredBackup } from '../../core/backups/backup';
import { isCancellation, toErrorInfo } from '../../core/errors';
import { applicableEntries } from '../../core/model/sheet';
import type { DecryptionSecrets } from '../../core/ports';
import { backupSourceOf, entryTitle, type ClusterEntry } from '../../runtime/cluster/clusterEntry';
import { rowCountText } from '../../sheets/databases';
import { counted } from '../../text/figures';
import { backupPick, chooseCluster, MATCH_ALL, type ClusterArgument } from '../commands/choose';
import { BACK_UP, filterOf } from '../commands/filters';
import { PALETTE_CAPABILITIES } from '../commands/paletteCapabilities';
import { withReadProgress } from '../documents/definitionContent';
import type { ChosenSource } from '../restore/chosenSource';
import { configuredDecryption, withDecryption } from '../secrets/decryption';
import type { Services } from '../services';
import { backupName } from '../tree/backupItem';
import { unlessDismissed } from '../ui/dismissal';
import { errorMessage } from '../ui/messages/errorMessage';
import type { PickItem } from '../ui/quickPickItems';
import {
  backupsToRead,
  type SavedDatabase,
  savedDatabases,
  type SavedTable,
  savedTables,
  tablesIn,
} from '../store/savedDatabases';

/** Further backups are read when the user selects them. */
const MAX_READS = 4;

/** A table, or else its whole database. */
interface Part {
  database: SavedDatabase;
  table?: SavedTable | undefined;
}

export type PartArgument = ClusterArgument & Partial<Part>;

interface Choosing {
  services: Services;
  entry: ClusterEntry;
  verb: 'restore' | 'save';
  /** What has opened each backup, by its ID, so that nothing is asked for twice. */
  secrets: Map<string, DecryptionSecrets>;
}

const hasTables = filterOf<ClusterEntry>(PALETTE_CAPABILITIES.tables, {
  text: 'No backup has tables of PostgreSQL, MySQL, MariaDB or MongoDB.',
  next: BACK_UP,
});

/**
 * Asks for what a row has not decided: the cluster, the table, and then the backup.
 *
 * @param isWhole whether the row of a database stands for all of it
 * @throws `core.cancelled`
 */
export async function choosePart(
  services: Services,
  argument: PartArgument | undefined,
  verb: Choosing['verb'],
  isWhole = false,
): Promise<Part & { entry: ClusterEntry; source: ChosenSource }> {
  const entry = await chooseCluster(services, argument, 'Select a cluster', hasTables);
  const choosing: Choosing = { services, entry, verb, secrets: new Map() };
  const { database, table } = argument ?? {};
  const all = savedDatabases(entry.backups).filter(({ canBeLoaded }) => canBeLoaded);
  const part: Part & { backup?: StoredBackup | undefined } =
    database && (table || isWhole)
      ? { database, table }
      : await pickPart(choosing, database ? [database] : all);
  const backup = part.backup ?? (await pickVersion(choosing, part));
  const source = {
    ref: backupSourceOf(entry, backup.id),
    name: backup.files[0].path,
    configured: await secretsOf(choosing, backup),
  };
  return { ...part, entry, source };
}

async function secretsOf({ services, entry, secrets }: Choosing, { id }: StoredBackup) {
  return secrets.get(id) ?? [...secrets.values()][0] ?? configuredDecryption(services, entry);
}

/** A backup that can't be read must not hide the others. */
async function readTables(choosing: Choosing, backup: StoredBackup): Promise<void> {
  const { services, entry, secrets } = choosing;
  if (services.tables.of(entry)(backup)) return;
  const name = backupName(backup);
  const read = async (decryption: DecryptionSecrets) => {
    await withReadProgress(name, (call) => services.tables.read(entry, backup, decryption, call));
    return decryption;
  };
  try {
    const tried = await secretsOf(choosing, backup);
    const opening = withDecryption(services, entry, backup.files[0].path, tried, read);
    // Without the passphrase of an earlier backup, the user can still select from the newest.
    const opened = await unlessDismissed(opening);
    if (opened) secrets.set(backup.id, opened);
  } catch (error) {
    if (isCancellation(error)) throw error;
    void services.ui.warn(errorMessage(toErrorInfo(error), `The tables of ${name} can't be read.`));
  }
}

/** @param backup the only one to offer tables of */
async function pickPart(
  choosing: Choosing,
  databases: readonly SavedDatabase[],
  backup?: StoredBackup,
): Promise<Part & { backup: StoredBackup | undefined }> {
  const { services, entry, verb } = choosing;
  const wanted = backup ? [backup] : [...new Set(databases.flatMap(backupsToRead))];
  for (const unread of wanted.slice(0, MAX_READS)) await readTables(choosing, unread);
  const known = services.tables.of(entry);
  const offered = databases.filter((database) => !backup || backupsOf(database).includes(backup));
  const tableItems = (database: SavedDatabase) =>
    (backup ? tablesIn(database, backup, known) : savedTables(database, known)).map((table) => ({
      icon: 'table',
      label: table.name,
      description: applicableEntries([
        table.backup.created < (backup ?? database.versions[0].backup).created &&
          `last seen in ${backupName(table.backup)}`,
        rowCountText(table),
        `${database.name} in ${database.server}`,
      ]).join(' · '),
      part: { database, table },
    }));
  const items: (PickItem & { part?: Part })[] = [
    ...offered.flatMap(tableItems),
    ...(verb === 'restore' ? offered : []).map((database) => ({
      icon: 'database',
      label: database.name,
      description: `the whole database in ${database.server}`,
      part: { database },
    })),
    { icon: 'search', label: 'Look in Another Backup…', alwaysShow: true },
  ];
  const { part } = await services.ui.pick(items, {
    title: applicableEntries([entryTitle(entry), backup && backupName(backup)]).join(' · '),
    placeHolder: `Select a table to ${verb}`,
    matchOnDescription: true,
    isConsent: true,
  });
  if (part) return { ...part, backup };
  const others = [...new Set(databases.flatMap(backupsOf))];
  const other = await services.ui.pick(
    others.map((candidate) => backupPick(entry, candidate, undefined)),
    { placeHolder: 'Select a backup', isConsent: true, ...MATCH_ALL },
  );
  return pickPart(choosing, databases, other.backup);
}

function backupsOf({ versions }: SavedDatabase): StoredBackup[] {
  return versions.map(({ backup }) => backup);
}

/** Offers the backups that may have a part. Enter takes the newest that is known to have it. */
async function pickVersion(
  { services, entry, verb }: Choosing,
  { database, table }: Part,
): Promise<StoredBackup> {
  const known = services.tables.of(entry);
  const items = database.versions.flatMap(({ backup, amount: { tables, rows } }) => {
    const saved = tablesIn(database, backup, known).find(({ path }) => path === table?.path);
    if (table && !saved && known(backup) && !known(backup)?.[table.dump]?.unlisted) return [];
    const item = backupPick(entry, backup, undefined);
    const ofDatabase = [
      tables !== undefined && counted(tables, 'table'),
      rows !== undefined && `${rowCountText({ rows, isEstimate: true })} in ${database.name}`,
    ];
    const counts = saved ? [`${rowCountText(saved)} in ${saved.name}`] : ofDatabase;
    return { ...item, description: [item.description, ...counts].filter(Boolean).join(' · ') };
  });
  const rank = ({ backup }: { backup: StoredBackup }) =>
    Number(backup.id !== (table ?? database.versions[0]).backup.id);
  items.sort((a, b) => rank(a) - rank(b) || b.backup.created - a.backup.created);
  const placeHolder = `Select a backup to ${verb} ${(table ?? database).name} from`;
  const picked = await services.ui.pick(items, { placeHolder, ...MATCH_ALL });
  return picked.backup;
}
