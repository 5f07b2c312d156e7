import { once } from 'node:events';
import { concatRaw, type RawName } from '../../../../core/util/fileName';
import type { HelperShell } from '../../../../core/ports';
import { asError } from '../../../../core/util/catchErrors';
import { helperError } from '../../../../restic/read/inPlace/helperFiles';
import { normalizeEntryPath } from '../../../../archives/tar/entryStates';
import { SparseSplitter, type SplitPart } from '../../../../archives/tar/sparseSplitter';
import type { TarEntry } from '../../../../archives/tar/tarHeaders';
import { EntryPicker } from '../../../../archives/tar/entryPicker';
import type { EntryNames } from '../../../../archives/tar/renamedEntry';
import type { ContentSummary } from '../../archive/layout';
import type { ContentSink } from '../../archive/walkArchive';
import type { SourceContent } from '../../changes/model';
import { assertContentUnchanged } from '../../changes/source';
import type { HelperContainers } from '../../helperContainers/helperContainers';
import type { Store } from '../../data/folders/write/deleteEntries';
import { SparseFile } from '../../data/sparse/sparseFile';
import type { SparseWriter } from '../../data/sparse/sparseWriters';
import { namesInHelper, TarRequest } from './tarRequest';
import { withAttributeAdvice } from './attributeAdvice';

/** The time that an engine gets to finish writing after the stream has ended. */
export const FLUSH_TIMEOUT_SECONDS = 600;

/** The entries of a content that are written. */
export interface Selection {
  /** Whether the engine may replace a folder and all its files with a file, and a file with a folder. */
  readonly replacesKinds: boolean;
  /** Returns whether to write an entry, or its new names. @throws to refuse the content */
  pick(entry: TarEntry): boolean | EntryNames;
  /** Deletes what is in the way of the entries that were just picked. */
  makeWay?(): Promise<void>;
  /** Gets all of the content, also after a failure. */
  observe?(chunk: Buffer): void;
}

export const WHOLE_VOLUME: Selection = { replacesKinds: true, pick: () => true };

/** @param paths of a volume */
export function onlyPaths(paths: ReadonlySet<RawName>): Selection {
  // No tar shows a socket, which may be where the backup has a folder.
  return { replacesKinds: true, pick: ({ rawPath }) => paths.has(normalizeEntryPath(rawPath)) };
}

interface WriteTask {
  /** The content's. */
  id: string;
  content: SourceContent | undefined;
  helpers: HelperContainers;
  store: Store;
  selection: Selection;
  sparse: SparseWriter | undefined;
  /** Says which extended attributes the engine does not get. */
  isLeftOut?: (attribute: string) => boolean;
  signal: AbortSignal;
  /** @param isVerified whether all of the content has passed, and is the one that was verified */
  onEnd(failure: Error | undefined, isVerified: boolean): Promise<void>;
}

/**
 * Streams the selected entries of a content to a volume or folder, with their original attributes. It never fails the
 * archive walk: after a failure it discards its input, and the written files stay.
 *
 * The engine would fill the holes of a sparse file. So a request ends with that file as an empty one, a helper writes its
 * data, and the next request has the rest. No file ever has a temporary name.
 */
export class PlaceWriter implements ContentSink {
  private readonly picker: EntryPicker;
  private readonly splitter: SparseSplitter | undefined;
  private readonly stop = new AbortController();
  private request: TarRequest;
  private file: SparseFile | undefined;
  /** Starts with the first sparse file, and runs until `stop`. */
  private shell: Promise<HelperShell> | undefined;
  private helperRemoved: Promise<void> | undefined;
  private failure: Error | undefined;

  constructor(private readonly task: WriteTask) {
    const subject = `The content of ${task.id}`;
    this.picker = new EntryPicker((entry) => {
      const names = task.selection.pick(entry);
      return (
        names && {
          ...namesInHelper(subject, entry, names === true ? {} : names),
          isLeftOut: task.isLeftOut,
        }
      );
    }, subject);
    this.splitter = task.sparse && new SparseSplitter(task.sparse.sizes, subject);
    this.request = this.openRequest();
  }

  async write(chunk: Buffer): Promise<void> {
    const { selection } = this.task;
    selection.observe?.(chunk);
    await this.unlessFailed(async () => {
      const bytes = this.picker.push(chunk);
      await selection.makeWay?.();
      if (this.splitter === undefined) return this.request.write(bytes);
      for (const part of this.splitter.push(bytes)) await this.writePart(part);
    });
  }

  async end(summary: ContentSummary): Promise<void> {
    try {
      assertContentUnchanged(this.task.id, summary, this.task.content);
    } catch (error) {
      return this.abort(asError(error));
    }
    await this.unlessFailed(async () => {
      await this.request.write(this.picker.end());
      await this.request.end();
      await this.removeHelper();
    });
    await this.task.onEnd(this.failure, true);
  }

  async abort(error: Error): Promise<void> {
    await this.fail(error);
    await this.task.onEnd(this.failure, false);
  }

  private async unlessFailed(step: () => Promise<void>): Promise<void> {
    if (this.failure === undefined) await step().catch((error: unknown) => this.fail(error));
  }

  private async fail(error: unknown): Promise<void> {
    this.failure ??= withAttributeAdvice(await this.request.abort(asError(error)));
    await this.removeHelper();
  }

  private openRequest(): TarRequest {
    const { helpers, store, selection } = this.task;
    const keepsKinds = !selection.replacesKinds;
    return new TarRequest((body, failed) => {
      const signal = AbortSignal.any([this.task.signal, failed]);
      return helpers.use({ ...store, writable: true }, signal, (container) =>
        helpers.write(container, body, { timeout: FLUSH_TIMEOUT_SECONDS, signal, keepsKinds }),
      );
    });
  }

  private async writePart(part: SplitPart): Promise<void> {
    switch (part.kind) {
      case 'tar':
        return this.request.write(part.bytes);
      case 'file':
        await this.request.end();
        return this.openFile(part.entry);
      case 'content':
        return unlessStalled(this.file?.write(part.bytes));
      case 'fileEnd':
        await unlessStalled(this.file?.end());
        this.request = this.openRequest();
    }
  }

  private async openFile({ rawPath, size, mtime }: TarEntry): Promise<void> {
    const { stop } = this;
    const { sparse, store } = this.task;
    if (sparse === undefined) return;
    this.shell ??= new Promise((resolve, reject) => {
      const stopped = once(stop.signal, 'abort');
      this.helperRemoved = sparse
        .withShell(store, async (shell) => {
          resolve(shell);
          await stopped;
        })
        .catch(reject);
    });
    const path = concatRaw('/', normalizeEntryPath(rawPath));
    const signal = AbortSignal.any([this.task.signal, stop.signal]);
    this.file = new SparseFile(await this.shell, { path, size, mtime }, signal);
  }

  private async removeHelper(): Promise<void> {
    this.stop.abort();
    await this.helperRemoved;
  }
}

function unlessStalled(writing: Promise<void> | undefined): Promise<void> {
  let timer: NodeJS.Timeout;
  return new Promise<void>((resolve, reject) => {
    const reason = `it accepted no data for ${FLUSH_TIMEOUT_SECONDS} seconds`;
    const fail = () => reject(helperError('write a sparse file', reason));
    timer = setTimeout(fail, FLUSH_TIMEOUT_SECONDS * 1000);
    Promise.resolve(writing).then(resolve, reject);
  }).finally(() => clearTimeout(timer));
}
