import {
  concatRaw,
  type RawName,
  type ShownPath,
  type TextName,
  textToRaw,
} from '../../util/fileName';
import { truncatedListText } from '../../../text/figures';
import type { RestoreChoices } from '../../model/model';
import type { PlanLine } from '../../model/plan';
import { blocker, unlessAccepted } from '../../model/planLines';
import { selectorOfId } from '../../model/restoreChoices';
import { SERVER_DATA, SERVER_FILES } from '../../protection/databaseFiles';

/** SQLite applies these files to the database of the same name when it opens it (sqlite.org/tempfiles.html). */
const LOG_ENDINGS = ['-wal', '-shm', '-journal'].map(textToRaw);
/** NAME_MAX of Linux. */
const MAX_NAME_BYTES = 255;

/** Returns `app.db` for `app.db-wal`, and any other path unchanged. */
export function mainFileOf(path: TextName): TextName;
export function mainFileOf(path: RawName): RawName;
export function mainFileOf(path: string): string {
  const ending = LOG_ENDINGS.find((one) => path.endsWith(one) && !`/${path}`.endsWith(`/${one}`));
  return ending === undefined ? path : path.slice(0, -ending.length);
}

/**
 * The paths that are restored together, the main file first. A log that the backup lacks is deleted. Logs whose names
 * would be too long to exist are left out, because asking for one is an error.
 */
export function relatedFiles(path: RawName): RawName[] {
  const main = mainFileOf(path);
  const room = MAX_NAME_BYTES - main.slice(main.lastIndexOf('/') + 1).length;
  return [
    main,
    ...LOG_ENDINGS.filter(({ length }) => length <= room).map((ending) => concatRaw(main, ending)),
  ];
}

/**
 * Refuses to write a part of a database server's data.
 *
 * @param written relative to the place. A folder ends with a slash, and is replaced as a whole
 * @param exists whether the place has such a path, now or in the backup
 */
export async function databaseFolderLines(
  place: string,
  written: readonly ShownPath[],
  { accept }: RestoreChoices,
  exists: (path: ShownPath) => Promise<boolean>,
): Promise<PlanLine[]> {
  for (const [marker, data] of SERVER_DATA) {
    const suspects = new Map<string, string[]>();
    for (const path of written) {
      for (const folder of foldersAbove(path)) {
        if (!data.test(path.slice(folder.length))) continue;
        const paths = suspects.get(folder) ?? [];
        suspects.set(folder, paths);
        paths.push(path);
      }
    }
    for (const [folder, paths] of suspects) {
      if (!(await exists(folder + marker))) continue;
      const line = blocker(
        'core.databaseFiles',
        `Restoring only ${truncatedListText(paths, 3)} can damage ${SERVER_FILES.get(marker)}`,
        `All of its files must be from one moment. Restore all of ${place}, or a table or a database from its dump.`,
        { acceptable: true, instead: wholePlaceOffer(place) },
      );
      return [unlessAccepted(line, accept)];
    }
  }
  return [];
}

/** The restore that works where single files of a database do not. */
export function wholePlaceOffer(place: string): NonNullable<PlanLine['instead']> {
  const only = [selectorOfId(place)];
  const choices = { only, except: [], conflict: 'replace' as const, conflicts: {} };
  return [{ action: 'Restore All Files', choices }];
}

/** Returns '', 'a/' and 'a/b/' for 'a/b/c'. */
function foldersAbove(path: string): string[] {
  return path.split('/').map((_, depth, names) => [...names.slice(0, depth), ''].join('/'));
}
