import { coreErrors, hasCode, messageOf, throwIfCancelled } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import { fixedPauses, retry } from '../../../core/util/retry';
import type { VaultCluster } from '../api/cluster';
import { probeRequests, readCapabilities, SNAPSHOT_PATH } from '../api/sys';
import { auditRequestAdvice } from '../errors';
import type { VaultFacts } from '../snapshot/facts';

/** The leader can change once more after a restore. */
const ELECTION_WAIT = { attempts: 6, pauseMs: 2000 };
const LOST_LOGIN = /^hashicorpVault\.(tokenInvalid|loginRefused|denied|badConnection)$/;

/**
 * Tests that the restored cluster serves requests. Returns whether the login works.
 *
 * @param ifLost completes the warning about a login that does not work
 * @throws `core.checkAfterRestore`
 */
export async function checkRequests(
  cluster: VaultCluster,
  { auditId }: VaultFacts,
  { signal, log }: RunContext,
  ifLost = 'Backups fail until you configure a login from the time of the backup.',
): Promise<boolean> {
  const attempt = async () => {
    const leader = await cluster.leader(signal);
    await probeRequests(leader, signal);
    await readCapabilities(leader, SNAPSHOT_PATH, signal);
  };
  try {
    await retry(
      attempt,
      fixedPauses((error) => !hasCode(error, LOST_LOGIN), ELECTION_WAIT),
      signal,
    );
    return true;
  } catch (cause) {
    throwIfCancelled(signal);
    const message = messageOf(cause);
    if (hasCode(cause, LOST_LOGIN)) {
      log.warn(`${message} ${ifLost}`);
      return false;
    }
    const { title, product } = cluster.target;
    const hasDevices = auditId !== undefined;
    throw coreErrors.checkAfterRestore({
      message: `${title} has the snapshot, but serves no requests.${hasDevices ? " Probably none of the backup's audit devices works." : ''} ${message}`,
      next: hasDevices
        ? auditRequestAdvice(product.program)
        : "Correct what the leader's log names. You do not have to restore again.",
      cause,
    });
  }
}
