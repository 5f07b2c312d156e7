import type { PolicyBackup } from './policyBackup';

export interface DatedBackup {
  id: string;
  /** The time of its state, in ISO 8601. If `undated`, when it was imported. */
  created: string;
  /** The time of its state is not known, so it is neither before nor after another backup. */
  undated?: true | undefined;
}

export function datedBackup({ id, created, undated }: PolicyBackup): DatedBackup {
  return { id, created: new Date(created).toISOString(), ...(undated && { undated }) };
}
