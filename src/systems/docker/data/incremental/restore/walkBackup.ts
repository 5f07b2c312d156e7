import type { Readable } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import type { RawName } from '../../../../../core/util/fileName';
import { coreErrors } from '../../../../../core/errors';
import type { ItemisedRequest, RunContext, SnapshotReport } from '../../../../../core/ports';
import { asError } from '../../../../../core/util/catchErrors';
import { EntryChecker } from '../../../../../archives/tar/entryChecker';
import { InnerTar } from '../../../archive/contentVerifier';
import { assertHeadUnchanged, type SwarmHead } from '../../../archive/headReader';
import { isStreamed } from '../../../archive/layout';
import { readSwarmHead, walkSwarmArchive, type WalkHandlers } from '../../../archive/walkArchive';
import { EntryListings } from '../../entryListings';
import { TAR_END } from './engineTar';
import { repositoryContents, type RepositoryContents } from './repositoryContent';

type Request = Pick<ItemisedRequest, 'content' | 'data' | 'listings'>;

interface BackupHandlers extends WalkHandlers {
  /** The paths that a content's sink needs. It may get more. Default: all. */
  paths?(id: string): RawName[] | undefined;
  /** Decides when each content in a repository is walked. Default: one after the other. */
  schedule?(contents: RepositoryContents, walk: WalkContents): Promise<void>;
}

export type WalkContents = (contents: RepositoryContents) => Promise<void>;

/** As `walkSwarmArchive`. The contents in repositories follow when the file is verified, and only if they get a sink. */
export function walkBackup(
  { stream, content, data }: Request & { stream: Readable },
  context: RunContext,
  handlers: BackupHandlers,
): Promise<void> {
  let contents: RepositoryContents = new Map();
  return walkSwarmArchive(stream, {
    ...handlers,
    head(head) {
      assertHeadUnchanged(head, content.facts);
      contents = repositoryContents(head, content.incremental, data, context);
      return handlers.head?.(head);
    },
    async end(summary) {
      if (!isDeepStrictEqual(summary.incremental, content.incremental))
        throw coreErrors.planChanged({ message: 'The backup has changed since it was verified.' });
      const walk: WalkContents = (some) => walkContents(some, handlers, 'Restoring');
      await (handlers.schedule ? handlers.schedule(contents, walk) : walk(contents));
      await handlers.end?.(summary);
    },
  });
}

/** A verified backup, for a plan. */
export interface SavedBackup {
  head: SwarmHead;
  report: SnapshotReport;
  inRepositories: RepositoryContents;
  listings: EntryListings;
  /** Passes volumes, folders and dumps to sinks. A backup in one file is read to its end. */
  walk(handlers: Omit<BackupHandlers, 'end'>): Promise<void>;
}

export async function openSavedBackup(
  { open, content, data, listings }: Request & { open: () => Promise<Readable> },
  context: RunContext,
): Promise<SavedBackup> {
  const head = await readSwarmHead(await open());
  const inRepositories = repositoryContents(head, content.incremental, data, context);
  return {
    head,
    report: content,
    listings: new EntryListings(listings),
    inRepositories,
    async walk(handlers) {
      if (content.incremental === undefined) return walkSwarmArchive(await open(), handlers);
      await handlers.head?.(head);
      await walkContents(inRepositories, handlers, 'Reading the backup of');
    },
  };
}

/** Checks each entry before a sink gets its first byte. */
export async function walkContents(
  contents: RepositoryContents,
  handlers: BackupHandlers,
  action: string,
): Promise<void> {
  for (const [folder, content] of contents) {
    const sink = await handlers.content(folder);
    if (sink === undefined) continue;
    const checker = new EntryChecker(folder, handlers.limits);
    const tar = isStreamed(folder)
      ? undefined
      : new InnerTar(folder, { entry: (entry) => checker.check(entry) });
    try {
      for await (const chunk of content.read(action, handlers.paths?.(content.stored.id))) {
        tar?.push(chunk);
        await sink.write(chunk);
      }
      if (tar !== undefined) await sink.write(TAR_END);
    } catch (error) {
      await sink.abort?.(asError(error)).catch(() => undefined);
      throw error;
    }
    await sink.end(content.summary);
  }
}
