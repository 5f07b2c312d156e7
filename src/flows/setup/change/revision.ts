import type { TypedSecrets } from '../caller';
import type { Proposal } from '../proposal';

/**
 * A proposal for a cluster that may have backups. Its text keeps the present name and backup folder, because those
 * change only together with the files.
 */
export interface Revision extends Proposal {
  newName?: string | undefined;
  newFolder?: { written: string; path: string } | undefined;
  /** The stored secrets of a new connection that has passed its test. */
  login?: TypedSecrets | undefined;
}

export function withEdit<P extends Proposal>(
  proposal: P,
  edit: (text: string, cluster: string) => string,
): P {
  return { ...proposal, edits: [...(proposal.edits ?? []), edit] };
}
