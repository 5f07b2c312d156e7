import { type RawName, textToRaw } from '../core/util/fileName';

/** Returns restic's pattern for exactly this path, on Linux. */
export function literalPattern(path: string): string {
  return path.replace(/[\\*?[]/g, '\\$&');
}

const ONLY_LINE_FEED = textToRaw('[^\x01-\t\v-\u{10FFFF}]');

/**
 * Returns the line for a path in a file of patterns. restic expands variables and trims lines there, and a final slash
 * means nothing.
 *
 * @param path absolute
 */
export function patternLine(path: RawName): string {
  const pattern = literalPattern(path).replace(/^\/$/, '/*');
  return `${pattern.replace(/\$/g, '$$$$').replaceAll('\n', ONLY_LINE_FEED)}/\n`;
}

/** What Go's patterns understand as git's do: plain and escaped characters, and simple classes. */
const TRANSLATABLE = /^(?:[^\\[]|\\[^/]|\[[!^]?(?:[\w.]-[\w.]|[\w.])+\])*$/;

/**
 * Translates patterns as in `.gitignore` for restic. The result never excludes more, but sometimes less: restic has no
 * patterns for folders only, and its `!` also applies to everything below. So readers apply the original patterns too.
 *
 * @param root the folder that stands for `/`
 */
export function excludePatterns(root: string, patterns: readonly string[]): string[] {
  return patterns.flatMap((written) => {
    const line = written.replace(/(?<!\\) +$/, '');
    if (line.startsWith('#')) return [];
    const isNegated = line.startsWith('!');
    const name = line.replace(/^!/, '').replace(/\/$/, '');
    const parts = name.replace(/^\//, '').split('/');
    // restic would clean such parts away, while git matches nothing with them.
    if (!TRANSLATABLE.test(name) || parts.some((part) => /^\.{0,2}$|\*\*\*/.test(part)))
      return isNegated ? [`!${root}`] : [];
    const below = parts.join('/').replace(/\\.|\[!/g, (found) => (found === '[!' ? '[^' : found));
    const path = `${root}/${name.includes('/') ? '' : '**/'}${below}`.replace(/\/\*\*$/, '/*');
    return isNegated ? `!${path}` : line.endsWith('/') ? `${path}/*` : path;
  });
}
