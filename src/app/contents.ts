import { randomInt } from 'node:crypto';
import { join } from 'node:path';
import { compare, countDifferences, total } from '../core/contents/compare';
import type { Difference } from '../core/contents/compare';
import type { Differences } from '../core/model';
import { contentsErrors, notThere } from '../core/contents/errors';
import { History } from '../core/contents/history';
import type { Version } from '../core/contents/history';
import { liveContents } from '../core/contents/liveContents';
import { openReader } from '../core/contents/openReader';
import { search } from '../core/contents/search';
import type { Found, SearchQuery } from '../core/contents/search';
import { searchFiles } from '../core/contents/searchFiles';
import type { FilesLeft } from '../core/contents/searchFiles';
import { share } from '../core/contents/share';
import type { SharedThing } from '../core/contents/share';
import { coreErrors, fromErrorInfo, throwIfCancelled, toErrorInfo } from '../core/errors';
import type { ErrorInfo } from '../core/errors';
import { policyBackup } from '../core/policy/policyBackup';
import { isWhole } from '../core/retention/guards';
import type {
  Content,
  Contents,
  ContentsListQuery,
  ContentsPage,
  ContentsQuery,
  DecryptionSecrets,
  RunContext,
  Scratch,
} from '../core/ports';
import { formatOf, openSource, withParts } from './parts';
import type { SourceRef } from './parts';
import type { Runtime } from './runtime';
import { plainBytes } from './plainBytes';
import { readThrough } from './readThrough';
import type { ResolvedCluster } from './resolvedCluster';
import { saveThings } from './saveThings';
import { openScratch } from './state/scratch';
import { openFolderVault } from '../vault/folderVault';
import { vaultOptions } from './vaultOptions';

/** Looking into backups and clusters, thing by thing. One reading answers all questions. */
export interface ContentsOperations {
  /**
   * @param p.damaged looks into a damaged backup as well, as far as it could be read
   * @returns the session for further questions
   * @throws what is wrong with a damaged backup, `core.unsupported`, `contents.noScratch`, and as `inspect`
   */
  contentsOpen(
    p: { source: SourceRef; decryption: DecryptionSecrets; damaged?: boolean },
    c: RunContext,
  ): Promise<number>;
  /** The same of what a cluster holds now. */
  contentsOpenLive(p: { cluster: ResolvedCluster }, c: RunContext): Promise<number>;
  contentsList(
    p: ContentsListQuery & { session: number; path: string },
    c: RunContext,
  ): Promise<ContentsPage>;
  /** One thing. @param secrets unmasked @throws `contents.notThere` */
  contentsRead(
    p: { session: number; path: string; secrets: boolean },
    c: RunContext,
  ): Promise<Content & { kind: string }>;
  /** @returns `files`: bytes of files, for `contentsFindInFiles`; left out where there are none */
  contentsFind(
    p: SearchQuery & { session: number; text: string },
    c: RunContext,
  ): Promise<{ found: Found[]; next?: string; files?: number }>;
  /** The same in what files hold, which takes reading the backup once more. */
  contentsFindInFiles(
    p: SearchQuery & { session: number; text: string },
    c: RunContext,
  ): Promise<{ found: Found[]; next?: string; left: FilesLeft }>;
  /** What is other in `after` than in `before`: two sessions. `notCompared` as in `compare`. */
  contentsCompare(
    p: ContentsQuery & { before: number; after: number },
    c: RunContext,
  ): Promise<{ differences: Difference[]; notCompared: number; next?: string }>;
  /** All below a folder as texts. @param p.secrets unmasked */
  contentsShare(
    p: ContentsQuery & { session: number; folder: string; secrets: boolean },
    c: RunContext,
  ): Promise<{ things: SharedThing[]; next?: string }>;
  /**
   * Writes a thing, or all below a folder, as files into a folder of this machine; nothing there is overwritten.
   *
   * @returns `left`: what is no file here, and why
   */
  contentsSave(
    p: { session: number; path: string; into: string },
    c: RunContext,
  ): Promise<{ saved: number; left: { path: string; reason: string }[] }>;
  /**
   * All below a folder, as the system's own tool takes it in.
   *
   * @throws `core.unsupported` where it takes none of it
   */
  contentsExport(
    p: ContentsQuery & { session: number; folder: string },
    c: RunContext,
  ): Promise<{ exported: object[]; next?: string }>;
  /**
   * One thing over all backups of a cluster that lie in a vault, the oldest version first.
   *
   * @param p.cluster name of its folder in the vault
   * @param p.texts with the content of each version
   * @returns `unread`: what kept a backup from being looked into, by its id
   */
  contentsHistory(
    p: {
      vault: string;
      cluster: string;
      path: string;
      texts: boolean;
      decryption: DecryptionSecrets;
    },
    c: RunContext,
  ): Promise<{ versions: Version[]; unread: { id: string; error: ErrorInfo }[] }>;
  /**
   * How much each backup of a vault differs from the next one that is named, each read once.
   *
   * @param p.ids the newest first
   * @returns one less than ids; undefined where one of the two could not be read
   */
  contentsChanges(
    p: { vault: string; ids: readonly string[]; decryption: DecryptionSecrets },
    c: RunContext,
  ): Promise<(Differences | undefined)[]>;
  contentsClose(p: { session: number }, c: RunContext): Promise<void>;
}

/** Longer ones are no texts that one compares. */
const MOST_TEXT = 1 << 20;

interface Session {
  contents: Contents;
  close: () => void;
}

/** Contents that were opened in one process; sessions live as long as it. */
export function createContents({ options }: Runtime): ContentsOperations {
  const sessions = new Map<number, Session>();
  // Processes come and go: an id of an ended one must not name another backup in the next.
  let lastSession = randomInt(2 ** 40);
  const find = (id: number): Contents => {
    const session = sessions.get(id);
    if (session !== undefined) return session.contents;
    throw coreErrors.unknownBackup({
      message: 'These contents are no longer open.',
      next: 'Open them again.',
    });
  };
  const open = async (read: (scratch: () => Scratch) => Promise<Contents>): Promise<Session> => {
    const scratches: Scratch[] = [];
    const close = (): void => {
      for (const scratch of scratches.splice(0)) scratch.close();
    };
    const scratch = (): Scratch => {
      const opened = openScratch(join(options.state, 'scratch'));
      scratches.push(opened);
      return opened;
    };
    try {
      return { contents: await read(scratch), close };
    } catch (error) {
      close();
      throw error;
    }
  };
  const openBackup = (
    source: SourceRef,
    decryption: DecryptionSecrets,
    context: RunContext,
    damaged = false,
  ) =>
    open(async (scratch) => {
      const stored = await openSource(source, context.log);
      const plain = plainBytes(stored, source, decryption, scratch, context);
      const reader = await openReader(await formatOf(stored), scratch(), plain);
      const { error } = await readThrough(stored, decryption, reader, context);
      if (error !== undefined && !damaged) throw fromErrorInfo(error);
      return reader.contents();
    });
  const keep = (session: Session): number => {
    sessions.set(++lastSession, session);
    return lastSession;
  };
  return {
    contentsOpen: async ({ source, decryption, damaged }, context) =>
      keep(await openBackup(source, decryption, context, damaged)),

    contentsOpenLive: async ({ cluster }, context) =>
      keep(
        await open((scratch) =>
          withParts(cluster, options, context.log, (parts) =>
            liveContents(parts, scratch, context),
          ),
        ),
      ),

    // eslint-disable-next-line @typescript-eslint/require-await -- what it throws has to reject
    async contentsList({ session, path, ...query }) {
      return find(session).list(path, query);
    },

    async contentsRead({ session, path, secrets }) {
      const thing = find(session).find(path);
      if (thing === undefined) throw notThere(path);
      return { kind: thing.kind, ...(await thing.content(secrets)) };
    },

    async contentsFind({ session, text, ...query }, { signal }) {
      const contents = find(session);
      const found = await search(contents, text, query, signal);
      return contents.files === undefined ? found : { ...found, files: contents.files.size };
    },

    async contentsFindInFiles({ session, text, ...query }, context) {
      return searchFiles(find(session), text, query, context);
    },

    async contentsCompare({ before, after, ...query }, { signal }) {
      return compare(find(before), find(after), query, signal);
    },

    async contentsShare({ session, folder, ...query }, { signal }) {
      return share(find(session), folder, query, signal);
    },

    async contentsSave({ session, path, into }, context) {
      const result = await saveThings(find(session), path, into, context);
      if (result.saved + result.left.length === 0) throw notThere(path);
      return result;
    },

    async contentsExport({ session, folder, from = folder, limit }, { signal }) {
      const exported: object[] = [];
      for await (const thing of find(session).walk(from)) {
        throwIfCancelled(signal);
        if (!thing.path.startsWith(folder)) break;
        if (exported.length === limit) return { exported, next: thing.path };
        if (thing.exported === undefined) {
          throw coreErrors.unsupported({
            message: `The system's own tool can't import a ${thing.kind}.`,
            next: 'Choose a folder of keys, or print each object separately.',
          });
        }
        exported.push(thing.exported());
      }
      return { exported };
    },

    async contentsHistory({ vault, cluster, path, texts, decryption }, context) {
      const folder = openFolderVault(vaultOptions(vault, context.log));
      const present = (await folder.list(cluster)).filter(({ state }) => state === 'present');
      const backups = present.sort((a, b) => (a.manifest.created < b.manifest.created ? -1 : 1));
      const history = new History();
      const unread: { id: string; error: ErrorInfo }[] = [];
      for (const [done, backup] of backups.entries()) {
        const { id, created, file } = backup.manifest;
        context.progress({ phase: `Reading ${file}`, done, total: backups.length });
        const quiet = { ...context, progress: () => undefined };
        try {
          const source = { kind: 'backup', vault, id } as const;
          const { contents, close } = await openBackup(source, decryption, quiet);
          try {
            const thing = contents.find(path);
            const look = { id, created, isWhole: isWhole(policyBackup(backup)), thing };
            const version = history.add(look);
            if (texts && version && thing && thing.size <= MOST_TEXT) {
              version.content = await thing.content(false);
            }
          } finally {
            close();
          }
        } catch (error) {
          throwIfCancelled(context.signal);
          unread.push({ id, error: toErrorInfo(error) });
        }
      }
      if (history.versions.length > 0) return { versions: history.versions, unread };
      // E.g. a wrong passphrase: nothing was looked at.
      const [first] = unread;
      if (first !== undefined) throw fromErrorInfo(first.error);
      throw contentsErrors.notThere({
        message: `No backup of "${cluster}" contains ${JSON.stringify(path)}.`,
        next: 'To find the path, run "cluster-backup find".',
      });
    },

    async contentsChanges({ vault, ids, decryption }, context) {
      const changes: (Differences | undefined)[] = [];
      let after: Session | undefined;
      try {
        for (const [at, id] of ids.entries()) {
          const source = { kind: 'backup', vault, id } as const;
          const before = await openBackup(source, decryption, context).catch((error: unknown) => {
            throwIfCancelled(context.signal);
            context.log.debug(`${id} was not compared: ${toErrorInfo(error).message}`);
          });
          if (at > 0) {
            changes.push(
              before && after
                ? total(await countDifferences(before.contents, after.contents, context.signal))
                : undefined,
            );
          }
          after?.close();
          after = before ?? undefined;
        }
      } finally {
        after?.close();
      }
      return changes;
    },

    contentsClose({ session }) {
      sessions.get(session)?.close();
      sessions.delete(session);
      return Promise.resolve();
    },
  };
}
