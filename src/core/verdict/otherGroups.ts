// If a platform has groups of backups, such as environments, the verdict and the schedules are about the main one.

/** For the row of another group that has no backup. */
export const NOT_IN_VERDICT = 'not in the cluster’s status';

/** @param noun `Environment` */
export function otherGroupsText(noun: string, main: string): string {
  return `The status and the schedule are only about ${main}. To protect another ${noun.toLowerCase()}, back it up yourself, or add it as a cluster of its own.`;
}
