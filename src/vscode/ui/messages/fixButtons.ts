import type { FixType } from '../../../core/fixAction';
import type { Fixable } from '../../../core/advice';
import { commands, views } from '../../../ids';

/** What the editor does for an action. */
export interface FixButton {
  command: string;
  title: string;
  /** Follows "click to" in a row. Without it, a problem gets no row for this button. */
  verb: string | undefined;
}

function button(command: string, title: string, verb?: string): FixButton {
  return { command, title, verb };
}

/** The cluster's page explains the problem, and has its buttons. */
const review = button(commands.showProtection, 'Review and Fix…', 'fix');
const resolve = button(commands.resolveRestore, 'Resolve…', 'resolve');

export const CHANGE_CONNECTION = button(commands.changeConnection, 'Change Address or Login…');

export const FIX_BUTTONS: Readonly<Record<FixType, FixButton>> = {
  acceptAsNormal: review,
  acceptLoss: button(commands.acknowledgeLoss, 'Acknowledge…', 'acknowledge'),
  acknowledge: review,
  addRecipient: button(commands.addRecipient, 'Add Recipient…', 'add a recipient'),
  addServer: button(commands.addServer, 'Add Server…'),
  allowIncremental: button(commands.allowIncremental, 'Make Incremental Backups…'),
  allowPause: button(commands.dumpDatabases, 'Allow Short Pause…', 'allow'),
  allowRelay: button(commands.allowRelay, 'Include Data of All Nodes…', 'fix'),
  allowSecretValues: button(commands.allowSecretValues, 'Store Values of Secrets…', 'fix'),
  backUp: button(commands.createBackup, 'Back Up Now', 'back up'),
  backUpOnPlatform: button(commands.backUpWithOptions, 'Back Up with Options…', 'back up'),
  browse: button(commands.openBackup, 'Open Backup'),
  chooseFolders: button(commands.chooseFolders, 'Choose Folders…', 'choose'),
  cleanUp: resolve,
  copy: button(commands.copyBackups, 'Copy', 'copy'),
  correct: review,
  delete: button(commands.deleteBackup, 'Delete Backup…'),
  dumpDatabases: button(commands.dumpDatabases, 'Set Up Database Backups…', 'turn on'),
  encrypt: button(commands.encryptBackups, 'Encrypt Backups…'),
  enterMissingSecret: button(commands.showState, 'Enter Secrets…'),
  enterSecrets: button(commands.enterSecrets, 'Enter Secrets…', 'enter'),
  explain: button(commands.showState, review.title),
  explainPrune: button(commands.pruneCluster, 'Show Why', 'see why'),
  finish: resolve,
  getRestic: button(commands.getRestic, 'Get Restic'),
  goBack: resolve,
  keep: resolve,
  notify: button(commands.testNotification, 'Send Test Notification', 'test'),
  open: button(commands.openBackup, 'Open Backup'),
  openConfiguration: button(commands.openConfig, 'Open Configuration', 'open'),
  openDamaged: button(commands.openBackup, 'Open Damaged Backup'),
  planRestore: button(commands.planRestore, 'Show Restore Plan'),
  recover: button(commands.recoverCluster, 'Recover Quorum or Unseal…', 'recover'),
  refill: button(commands.refillFolder, 'Refill from Copies…', 'refill'),
  refresh: button(commands.refreshClusters, 'Refresh'),
  rehearse: button(commands.rehearseRestore, 'Rehearse…', 'rehearse'),
  repair: button(commands.showProtection, review.title),
  replace: button(commands.refillFolder, 'Replace from Copy…', 'replace from copy'),
  restore: button(commands.restoreBackup, 'Restore…', 'restore'),
  resume: resolve,
  search: button(commands.searchBackups, 'Search All Backups…'),
  showActivity: button(`${views.activity}.focus`, 'Show Activity'),
  startSchedules: button(commands.setUpSchedules, 'Run Schedules'),
  testSchedules: button(commands.setUpSchedules, 'Test Schedules Again…', 'test again'),
  trustWorkspace: button('workbench.trust.manage', 'Manage Workspace Trust'),
  updateSecrets: button(commands.setUpSchedules, 'Update Secrets…', 'update'),
  updateServer: button(commands.updateServer, 'Update Server…'),
  verify: button(commands.verifyBackup, 'Verify', 'verify'),
};

/** The commands that advice names, and whose buttons have another title than the palette. */
const PALETTE_TITLES: Readonly<Record<string, string>> = {
  [commands.acknowledgeLoss]: 'Acknowledge Vanished Backups…',
  [commands.copyBackups]: 'Copy Backups Now',
  [commands.deleteBackup]: 'Delete Backup (Remove Backup)…',
  [commands.dumpDatabases]: 'Set Up Database Backups…',
  [commands.planRestore]: 'Restore a Backup (Rollback)…',
  [commands.refillFolder]: 'Refill Backup Folder from Copies…',
  [commands.rehearseRestore]: 'Test Restore (Rehearse)…',
  [commands.resolveRestore]: 'Show Unfinished Restore',
  [commands.showProtection]: 'Show Cluster Page',
};

/** Returns the title under which the Command Palette has an action. */
export function paletteTitle(type: FixType): string {
  const { command, title } = FIX_BUTTONS[type];
  return PALETTE_TITLES[command] ?? title;
}

/** Returns the button of a problem's best fix, unless the problem has a row of its own, such as that of an error. */
export function remedyFor({ fixes: [best] }: Pick<Fixable, 'fixes'>): FixButton | undefined {
  const remedy = best && FIX_BUTTONS[best.type];
  return remedy?.verb === undefined ? undefined : remedy;
}

/** Returns the words that announce a button in a row, and the context value that shows it there. */
export function rowOfButton({ command, verb = 'fix' }: FixButton) {
  return { command, hint: `click to ${verb}`, menu: `problem+${command.split('.').at(-1) ?? ''}` };
}
