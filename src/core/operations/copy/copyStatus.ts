import { copyName } from '../../copies/copyNames';
import { manifestAt } from '../../copies/encryptedCopies';
import type { ErrorInfo } from '../../errors';
import type { Manifest } from '../../model/model';
import { isIntactCopy, isVisibleCopy } from './copyFiles';
import type { CopyListing } from './copyTypes';

/** An error means that the copy exists, but can't be read. */
export type CopyStatus = 'present' | 'hidden' | 'missing' | ErrorInfo;

export const isCopyGone = (status: CopyStatus) => status === 'missing' || status === 'hidden';

/** Returns a function that says what a listing of a location shows of the copy of a file. */
export function copyStatusIn(to: string, { copies, unreadable }: CopyListing) {
  const idsOf = (some: typeof copies) => new Set(some.map(({ backup }) => backup.manifest.id));
  const intact = idsOf(copies.filter(isIntactCopy));
  const visible = idsOf(copies.filter(isVisibleCopy));
  const byName = new Map(unreadable.map((one) => [one.name.split('/').at(-1), one]));
  return (inFolder: Manifest): CopyStatus => {
    const manifest = manifestAt(to, inFolder);
    if (intact.has(manifest.id)) return visible.has(manifest.id) ? 'present' : 'hidden';
    const copy = byName.get(copyName(manifest)) ?? byName.get(manifest.file);
    const isIncomplete = copy?.error.code === 'copies.denied' && copy.bytes !== manifest.bytes;
    return copy === undefined || isIncomplete ? 'missing' : copy.error;
  };
}
