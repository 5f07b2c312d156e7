import type { Comparison } from '../core/contents/compare';
import { applicableEntries } from '../core/model/sheet';
import { tableNounOf } from '../core/model/tableNouns';
import { tablesCanBeLoaded } from '../core/model/tablePaths';
import type { Capabilities, DatabaseChange } from '../core/ports';
import { counted } from '../text/figures';
import { serverNameOf } from './databases';

/**
 * Says what a list of missing objects leaves out, although it is or may be missing.
 */
export function unlistedLossTexts(
  { differences, unread = {}, databases = [] }: Comparison,
  { inside, volatileKinds = [] }: Pick<Capabilities, 'inside' | 'volatileKinds'>,
): string[] {
  const others = differences
    .filter(({ change, kind }) => change === 'removed' && !volatileKinds.includes(kind))
    .filter(({ path }) => !inside?.restores?.(path));
  return applicableEntries([
    others.length > 0 && `${counted(others.length, 'object')} missing that can't be restored alone`,
    ...Object.entries(unread).map(
      ([folder, count]) =>
        `${folder}: ${counted(count, 'object')} not known, because that part of the cluster was not read`,
    ),
    ...databases.flatMap(unlistedTableTexts),
  ]);
}

function unlistedTableTexts({ id, state, tables, unlisted }: DatabaseChange): string[] {
  const [name, noun] = [serverNameOf(id), tableNounOf(id)];
  if (state === 'unknown') return [`${name}: ${noun}s not known, because the server was not read`];
  const dropped = tablesCanBeLoaded(id) ? [] : tables.filter(({ after }) => after === undefined);
  return applicableEntries([
    dropped.length > 0 &&
      `${name}: ${counted(dropped.length, noun)} missing that can't be restored alone`,
    unlisted !== undefined &&
      `${name}: ${counted(unlisted, `small ${noun}`)} not known, because only the largest are listed`,
  ]);
}

/** Whether the backup has files or rows, which the list does not look at. */
export function hasUncomparedData({ notCompared, unread = {}, databases }: Comparison): boolean {
  const objects = Object.values(unread).reduce((sum, count) => sum + count, 0);
  return notCompared > objects || databases !== undefined;
}
