import type { CopiedRepository } from '../../backupFolder/copies/data/copiedRepository';
import { FILE_KINDS, LISTS_FOLDER, kindOf } from '../../backupFolder/copies/data/fileLists';
import type { Manifest } from '../../core/model/model';
import type { RunContext } from '../../core/ports';
import { mapConcurrently } from '../../core/util/concurrent';
import { PASSWORDS_FOLDER } from '../passwords';
import { PARALLEL_REQUESTS } from './inOrder';
import type { LiveRepository } from './liveRepository';
import { unlessRefused } from './repositoryUpload';

/** The backups that have data in a repository. */
export interface RepositoryUsers {
  /** At the location, in any state, and from any backup folder. */
  copies: readonly Manifest[];
  /** Those that are copied to this folder of the location. */
  inFolder: readonly Manifest[];
  /** A clone of this machine may be sending files that no list names yet. */
  isShared: boolean;
}

/** Deletes the files of a repository that no copy needs, and nothing if that is not known. */
export async function removeUnneededFiles(
  copied: CopiedRepository,
  live: LiveRepository,
  users: RepositoryUsers,
  { signal, progress }: RunContext,
): Promise<void> {
  const unneeded = new Set(
    users.isShared ? await listedFiles(copied, signal) : copied.files.keys(),
  );
  for (const manifest of users.copies) {
    const lists = await copied.allNeedsOf(manifest, signal);
    if (lists.length === 0) return;
    for (const { files } of lists) for (const { name } of files) unneeded.delete(name);
  }
  let done = 0;
  const remove = (names: readonly string[]) =>
    mapConcurrently(names, PARALLEL_REQUESTS, async (name) => {
      await copied.remove(name, signal);
      progress({ phase: 'Deleting files that no copy needs', done: ++done });
    });
  const unneededOf = (kind: string) => [...unneeded].filter((name) => kindOf(name) === kind);
  if (users.copies.length > 0) {
    for (const name of copied.namesOf(PASSWORDS_FOLDER)) unneeded.delete(name);
    await remove(await replacedPasswords(copied, live, users, signal)).catch(unlessRefused);
  }
  // An interrupted copy may have sent packs that no list names yet, so those that the live repository has are kept.
  if (users.inFolder.length > 0 && unneededOf('data').length > 0)
    for (const { name } of await live.list('data', signal)) unneeded.delete(name);
  try {
    // The lists come last, because they show whose repository this is.
    for (const kind of [...FILE_KINDS.toReversed(), LISTS_FOLDER]) await remove(unneededOf(kind));
  } catch (error) {
    // An index that could not be deleted still needs its packs, so a refusal ends the deletion.
    unlessRefused(error);
  }
}

async function listedFiles(copied: CopiedRepository, signal: AbortSignal): Promise<string[]> {
  const listed = new Set(copied.namesOf(LISTS_FOLDER));
  for (const list of copied.namesOf(LISTS_FOLDER))
    for (const { name } of (await copied.readList(list, signal))?.files ?? []) listed.add(name);
  return [...listed].filter((name) => copied.files.has(name));
}

/** Returns the passwords that re-encrypting has deleted in the backup folder, once all copies are files of that folder. */
async function replacedPasswords(
  copied: CopiedRepository,
  live: LiveRepository,
  { copies, inFolder }: RepositoryUsers,
  signal: AbortSignal,
): Promise<string[]> {
  const ids = new Set(inFolder.map(({ id }) => id));
  if (!copies.every(({ id }) => ids.has(id))) return [];
  const current = await live.list(PASSWORDS_FOLDER, signal);
  const gone = copied
    .namesOf(PASSWORDS_FOLDER)
    .filter((name) => !current.some((file) => file.name === name));
  // Otherwise the backup folder has lost them.
  const isReencrypted = inFolder.some(({ previousIds }) => previousIds !== undefined);
  if (gone.length === 0 || current.length === 0 || !isReencrypted) return [];
  for (const file of current) if (!(await copied.hasChecksum(file, signal))) return [];
  return gone;
}
