import { locationText } from '../copies/copyAddress';

/** The problem of a location that can't be copied to. It is the same for the agent and for a manual backup. */
export function copyProblem(cluster: string, to: string) {
  const copying = `Copying the backups of "${cluster}" to ${locationText(to)}`;
  return { key: `copy ${to}`, failed: `${copying} failed:`, solved: `${copying} works again.` };
}
