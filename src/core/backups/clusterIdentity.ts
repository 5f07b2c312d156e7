type Origin = Readonly<Record<string, string>>;

/** The members of a manifest's `source`, and of `ClusterStatus.origin`, that list IDs, separated by commas. */
const ID_MEMBERS = ['clusterId', 'servers'];

/**
 * Whether two origins are of the same cluster, whatever its address and its data. One common ID is enough, because servers
 * get replaced, and a restore can replace the cluster's ID. Undefined if they have no IDs to compare.
 */
export function hasSameIdentity(first: Origin = {}, second: Origin = {}): boolean | undefined {
  const answers = ID_MEMBERS.flatMap((member) => {
    const [ids, others] = [first[member], second[member]];
    return ids && others ? ids.split(',').some((id) => others.split(',').includes(id)) : [];
  });
  return answers.length === 0 ? undefined : answers.includes(true);
}
