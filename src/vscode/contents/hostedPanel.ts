import { randomUUID } from 'node:crypto';
import * as vscode from 'vscode';
import { coreErrors } from '../../core/errors';
import type { HostedBackup } from '../../core/model';
import { commands } from '../../ids';
import { hostedLabel, hostedSheet } from '../../sheets/hosted';
import type { ListingState } from '../../sheets/hosted';
import { timeText } from '../../text/localTime';
import { pageUri } from '../documents/pageUri';
import type { PageTarget } from '../documents/pageUri';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { StatefulPage } from '../pages/statefulPage';
import type { PageStatus } from '../pages/statefulPage';
import type { SheetRequest } from '../ui/webviewPage';

type HostedPageState = PageStatus & ListingState & { entry: ClusterEntry; hosted: HostedBackup };

const COMMANDS = new Map([
  ['restore', commands.restoreBackup],
  ['plan', commands.planRestore],
  ['remove', commands.deleteBackup],
  ['fetch', commands.fetchHosted],
  ['copyId', commands.copyHostedId],
]);

/** A backup on a platform, as the document of an editor. Only editors can be preview tabs. */
export interface HostedDocument extends vscode.CustomDocument {
  entry: ClusterEntry;
  hosted: HostedBackup;
}

/** The backup that is being opened, which need not be in the last listing. */
let requested: HostedDocument | undefined;

/** Returns the URI that opens a backup's page. */
export function hostedPageUri(entry: ClusterEntry, hosted: HostedBackup): vscode.Uri {
  const name = hosted.created === undefined ? hosted.name : timeText(hosted.created);
  const uri = pageUri(entry, name, { id: hosted.id, isHosted: true });
  requested = { uri, entry, hosted, dispose: () => undefined };
  return uri;
}

/** Asks the platform for the backup of a tab that VS Code has restored. @throws `core.unknownBackup` */
export async function openHostedDocument(
  { store, hosted: listings }: Services,
  uri: vscode.Uri,
  { server, cluster, id }: PageTarget,
): Promise<HostedDocument> {
  if (requested?.entry.key === cluster && requested.hosted.id === id) return { ...requested, uri };
  await store.reload({ server });
  const entry = store.entries.find(({ key }) => key === cluster);
  if (entry) await listings.refresh(entry);
  const { backups, error } = entry ? listings.of(entry) : {};
  const hosted = backups?.find((one) => one.id === id);
  if (entry && hosted) return { uri, entry, hosted, dispose: () => undefined };
  throw coreErrors.unknownBackup({
    message: error?.message ?? 'This backup was not found. Select a backup in the Clusters view.',
  });
}

/** Shows everything that a platform reports about a backup, and keeps the page up to date. */
export function showHostedBackup(
  services: Services,
  { entry, hosted }: HostedDocument,
  panel: vscode.WebviewPanel,
): StatefulPage<HostedPageState> {
  // A split editor shows the same backup twice.
  const reader = randomUUID();
  const listings = services.hosted;
  const update = (): void => {
    // Each reload of the configuration replaces the entries.
    entry = services.store.entries.find((other) => other.key === entry.key) ?? entry;
    const { backups, warnings = [], asking, error } = listings.of(entry);
    const found = backups?.find(({ id }) => id === hosted.id);
    hosted = found ?? hosted;
    // Only a complete listing proves that the backup is gone.
    const gone = !found && backups !== undefined && !error && warnings.length === 0;
    page.update({ entry, hosted, gone, asking, error });
  };
  const subscription = listings.onDidChange(update);
  const title = `Backup ${hostedLabel({ entry, hosted })}: ${entry.config.name}`;
  const page = new StatefulPage<HostedPageState>(services, {
    screen: 'sheet',
    title,
    logPrefix: title,
    panel,
    shown: { entry, hosted },
    sheet: (shown) => hostedSheet({ ...shown, updates: true }),
    transientKeys: [],
    receive(request) {
      const { type } = request as SheetRequest;
      update();
      const command = COMMANDS.get(type);
      if (command) void vscode.commands.executeCommand(command, { entry, hosted });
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
