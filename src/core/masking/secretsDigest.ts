import { createHash } from 'node:crypto';

const WORD = /[\w\x80-\xff]+|[^\0-\x20]/g;

/** A digest of the words that masking has removed. It stays the same if only visible text changes. */
export function secretsDigest(value: Buffer, masked: Buffer): string {
  const lines = surplus(linesOf(value), linesOf(masked));
  const [hidden] = surplus(wordsOf(lines[0]), wordsOf(lines[1]));
  return createHash('sha256').update(hidden.sort().join(' ')).digest('base64');
}

const linesOf = (bytes: Buffer) => bytes.toString('latin1').split('\n');
const wordsOf = (lines: string[]) => lines.join('\n').match(WORD) ?? [];

/** Returns what each list has more often than the other. */
function surplus(left: string[], right: string[]): [string[], string[]] {
  const counts = new Map<string, number>();
  for (const item of left) counts.set(item, (counts.get(item) ?? 0) + 1);
  for (const item of right) counts.set(item, (counts.get(item) ?? 0) - 1);
  const repeated = (sign: number) =>
    [...counts].flatMap(([item, count]) => Array<string>(Math.max(0, sign * count)).fill(item));
  return [repeated(1), repeated(-1)];
}
