import editDistance from 'damerau-levenshtein';

/** Returns the most similar name. Case is ignored, and up to a third of the letters may be mistyped or swapped. */
export function closestName(written: string, allowed: readonly string[]): string | undefined {
  const plain = (name: string) => name.toLowerCase().replace(/[^\p{L}\p{N}]/gu, '');
  const letters = plain(written);
  const maxDistance = Math.max(1, Math.floor(written.length / 3));
  // The distance takes memory for the square of the longer name, which may come from a backup.
  const hasSimilarLength = ({ length }: string) =>
    Math.abs(length - letters.length) <= Math.min(length, letters.length);
  const [best] = allowed
    .filter((name) => hasSimilarLength(plain(name)))
    .map((name) => ({ name, distance: editDistance(letters, plain(name)).steps }))
    .filter((candidate) => candidate.distance <= maxDistance)
    .sort((a, b) => a.distance - b.distance);
  return best?.name;
}

/** Returns the sentence that goes before a next step, or an empty text without a name. */
export function didYouMean(name: string | undefined): string {
  return name === undefined ? '' : `Did you mean "${name}"? `;
}
