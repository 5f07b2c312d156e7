import { backupSourceOf, type OnMachine } from '../../runtime/cluster/clusterEntry';
import type { SourceRef } from '../../runtime/storage/sourceRef';
import type { RestoreChoices } from '../../core/model/model';
import type { DecryptionSecrets } from '../../core/ports';
import { defined } from '../../core/util/defined';
import { restoresFromBackupFolder } from '../../sheets/backupFolder';
import { readsFormat, typesRestoring } from '../../systems/formats';
import { filterOf } from '../commands/filters';
import { restoreFrom, SELECT_TARGET } from './restoreFrom';
import type { ChosenSource } from './chosenSource';
import { configuredDecryption } from '../secrets/decryption';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { findBackupByPath } from '../store/findByPath';
import { chooseCluster } from '../commands/choose';
import { selectorPath } from '../../core/model/restoreChoices';

interface FileOptions {
  /** The cluster to restore into. By default, it is the backup's own cluster, or else the user picks one. */
  into?: ClusterEntry;
  /** The initial choices of the plan. */
  choices?: RestoreChoices;
  /** Shown in the list of clusters. */
  placeHolder?: string;
}

/**
 * Restores from a file, which need not be in a backup folder.
 *
 * @param knownSecrets have already opened the file
 */
export async function restoreFile(
  services: Services,
  on: OnMachine,
  path: string,
  knownSecrets?: DecryptionSecrets,
  options: FileOptions = {},
): Promise<void> {
  const { entry, source } = await chooseFileTarget(services, on, path, knownSecrets, options);
  const { choices } = options;
  await restoreFrom(services, entry, source, { dryRun: false, ...defined({ choices }) });
}

/** Returns the cluster that a file is restored into, and the file as the source of that restore. */
export async function chooseFileTarget(
  services: Services,
  on: OnMachine,
  path: string,
  knownSecrets: DecryptionSecrets | undefined,
  options: FileOptions,
): Promise<{ entry: ClusterEntry; source: ChosenSource }> {
  const listed = findBackupByPath(services.store, on, path);
  const entry = await chooseClusterForFile(services, on, path, listed?.entry, options);
  const ref: SourceRef =
    listed === undefined ? { kind: 'file', path } : backupSourceOf(listed.entry, listed.backup.id);
  const configured = knownSecrets ?? (await configuredDecryption(services, listed?.entry ?? entry));
  return { entry, source: { ref, name: path, configured } };
}

/** @param owner the cluster whose backup the file is */
async function chooseClusterForFile(
  services: Services,
  on: OnMachine,
  path: string,
  owner: ClusterEntry | undefined,
  { into, choices, placeHolder = SELECT_TARGET }: FileOptions,
): Promise<ClusterEntry> {
  const formats = await services.machines.of(on).call('possibleFormats', { path });
  if (into !== undefined) return into;

  // Selected objects may need another cluster type than the owner's. Without a selection, `types` is empty.
  const selectedPaths = choices?.only?.map(selectorPath) ?? [];
  const types = typesRestoring(formats, selectedPaths);
  const restoresSelection = ({ definition }: ClusterEntry) => types.includes(definition);
  if (owner !== undefined && (types.length === 0 || restoresSelection(owner))) return owner;

  const acceptsFile =
    types.length > 0 ? restoresSelection : formatFilter(services.store.entriesOn(on), formats);
  const candidates = filterOf(
    (entry: ClusterEntry) => entry.server === on.server && acceptsFile(entry),
    {
      text: `No cluster of ${on.server ?? 'this machine'} can be restored from this file.`,
    },
  );
  return chooseCluster(services, undefined, placeHolder, candidates);
}

/** Selects the clusters that read one of the `formats`. If there is none, it selects all that can be restored from a file. */
function formatFilter(
  entries: readonly ClusterEntry[],
  formats: readonly string[],
): (entry: ClusterEntry) => boolean {
  const restoresFiles = ({ definition }: ClusterEntry) => restoresFromBackupFolder(definition);
  const readsFile = (entry: ClusterEntry) =>
    restoresFiles(entry) && formats.some((id) => readsFormat(entry.definition, id));
  return entries.some(readsFile) ? readsFile : restoresFiles;
}
