import { bytesText } from '../../text/figures';
import type { ErrorInfo } from '../errors';

/** From this size of a cluster's data, incremental backups are proposed. */
export const LARGE_DATA_BYTES = 1e9;

export function largeDataText(bytes: number): string {
  return `Each backup stores at least ${bytesText(bytes)} of data again. Incremental backups store only what has changed.`;
}

export interface IncrementalProposal {
  bytes: number;
  /** What is needed first: a passphrase, or restic. */
  missing: Pick<ErrorInfo, 'code' | 'message' | 'next'>[];
}

export function turnOnAdvice({ missing }: Pick<IncrementalProposal, 'missing'>): string {
  const steps = missing.map(({ message, next }) => `${message} ${next}`);
  const verb = steps.length === 0 ? 'Add' : 'Then add';
  return [...steps, `${verb} "incremental": true to the cluster in the configuration.`].join(' ');
}

export const EXPOSED_TEXT =
  'Whoever had the previous passphrase may still open the repository, and so new backups too.';

export const NEW_REPOSITORY_TEXT =
  'A new repository stores all data once more. Existing backups are kept.';

export function newRepositoryAdvice(cluster: string): string {
  return `To start a new repository, run "cluster-backup manage passphrase ${cluster} --new-repository".`;
}
