import { randomInt } from 'node:crypto';
import { shownVersionOf } from '../../core/contents/changeTexts';
import { compareContents } from '../../core/contents/compare';
import { isSameVersion } from '../../core/contents/fingerprint';
import { pathNotFoundError } from '../../core/contents/errors';
import { readLiveContents } from '../../core/contents/liveContents';
import { searchContents } from '../../core/search/search';
import type { BackupScope } from '../../core/model';
import type { SearchQuery } from '../../core/search/search';
import { searchFiles } from '../../core/search/searchFiles';
import { shareContents } from '../../core/contents/share';
import { defined } from '../../core/util/defined';
import { coreErrors, throwIfCancelled } from '../../core/errors';
import type {
  Contents,
  ContentsListQuery,
  ContentsQuery,
  DecryptionSecrets,
  RunContext,
} from '../../core/ports';
import type { SourceRef } from '../createClusterDependencies';
import { openBackupContents, withTempFiles } from './openContents';
import type { OpenContents } from './openContents';
import type { Runtime } from './runtime';
import { saveObjects } from './saveObjects';

interface PathParams {
  session: number;
  path: string;
}
type FolderParams = ContentsQuery & { session: number; folder: string };
type SearchParams = SearchQuery & { session: number; text: string };

/**
 * Operations that browse backups and clusters. A session reads its source once, and lasts until it is closed or its
 * process ends.
 */
export function createContentsOperations({ options, onCluster }: Runtime) {
  const sessions = new Map<number, OpenContents>();
  // Starts at random, so that a session ID of an ended process does not refer to another backup in the next.
  let lastSession = randomInt(2 ** 40);
  const sessionContents = (id: number): Contents => {
    const session = sessions.get(id);
    if (session !== undefined) return session.contents;
    throw coreErrors.unknownBackup({
      message: 'These contents are no longer open.',
      next: 'Open them again.',
    });
  };
  const registerSession = (session: OpenContents): number => {
    sessions.set(++lastSession, session);
    return lastSession;
  };
  return {
    /**
     * @param p.damaged also opens a damaged backup, as far as it can be read
     * @returns the session ID for further calls
     * @throws the damage of a backup, `core.unsupported`, `contents.noScratch`, and the errors of `inspect`
     */
    contentsOpen: async (
      {
        source,
        decryption,
        damaged,
      }: { source: SourceRef; decryption: DecryptionSecrets; damaged?: boolean },
      context: RunContext,
    ) =>
      registerSession(await openBackupContents(source, decryption, options, context, { damaged })),

    /** Opens a session for the current contents of a cluster. */
    contentsOpenLive: onCluster(
      async (deps, { scope }: { scope?: BackupScope | undefined }, context) =>
        registerSession(
          await withTempFiles(options, async (openTempFile) => ({
            contents: await readLiveContents(deps, openTempFile, context, scope),
          })),
        ),
    ),

    // eslint-disable-next-line @typescript-eslint/require-await -- what it throws has to reject
    async contentsList({ session, path, ...query }: ContentsListQuery & PathParams, _: RunContext) {
      return sessionContents(session).list(path, query);
    },

    /** Reads one object. @param secrets shows secrets unmasked @throws `contents.notThere` */
    async contentsRead(
      { session, path, secrets }: PathParams & { secrets: boolean },
      _: RunContext,
    ) {
      const object = sessionContents(session).find(path);
      if (object === undefined) throw pathNotFoundError(path);
      return { kind: object.kind, ...(await object.content(secrets)) };
    },

    /** @returns `files`: the bytes that `contentsFindInFiles` would search; absent if there are no files */
    async contentsFind({ session, text, ...query }: SearchParams, { signal }: RunContext) {
      const contents = sessionContents(session);
      const found = await searchContents(contents, text, query, signal);
      return { ...found, ...defined({ files: contents.files?.size }) };
    },

    /** Searches the content of files, which reads the backup again. */
    async contentsFindInFiles({ session, text, ...query }: SearchParams, context: RunContext) {
      return searchFiles(sessionContents(session), text, query, context);
    },

    /** Returns the differences between two sessions. */
    async contentsCompare(
      p: ContentsQuery & { before: number; after: number },
      { signal }: RunContext,
    ) {
      const { before, after, ...query } = p;
      return compareContents(sessionContents(before), sessionContents(after), query, signal);
    },

    /**
     * Reads one object in two sessions, for `changeTexts`. A side without the object is undefined.
     *
     * @param p.maxBytes as in `shownVersionOf`
     */
    async contentsVersions(
      p: { before: number; after: number; path: string; maxBytes?: number },
      _: RunContext,
    ) {
      const [was, is] = [p.before, p.after].map((one) => sessionContents(one).find(p.path));
      return {
        isSame: was && is ? isSameVersion(was, is) : was === is,
        before: was && (await shownVersionOf(was, p.maxBytes)),
        after: is && (await shownVersionOf(is, p.maxBytes)),
      };
    },

    /** Returns all objects below a folder as text. @param p.secrets shows secrets unmasked */
    async contentsShare(p: FolderParams & { secrets: boolean }, { signal }: RunContext) {
      const { session, folder, ...query } = p;
      return shareContents(sessionContents(session), folder, query, signal);
    },

    /**
     * Saves an object, or all objects below a folder, as files in a local folder. Nothing is overwritten.
     *
     * @returns `left`: the objects that were not saved, and why
     */
    async contentsSave(
      { session, path, into }: PathParams & { into: string },
      context: RunContext,
    ) {
      const result = await saveObjects(sessionContents(session), path, into, context);
      if (result.saved + result.left.length === 0) throw pathNotFoundError(path);
      return result;
    },

    /**
     * Returns all objects below a folder in the import format of the system's own tool.
     *
     * @throws `core.unsupported` if the tool can't import an object
     */
    async contentsExport(p: FolderParams, { signal }: RunContext) {
      const { session, folder, from = folder, limit } = p;
      const exported: object[] = [];
      for await (const object of sessionContents(session).walk(from)) {
        throwIfCancelled(signal);
        if (!object.path.startsWith(folder)) break;
        if (exported.length === limit) return { exported, next: object.path };
        const converted = object.exported?.();
        if (converted === undefined) {
          throw coreErrors.unsupported({
            message: `The system's own tool can't import a ${object.kind}.`,
            next: 'Choose a folder of keys, or print each object separately.',
          });
        }
        exported.push(converted);
      }
      return { exported };
    },

    contentsClose({ session }: { session: number }, _: RunContext) {
      sessions.get(session)?.close();
      sessions.delete(session);
      return Promise.resolve();
    },
  };
}
