import { randomInt } from 'node:crypto';
import { shownVersionOf } from '../../core/contents/changeTexts';
import { compareContents, type Comparison } from '../../core/contents/compare';
import { findObject, isSameObject, listFolder } from '../../core/contents/data/lookUp';
import { withDatabases } from '../../core/contents/databaseChanges';
import { pathNotFoundError, unreadableError } from '../../core/contents/errors';
import { readCurrentTables } from '../../core/operations/currentTables';
import { readLiveContents } from '../../core/operations/liveContents';
import { orderToCompare, type State } from '../../core/operations/undo/order';
import { searchContents, type SearchQuery } from '../../core/search/search';
import type { BackupScope } from '../../core/model/model';
import { searchFiles } from '../../core/search/searchFiles';
import { savedFolder, savedPath, sharesIn } from '../../core/contents/sharePaths';
import { comparedShares, renamedPath, renamedTree } from '../../core/contents/renamedTree';
import type { NodeNaming } from '../../core/model/nodeRenames';
import { shareContents } from '../../core/contents/share';
import { defined } from '../../core/util/defined';
import { coreErrors, throwIfCancelled } from '../../core/errors';
import type {
  Contents,
  ContentsListQuery,
  ContentsQuery,
  DecryptionSecrets,
  RunContext,
  SnapshotReport,
} from '../../core/ports';
import { withClusterDependencies } from '../cluster/createClusterDependencies';
import type { SourceRef } from '../storage/sourceRef';
import type { ResolvedCluster } from '../cluster/resolvedCluster';
import { namingOfSides } from '../indexing/sideNaming';
import { type OpenSide, tableOf } from '../indexing/tableOf';
import { openBackupContents, type OpenContents, withTempFiles } from './openContents';
import type { Runtime } from './runtime';
import { saveObjects, type SaveTarget } from './saveObjects';
import { type WriteBytes, sendBytes } from './sendBytes';

type Session = OpenContents &
  OpenSide &
  Pick<SnapshotReport, 'tables'> & { liveCluster?: ResolvedCluster; state?: State };

/** `namings`: by the ID of another session. Each object of a comparison needs it. */
type RegisteredSession = Session & { namings: Map<number, NodeNaming | undefined> };

const sideOf = (session: Session) => ({
  source: 'source' in session ? session.source : undefined,
  cluster: session.liveCluster,
});

interface PathParams {
  session: number;
  path: string;
}
type FolderParams = ContentsQuery & { session: number; folder: string };
type SearchParams = SearchQuery & { session: number; text: string };

function savedQuery(query: SearchQuery, contents: Contents): SearchQuery {
  return query.below ? { ...query, below: savedFolder(query.below, sharesIn(contents)) } : query;
}

/**
 * Operations that browse backups and clusters. A session reads its source once, and lasts until it is closed or its
 * process ends.
 */
export function createContentsOperations({ options, onCluster }: Runtime) {
  const sessions = new Map<number, RegisteredSession>();
  // Starts at random, so that a session ID of an ended process does not refer to another backup in the next.
  let lastSession = randomInt(2 ** 40);
  const sessionOf = (id: number): RegisteredSession => {
    const session = sessions.get(id);
    if (session !== undefined) return session;
    throw coreErrors.unknownBackup({
      message: 'These contents are no longer open.',
      next: 'Open them again.',
    });
  };
  const sessionContents = (id: number): Contents => sessionOf(id).contents;
  const namingOf = async (from: number, to: number, context: RunContext) => {
    if (from === to) return undefined;
    const { namings } = sessionOf(from);
    if (!namings.has(to))
      namings.set(to, await namingOfSides(sideOf(sessionOf(from)), sideOf(sessionOf(to)), context));
    return namings.get(to);
  };
  const registerSession = (session: Session): number => {
    sessions.set(++lastSession, { ...session, namings: new Map() });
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
    ) => {
      const opened = await openBackupContents(source, decryption, options, context, {
        damaged,
        raw: true,
      });
      if (damaged === true) return registerSession(opened);
      const report = await opened.reader.partial();
      const state = { report, manifest: opened.stored.backup?.manifest ?? opened.stored.manifest };
      return registerSession({ ...opened, source, decryption, tables: report.tables, state });
    },

    /** Opens a session for the current contents of a cluster. */
    contentsOpenLive: onCluster(
      async (
        deps,
        { scope, cluster }: { scope?: BackupScope | undefined; cluster: ResolvedCluster },
        context,
      ) =>
        registerSession(
          await withTempFiles(options, async (openTempFile) => ({
            contents: await readLiveContents(deps, openTempFile, context, scope),
            liveCluster: cluster,
          })),
        ),
    ),

    async contentsList(
      { session, path, ...query }: ContentsListQuery & PathParams,
      context: RunContext,
    ) {
      return listFolder(sessionContents(session), path, query, context);
    },

    /**
     * Reads one object.
     *
     * @param secrets shows secrets unmasked; `ifVerbatim`: only those in a key, a file and the like
     * @throws `contents.notThere`
     */
    async contentsRead(
      { session, path, secrets }: PathParams & { secrets: boolean | 'ifVerbatim' },
      context: RunContext,
    ) {
      const contents = sessionContents(session);
      const object = contents.raw?.find(path) ?? (await findObject(contents, path, context));
      if (object === undefined) throw pathNotFoundError(path);
      const isExact = secrets === 'ifVerbatim' ? object.isVerbatim === true : secrets;
      return { kind: object.kind, ...(await object.content(isExact)) };
    },

    /** @returns `files`: the bytes that `contentsFindInFiles` would search; absent if there are no files */
    async contentsFind({ session, text, ...asked }: SearchParams, context: RunContext) {
      const contents = sessionContents(session);
      const query = savedQuery(asked, contents);
      await contents.data?.list(query.below ?? '', context);
      const found = await searchContents(contents, text, query, context.signal);
      return { ...found, ...defined({ files: (contents.data ?? contents.files)?.size }) };
    },

    /** Searches the content of files, which reads the backup again. */
    async contentsFindInFiles({ session, text, ...query }: SearchParams, context: RunContext) {
      const contents = sessionContents(session);
      return searchFiles(contents, text, savedQuery(query, contents), context);
    },

    /** See `orderToCompare`. Returns undefined unless both sessions are of intact backups. */
    contentsOrder(p: { one: number; other: number }, _: RunContext) {
      const [one, other] = [sessionOf(p.one).state, sessionOf(p.other).state];
      return Promise.resolve(one && other && orderToCompare(one, other));
    },

    /** Returns the differences between two sessions. */
    async contentsCompare(
      p: ContentsQuery & { before: number; after: number },
      context: RunContext,
    ) {
      const { before, after, ...query } = p;
      const was = sessionOf(before);
      const is = sessionOf(after);
      const later =
        is.liveCluster && was.tables
          ? await withClusterDependencies(is.liveCluster, options, context.log, (deps) =>
              readCurrentTables(deps, was.tables, context),
            )
          : is.tables;
      const shares = comparedShares(was.contents, is.contents);
      const withTables = (compared: Comparison): Comparison => ({
        ...withDatabases(compared, was.tables, later),
        ...(shares.length > 0 && { shares }),
      });
      const naming = await namingOf(before, after, context);
      if (!was.contents.data && !is.contents.data) {
        const earlier = renamedTree(was.contents, is.contents, naming);
        return withTables(await compareContents(earlier, is.contents, query, context.signal));
      }
      // With the index, only the files that have changed are read.
      const { table, ids } = await tableOf([was, is], options, context);
      return withTables(
        await table.compare(ids[0] ?? '', ids[1] ?? '', context.signal, query, naming),
      );
    },

    /**
     * Reads one object in two sessions, for `changeTexts`. A side without the object is undefined.
     *
     * @param p.maxBytes as in `shownVersionOf`
     */
    async contentsVersions(
      p: { before: number; after: number; path: string; maxBytes?: number },
      context: RunContext,
    ) {
      const naming = await namingOf(p.after, p.before, context);
      const [earlier, later] = [sessionContents(p.before), sessionContents(p.after)];
      const path = savedPath(p.path, sharesIn(later));
      const [was, is] = await Promise.all([
        findObject(earlier, renamedPath(path, later, earlier, naming), context),
        findObject(later, path, context),
      ]);
      const before = was && (await shownVersionOf(was, p.maxBytes));
      const after = is && (await shownVersionOf(is, p.maxBytes));
      const isSame = was && is ? await isSameObject(was, is, context.signal) : was === is;
      return { isSame, before, after };
    },

    /** Returns all objects below a folder as text. @param p.secrets shows secrets unmasked */
    async contentsShare(p: FolderParams & { secrets: boolean }, context: RunContext) {
      const { session, folder, ...query } = p;
      const contents = sessionContents(session);
      return shareContents(contents, savedPath(folder, sharesIn(contents)), query, context);
    },

    /**
     * Saves an object, or all objects below a folder, as files in a local folder. Nothing is overwritten.
     *
     * @returns `left`: the objects that were not saved, and why
     */
    async contentsSave(
      { session, path, into }: PathParams & { into: string | SaveTarget },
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
    async contentsExport(p: FolderParams, context: RunContext) {
      const { session, folder, from = folder, limit } = p;
      await sessionContents(session).data?.list(folder, context);
      const exported: object[] = [];
      for await (const object of sessionContents(session).walk(from)) {
        throwIfCancelled(context.signal);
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

    /** Sends the real content of one object, however large. @throws `contents.notThere` */
    async contentsSend(
      { session, path, to }: PathParams & { to: WriteBytes },
      context: RunContext,
    ) {
      const contents = sessionContents(session);
      const object = contents.raw?.find(path) ?? (await findObject(contents, path, context));
      if (object === undefined) throw pathNotFoundError(path);
      if (object.unreadable) throw unreadableError(path, object.unreadable);
      await sendBytes(to, context, async (write) =>
        object.stream ? object.stream(write) : write((await object.content(true)).bytes),
      );
    },

    contentsClose({ session }: { session: number }, _: RunContext) {
      sessions.get(session)?.close();
      sessions.delete(session);
      return Promise.resolve();
    },
  };
}
