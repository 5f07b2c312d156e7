import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { basename } from 'node:path/posix';
import { listCopies } from '../../backupFolder/copies/listCopies';
import { copyErrors } from '../../backupFolder/copies/errors';
import { withCopyTimeouts } from '../../backupFolder/copies/timeouts';
import { idsOf } from '../../core/backups/backup';
import { clusterOfCopy, previousNamesOf } from '../../core/backups/renamedClusters';
import { isRemote, joinAddress, locationText } from '../../core/copies/copyAddress';
import { copyFolders, copyName } from '../../core/copies/copyNames';
import { throwIfCancelled } from '../../core/errors';
import type { BackupFile, Manifest } from '../../core/model/model';
import { copyStatusIn, isCopyGone } from '../../core/operations/copy/copyStatus';
import { toPolicyBackup, isVerified } from '../../core/backups/policyBackup';
import type { BackupFolderProblem, CopyStore } from '../../core/ports';
import type { ClusterRename } from '../../core/ports/folderRecords';
import { withLinkedSignal } from '../../core/util/linkedSignal';
import { untilCancelled } from '../../core/util/untilCancelled';
import { shellWord } from '../../text/escape';
import { openCopyLocation } from './copyLocation';
import { manifestAt } from '../../core/copies/encryptedCopies';

/** How long a location may take for each response, if the answer depends on it, and if it only adds to the answer. */
const NEEDED_TIMEOUT_SECONDS = 10;
const OPTIONAL_TIMEOUT_SECONDS = 2;

/**
 * Lists a cluster's copies at one location, as `BackupSources.listLocation` requires.
 *
 * @returns in `gone`, the IDs of the files in `inFolder` whose recorded copy the location no longer has
 */
export async function listLocation(
  address: string,
  request: {
    cluster: string;
    inFolder: readonly BackupFile[];
    isNeeded: boolean;
    renames?: readonly ClusterRename[];
    /** Lists only the copy of the file with this ID. */
    only?: string | undefined;
  },
  signal: AbortSignal,
): Promise<{ files: BackupFile[]; problems: BackupFolderProblem[]; gone: string[] }> {
  const { cluster, inFolder, isNeeded, renames = [], only } = request;
  const seconds = isNeeded ? NEEDED_TIMEOUT_SECONDS : OPTIONAL_TIMEOUT_SECONDS;
  const folders = [
    ...new Set([...copyFolders(cluster, inFolder), ...previousNamesOf(renames, cluster)]),
  ];
  const known = knownManifests(address, inFolder);
  const asked = inFolder.map(({ manifest }) => manifest).filter(({ id }) => id === (only ?? id));
  const file = only !== undefined && asked[0] ? manifestAt(address, asked[0]).file : '';
  const listing = await withImpatientStore(address, seconds, signal, (store, stop) =>
    listCopies(store, { address, folders, known, file, signal: stop }),
  );
  const { copies, unreadable } = listing;
  const statusOf = copyStatusIn(address, listing);
  // Another cluster may now have a previous name of this one.
  const ids = new Set(inFolder.flatMap(idsOf));
  const isOwn = (name: string) => name.startsWith(`${cluster}/`);
  const isRenamed = (name: string, manifest: Manifest) =>
    clusterOfCopy(renames, name.slice(0, name.indexOf('/')), manifest) === cluster;
  return {
    files: copies.flatMap(({ name, backup }) => {
      const { manifest } = backup;
      if (isOwn(name) || ids.has(manifest.id)) return backup;
      return isRenamed(name, manifest) ? { ...backup, manifest: { ...manifest, cluster } } : [];
    }),
    problems: unreadable
      .filter(({ name }) => isOwn(name))
      .map(({ name, error }) => ({ path: joinAddress(address, name), error })),
    gone: asked
      .filter((one) => one.copies?.some(({ at }) => at === address) && isCopyGone(statusOf(one)))
      .map(({ id }) => id),
  };
}

/** @throws `copies.unreachable` after seconds, while other requests to a silent location take minutes to fail */
export async function assertLocationResponds(
  address: string,
  cluster: string,
  signal: AbortSignal,
): Promise<void> {
  await withImpatientStore(address, NEEDED_TIMEOUT_SECONDS, signal, (store, stop) =>
    store.list(cluster, stop),
  );
}

/** The copy of an intact file in the backup folder changes no answer, so its manifest is not downloaded. */
function knownManifests(address: string, inFolder: readonly BackupFile[]) {
  const byName = new Map<string, Manifest>();
  for (const file of inFolder) {
    const { manifest } = file;
    const record = manifest.copies?.find(({ at }) => at === address);
    if (record?.unreadable === undefined && isVerified(toPolicyBackup(file)))
      byName.set(copyName(manifest), manifest);
  }
  return (name: string) => byName.get(basename(name));
}

/** Opens a location, and gives up as soon as it is silent for that long. */
async function withImpatientStore<T>(
  address: string,
  seconds: number,
  outer: AbortSignal,
  work: (store: CopyStore, signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const store = withCopyTimeouts(await openCopyLocation(address), locationText(address));
  return withLinkedSignal(outer, async (signal, controller) => {
    const timer = setTimeout(() => controller.abort(), seconds * 1000);
    const listVersions = store.listVersions?.bind(store);
    const onData = () => void timer.refresh();
    const watched: CopyStore = {
      ...store,
      list: (folder, stop) => store.list(folder, stop, onData).finally(() => timer.refresh()),
      ...(listVersions && {
        listVersions: (folder, stop) =>
          listVersions(folder, stop, onData).finally(() => timer.refresh()),
      }),
      read: (...args) => store.read(...args).finally(() => timer.refresh()),
    };
    try {
      if (!isRemote(address)) await untilFolderResponds(address, signal);
      return await untilCancelled(work(watched, signal), signal);
    } catch (error) {
      throwIfCancelled(outer);
      if (!signal.aborted) throw error;
      throw copyErrors.unreachable({
        message: `${locationText(address)} did not respond within ${seconds} seconds.`,
        next: `To wait longer, run "cluster-backup list --copies ${shellWord(address)}".`,
      });
    } finally {
      clearTimeout(timer);
      store.close();
    }
  });
}

/**
 * Lets another process read the folder first. A call to a disconnected share blocks one of Node's threads, and this
 * process could then no longer exit.
 */
async function untilFolderResponds(folder: string, signal: AbortSignal): Promise<void> {
  if (process.platform === 'win32') return;
  const child = spawn('ls', ['--', folder], { stdio: 'ignore', signal, killSignal: 'SIGKILL' });
  child.unref();
  // The listing itself reports a missing folder, and works without `ls`.
  await once(child, 'exit').catch(() => throwIfCancelled(signal));
}
