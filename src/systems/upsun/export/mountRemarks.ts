import { textToShown } from '../../../core/util/fileName';
import { truncatedListText } from '../../../text/figures';
import { isWithin } from '../../../core/util/posixPaths';
import { upsunErrors } from '../errors';
import type { Places } from './places';

/** A log only grows, so what was read of it is right. */
const LOG_FILE = /\.log$|\/logs?\//;
/** `framed.sh` passes on only the end of longer remarks. */
const MAX_REMARKS_BYTES = 4000;

/**
 * Returns what the tar of a mount lacks, from the remarks of `mount.sh`.
 *
 * @param replaced the paths that a restore is about to replace, if this is its safety backup
 * @throws `upsun.commandFailed` if that restore could delete a file that was not read
 */
export function mountLacks(
  id: string,
  remarks: string,
  replaced: readonly string[] = [],
): Places['lacking'] {
  const isCut = Buffer.byteLength(remarks) >= MAX_REMARKS_BYTES;
  const lines = [...new Set(remarks.split('\n').slice(isCut ? 1 : 0))].filter(Boolean);
  const unread = lines.flatMap((line) => (line.startsWith('/') ? line.slice(1) : []));
  const changed = lines.filter((line) => !line.startsWith('/') && !LOG_FILE.test(`${id}/${line}`));
  const lacks: Places['lacking'] = [];
  if (changed.length > 0)
    lacks.push({ id, cause: 'changedWhileRead', detail: truncatedListText(changed, 3) });
  if (unread.length === 0) return lacks;

  const detail = `the app may not read ${truncatedListText(unread, 3)}`;
  // A name that is cut off, or is not UTF-8, could be any path.
  const paths = unread.map((path) =>
    isCut || path.includes('\uFFFD') ? id : `${id}/${textToShown(path)}`,
  );
  if (paths.some((path) => replaced.some((one) => isWithin(path, one) || isWithin(one, path)))) {
    throw upsunErrors.commandFailed({
      message: `Could not read all of ${id}: ${detail}.`,
      next: 'Make these files readable, and restore again.',
    });
  }
  return [...lacks, { id, cause: 'notExported', detail }];
}
