import type { ErrorInfo } from '../../../core/errors';
import { commands } from '../../../ids';
import { messageFrom } from './message';
import type { Message } from './message';
import type { CommandButton } from './notify';

type Shown = Pick<ErrorInfo, 'message' | 'next' | 'code'>;

/** After these errors the cluster has, or may have, the restored state. The user must check that first. */
export const MAY_BE_RESTORED = /\.restore(Unchecked|Unconfirmed)$/;

/** The cluster has the restored state, and needs keys or a restart. */
export const STILL_SEALED = /\.restoreSealed$/;

/** Errors whose first sentence would hide what matters most. */
const HEADLINES: readonly (readonly [code: RegExp, text: string])[] = [
  [/\.restoreUnconfirmed$/, 'The restore may have been applied, so check the cluster first.'],
  [/^core\.restoreIncomplete$/, 'Only a part of the changes was made.'],
];

/** Advice for the command line, and the same advice for the editor. */
const EDITOR_ADVICE: readonly (readonly [RegExp, string])[] = [
  [/Turn encryption on: cluster-backup passphrase .* --turn-on/, 'Run “Encrypt Backups…”.'],
  [/"cluster-backup create" with --new-vault, or .* in the editor/, '“Back Up Now…”'],
  [/"cluster-backup create [^"]* --new-(?:passphrase|cluster)"/, '“Back Up Now…”'],
  [/"cluster-backup refill"/, '“Refill Backup Folder from Copies…”'],
  [/["`]cluster-backup folders [^"`]*["`]/, '“Choose Folders…”'],
  [/"cluster-backup recover [^"]*"/, '“Recover Cluster…”'],
  [/"cluster-backup resume [^"]*"/g, '“Show Unfinished Restore”'],
  [/run the same command with --accept \S+(?=\.$)/, 'confirm the second plan'],
  [/ In a script, add --keys-file or --keys-env\./, ''],
  [/"cluster-backup copy"/, '“Copy Backups Now”'],
  [/"cluster-backup notify"/, '“Send Test Notification”'],
  [/"cluster-backup delete [^"]*"/, '“Delete Backup…”'],
  [/"cluster-backup find --all TEXT"/, '“Search All Backups…”'],
  [/"cluster-backup (inspect|ls)"/, '“Open Backup”'],
  [/a backup from "cluster-backup list"/, 'a backup in the Clusters view'],
  [/"cluster-backup contents CLUSTER"/, 'The Clusters view'],
  [/: restore --dry-run/, ' with “Show Restore Plan (Dry Run)…”'],
  [/ with --answer node:OLD=NEW/, ' in the plan'],
  [/,? or (use another file with --config|with --passphrase-env|--private-key)/, ''],
];

/** Names the editor's command instead of a command line, where there is one. */
export function editorAdvice(next: string): string {
  return EDITOR_ADVICE.reduce((text, [line, command]) => text.replace(line, command), next);
}

/**
 * An error as a notification: what happened, with the rest, the next step and the code as details.
 *
 * @param headline replaces the error's first sentence, which then is a detail too
 */
export function errorMessage(
  { message, next, code }: Shown,
  headline = HEADLINES.find(([codes]) => codes.test(code))?.[1],
): Message {
  const start = headline === undefined ? messageFrom(message) : { text: headline, more: message };
  return { ...start, next: editorAdvice(next), code };
}

const NEXT_STEPS: readonly (readonly [code: RegExp, step: CommandButton])[] = [
  [/^editor\.untrusted$/, ['Manage Workspace Trust', 'workbench.trust.manage']],
  [/^editor\.(noBackups|notAllowed)$/, ['Back Up Now…', commands.createBackup]],
  [/^core\.needsEncryption$/, ['Encrypt Backups…', commands.encryptBackups]],
  [
    /^config\.secretMissing$|\.(tokenUnknown|tokenExpired|badToken|badLogin|apiLogin)$/,
    ['Enter Secrets…', commands.enterSecrets],
  ],
  [/\.(noLeader|sealed|restoreSealed)$/, ['Recover Cluster…', commands.recoverCluster]],
  [
    /^config\.(invalid|badSecret)$|^core\.(needsKey|unknownCluster|unknownSystem)$|\.bad(Connection|Address|CaFile)$/,
    ['Open Configuration', commands.openConfig],
  ],
  [MAY_BE_RESTORED, ['Show Restore Plan', commands.planRestore]],
];

/** Returns the command that helps with an error, if trying again is not enough. */
export function nextStepOf({ code }: Pick<ErrorInfo, 'code'>): CommandButton | undefined {
  return NEXT_STEPS.find(([codes]) => codes.test(code))?.[1];
}
