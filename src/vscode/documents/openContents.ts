import { basename } from 'node:path';
import type { StoredBackup } from '../../core/backups/backup';
import type { SourceRef } from '../../runtime/storage/sourceRef';
import type { BackupScope } from '../../core/model/model';
import type { DecryptionSecrets } from '../../core/ports';
import { configuredDecryption, withDecryption } from '../secrets/decryption';
import { readWithDecryption, withReadProgress } from './definitionContent';
import { findBackupByPath, sourceOfPath } from '../store/findByPath';
import type { Services } from '../services';
import { backupSourceOf, type OnMachine } from '../../runtime/cluster/clusterEntry';
import type { ClusterEntry } from '../store/clusterStore';
import { backupName } from '../tree/backupItem';

/** The browsable contents of a backup or a cluster. */
export interface BrowsableContents extends OnMachine {
  /** The backup's file. Undefined for a live cluster. */
  readonly file?: string;
  /** The key of a live cluster. */
  readonly cluster?: string;
  readonly name: string;
  /** The secrets that decrypted the backup. */
  readonly decryption: DecryptionSecrets;
  withSession<T>(question: (session: number) => Promise<T>): Promise<T>;
}

export interface OpenContents extends BrowsableContents {
  session: number;
  close(): void;
}

export const canBrowse = ({ definition }: ClusterEntry) =>
  definition.capabilities.inside !== undefined;

export async function openBackupContents(
  services: Services,
  entry: ClusterEntry,
  backup: StoredBackup,
): Promise<OpenContents> {
  const [{ path }] = backup.files;
  const source = backupSourceOf(entry, backup.id);
  const configured = await configuredDecryption(services, entry);
  return withDecryption(services, entry, path, configured, (decryption) =>
    openSource(services, source, {
      server: entry.server,
      file: path,
      name: backupName(backup),
      decryption,
    }),
  );
}

export function openFileContents(
  services: Services,
  on: OnMachine,
  file: string,
  knownSecrets?: DecryptionSecrets,
): Promise<OpenContents> {
  const listed = findBackupByPath(services.store, on, file);
  const name = listed ? backupName(listed.backup) : basename(file);
  const open = (decryption: DecryptionSecrets) =>
    openSource(services, sourceOfPath(services.store, on, file), {
      server: on.server,
      file,
      name,
      decryption,
    });
  return readWithDecryption(services, on, file, open, knownSecrets);
}

export async function openSource(
  services: Services,
  source: SourceRef,
  details: Omit<BrowsableContents, 'withSession'>,
) {
  const session = await withReadProgress(details.file ?? details.name, (options) =>
    services.machines
      .of(details)
      .call('contentsOpen', { source, decryption: details.decryption }, options),
  );
  return toOpenContents(services, { ...details, session });
}

export async function openLiveContents(
  services: Services,
  entry: ClusterEntry,
  scope?: BackupScope,
): Promise<OpenContents> {
  const { name } = entry.config;
  const cluster = await services.store.resolve(entry, 'storedOrPrompt');
  const session = await withReadProgress(name, (options) =>
    services.machines.of(entry).call('contentsOpenLive', { cluster, scope }, options),
  );
  return toOpenContents(services, {
    session,
    server: entry.server,
    cluster: entry.key,
    name: `${name} now`,
    decryption: {},
  });
}

function toOpenContents(
  { machines, log }: Services,
  details: Omit<OpenContents, 'withSession' | 'close'>,
): OpenContents {
  const { session } = details;
  const machine = machines.of(details);
  return {
    ...details,
    withSession: (question) => question(session),
    close() {
      machine
        .call('contentsClose', { session })
        .catch((error: unknown) => log.debug(`${details.name}: ${String(error)}`));
    },
  };
}
