import * as vscode from 'vscode';
import type { HostedBackup } from '../../core/model';
import { commands } from '../../ids';
import { hostedLabel, hostedSheet } from '../../sheets/hosted';
import type { ListingState } from '../../sheets/hosted';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { StatefulPage } from './statefulPage';
import type { PageStatus, SheetRequest } from './statefulPage';

type HostedPageState = PageStatus & ListingState & { entry: ClusterEntry; hosted: HostedBackup };

/** The open pages, by the key of the cluster and the ID of the backup. */
export const hostedPages = new Map<string, StatefulPage<HostedPageState>>();

const COMMANDS = new Map([
  ['restore', commands.restoreBackup],
  ['plan', commands.planRestore],
  ['remove', commands.deleteBackup],
  ['fetch', commands.fetchHosted],
  ['copyId', commands.copyHostedId],
]);

/** Shows everything that a platform reports about a backup, and keeps the page up to date. */
export function showHostedBackup(
  services: Services,
  entry: ClusterEntry,
  hosted: HostedBackup,
): void {
  const key = `${entry.key}#${hosted.id}`;
  const open = hostedPages.get(key);
  if (open) {
    open.reveal();
    return;
  }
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
    shown: { entry, hosted },
    sheet: (shown) => hostedSheet({ ...shown, updates: true }, new Date()),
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
      listings.close(entry, key);
      hostedPages.delete(key);
    },
  });
  hostedPages.set(key, page);
  listings.open(entry, key);
}
