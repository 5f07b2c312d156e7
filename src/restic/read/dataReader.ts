import { isRemote, locationText } from '../../core/copies/copyAddress';
import type { Manifest } from '../../core/model/model';
import type { DataReader, HelperShell, RunContext, UnpackRequest } from '../../core/ports';
import { resticErrors } from '../errors';
import { withFiles } from '../files';
import { readPassword, type PasswordKeys } from '../passwords';
import { findPlace } from '../places';
import { assertResticInstalled } from '../program';
import { Repository } from '../repository';
import { listChangedPaths } from './changedPaths';
import { listEntries } from './entries';
import { SavedEntries } from './inPlace/savedEntries';
import { withRawPaths } from './rawPaths';
import { RemoteRepository } from './remote/remoteRepository';
import { listChildren, listFoldersDownTo } from './trees';
import { advise, terminalCommand } from '../../core/advice';

export interface ReadingOptions extends PasswordKeys {
  /** The folder or remote address that contains the backup's file. */
  backups: string;
  /** The user's state folder. */
  state: string;
  /** The manifest of a copy that has `hasHiddenData`. */
  hiddenCopy?: Manifest | undefined;
}

/** @throws `restic.missing`, and as `readPassword` */
export async function openRepository(
  name: string,
  options: ReadingOptions,
  signal: AbortSignal,
): Promise<Repository> {
  const { backups, state, hiddenCopy: manifest } = options;
  const place = await findPlace(backups, name);
  await assertResticInstalled(signal);
  if (manifest !== undefined) {
    const { openHiddenCopy } = await import('./remote/hiddenCopy');
    const { password, files } = await openHiddenCopy({ backups, manifest }, name, options, signal);
    return new RemoteRepository(place, password, state, files);
  }
  const password = await readPassword(place.folder, options, signal);
  return new (isRemote(place.address) ? RemoteRepository : Repository)(place, password, state);
}

/** Readers take no lock, so they also work where they can't write. */
export function openDataReader(options: ReadingOptions): DataReader {
  const opened = new Map<string, SavedEntries>();
  const savedIn = async (name: string, signal: AbortSignal) => {
    const own = opened.get(name) ?? new SavedEntries(await openRepository(name, options, signal));
    // Of several calls at once, all must get the same.
    const saved = opened.get(name) ?? own;
    opened.set(name, saved);
    return saved;
  };
  const open = async (name: string, signal: AbortSignal) =>
    (await savedIn(name, signal)).repository;
  const unpacking = async (shell: HelperShell, request: UnpackRequest, context: RunContext) => {
    const { Unpacking } = await import('./inPlace/unpack');
    return new Unpacking(
      await savedIn(request.repository, context.signal),
      shell,
      request,
      context,
    );
  };
  const present = new Set<string>();
  return {
    async assertPresent({ repository, snapshot }, signal) {
      const key = `${repository}/snapshots/${snapshot}`;
      if (present.has(key)) return;
      const found = await open(repository, signal);
      const { address } = found.place;
      const listed =
        (found instanceof RemoteRepository ? found.hiddenFiles : undefined) ??
        (await withFiles(address, (files) => files.list('snapshots', signal)));
      for (const { name } of listed) present.add(`${repository}/${name}`);
      if (present.has(key)) return;
      throw resticErrors.noRepository({
        message: `Snapshot ${snapshot.slice(0, 8)} is missing in the repository ${locationText(address)}.`,
        next: advise`Use a copy or another backup. To see which backups are affected, run ${terminalCommand('verify')}.`,
      });
    },
    async allowBucketKeysInHelpers(at, bucket, signal) {
      const repository = await open(at.repository, signal);
      if (repository instanceof RemoteRepository)
        repository.helpersGetKeys = repository.place.address === bucket;
    },
    async isHelpersBucket({ repository }, signal) {
      const { isHelpersBucket } = await import('./inPlace/helperRestore');
      return isHelpersBucket(await open(repository, signal));
    },
    async folderOf({ repository }, signal) {
      const { address } = (await open(repository, signal)).place;
      return isRemote(address) ? undefined : address;
    },
    async assertReachable(shell, at, context) {
      const { assertReachable } = await import('./inPlace/helperRestore');
      await assertReachable(
        { repository: await open(at.repository, context.signal), shell },
        context,
      );
    },
    async assertReadable(withShell, request, context) {
      const { assertReadable } = await import('./inPlace/assertReadable');
      await assertReadable(
        await savedIn(request.repository, context.signal),
        withShell,
        request,
        context,
      );
    },
    survey: async (shell, request, context) =>
      (await unpacking(shell, request, context)).survey(request.compares === true),
    compareAhead: async (...args) => (await unpacking(...args)).compareAhead(),
    unpack: async (...args) => (await unpacking(...args)).unpack(),
    async *children(at, below, signal) {
      yield* listChildren(await open(at.repository, signal), at, below, signal);
    },
    async foldersDownTo(at, signal) {
      return listFoldersDownTo(await open(at.repository, signal), at, signal);
    },
    async *entries(at, signal) {
      yield* listEntries(await open(at.repository, signal), at, signal);
    },
    async *exactEntries(at, signal) {
      const repository = await open(at.repository, signal);
      yield* withRawPaths(listEntries(repository, at, signal), repository, at, signal);
    },
    async changedPaths(name, snapshots, onPath, signal) {
      await listChangedPaths(await open(name, signal), snapshots, onPath, signal);
    },
    async *dump({ repository, snapshot, path }, signal) {
      const args = ['dump', '--no-lock', snapshot, path];
      yield* (await open(repository, signal)).stream(args, { purpose: 'read data from', signal });
    },
  };
}
