type Origin = Readonly<Record<string, string>>;

/** The members of a manifest's `source`, and of `ClusterStatus.origin`, that list IDs, separated by commas. */
const ID_MEMBERS = ['clusterId', 'servers', 'instance', 'project'];

/** The record of a status has room for this many UUIDs. */
const MAX_SERVERS = 13;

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

export const hasIdentity = (origin: Origin = {}): boolean =>
  ID_MEMBERS.some((member) => Boolean(origin[member]));

/**
 * Adds the servers that the same cluster had earlier. It then still has one in common with its last backup after all
 * were replaced one by one.
 */
export function withEarlierServers(origin: Origin, earlier: Origin = {}): Origin {
  const [now, before] = [origin['servers'], earlier['servers']];
  if (!now || !before || !hasSameIdentity(origin, earlier)) return origin;
  const servers = [...new Set(`${now},${before}`.split(','))];
  return { ...origin, servers: servers.slice(0, MAX_SERVERS).join() };
}
