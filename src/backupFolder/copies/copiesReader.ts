import { basename, dirname } from 'node:path/posix';
import { joinAddress, locationText } from '../../core/copies/copyAddress';
import { hiddenTexts, unreadableTexts } from '../../core/operations/copy/copyText';
import { coreErrors } from '../../core/errors';
import type { BackupFile } from '../../core/model/model';
import { isIntactCopy, readCopy } from '../../core/operations/copy/copyFiles';
import type { CopyListing } from '../../core/operations/copy/copyTypes';
import type {
  CopyStore,
  Log,
  BackupReader,
  BackupFolderProblem,
  StoredCopy,
} from '../../core/ports';
import { listCopies } from './listCopies';
import { withCopyTimeouts } from './timeouts';

/** Lists and reads the copies at a location like the backups of a backup folder. */
export function copiesReader(store: CopyStore, address: string, log: Log): BackupReader {
  const { signal } = new AbortController();
  const limited = withCopyTimeouts(store, locationText(address));
  const files = new Map<string, StoredCopy>();
  const loggedWarnings = new Set<string>();
  let problems: BackupFolderProblem[] = [];
  const list = async (cluster = ''): Promise<BackupFile[]> => {
    const found = await listCopies(limited, { address, folders: [cluster], signal });
    // A cluster's old folder may have a hidden or incomplete copy with the same ID.
    const rank = (copy: StoredCopy) => Number(isIntactCopy(copy)) * (copy.backup.hidden ? 1 : 2);
    for (const copy of [...found.copies].sort((a, b) => rank(a) - rank(b)))
      files.set(copy.backup.manifest.id, copy);
    problems = found.unreadable.map(({ name, error }) => ({
      path: joinAddress(address, name),
      error,
    }));
    for (const text of warningsOf(address, found)) {
      if (!loggedWarnings.has(text)) log.warn(text);
      loggedWarnings.add(text);
    }
    return found.copies.map(({ backup }) => backup);
  };
  return {
    location: address,
    list,
    clusters: async () => [...new Set((await list()).map(({ manifest }) => manifest.cluster))],
    problems: (cluster) =>
      problems.filter(
        ({ path }) => cluster === undefined || basename(dirname(locationText(path))) === cluster,
      ),
    get: async (id) => (await list()).find(({ manifest }) => manifest.id === id),
    async read({ manifest }) {
      if (!files.has(manifest.id)) await list(manifest.cluster);
      const copy = files.get(manifest.id);
      if (copy !== undefined) return readCopy(limited, copy, new AbortController().signal);
      throw coreErrors.unknownBackup({
        message: `There is no backup ${manifest.id} at ${address}.`,
      });
    },
  };
}

function warningsOf(address: string, { copies, unreadable, versionsError }: CopyListing): string[] {
  const mayHaveHidden =
    versionsError !== undefined &&
    (copies.length === 0 || unreadable.length > 0 || !copies.every(isIntactCopy));
  return [
    ...hiddenTexts(
      address,
      copies.map(({ backup }) => backup),
    ),
    ...unreadableTexts(address, unreadable),
    ...(mayHaveHidden
      ? [
          `If the bucket has versions, deleted or overwritten copies may still exist, but they can't be listed. ${versionsError.next}`,
        ]
      : []),
  ];
}
