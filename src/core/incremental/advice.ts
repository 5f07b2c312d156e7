import { bytesText } from '../../text/figures';

/** From this size of a cluster's data, incremental backups are proposed. */
export const LARGE_DATA_BYTES = 1e9;

export function largeDataText(bytes: number): string {
  return `Each backup stores at least ${bytesText(bytes)} of data again. Incremental backups store only what has changed.`;
}

export const EXPOSED_TEXT =
  'Whoever had the previous passphrase may still open the repository, and so new backups too.';

export const NEW_REPOSITORY_TEXT =
  'A new repository stores all data once more. Existing backups are kept.';

export function newRepositoryAdvice(cluster: string): string {
  return `To start a new repository, run "cluster-backup manage passphrase ${cluster} --new-repository".`;
}
