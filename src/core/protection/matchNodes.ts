/** What tells a node from the others. */
export interface NodeTraits {
  name: string;
  /** Its ID in the swarm, or that of its engine. Earlier releases have recorded none, and Podman has none. */
  id?: string | undefined;
  /** Its objects by kind and name, each with what changes if it is created again, if that is known. */
  objects: ReadonlyMap<string, string | undefined>;
}

type Evidence<T> = (was: NodeTraits, now: T) => boolean;

const hasSameId = (was: NodeTraits, now: NodeTraits) => was.id !== undefined && was.id === now.id;
const hasSameName = (was: NodeTraits, now: NodeTraits) => was.name === now.name;

/**
 * Pairs the nodes of a backup with those of today, each at most once. The strongest evidence comes first, and counts
 * only if it points to a single node: clones share their engine's ID and their volumes.
 *
 * @param weakerEvidence for the nodes that are left then
 * @returns today's nodes, by their names in the backup
 */
export function matchNodes<T extends NodeTraits>(
  saved: readonly NodeTraits[],
  current: readonly T[],
  weakerEvidence: readonly Evidence<T>[] = [],
): Map<string, T> {
  const evidence: Evidence<T>[] = [
    (was, now) => hasSameId(was, now) && hasSameName(was, now),
    hasSameId,
    hasSameName,
    (was, now) => compareInstances(was, now).includes(true),
    ...weakerEvidence,
  ];
  const pairs = new Map<string, T>();
  for (const fits of evidence) {
    const paired = new Set(pairs.values());
    const savedLeft = saved.filter(({ name }) => !pairs.has(name));
    const currentLeft = current.filter((now) => !paired.has(now));
    for (const was of savedLeft) {
      const [now, ...others] = currentLeft.filter((candidate) => fits(was, candidate));
      if (now === undefined || others.length > 0) continue;
      if (savedLeft.every((rival) => rival === was || !fits(rival, now))) pairs.set(was.name, now);
    }
  }
  return pairs;
}

/** For each object that both nodes have, with a known instance: whether it is the same. */
export function compareInstances(was: NodeTraits, now: NodeTraits): boolean[] {
  return [...was.objects].flatMap(([name, instance]) => {
    const instanceNow = now.objects.get(name);
    return instance && instanceNow ? instance === instanceNow : [];
  });
}
