import type { ErrorInfo } from '../../core/errors';
import { tools } from '../../ids';
import type { ToolContext } from './tool';

/** An error as a model gets it. */
export interface ShownProblem {
  code: string;
  problem: string;
  next: string;
}

const SEE_LOG = 'Ask the user to run "Cluster Backup: Show Log", which has the details.';
const NO_SECRETS_IN_CHAT = 'Never ask for the secret in the chat.';

/** Stands for a warning of a platform's listing, which has no code of its own. */
export const PARTLY_LISTED = { code: 'partlyListed', category: 'failed', next: '' } as const;

/** The first entry that matches the code applies. */
const PROBLEMS: readonly [code: RegExp, problem: string, next: string][] = [
  [
    /^editor\.untrusted$/,
    'This workspace is not trusted, so the tools of Cluster Backup are off.',
    'Tell the user. Only the user can decide to trust it.',
  ],
  [
    /^config\.secretMissing$/,
    'A token, password or passphrase of the cluster is not available.',
    `Ask the user to select "Enter Secrets…" in "Cluster Backup: Manage", or to set the environment variable that the configuration names. ${NO_SECRETS_IN_CHAT}`,
  ],
  [
    /^core\.needs(Passphrase|Key)$|^openpgp\.wrongPassphrase$/,
    'The backup is encrypted, and no stored passphrase or configured key opens it.',
    `Ask the user to select "Enter Secrets…" in "Cluster Backup: Manage", or to open the backup in the editor. ${NO_SECRETS_IN_CHAT}`,
  ],
  [
    /^contents\.notThere$/,
    'No backup contains an object with this path.',
    `Find the exact path with ${tools.search}.`,
  ],
  [
    /^core\.unknownBackup$|^vault\.missingFile$/,
    'The file of the backup is missing.',
    `Choose another backup from ${tools.backups}.`,
  ],
  [
    /^(snapshot|verify)\.|^openpgp\.damaged$/,
    'The backup is damaged, or is not in a known format.',
    `Tell the user, and choose another backup from ${tools.backups}.`,
  ],
  [/^core\.unsupported$/, 'This is not possible for this cluster type or this backup.', SEE_LOG],
  [/^server\./, 'The server of the cluster does not respond, or can’t be used.', SEE_LOG],
  [/^partlyListed$/, 'There may be more backups on the platform.', SEE_LOG],
  [/^vault\./, 'The backup folder, or a file in it, can’t be read.', SEE_LOG],
  [/^copies\./, 'A location of copies can’t be read.', SEE_LOG],
  [/^config\./, 'The configuration, or a file that it names, can’t be used.', SEE_LOG],
  [/^http\.|\.unreachable$/, 'The cluster can’t be reached, or gave no usable response.', SEE_LOG],
];

/** A message can quote a response, a file or an address with a password, so a model gets a fixed text instead. */
export function shownProblem({ code, message, next }: ErrorInfo): ShownProblem {
  if (code === 'editor.toolInput') return { code, problem: message, next };
  const [, problem = 'The request failed.', advice = SEE_LOG] =
    PROBLEMS.find(([pattern]) => pattern.test(code)) ?? [];
  return { code, problem, next: advice };
}

/** Returns a problem that does not end the tool, and logs its details. */
export function reportProblem(error: ErrorInfo, { logProblem }: ToolContext): ShownProblem {
  logProblem(error);
  return shownProblem(error);
}
