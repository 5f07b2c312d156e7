import { PassThrough, Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import * as z from 'zod';
import { EntryPicker } from '../../../archives/tar/entryPicker';
import { normalizeEntryPath } from '../../../archives/tar/entryStates';
import type { TarEntry } from '../../../archives/tar/tarHeaders';
import type { FileListings } from '../../../core/model/plan';
import { asError } from '../../../core/util/catchErrors';
import {
  readSealed,
  SealedFolders,
  sealSchema,
  writeSealed,
} from '../../../host/state/sealedFiles';
import { contentSummarySchema, type ContentSummary } from '../archive/layout';
import type { ContentSink } from '../archive/walkArchive';
import { untilWritable } from '../engine/untilWritable';
import type { EntrySelection } from './entryListings';

/** A larger selection is read from the backup again. */
const MAX_BYTES = 256 << 20;
const LISTING = 'selections';
const FILE = 'tar';

const keptSchema = z.object({
  /** Of the content that the entries are from. */
  summary: contentSummarySchema,
  /** As `EntrySelection.key`. */
  selection: z.string(),
  folder: z.uuid(),
  seal: sealSchema,
});
type Kept = z.infer<typeof keptSchema>;

/** Keeps the selected files from the read that has verified them, so that their restore need not read the backup again. */
export class KeptSelections {
  readonly #folders: SealedFolders;
  #kept: Kept[];
  #bytes: number;

  /** @param state the user's state folder */
  constructor(state: string, earlier: FileListings = {}) {
    this.#folders = new SealedFolders(state);
    this.#kept = (earlier[LISTING] ?? []).map((text) => keptSchema.parse(JSON.parse(text)));
    this.#bytes = this.#kept.reduce((sum, { seal }) => sum + seal.bytes, 0);
  }

  /** For the plan, which carries them to its restore. */
  get listings(): FileListings {
    return { [LISTING]: this.#kept.map((kept) => JSON.stringify(kept)) };
  }

  /** @param sha256 the content's */
  has(sha256: string | undefined, selection: EntrySelection): boolean {
    return this.#find(sha256, selection) !== undefined;
  }

  /** Reads the kept files, and forgets those that are missing or damaged. */
  async verify(): Promise<void> {
    for (const kept of [...this.#kept]) {
      try {
        await this.#folders.markAsUsed(kept.folder);
        await finished(Readable.from(this.#read(kept)).resume());
      } catch {
        this.#kept = this.#kept.filter((other) => other !== kept);
        this.#bytes -= kept.seal.bytes;
        await this.#folders.delete(kept.folder);
      }
    }
  }

  /** Passes the selected entries to a sink, as if their content were read. */
  async replay(sha256: string | undefined, selection: EntrySelection, sink: ContentSink) {
    const kept = this.#find(sha256, selection);
    if (kept === undefined) throw new Error('The selected files were not kept.');
    try {
      for await (const chunk of this.#read(kept)) await sink.write(chunk);
    } catch (error) {
      await sink.abort?.(asError(error));
      throw error;
    }
    await sink.end(kept.summary);
  }

  /**
   * Returns a sink for a content. It keeps nothing if the selection is too large, if the state folder has no room, or if
   * a selected hard link has its bytes under a name that is not selected.
   */
  record(id: string, selection: EntrySelection): Required<ContentSink> {
    const tar = new PassThrough().on('error', () => undefined);
    const pick = ({ rawPath, rawLink, type }: TarEntry) => {
      const isSelected = selection.has(normalizeEntryPath(rawPath), type === 'directory');
      const lacksBytes = type === 'hardlink' && !selection.has(normalizeEntryPath(rawLink), false);
      if (isSelected && lacksBytes) tar.destroy();
      return isSelected;
    };
    const picker = new EntryPicker(pick, `The content of ${id}`);
    let writing: Promise<Pick<Kept, 'folder' | 'seal'> | undefined> | undefined;
    const append = async (bytes: Buffer) => {
      writing ??= this.#write(tar);
      this.#bytes += bytes.length;
      if (this.#bytes > MAX_BYTES) tar.destroy();
      if (!tar.destroyed && !tar.write(bytes)) await untilWritable(tar);
    };
    return {
      write: async (chunk) => {
        if (!tar.destroyed) await append(picker.push(chunk));
      },
      end: async (summary: ContentSummary) => {
        if (!tar.destroyed) await append(picker.end());
        tar.end();
        const written = await writing;
        if (written !== undefined)
          this.#kept.push({ ...written, summary, selection: selection.key });
      },
      abort: async () => {
        tar.destroy();
        await writing;
      },
    };
  }

  async deleteAll(): Promise<void> {
    for (const { folder } of this.#kept.splice(0)) await this.#folders.delete(folder);
  }

  async #write(tar: PassThrough) {
    let folder: string | undefined;
    try {
      folder = await this.#folders.create();
      return { folder, seal: await writeSealed(this.#folders.pathOf(folder, FILE), tar) };
    } catch {
      tar.destroy();
      if (folder !== undefined) await this.#folders.delete(folder);
      return undefined;
    }
  }

  #read({ folder, seal }: Kept): AsyncIterable<Buffer> {
    return readSealed(this.#folders.pathOf(folder, FILE), seal);
  }

  #find(sha256: string | undefined, { key }: EntrySelection): Kept | undefined {
    return this.#kept.find(
      ({ summary, selection }) => summary.sha256 === sha256 && selection === key,
    );
  }
}
