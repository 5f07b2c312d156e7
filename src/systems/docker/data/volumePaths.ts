import { type RawName, rawToText } from '../../../core/util/fileName';
import { isHardwareDevice } from '../../../archives/tar/entryChecker';
import type { TarEntry } from '../../../archives/tar/tarHeaders';
import { leftOutTest } from '../../shared/excludedPaths';
import type { Definition } from '../archive/layout';

/** A volume of a backup's plan. */
export interface PlannedVolume extends Definition {
  /** As in the archive's manifest. */
  excluded?: string[];
}

export const excludedOf = (place: PlannedVolume) => place.excluded;

/** Takes a name in a volume or folder. */
export type EntryTest = (name: RawName, entry: Pick<TarEntry, 'type' | 'device'>) => boolean;

/** Returns the test for what a volume's content lacks on purpose. With patterns, it lacks devices too, as a folder does. */
export function excludedEntryTest(excluded: readonly string[] | undefined): EntryTest {
  if (excluded === undefined) return () => false;
  const isLeftOut = leftOutTest(excluded);
  return (name, entry) =>
    isHardwareDevice(entry) || isLeftOut(rawToText(name), entry.type === 'directory');
}
