import { advise, commandPart } from '../../core/advice';
import { type ShownVersion, shownVersionOf } from '../../core/contents/changeTexts';
import { isCovered } from '../../core/contents/compare';
import { findObject } from '../../core/contents/data/lookUp';
import { contentsErrors } from '../../core/contents/errors';
import type { Fingerprints } from '../../core/contents/fingerprint';
import { savedPath, sharesIn } from '../../core/contents/sharePaths';
import { knownPaths } from '../../core/history/knownPaths';
import { historyAcrossRenames } from '../../core/history/renamedHistory';
import { readLiveContents } from '../../core/operations/liveContents';
import { coreErrors, fromErrorInfo, throwIfCancelled, toErrorInfo } from '../../core/errors';
import type { BackupScope } from '../../core/model/model';
import type { RunContext } from '../../core/ports';
import { backupRefIn, type IndexLocation, openClusterIndex } from '../indexing/clusterIndex';
import { openBackupContents, type OpenContents, withTempFiles } from './openContents';
import type { Runtime } from './runtime';

type ObjectLocation = IndexLocation & { path: string };

/** One version of an object. Its secrets are masked, but a guess can be tested with its fingerprints. */
export interface ReadVersion extends Fingerprints {
  shown: ShownVersion;
}

/** Questions about one object across all backups of a cluster in a backup folder. */
export function createHistoryOperations({ options, onCluster }: Runtime) {
  /**
   * Returns the versions of an object, oldest first, without their values.
   *
   * @returns `unread`: the backups that could not be read
   */
  async function listVersions(p: ObjectLocation, context: RunContext) {
    const index = await openClusterIndex(p, context);
    const { unread } = await index.complete();
    return { ...historyAcrossRenames(index.table, p.path, index.renames), unread };
  }

  /** Reads an object in one backup. Returns undefined if the backup does not contain it. */
  async function readVersion(p: ObjectLocation & { id: string }, context: RunContext) {
    const opened = await openBackupContents(backupRefIn(p, p.id), p.decryption, options, context);
    return readAndClose(opened, p.path, context);
  }

  return {
    listVersions,
    readVersion,

    /** Reads an object in the cluster. Returns undefined only if it is known not to exist. */
    readLiveVersion: onCluster(
      async (deps, { path, scope }: { path: string; scope: BackupScope | undefined }, context) => {
        const opened = await withTempFiles(options, async (openTempFile) => ({
          contents: await readLiveContents(deps, openTempFile, context, scope),
        }));
        const { coverage } = opened.contents;
        const version = await readAndClose(opened, path, context);
        const saved = savedPath(path, sharesIn({ coverage }));
        if (version !== undefined || isCovered(coverage, saved)) return version;
        throw coreErrors.unsupported({
          message: `The part of the cluster that contains ${path} could not be read.`,
          next: 'Check that its node is available, and try again.',
        });
      },
    ),

    /** Compares two large values without delaying the caller's process. */
    async versionLines(
      p: { version: ShownVersion | undefined; change?: { before: ShownVersion | undefined } },
      _: RunContext,
    ) {
      return (await import('../../core/contents/changeLines')).versionLines(p.version, p.change);
    },

    /** Returns the path of every object in any backup. `deleted`: the newest backup that covers it lacks it. */
    async listPaths(p: IndexLocation, context: RunContext) {
      const index = await openClusterIndex(p, context);
      const { unread } = await index.complete();
      return { ...knownPaths(index.table), unread };
    },

    /**
     * Like `listVersions`, but an object without versions is an error.
     *
     * @param p.texts includes the content of each version, for which one backup each is read
     */
    async contentsHistory(p: ObjectLocation & { texts: boolean }, context: RunContext) {
      const { versions, unread, otherPaths } = await listVersions(p, context);
      const wanted = p.texts ? versions.filter(({ size }) => size !== undefined) : [];
      const quiet = { ...context, progress: () => undefined };
      for (const [done, version] of wanted.entries()) {
        const { id } = version;
        context.progress({ phase: 'Reading the versions', done, total: wanted.length });
        try {
          const ref = backupRefIn(p, id);
          const { contents, close } = await openBackupContents(ref, p.decryption, options, quiet);
          try {
            const object = await findObject(contents, otherPaths?.[id] ?? p.path, quiet);
            if (object !== undefined) version.shown = await shownVersionOf(object);
          } finally {
            close();
          }
        } catch (error) {
          throwIfCancelled(context.signal);
          unread.push({ id, error: toErrorInfo(error) });
        }
      }
      if (versions.length > 0) return { versions, unread, otherPaths };
      // The cause may be that no backup could be read, for example with a wrong passphrase.
      const [first] = unread;
      if (first !== undefined) throw fromErrorInfo(first.error);
      throw contentsErrors.notThere({
        message: `No backup of "${p.cluster}" contains ${JSON.stringify(p.path)}.`,
        next: advise`To find the path, run ${commandPart('search')}.`,
      });
    },
  };
}

async function readAndClose(
  { contents, close }: OpenContents,
  path: string,
  context: RunContext,
): Promise<ReadVersion | undefined> {
  try {
    const object = await findObject(contents, path, context);
    if (object === undefined) return undefined;
    const shown = await shownVersionOf(object);
    await object.loadFingerprint?.(context.signal);
    const { fingerprint, baseFingerprint } = object;
    return { shown, fingerprint, baseFingerprint };
  } finally {
    close();
  }
}
