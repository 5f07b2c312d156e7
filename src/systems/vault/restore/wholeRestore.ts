import type { WholeAdapter } from '../../../core/ports';
import type { VaultCluster } from '../api/cluster';
import { checkRestored } from './check';
import { planRestore } from './plan';
import { sendSnapshot, type SentSnapshot } from './send';

/** The adapter's part for whole snapshots. The check needs the servers that were found before the upload. */
export function wholeRestore(
  cluster: VaultCluster,
): Pick<WholeAdapter, 'planRestore' | 'restore' | 'checkRestored'> {
  let sent: SentSnapshot | undefined;
  return {
    planRestore: (request, context) => {
      cluster.expectRestore();
      return planRestore(cluster, request, context);
    },
    restore: async (request, context) => {
      sent = await sendSnapshot(cluster, request, context);
    },
    checkRestored: async (request, { token }, context) => {
      if (sent === undefined) throw new Error('No snapshot was sent.');
      return checkRestored(cluster, request, sent, context, token);
    },
  };
}
