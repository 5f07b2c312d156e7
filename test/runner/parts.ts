/** Splits jobs into parts that take equally long, for parallel machines. */

/** Part 2 of 4 is `{ number: 2, count: 4 }`. */
export interface Part {
  number: number;
  count: number;
}

/** Reads "2/4". Returns undefined for any other form, and for a part that does not exist. */
export function parsePart(text: string): Part | undefined {
  const [, number, count] = /^(\d+)\/(\d+)$/.exec(text) ?? [];
  const part = { number: Number(number), count: Number(count) };
  return part.number >= 1 && part.number <= part.count ? part : undefined;
}

/**
 * Returns the jobs of one part. The longest job that is left always goes to the part with the least work. That depends
 * only on the names and the times, so each machine computes the same parts, and each job is in exactly one.
 */
export function jobsOfPart<Job extends { name: string }>(
  jobs: readonly Job[],
  { number, count }: Part,
  cpuSecondsOf: (job: Job) => number,
): Job[] {
  const longestFirst = jobs.toSorted(
    (a, b) => cpuSecondsOf(b) - cpuSecondsOf(a) || (a.name < b.name ? -1 : 1),
  );
  const loads = Array.from({ length: count }, () => 0);
  const own: Job[] = [];
  for (const job of longestFirst) {
    const leastLoad = Math.min(...loads);
    const index = loads.indexOf(leastLoad);
    loads[index] = leastLoad + cpuSecondsOf(job);
    if (index + 1 === number) own.push(job);
  }
  return own;
}
