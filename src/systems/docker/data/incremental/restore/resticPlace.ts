import { textToRaw } from '../../../../../core/util/fileName';
import type { PlacedEntry, UnpackRequest } from '../../../../../core/ports';
import { isHardwareDevice } from '../../../../../archives/tar/entryChecker';
import type { Store } from '../../folders/write/deleteEntries';
import type { TargetFolder } from '../../folders/write/targetFolder';
import { excludedEntryTest } from '../../volumePaths';

/** A volume or folder of the target, and what a restore leaves alone there. */
export interface ResticPlace extends Pick<UnpackRequest, 'exclude' | 'isLeftAlone'> {
  store: Store;
}

function asInTar({ type, device }: PlacedEntry) {
  return { type: type === 'socket' ? 'file' : type, device } as const;
}

export function isHardware(entry: PlacedEntry | undefined): boolean {
  return entry !== undefined && isHardwareDevice(asInTar(entry));
}

/** @param deletes whether what the content lacks is deleted */
export function folderPlace(target: TargetFolder, deletes = true): ResticPlace {
  const { realPath, mount, isKept } = target;
  const covered = 'covered' in mount ? mount.covered : [];
  return {
    store: { folder: realPath },
    exclude: covered.map(textToRaw).filter((name) => isKept(name, { type: 'directory' })),
    isLeftAlone: leftAloneTest(target, deletes),
  };
}

/** As `folderPlace`. @param excluded as `excludedIn` */
export function volumePlace(
  volume: string,
  excluded: readonly string[] | undefined,
  deletes = true,
): ResticPlace {
  const isKept = excludedEntryTest(excluded);
  const isLeftAlone =
    excluded && leftAloneTest({ isKept, isForbidden: isKept, nested: [] }, deletes);
  return { store: { volume }, ...(isLeftAlone && { isLeftAlone }) };
}

function leftAloneTest(
  { nested, isKept, isForbidden }: Pick<TargetFolder, 'nested' | 'isKept' | 'isForbidden'>,
  deletes: boolean,
): NonNullable<ResticPlace['isLeftAlone']> {
  return (name, live, saved) => {
    if (live !== undefined && isKept(name, asInTar(live))) return true;
    if (saved !== undefined) return isHardware(saved) || isForbidden(name, asInTar(saved));
    return !deletes || live?.type === 'socket' || nested.includes(name);
  };
}
