import { advise, terminalCommand } from '../../core/advice';
import { isRemote, locationText } from '../../core/copies/copyAddress';
import type {
  DataReader,
  HelperShell,
  RepositoryAccess,
  RunContext,
  SnapshotBrowser,
  SnapshotUnpacker,
  UnpackRequest,
} from '../../core/ports';
import { resticErrors } from '../errors';
import { withFiles } from '../files';
import type { Repository } from '../repository';
import { listChangedPaths } from './changedPaths';
import { listEntries } from './entries';
import { SavedEntries } from './inPlace/savedEntries';
import { openRepository, type ReadingOptions } from './openRepository';
import { withRawPaths } from './rawPaths';
import { RemoteRepository } from './remote/remoteRepository';
import { listChildren, listFoldersDownTo } from './trees';

/** Returns the same object for each call with one repository's name. */
type Open<T> = (name: string, signal: AbortSignal) => Promise<T>;

/** Readers take no lock, so they also work where they can't write. */
export function openDataReader(options: ReadingOptions): DataReader {
  const open = oncePerName((name, signal) => openRepository(name, options, signal));
  return { ...repositoryAccess(open), ...snapshotBrowser(open), ...snapshotUnpacker(open) };
}

/** It stores results and not promises, so that cancelling one call fails no other. The first result counts for all. */
function oncePerName<T>(create: Open<T>): Open<T> {
  const results = new Map<string, T>();
  return async (name, signal) => {
    const created = results.get(name) ?? (await create(name, signal));
    const first = results.get(name) ?? created;
    results.set(name, first);
    return first;
  };
}

function repositoryAccess(open: Open<Repository>): RepositoryAccess {
  /** `REPOSITORY/snapshots/ID`. One listing answers for all snapshots of its repository. */
  const seenSnapshots = new Set<string>();
  return {
    async assertPresent({ repository: name, snapshot }, signal) {
      const wanted = `${name}/snapshots/${snapshot}`;
      if (seenSnapshots.has(wanted)) return;
      const repository = await open(name, signal);
      for (const file of await listSnapshotFiles(repository, signal))
        seenSnapshots.add(`${name}/${file.name}`);
      if (seenSnapshots.has(wanted)) return;
      throw resticErrors.noRepository({
        message: `Snapshot ${snapshot.slice(0, 8)} is missing in the repository ${locationText(repository.place.address)}.`,
        next: advise`Use a copy or another backup. To see which backups are affected, run ${terminalCommand('verify')}.`,
      });
    },
    async allowBucketKeysInHelpers(at, bucket, signal) {
      const repository = await open(at.repository, signal);
      if (repository instanceof RemoteRepository)
        repository.helpersGetKeys = repository.place.address === bucket;
    },
    async isHelpersBucket(at, signal) {
      const { isHelpersBucket } = await import('./inPlace/helperRestore');
      return isHelpersBucket(await open(at.repository, signal));
    },
    async folderOf(at, signal) {
      const { address } = (await open(at.repository, signal)).place;
      return isRemote(address) ? undefined : address;
    },
  };
}

/** A bucket does not list hidden files, so all files of such a copy stand in for the listing. */
async function listSnapshotFiles(
  repository: Repository,
  signal: AbortSignal,
): Promise<Iterable<{ name: string }>> {
  if (repository instanceof RemoteRepository && repository.hiddenFiles !== undefined)
    return repository.hiddenFiles;
  return withFiles(repository.place.address, (files) => files.list('snapshots', signal));
}

function snapshotBrowser(open: Open<Repository>): SnapshotBrowser {
  return {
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

/** Its code loads late, because only a restore needs it. */
function snapshotUnpacker(open: Open<Repository>): SnapshotUnpacker {
  // The steps of a restore share what the earlier ones have listed, compared and verified.
  const savedEntriesOf = oncePerName(
    async (name, signal) => new SavedEntries(await open(name, signal)),
  );
  async function unpacking(shell: HelperShell, request: UnpackRequest, context: RunContext) {
    const { Unpacking } = await import('./inPlace/unpack');
    const saved = await savedEntriesOf(request.repository, context.signal);
    return new Unpacking(saved, shell, request, context);
  }
  return {
    async assertReachable(shell, at, context) {
      const { assertReachable } = await import('./inPlace/helperRestore');
      const repository = await open(at.repository, context.signal);
      await assertReachable({ repository, shell }, context);
    },
    async assertReadable(withShell, request, context) {
      const { assertReadable } = await import('./inPlace/assertReadable');
      const saved = await savedEntriesOf(request.repository, context.signal);
      await assertReadable(saved, withShell, request, context);
    },
    async survey(shell, request, context) {
      return (await unpacking(shell, request, context)).survey(request.compares === true);
    },
    async compareAhead(shell, request, context) {
      return (await unpacking(shell, request, context)).compareAhead();
    },
    async unpack(shell, request, context) {
      await (await unpacking(shell, request, context)).unpack();
    },
  };
}
