import * as vscode from 'vscode';
import { isCancellation, toErrorInfo } from '../../core/errors';
import type { ErrorInfo } from '../../core/errors';
import { editorErrors } from '../editorErrors';
import { flashStatusMessage } from '../ui/progress';
import type { Services } from '../services';

export interface RunOptions {
  /** Lets a read-only command run in an untrusted workspace. */
  untrusted?: boolean;
}

/**
 * Wraps every command: checks workspace trust, logs the duration and shows errors. Resolves to undefined if the command
 * failed or was cancelled, after reporting that to the user.
 */
export async function runCommand<T>(
  services: Services,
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
      flashStatusMessage('circle-slash', 'Cancelled');
      return undefined;
    }
    // Not awaited, because a notification stays until it is closed.
    void showCommandError(services, id, toErrorInfo(error));
    return undefined;
  }
}

/** Shows an error and what to do next, with a button that opens the log. */
export async function showCommandError(
  services: Services,
  id: string,
  info: ErrorInfo,
): Promise<void> {
  const { log, ui } = services;
  log.error(`${id}: ${info.code}: ${info.message} ${info.next}`);
  if (info.detail !== undefined) log.debug(info.detail);
  const text = `${info.message} ${info.next} [${info.code}]`;
  const answer =
    info.category === 'failed' ? await ui.error(text, 'Show Log') : await ui.warn(text, 'Show Log');
  if (answer === 'Show Log') log.show(true);
}
