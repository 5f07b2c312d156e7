import * as vscode from 'vscode';
import { coreErrors, type ErrorInfo, isCancellation, toErrorInfo } from '../../core/errors';
import { applicableEntries } from '../../core/model/sheet';
import { editorErrors } from '../editorErrors';
import { isDismissal } from '../ui/dismissal';
import { errorMessage, nextStepOf } from '../ui/messages/errorMessage';
import { flashStatusMessage } from '../ui/progress';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { commands } from '../../ids';
import { isResultUnknown, mayBeRestored } from '../../core/errorFixes';

export const TRY_AGAIN = 'Try Again';

export interface RunOptions {
  /** Lets a read-only command run in an untrusted workspace. */
  untrusted?: boolean;
  /**
   * Runs when the user selects Try Again. It must start the command from the beginning, so that a restore or a deletion
   * is planned and confirmed again.
   */
  retry?: () => Promise<unknown>;
}

/**
 * Wraps every command: checks workspace trust, logs the duration and shows errors. Resolves to undefined if the command
 * failed or was cancelled. The status bar notes cancelled work, and a dismissed question shows nothing.
 */
export async function runCommand<T>(
  services: Pick<Services, 'log' | 'ui'>,
  id: string,
  run: () => Promise<T>,
  options: RunOptions = {},
): Promise<T | undefined> {
  const { log } = services;
  const start = performance.now();
  const took = () => `${Math.round(performance.now() - start)} ms`;
  try {
    if (!options.untrusted && !vscode.workspace.isTrusted) {
      throw editorErrors.untrusted({
        message: 'This workspace is not trusted, so nothing was started.',
      });
    }
    const result = await run();
    log.debug(`${id}: done in ${took()}`);
    return result;
  } catch (error) {
    if (isCancellation(error)) {
      log.info(`${id}: cancelled after ${took()}`);
      if (!isDismissal(error)) flashStatusMessage('circle-slash', 'Cancelled');
      return undefined;
    }
    // Not awaited, because a notification stays until it is closed.
    const { retry } = options;
    const again = retry && (() => runCommand(services, id, retry, options));
    void showCommandError(services, id, toErrorInfo(error), again);
    return undefined;
  }
}

/** Shows an error and what to do next, with buttons for the next step and for the details. */
export async function showCommandError(
  services: Pick<Services, 'log' | 'ui'>,
  id: string,
  info: ErrorInfo,
  retry?: () => Promise<unknown>,
): Promise<void> {
  const { log, ui } = services;
  log.error(`${id}: ${info.code}: ${info.message} ${info.next}`);
  if (info.detail !== undefined) log.debug(info.detail);
  const [step, command] = nextStepOf(info) ?? [];
  const buttons = applicableEntries([step, retry !== undefined && canTryAgain(info) && TRY_AGAIN]);
  const level = info.category === 'failed' ? 'error' : 'warn';
  const answer = await ui[level](errorMessage(info), ...buttons);
  if (command !== undefined && answer === step) {
    const result = await vscode.commands.executeCommand(command);
    // The other steps leave something for the user to do first.
    if (command === commands.getRestic && result === true) await retry?.();
  }
  if (answer === TRY_AGAIN) await retry?.();
}

/** An invalid request would only fail again. */
function canTryAgain(error: ErrorInfo): boolean {
  return error.category !== 'usage' && !mayBeRestored(error) && !isResultUnknown(error);
}

/**
 * Returns a command's argument with its cluster as it is configured now, because the user may have corrected it.
 *
 * @throws `core.unknownCluster`
 */
export function withCurrentEntry({ store }: Pick<Services, 'store'>, argument: unknown): unknown {
  const before = (argument as { entry?: ClusterEntry } | undefined)?.entry;
  if (before === undefined) return argument;
  const entry = store.entries.find(({ key }) => key === before.key);
  if (entry !== undefined) return { ...(argument as object), entry };
  throw coreErrors.unknownCluster({
    message: `Cluster "${before.config.name}" is no longer configured.`,
    next: 'Select a cluster in the Clusters view.',
  });
}
