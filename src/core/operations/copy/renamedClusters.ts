import type { ClusterRename } from '../../ports/backupFolder';

/**
 * Returns today's name of the cluster that a backup was made for. Another cluster may have taken its name since.
 *
 * @param renames oldest first
 */
export function currentNameOf(
  renames: readonly ClusterRename[],
  folder: string,
  created: string,
): string {
  const isLater = ({ at }: ClusterRename) => Date.parse(at) > Date.parse(created);
  return renames
    .filter(isLater)
    .reduce((name, { from, to }) => (name === from ? to : name), folder);
}

/** Returns the names that a cluster has had. */
export function previousNamesOf(renames: readonly ClusterRename[], cluster: string): string[] {
  const names: [string, ...string[]] = [cluster];
  for (const { from, to } of [...renames].reverse()) if (to === names[0]) names.unshift(from);
  return names.filter((name) => name !== cluster);
}
