import { posix } from 'node:path';
import { dataFilePatterns, isDataPath, pathInPlace } from '../../../shared/databases/dataFiles';
import type { StoredDatabase } from '../../../shared/databases/record';
import type { Definition } from '../../archive/layout';

/** A volume or folder of a backup's plan. Its content lacks the files of these databases, because they are dumped. */
interface DumpedPlace extends Definition {
  dumped?: { database: StoredDatabase; subfolders: readonly string[] }[];
}

export function leaveToDump(
  place: DumpedPlace,
  database: StoredDatabase,
  subfolders: readonly string[],
): void {
  (place.dumped ??= []).push({ database, subfolders });
}

/** Returns a test for the names in the place, or undefined if it lacks nothing. */
export function dumpedPathTest({ dumped }: DumpedPlace): ((name: string) => boolean) | undefined {
  return (
    dumped &&
    ((name) => dumped.some(({ database }) => isDataPath(database, pathInPlace(database), name)))
  );
}

/** Lists the folders in the place that the engine need not send. */
export function dumpedFoldersOf({ dumped = [] }: DumpedPlace): string[] {
  return dumped.flatMap(({ database, subfolders }) =>
    subfolders.map((name) => posix.join(pathInPlace(database), name)),
  );
}

/** Returns restic's patterns. @param root where restic has the place */
export function dumpedPatternsOf({ dumped = [] }: DumpedPlace, root: string): string[] {
  return dumped.flatMap(({ database }) => dataFilePatterns(database, root));
}
