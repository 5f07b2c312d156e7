// The paths that a backup leaves out of a volume or a claim.
import { posix } from 'node:path';
import { parentFolders, rawToText, type TextName, textToRaw } from '../../core/util/fileName';
import { mainFileOf, relatedFiles } from '../../core/operations/replace/relatedFiles';
import { pathInPlace } from '../../databases/files/dataFiles';
import type { StoredDatabase } from '../../databases/record';
import { excludePatterns } from '../../restic/patterns';
import { truncatedListText } from '../../text/figures';
import { matchesPatterns, patternFor } from './pathPatterns';

/** The patterns are arguments of one command. */
const MAX_EXCEPTIONS = 500;

export interface ExcludedPaths {
  /** The patterns for `leftOutTest`. */
  excluded: string[];
  /** They match the whole folder of a database. */
  lacksDatabases?: true;
  notes: string[];
}

/**
 * Returns the test for what a content lacks on purpose. A log of SQLite follows its database, because one
 * without the other is damaged data.
 *
 * @param patterns as in `.gitignore`, at the top of the volume or claim
 */
export function leftOutTest(patterns: readonly string[] = []) {
  const matches = matchesPatterns(patterns);
  return (name: TextName, isFolder: boolean) =>
    matches(`/${isFolder ? name : mainFileOf(name)}`, isFolder);
}

/** Returns restic's patterns, which leave out no more than `leftOutTest`. @param root the path of the volume or claim */
export function resticPatternsOf(root: string, patterns: readonly string[]): string[] {
  const logs = patterns.length === 0 ? [] : relatedFiles(textToRaw('!*')).slice(1).map(rawToText);
  return excludePatterns(root, [...patterns, ...logs]);
}

export function nothingLeftOut(id: string, reason: string): ExcludedPaths {
  return { excluded: [], notes: [`No path is left out of ${id}, because ${reason}.`] };
}

/**
 * Adds exceptions to the patterns, so that a database is backed up and restored whole. It can only be left out whole,
 * and only if no server was found on it, because loading a dump or a log replaces its files.
 *
 * @param found the data folders in the volume or claim; empty for its top
 */
export function aroundDatabases(
  id: string,
  patterns: readonly string[],
  found: readonly string[],
  dumped: readonly Pick<StoredDatabase, 'mount' | 'folder' | 'files'>[],
): ExcludedPaths {
  if (patterns.length === 0) return { excluded: [], notes: [] };
  const all = new Set(found);
  if (all.has('')) return nothingLeftOut(id, 'all of it is the folder of a database');
  const isLeftOut = leftOutTest(patterns);
  const outermost = [...all].filter((one) => !parentFolders(one).some((above) => all.has(above)));
  const isDumped = (folder: string) => dumped.some((one) => pathInPlace(one) === folder);
  const lost = outermost.filter((one) => isLeftOut(one, true) && !isDumped(one));
  const kept = outermost.filter((one) => !lost.includes(one));
  // A pattern has no line breaks, and is UTF-8.
  const literal = (path: string) =>
    patternFor(posix.join('/', path)).replace(/[\r\n\uFFFD]+/g, '*');
  const exceptionsFor = (folder: string, names: readonly string[]) => [
    ...parentFolders(`${folder}/`)
      .reverse()
      .flatMap((one) => (isLeftOut(one, true) ? `!${literal(one)}/` : [])),
    ...names.map((name) => `!${posix.join(literal(folder), name)}`),
  ];
  const exceptions = new Set([
    ...kept.flatMap((folder) => exceptionsFor(folder, ['**'])),
    ...dumped.flatMap((one) => {
      const folder = pathInPlace(one);
      const names = one.files.map((name) => name.split('*').map(patternFor).join('*'));
      const withContents = names.flatMap((name) => [name, `${name}/**`]);
      return kept.includes(folder) ? [] : exceptionsFor(folder, withContents);
    }),
  ]);
  if (exceptions.size > MAX_EXCEPTIONS) return nothingLeftOut(id, 'it has too many databases');
  const note = (text: string, folders: readonly string[]) =>
    folders.length === 0
      ? []
      : `${text}: ${truncatedListText([...new Set(folders)].map((one) => posix.join(id, one)))}.`;
  return {
    excluded: [...patterns, ...exceptions],
    ...(lost.length > 0 && { lacksDatabases: true }),
    notes: [
      note('The patterns do not apply to the files of the databases in these folders', [
        ...kept,
        ...dumped.map(pathInPlace),
      ]),
      note('The patterns leave out these folders, which contain databases', lost),
    ].flat(),
  };
}
