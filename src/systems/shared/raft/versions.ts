/** Compares major and minor versions only. */
export const compareVersions = (a: string, b: string): number => compareParts(a, b, 2);

/** Also compares the patch versions. A missing one counts as 0. */
export const compareReleases = (a: string, b: string): number => compareParts(a, b, 3);

function compareParts(a: string, b: string, count: number): number {
  const [left, right] = [a, b].map((version) => version.match(/\d+/g));
  for (let at = 0; at < count; at++) {
    const difference = Number(left?.[at] ?? 0) - Number(right?.[at] ?? 0);
    if (difference !== 0) return difference;
  }
  return 0;
}
