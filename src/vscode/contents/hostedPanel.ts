import { randomUUID } from 'node:crypto';
import * as vscode from 'vscode';
import { coreErrors } from '../../core/errors';
import { platformBackupsOf } from '../../core/backups/platformBackups';
import { commands } from '../../ids';
import { backupName } from '../tree/backupItem';
import { hostedPage, type ShownBackup } from './hostedPage';
import { clusterSections } from './clusterSections';
import type { PageTarget } from '../documents/pageUri';
import type { Services } from '../services';
import { type PageStatus, StatefulPage } from '../pages/statefulPage';
import type { SheetRequest } from '../ui/webviewPage';

type HostedPageState = PageStatus & ShownBackup;

const COMMANDS = new Map([
  ['restore', commands.restoreBackup],
  ['fetch', commands.fetchHosted],
  ['pin', commands.pinBackup],
  ['unpin', commands.unpinBackup],
  ['editPolicy', commands.editPolicy],
]);

/** A backup on a platform, as the document of an editor. Only editors can be preview tabs. */
export type HostedDocument = vscode.CustomDocument & ShownBackup;

let requested: ShownBackup | undefined;

/** Announces the backup that is being opened, which need not be in the last listing. */
export function expectPageOf(shown: ShownBackup): void {
  requested = shown;
}

/** Asks the platform for the backup of a tab that VS Code has restored. @throws `core.unknownBackup` */
export async function openHostedDocument(
  { store, hosted: listings }: Services,
  uri: vscode.Uri,
  { server, cluster, id }: PageTarget,
): Promise<HostedDocument> {
  if (requested?.entry.key === cluster && requested.backup.id === id)
    return { ...requested, uri, dispose: () => undefined };
  await store.reload({ server });
  const entry = store.entries.find(({ key }) => key === cluster);
  if (entry) await listings.refresh(entry);
  const listing = entry && listings.of(entry);
  const backup = platformBackupsOf(listing ?? {}).find((listed) => listed.id === id);
  if (entry && backup) return { uri, entry, backup, dispose: () => undefined };
  throw coreErrors.unknownBackup({
    message:
      listing?.error?.message ?? 'This backup was not found. Select a backup in the Clusters view.',
  });
}

/** Shows the page of a backup that has no file to read, and keeps it up to date. */
export function showHostedBackup(
  services: Services,
  { entry, backup }: HostedDocument,
  panel: vscode.WebviewPanel,
): StatefulPage<HostedPageState> {
  // A split editor shows the same backup twice.
  const reader = randomUUID();
  const listings = services.hosted;
  const update = (): void => {
    // Each reload of the configuration replaces the entries.
    entry = services.store.entries.find((other) => other.key === entry.key) ?? entry;
    const { backups, warnings = [], asking, error } = listings.of(entry);
    const found = platformBackupsOf(listings.of(entry)).find(({ id }) => id === backup.id);
    backup = found ?? backup;
    // Only a complete listing proves that the backup is gone.
    const gone = !found && backups !== undefined && !error && warnings.length === 0;
    page.update({ entry, backup, gone, asking, error });
  };
  const subscription = vscode.Disposable.from(
    listings.onDidChange(update),
    services.store.onDidChange(update),
  );
  const title = `Backup ${backupName(backup)}: ${entry.config.name}`;
  const page = new StatefulPage<HostedPageState>(services, {
    screen: 'sheet',
    title,
    logPrefix: title,
    panel,
    shown: { entry, backup },
    sheet: (shown) => hostedPage(shown, clusterSections(services, shown)),
    transientKeys: [],
    receive(request) {
      const { type } = request as SheetRequest;
      update();
      const command = COMMANDS.get(type);
      if (command) void vscode.commands.executeCommand(command, { entry, backup });
      if (type !== 'refresh') return;
      void listings.refresh(entry);
      update();
    },
    onClose() {
      subscription.dispose();
      listings.close(entry, reader);
    },
  });
  listings.open(entry, reader);
  return page;
}
