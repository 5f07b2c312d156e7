import { randomInt } from 'node:crypto';
import { join } from 'node:path';
import { compare, countDifferences, total } from '../core/contents/compare';
import { contentsErrors, notThere } from '../core/contents/errors';
import { History } from '../core/contents/history';
import { liveContents } from '../core/contents/liveContents';
import { openReader } from '../core/contents/openReader';
import { search } from '../core/contents/search';
import type { SearchQuery } from '../core/contents/search';
import { searchFiles } from '../core/contents/searchFiles';
import { share } from '../core/contents/share';
import { defined } from '../core/defined';
import { coreErrors, fromErrorInfo, throwIfCancelled, toErrorInfo } from '../core/errors';
import type { ErrorInfo } from '../core/errors';
import type { Differences } from '../core/model';
import { policyBackup } from '../core/policy/policyBackup';
import type {
  Contents,
  ContentsListQuery,
  ContentsQuery,
  DecryptionSecrets,
  RunContext,
  Scratch,
} from '../core/ports';
import { isWhole } from '../core/retention/guards';
import { openFolderVault } from '../vault/folderVault';
import { formatOf, openSource } from './parts';
import type { SourceRef } from './parts';
import { plainBytes } from './plainBytes';
import { readThrough } from './readThrough';
import type { Runtime } from './runtime';
import { saveThings } from './saveThings';
import { scratchFiles } from './state/scratch';
import { vaultOptions } from './vaultOptions';

/** Longer ones are no texts that one compares. */
const MOST_TEXT = 1 << 20;

interface AtPath {
  session: number;
  path: string;
}
type InFolder = ContentsQuery & { session: number; folder: string };
type Search = SearchQuery & { session: number; text: string };

interface Session {
  contents: Contents;
  close: () => void;
}

/** Looks into backups and clusters. One reading answers all questions; a session lasts as long as its process. */
export function createContents({ options, onCluster }: Runtime) {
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
    const { scratch, close } = scratchFiles(join(options.state, 'scratch'));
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
    /**
     * @param p.damaged looks into a damaged backup as well, as far as it could be read
     * @returns the session for further questions
     * @throws what is wrong with a damaged backup, `core.unsupported`, `contents.noScratch`, and as `inspect`
     */
    contentsOpen: async (
      {
        source,
        decryption,
        damaged,
      }: { source: SourceRef; decryption: DecryptionSecrets; damaged?: boolean },
      context: RunContext,
    ) => keep(await openBackup(source, decryption, context, damaged)),

    /** The same of what a cluster holds now. */
    contentsOpenLive: onCluster(async (parts, _, context) =>
      keep(await open((scratch) => liveContents(parts, scratch, context))),
    ),

    // eslint-disable-next-line @typescript-eslint/require-await -- what it throws has to reject
    async contentsList({ session, path, ...query }: ContentsListQuery & AtPath, _: RunContext) {
      return find(session).list(path, query);
    },

    /** One thing. @param secrets unmasked @throws `contents.notThere` */
    async contentsRead({ session, path, secrets }: AtPath & { secrets: boolean }, _: RunContext) {
      const thing = find(session).find(path);
      if (thing === undefined) throw notThere(path);
      return { kind: thing.kind, ...(await thing.content(secrets)) };
    },

    /** @returns `files`: bytes of files, for `contentsFindInFiles`; left out where there are none */
    async contentsFind({ session, text, ...query }: Search, { signal }: RunContext) {
      const contents = find(session);
      const found = await search(contents, text, query, signal);
      return { ...found, ...defined({ files: contents.files?.size }) };
    },

    /** The same in what files hold, which takes reading the backup once more. */
    async contentsFindInFiles({ session, text, ...query }: Search, context: RunContext) {
      return searchFiles(find(session), text, query, context);
    },

    /** What is other in `after` than in `before`: two sessions. `notCompared` as in `compare`. */
    async contentsCompare(
      p: ContentsQuery & { before: number; after: number },
      { signal }: RunContext,
    ) {
      const { before, after, ...query } = p;
      return compare(find(before), find(after), query, signal);
    },

    /** All below a folder as texts. @param p.secrets unmasked */
    async contentsShare(p: InFolder & { secrets: boolean }, { signal }: RunContext) {
      const { session, folder, ...query } = p;
      return share(find(session), folder, query, signal);
    },

    /**
     * Writes a thing, or all below a folder, as files into a folder of this machine; nothing there is overwritten.
     *
     * @returns `left`: what is no file here, and why
     */
    async contentsSave({ session, path, into }: AtPath & { into: string }, context: RunContext) {
      const result = await saveThings(find(session), path, into, context);
      if (result.saved + result.left.length === 0) throw notThere(path);
      return result;
    },

    /**
     * All below a folder, as the system's own tool takes it in.
     *
     * @throws `core.unsupported` where it takes none of it
     */
    async contentsExport(p: InFolder, { signal }: RunContext) {
      const { session, folder, from = folder, limit } = p;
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

    /**
     * One thing over all backups of a cluster that lie in a vault, the oldest version first.
     *
     * @param p.cluster name of its folder in the vault
     * @param p.texts with the content of each version
     * @returns `unread`: what kept a backup from being looked into, by its id
     */
    async contentsHistory(
      p: {
        vault: string;
        cluster: string;
        path: string;
        texts: boolean;
        decryption: DecryptionSecrets;
      },
      context: RunContext,
    ) {
      const { vault, cluster, path, texts, decryption } = p;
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

    /**
     * How much each backup of a vault differs from the next one that is named, each read once.
     *
     * @param p.ids the newest first
     * @returns one less than ids; undefined where one of the two could not be read
     */
    async contentsChanges(
      p: { vault: string; ids: readonly string[]; decryption: DecryptionSecrets },
      context: RunContext,
    ) {
      const { vault, ids, decryption } = p;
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

    contentsClose({ session }: { session: number }, _: RunContext) {
      sessions.get(session)?.close();
      sessions.delete(session);
      return Promise.resolve();
    },
  };
}
