import type { ClusterConfig } from '../../core/config/parse';
import { webhookNeeds } from '../../core/config/secretNeeds';
import type { SecretLookup } from '../../core/config/secrets';
import { type ErrorInfo, messageOf, toErrorInfo } from '../../core/errors';
import type { CopyReport } from '../../core/operations/copy/copyTypes';
import type { Log } from '../../core/ports';
import type { Operations } from '../../runtime/operations';

export interface AlertSender {
  /** Never prompts. */
  stored: SecretLookup;
  log: Log;
  send(params: Parameters<Operations['notifyOfManualBackup']>[0]): Promise<void>;
}

/** Mistakes in the command itself. Those in the configuration would fail the next backup too. */
const MISTYPED =
  /^cli\.(?:usage|confirmationNeeded)$|\.(?:badLabel|unsupported|unknown[A-Z]\w+|wrongNode)$/;

/** The user has stopped the backup or mistyped it, or another run is using the cluster. */
const isNoFailure = ({ category, code }: ErrorInfo) =>
  category === 'cancelled' ||
  (category === 'usage' && MISTYPED.test(code)) ||
  code === 'vault.locked';

/**
 * Runs a manual backup, or a step of it. Tells the cluster's recipients if it fails, and when backups work again.
 *
 * @param isBackup false for a step that only prepares the backup
 */
export async function withBackupAlerts<T>(
  config: ClusterConfig,
  sender: AlertSender,
  work: () => Promise<T>,
  isBackup: (result: T) => boolean,
): Promise<T> {
  const result = await work().catch(async (error: unknown) => {
    const info = toErrorInfo(error);
    if (!isNoFailure(info)) await tellRecipients(config, sender, info);
    throw error;
  });
  if (isBackup(result)) await tellRecipients(config, sender);
  return result;
}

/** Tells the cluster's recipients if the copy of a manual backup has failed, and when copying works again. */
export async function sendCopyAlert(
  config: ClusterConfig,
  sender: AlertSender,
  { to, error }: Pick<CopyReport, 'to' | 'error'>,
): Promise<void> {
  if (error === undefined || !isNoFailure(error)) await tellRecipients(config, sender, error, to);
}

/** Never throws, because the result of the backup matters more. */
async function tellRecipients(
  config: ClusterConfig,
  sender: AlertSender,
  failure?: ErrorInfo,
  to?: string,
) {
  const notices = config.policy?.notices ?? [];
  if (notices.length === 0) return;
  try {
    const secrets = await Promise.all(
      webhookNeeds({ ...config, policy: { notices } }).map(async (need) => ({
        need,
        // The notification then waits for the agent, which may have the secret.
        value: await sender.stored(need).catch(() => undefined),
      })),
    );
    const error = failure && { code: failure.code, message: failure.message, next: failure.next };
    await sender.send({ config, secrets, error, to });
  } catch (error) {
    sender.log.warn(`The recipients of "${config.name}" were not told: ${messageOf(error)}`);
  }
}
