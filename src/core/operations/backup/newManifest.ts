import { selectorOfId } from '../../model/restoreChoices';
import { defined } from '../../util/defined';
import type { BackupScope, Manifest } from '../../model/model';
import type {
  BackupFolderWriter,
  BackupSource,
  ClusterDependencies,
  SystemDefinition,
} from '../../ports';
import { maskSharePasswords } from '../../util/redact';
import { VERSION } from '../../version';
import { halfRestoredText, SOME_OBJECTS } from '../../backups/halfRestored';
import { listedDatabases } from '../../model/manifest';
import { joinedNeeds } from '../../model/restoreNeeds';
import type { BackupOptions } from './backupRequest';
import type { WrittenContent } from './writeContent';

/** The writer adds the file's name, size and checksum. */
type NewManifest = Parameters<BackupFolderWriter['commit']>[0];

interface BackupFacts {
  scope: Manifest['scope'];
  inventory: Manifest['inventory'];
  encryption: Manifest['encryption']['kind'];
  /** The ISO time at which the content was written and verified. */
  finished: string;
  machine: Manifest['machine'];
}

/** Returns the manifest of a backup that was just written. Empty lists are left out. */
export function describeBackup(
  { name, definition }: ClusterDependencies,
  source: BackupSource,
  { report, contentSha256, keyIds }: WrittenContent,
  options: BackupOptions & { id: string; created: Date; isMixed?: boolean },
  { scope, inventory, encryption, finished, machine }: BackupFacts,
): NewManifest {
  return {
    version: report.manifestVersion ?? 1,
    id: options.id,
    cluster: name,
    ...defined({ machine }),
    system: { kind: definition.id, ...defined({ version: source.systemVersion }) },
    format: report.format,
    ...defined({ mode: options.mode }),
    ...(options.label && { label: options.label }),
    ...(source.origin !== undefined && { source: { ...source.origin } }),
    ...defined({ scope }),
    origin: options.origin ?? { kind: 'manual' },
    created: options.created.toISOString(),
    finished,
    sha256: { content: contentSha256 },
    encryption: { kind: encryption, ...(keyIds.length > 0 && { keyIds }) },
    snapshot: report.identity,
    counts: report.counts,
    ...listedDatabases(report.databases),
    ...defined({ incremental: report.incremental }),
    ...remarks(source, options),
    ...(source.gaps?.length && { gaps: source.gaps }),
    ...joinedNeeds(report, source),
    ...defined({ coverage: source.coverage }),
    ...(source.readLive?.length && { readLive: source.readLive }),
    ...(source.folders?.length && { folders: source.folders }),
    ...(inventory && { inventory }),
    verification: {
      at: finished,
      by: VERSION,
      result: 'ok',
      ...defined({ notUnderstood: report.notUnderstood }),
    },
  };
}

/**
 * Returns the notes, and what the backup lacks. Half-restored data also counts as `incomplete`, so that even an older
 * release does not take the backup for a good one. The exception is a safety backup, which is meant to have the files as they are.
 */
function remarks(
  source: BackupSource,
  { origin, isMixed }: BackupOptions & { isMixed?: boolean },
): Pick<Manifest, 'notes' | 'incomplete' | 'halfRestored'> {
  const missing = source.incomplete ?? [];
  const halfRestored = (source.halfRestored ?? []).filter((id) => !missing.includes(id));
  if (isMixed && halfRestored.length === 0) halfRestored.push(SOME_OBJECTS);
  const incomplete = origin?.kind === 'safety' ? missing : [...missing, ...halfRestored];
  const notes = source.notes.map(maskSharePasswords);
  if (halfRestored.length > 0) notes.push(halfRestoredText(halfRestored));
  return {
    ...(notes.length > 0 && { notes }),
    ...(incomplete.length > 0 && { incomplete }),
    ...(halfRestored.length > 0 && { halfRestored }),
  };
}

/** Returns what the manifest says about the backup's selection. Undefined means that nothing was selected, so it has everything. */
export function manifestScope(
  requested: BackupScope | undefined,
  source: BackupSource,
  { capabilities }: SystemDefinition,
): Manifest['scope'] {
  const hasSelectedObjects = (requested?.only?.length ?? 0) > 0;
  // The adapter may have been able to read only a part of the cluster.
  const chosen: BackupScope | undefined =
    !hasSelectedObjects && source.only ? { only: source.only } : requested;
  if (chosen === undefined) return undefined;

  // These only instruct the adapter, and are not stored.
  const {
    secretFiles: _secretFiles,
    objects: _objects,
    writes: _writes,
    declined: _declined,
    files,
    ...scope
  } = chosen;
  if (files !== undefined) return { ...scope, only: files.map(selectorOfId) };

  // A manifest does not list the default parts, so `whole` tells its readers that none of them is missing.
  const { parts, only = [] } = scope;
  const defaultParts = (capabilities.parts ?? []).filter((part) => part.byDefault && !part.isExtra);
  const hasDefaultParts = parts === undefined || defaultParts.every(({ id }) => parts.includes(id));
  return only.length === 0 && hasDefaultParts ? { ...scope, whole: true } : scope;
}
