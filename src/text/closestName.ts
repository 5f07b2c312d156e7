/** Returns the most similar name. Case is ignored, and up to a third of the letters may be mistyped. */
export function closestName(written: string, allowed: readonly string[]): string | undefined {
  const plain = (name: string) => name.toLowerCase().replace(/[^\p{L}\p{N}]/gu, '');
  const maxDistance = Math.max(1, Math.floor(written.length / 3));
  const [best] = allowed
    .map((name) => ({ name, distance: editDistance(plain(written), plain(name)) }))
    .filter((candidate) => candidate.distance <= maxDistance)
    .sort((a, b) => a.distance - b.distance);
  return best?.name;
}

/** Returns the sentence that goes before a next step, or an empty text without a name. */
export function didYouMean(name: string | undefined): string {
  return name === undefined ? '' : `Did you mean "${name}"? `;
}

/** The Levenshtein distance, in which two swapped letters count as one mistake. */
function editDistance(a: string, b: string): number {
  if (Math.abs(a.length - b.length) > Math.min(a.length, b.length)) return Infinity;
  let earlier: number[] = [];
  let row = Array.from({ length: b.length + 1 }, (_, index) => index);
  for (let i = 0; i < a.length; i++) {
    const next = [i + 1];
    for (let j = 0; j < b.length; j++) {
      const change = (row[j] ?? 0) + (a[i] === b[j] ? 0 : 1);
      const swap = a[i] === b[j - 1] && a[i - 1] === b[j] ? (earlier[j - 1] ?? 0) + 1 : Infinity;
      next.push(Math.min(change, swap, (row[j + 1] ?? 0) + 1, (next[j] ?? 0) + 1));
    }
    [earlier, row] = [row, next];
  }
  return row.at(-1) ?? 0;
}
