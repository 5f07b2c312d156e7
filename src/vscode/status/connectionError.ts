import type { ErrorInfo } from '../../core/errors';
import type { ClusterEntry } from '../../runtime/cluster/clusterEntry';

/** Whether this is why the cluster can't be reached, so that another address or login may help. */
export function isConnectionError({ health }: ClusterEntry, error: ErrorInfo | undefined): boolean {
  if (health.state !== 'unreachable' || health.error.code !== error?.code) return false;
  return !error.code.startsWith('config.');
}
