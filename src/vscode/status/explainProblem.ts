import * as vscode from 'vscode';
import type { ClusterArgument } from '../commands/choose';
import { secretNeeds } from '../../core/config/secretNeeds';
import type { ErrorInfo } from '../../core/errors';
import { applicableEntries, noticeText } from '../../core/model/sheet';
import { commands } from '../../ids';
import { backupSheet } from '../../sheets/backup';
import { isCredentialError } from '../../core/verdict/failureCause';
import { TRY_AGAIN } from '../commands/runCommand';
import { bucketsOf, copyTargets } from '../store/copyLocations';
import type { Services } from '../services';
import type { ClusterEntry, ListedBackup } from '../store/clusterStore';
import { isConnectionError } from './connectionError';
import { wasDismissed } from '../ui/dismissal';
import { editorAdvice } from '../ui/messages/errorMessage';
import { messageFrom } from '../ui/messages/message';
import { flashStatusMessage, withStatusBarProgress } from '../ui/progress';
import type { SheetNode } from '../tree/nodes';
import { isFolderMissing } from '../tree/menus';
import { notify } from '../ui/messages/notify';
import { CHANGE_CONNECTION, FIX_BUTTONS } from '../ui/messages/fixButtons';

const ENTER_KEYS = { title: 'Enter Keys of a Bucket…', command: commands.enterBucketKeys };

/** Handles a click on a red row: asks for a missing secret, or shows the error with buttons for what to do. */
export async function explainProblem(
  services: Services,
  { entry, error, backup }: ClusterArgument & Pick<SheetNode, 'error'>,
): Promise<void> {
  if (entry === undefined) return;
  if (error?.code === 'config.secretMissing' && (await askMissingSecrets(services, entry))) return;
  // Not awaited, because a notification stays until it is closed.
  if (error !== undefined) void showError(services, entry, error);
  else if (backup !== undefined)
    showMissingBackup(services, services.store.entryOfBackup(entry, backup.id));
}

function storedSecretNeeds({ config, definition }: ClusterEntry) {
  return secretNeeds(config, definition).filter(({ reference }) => 'secret' in reference);
}

/** @returns false if there was nothing to ask for, because the secret comes from the environment */
async function askMissingSecrets(
  { machines, store }: Services,
  entry: ClusterEntry,
): Promise<boolean> {
  const { secrets } = machines.of(entry);
  let hasAsked = false;
  for (const need of storedSecretNeeds(entry)) {
    if (await secrets.stored(need)) continue;
    hasAsked = true;
    // The secrets that were entered so far may already solve the problem, so the health is refreshed in any case.
    if (await wasDismissed(secrets.ask(need))) break;
  }
  if (hasAsked) await store.refreshHealth(entry);
  return hasAsked;
}

async function showError(services: Services, entry: ClusterEntry, error: ErrorInfo): Promise<void> {
  const { code } = error;
  const canEnter = isCredentialError(code, entry.definition) && storedSecretNeeds(entry).length > 0;
  const canRefill =
    code === 'vault.notMounted' && isFolderMissing(entry) && copyTargets(entry).length > 0;
  const buttons = applicableEntries([
    canEnter && FIX_BUTTONS.enterSecrets,
    code === 'copies.denied' && bucketsOf(entry).length > 0 && ENTER_KEYS,
    { title: TRY_AGAIN, command: undefined },
    canRefill && FIX_BUTTONS.refill,
    isConnectionError(entry, error) ? CHANGE_CONNECTION : FIX_BUTTONS.openConfiguration,
  ]);
  // The row or the list that has led here has shown the error already.
  const { text, more } = messageFrom(editorAdvice(error));
  const message = { text: `${entry.config.name}: ${text}`, more: error.message, next: more, code };
  const answer = await services.ui.error(message, ...buttons.map(({ title }) => title));
  // The configuration may have changed while the notification was open.
  const current = services.store.entries.find(({ key }) => key === entry.key);
  if (current === undefined) return;
  const command = buttons.find(({ title }) => title === answer)?.command;
  if (command !== undefined) await vscode.commands.executeCommand(command, { entry: current });
  if (answer !== TRY_AGAIN) return;
  const { name } = current.config;
  const errors = await withStatusBarProgress(`Checking ${name}`, () => recheck(services, current));
  const remaining = errors.find((one) => one.code === code) ?? errors[0];
  if (remaining === undefined) flashStatusMessage('check', `${name}: the problem is solved`);
  else await showError(services, current, remaining);
}

/** Repeats the requests behind a cluster's rows, and returns their errors. */
async function recheck({ store, contents, hosted, missing }: Services, entry: ClusterEntry) {
  missing.forget(entry);
  const failed = [contents, hosted].filter((list) => list.of(entry).error !== undefined);
  await Promise.all([
    store.refreshCopies(entry),
    store.refreshBackups(entry),
    store.refreshHealth(entry),
    ...failed.map((list) => list.refresh(entry)),
  ]);
  const { health, unknown } = store.entries.find(({ key }) => key === entry.key) ?? entry;
  return applicableEntries([
    health.state === 'unreachable' && health.error,
    ...unknown.map(({ error }) => error),
    ...failed.map((list) => list.of(entry).error),
  ]);
}

function showMissingBackup({ ui }: Services, { entry, backup }: ListedBackup) {
  const text = messageFrom(noticeText(backupSheet(backup.files[0]).verdict));
  const buttons = [FIX_BUTTONS.backUp, FIX_BUTTONS.delete].map(
    ({ title, command }) => [title, command, { entry, backup }] as const,
  );
  notify(ui.warn, text, ...buttons);
}
