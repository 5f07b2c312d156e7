import { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import {
  childName,
  EMPTY_NAME,
  parentName,
  type RawName,
  rawToText,
} from '../../../../../core/util/fileName';
import type { DataContent, IncrementalData } from '../../../../../core/model/incrementalData';
import type { DataReader, RunContext } from '../../../../../core/ports';
import { resticErrors } from '../../../../../restic/errors';
import { isHardwareDevice } from '../../../../../archives/tar/entryChecker';
import type { SwarmHead } from '../../../archive/headReader';
import { dataOf, excludedIn, isStreamed, type ContentSummary } from '../../../archive/layout';
import { entryPathOf } from '../../folders/backup/folderSource';
import { folderSchema, type MountedFolder } from '../../../objects/folders/folder';
import { isLeftOutOf } from '../../../objects/folders/pathRules';
import { dataSummaries } from '../../../archive/listedData';
import { ContentReader } from './contentReader';
import type { DataItem } from './dataItem';
import { engineTar } from './engineTar';
import { selectedItems } from './selectedItems';
import { excludedEntryTest } from '../../volumePaths';

/** A volume, mounted folder, dump or image of an incremental backup. Its methods throw `restic.*`. */
export class RepositoryContent {
  constructor(
    readonly stored: DataContent,
    readonly summary: ContentSummary,
    private readonly origin: {
      mounted: MountedFolder | undefined;
      excluded: readonly string[] | undefined;
      bucket: string | undefined;
    },
    private readonly data: DataReader | undefined,
    private readonly context: RunContext,
  ) {}

  /** As `RepositoryRef.address`. */
  get bucket(): string | undefined {
    return this.origin.bucket;
  }

  /** As `excludedIn`. */
  get excluded(): readonly string[] | undefined {
    return this.origin.excluded;
  }

  /** Otherwise it is a dump, an image or a mounted file. */
  get isFolder(): boolean {
    return !isStreamed(this.summary.folder) && this.origin.mounted?.Type !== 'file';
  }

  /** Reads all of it on this machine. */
  assertReadable(): Promise<void> {
    return finished(Readable.from(this.read('Reading the backup of')).resume());
  }

  /** Finds restic, the repository and the snapshot, without reading data. */
  assertPresent(): Promise<void> {
    return this.repositories().assertPresent(this.stored, this.context.signal);
  }

  /**
   * Streams a dump's bytes, or a tar as `engineTar` does.
   *
   * @param action for the progress: `Restoring`
   * @param names the paths that are needed, as in `selectedItems`. Default: all
   */
  async *read(action: string, names?: readonly RawName[]): AsyncGenerator<Buffer> {
    const { id, bytes } = this.stored;
    const progress = { phase: `${action} ${id}`, ...(names === undefined && { total: bytes }) };
    let done = 0;
    this.context.progress({ ...progress, done, unit: 'bytes' });
    await this.assertPresent();
    for await (const chunk of this.chunks(names)) {
      done = Math.min(done + chunk.length, bytes);
      this.context.progress({ ...progress, done, unit: 'bytes' });
      yield chunk;
    }
  }

  /** As `ContentReader.list`, without what is left out. */
  async *list(): AsyncGenerator<DataItem> {
    const isWanted = this.filter();
    for await (const item of this.reader().list(EMPTY_NAME)) if (isWanted(item)) yield item;
  }

  /** Returns the path of a device that no restore accepts. One in a folder whose name is not UTF-8 is found later. */
  async findHardwareDevice(): Promise<string | undefined> {
    if (this.origin.mounted !== undefined || this.stored.special === 0) return undefined;
    const folders = new Set<RawName>();
    for await (const { type, name } of this.list())
      if (type === 'block' || type === 'character') folders.add(parentName(name));
    for (const folder of folders) {
      if (rawToText(folder).includes('\uFFFD')) continue;
      const device = (await this.reader().specialIn(folder)).find(isHardwareDevice);
      if (device !== undefined) return `./${rawToText(childName(folder, device.name))}`;
    }
    return undefined;
  }

  private chunks(names: readonly RawName[] | undefined): AsyncIterable<Buffer> {
    const { stored, origin } = this;
    const { mounted } = origin;
    const reader = this.reader();
    if (isStreamed(this.summary.folder)) return reader.bytes(EMPTY_NAME, stored.bytes);
    if (mounted?.Type === 'file') return engineTar(reader.singleFile(), () => true);
    const items = names === undefined ? reader.whole() : selectedItems(reader, names);
    return engineTar(items, this.filter());
  }

  /** A snapshot may contain more than a backup in one file would. */
  private filter(): (item: DataItem) => boolean {
    const { mounted } = this.origin;
    if (mounted === undefined) {
      const isExcluded = excludedEntryTest(this.excluded);
      return (item) => !isExcluded(item.name, item);
    }
    const isLeftOut = isLeftOutOf(mounted);
    return (item) =>
      !isHardwareDevice(item) &&
      !isLeftOut(entryPathOf(mounted, rawToText(item.name)), item.type === 'directory');
  }

  private reader(): ContentReader {
    return new ContentReader(this.repositories(), this.stored, this.context.signal);
  }

  repositories(): DataReader {
    if (this.data !== undefined) return this.data;
    throw resticErrors.noRepository({
      message: `The data of ${this.stored.id} is not in the backup's file, because the backup is incremental.`,
      next: 'Name the backup by its ID or by the path of its file.',
    });
  }
}

/** By their folders in an archive. Empty for a backup in one file. */
export type RepositoryContents = ReadonlyMap<string, RepositoryContent>;

export function repositoryContents(
  { manifest, definitions }: SwarmHead,
  incremental: IncrementalData | undefined,
  data: DataReader | undefined,
  context: RunContext,
): RepositoryContents {
  const ids = new Map(dataOf(manifest).map(({ id, folder }) => [folder, id]));
  const byId = new Map(incremental?.contents.map((one) => [one.id, one]));
  const folders = definitions.filter(({ kind }) => kind === 'folder');
  const contents = new Map<string, RepositoryContent>();
  for (const summary of dataSummaries(manifest, incremental)) {
    const stored = byId.get(ids.get(summary.folder) ?? '');
    if (stored === undefined) continue;
    const mounted = folderSchema.safeParse(folders.find(({ id }) => id === stored.id)?.value).data;
    const bucket = incremental?.repositories.find(
      ({ name }) => name === stored.repository,
    )?.address;
    const origin = { mounted, excluded: excludedIn(manifest, summary.folder), bucket };
    contents.set(summary.folder, new RepositoryContent(stored, summary, origin, data, context));
  }
  return contents;
}
