import { dirname, join } from 'node:path';
import { configErrors } from '../../core/config/configErrors';
import { type ClusterConfig, parseConfig } from '../../core/config/parse';
import { addRecoveredCluster, type SortedEntry, sortEntry } from '../../core/config/recoveredEntry';
import type { EncryptionConfig } from '../../core/config/schema';
import { isRemote } from '../../core/copies/copyAddress';
import { coreErrors } from '../../core/errors';
import type { SystemDefinition } from '../../core/ports';
import { defined } from '../../core/util/defined';
import { samePath } from '../../core/util/paths';
import { systemById, systems } from '../../systems/registry';
import type { ClusterAtLocation, OpenedCluster } from './findClusters';
import { rehearsalsOff, withRehearsalsOn } from '../../core/config/rehearsalsOff';

/** A cluster at a location, and what its stored configuration proposes. */
export interface ProposedCluster extends SortedEntry, OpenedCluster {
  at: string;
  found: ClusterAtLocation;
  system: SystemDefinition;
  /** Of the lost machine, if it was not the default. */
  previousFolder: string | undefined;
}

/** What the user has decided. Nothing of it comes from the location without the user's consent. */
export interface RecoveryAnswers {
  file: string;
  connection: Readonly<Record<string, unknown>>;
  /** Default: that of the file. */
  backupFolder: string | undefined;
  encryption: EncryptionConfig | undefined;
  /** The location is then only read. */
  isTest?: boolean;
  /** Without an answer, the rehearsals stay in the file as a comment. */
  rehearses?: boolean | undefined;
}

/** @throws `core.unknownSystem` */
export function proposeCluster(
  at: string,
  found: ClusterAtLocation,
  opened: OpenedCluster,
): ProposedCluster {
  const { entry = {} } = opened.stored ?? {};
  const system = systemById(String(entry['system'])) ?? systemById(found.system);
  if (system === undefined) {
    throw coreErrors.unknownSystem({
      message: `The backups of "${found.name}" have an unknown cluster type: "${found.system}".`,
    });
  }
  const { backupFolder } = entry;
  const previousFolder = typeof backupFolder === 'string' ? backupFolder : undefined;
  // With rivals, the user chooses the backup.
  const restorable = found.restorable && (opened.onlyOlder?.id ?? found.restorable);
  return {
    at,
    found: { ...found, restorable },
    system,
    previousFolder,
    ...opened,
    ...sortEntry(entry, system, at),
  };
}

/** New backups are encrypted for the user's own key only, because a location could name any recipient. */
export function keyEncryption(file: string, cluster: string, privateKeyFile: string) {
  return { publicKeys: [join(dirname(file), `${cluster}.public.asc`)], privateKeyFile };
}

/**
 * Returns the file's text with the new cluster, and the cluster as it will be read from there.
 *
 * @throws `config.invalid`, `config.nameTaken`
 */
export function withRecoveredCluster(
  before: string,
  { at, found: { name }, system, settings, ownLocation, off }: ProposedCluster,
  { file, connection, backupFolder, encryption: own, isTest = false, rehearses }: RecoveryAnswers,
  defaultBackupFolder: string,
): { text: string; config: ClusterConfig } {
  const answered = rehearses === undefined ? undefined : rehearsalsOff({ off })?.setting;
  const comments = off.filter((setting) => setting !== answered);
  const addWith = (copies: unknown[], encryption: EncryptionConfig | undefined) => {
    const entry = {
      system: system.id,
      ...settings,
      ...connection,
      ...defined({ backupFolder, encryption }),
      copies,
    };
    const added = addRecoveredCluster(before, name, entry, comments);
    const text = rehearses ? withRehearsalsOn(added, { name, off }) : added;
    const { clusters, problems } = parseConfig(text, file, { systems, defaultBackupFolder });
    const config = clusters.find((one) => one.name === name);
    const messages = problems.flatMap(({ cluster = name, message }) =>
      cluster === name ? message : [],
    );
    if (config !== undefined && messages.length === 0) return { text, config };
    throw configErrors.invalid({
      message: `These settings are not valid: ${messages.join(' ')}`,
      next: 'Correct the settings. Nothing was written.',
    });
  };
  const inheriting = addWith([], own);
  // The user has seen that the backups at the location are not encrypted, and new ones follow them.
  const encryption = inheriting.config.isEncryptionUndecided ? 'none' : own;
  const alone = addWith([], encryption);
  if (isRemote(at) || !samePath(alone.config.backupFolder, at)) {
    const options = { ...ownLocation, ...(isTest && { readOnly: true }) };
    return addWith([Object.keys(options).length === 0 ? at : { to: at, ...options }], encryption);
  }
  if (!isTest) return alone;
  throw configErrors.invalid({
    message: `A test writes nothing to ${at}, so that can't be its backup folder.`,
    next: 'Choose another backup folder. Nothing was written.',
  });
}
