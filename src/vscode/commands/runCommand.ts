import * as vscode from 'vscode';
import { coreErrors, isCancellation, toErrorInfo } from '../../core/errors';
import type { ErrorInfo } from '../../core/errors';
import { editorErrors } from '../editorErrors';
import { flashStatusMessage } from '../ui/progress';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';

export const TRY_AGAIN = 'Try Again';
const SHOW_LOG = 'Show Log';

/** After these errors the cluster has, or may have, the restored state. The user must check that first. */
const MAY_BE_RESTORED = /\.restore(Unchecked|Unconfirmed)$/;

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
 * failed or was cancelled, after reporting that to the user.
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
      flashStatusMessage('circle-slash', 'Cancelled');
      return undefined;
    }
    // Not awaited, because a notification stays until it is closed.
    const { retry } = options;
    const again = retry && (() => runCommand(services, id, retry, options));
    void showCommandError(services, id, toErrorInfo(error), again);
    return undefined;
  }
}

/** Shows an error and what to do next, with buttons to try again and to open the log. */
export async function showCommandError(
  services: Pick<Services, 'log' | 'ui'>,
  id: string,
  info: ErrorInfo,
  retry?: () => Promise<unknown>,
): Promise<void> {
  const { log, ui } = services;
  log.error(`${id}: ${info.code}: ${info.message} ${info.next}`);
  if (info.detail !== undefined) log.debug(info.detail);
  const text = `${info.message} ${info.next} [${info.code}]`;
  const buttons = retry !== undefined && canTryAgain(info) ? [TRY_AGAIN, SHOW_LOG] : [SHOW_LOG];
  const answer = await ui[info.category === 'failed' ? 'error' : 'warn'](text, ...buttons);
  if (answer === SHOW_LOG) log.show(true);
  if (answer === TRY_AGAIN) await retry?.();
}

/** An invalid request would only fail again. */
function canTryAgain({ category, code }: ErrorInfo): boolean {
  return category !== 'usage' && !MAY_BE_RESTORED.test(code);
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
