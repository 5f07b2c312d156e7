import { createHash, randomUUID } from 'node:crypto';
import { dirname, join } from 'node:path';
import type { Readable } from 'node:stream';
import {
  type DataFile,
  isRepositoryFile,
  kindOf,
  namedFile,
} from '../../backupFolder/copies/data/fileLists';
import { backupFolderError } from '../../host/fs/errors';
import { makeFolder, openNewFile, renameSynced } from '../../host/fs/files';
import { rm } from '../../host/fs/retryingFs';
import { locationText } from '../../core/copies/copyAddress';
import { sha256Of } from '../../core/operations/streams';
import { verifyErrors } from '../../core/operations/verifySource';
import type { CopyStore, LocalFile } from '../../core/ports';
import { filesInFolder, withStore, type RepositoryFiles } from '../files';
import { PASSWORDS_FOLDER } from '../passwords';
import type { RepositoryPlace } from '../places';

/**
 * Opens a repository of the backup folder.
 *
 * @param job names the temporary folder; only one process at a time may download with it
 */
export async function withLiveRepository<T>(
  place: RepositoryPlace,
  job: string,
  work: (live: LiveRepository) => Promise<T>,
): Promise<T> {
  const temp = join(place.folder, `.${job}`);
  return place.address === place.folder
    ? work(new LiveRepository(place, temp))
    : withStore(place.address, (bucket) => work(new LiveRepository(place, temp, bucket)));
}

/** The files of a repository that backups are written to, in the backup folder or in its bucket. */
export class LiveRepository {
  readonly where: string;
  private hasTemp: Promise<void> | undefined;

  constructor(
    readonly place: RepositoryPlace,
    private readonly temp: string,
    private readonly bucket?: CopyStore,
  ) {
    this.where = locationText(place.address);
  }

  /** @param kind any but `config` */
  async list(kind: string, signal: AbortSignal): Promise<DataFile[]> {
    const found = await this.filesOf(kind).list(kind, signal);
    return found.filter(({ name }) => isRepositoryFile(name)).map(namedFile);
  }

  async listAll(signal: AbortSignal): Promise<DataFile[]> {
    const files = await this.list(PASSWORDS_FOLDER, signal);
    for (const { name, bytes } of await this.filesOf('').list('', signal)) {
      if (!isRepositoryFile(name) || kindOf(name) === PASSWORDS_FOLDER) continue;
      const file = namedFile({ name, bytes });
      if (name === 'config') file.sha256 = await this.checksumOf(file, signal);
      files.push(file);
    }
    return files;
  }

  async checksumOf(file: DataFile, signal: AbortSignal): Promise<string> {
    return sha256Of(await this.read(file, signal), signal);
  }

  /** Runs work with a file on this machine. That of a bucket is downloaded first. */
  withLocal<T>(file: DataFile, signal: AbortSignal, work: (local: LocalFile) => Promise<T>) {
    return this.filesOf(file.name) === this.bucket
      ? this.withDownload(file, () => this.read(file, signal), work)
      : work({ ...file, path: join(this.place.folder, file.name) });
  }

  /** Adds or replaces a file. @throws `verify.storedHash` if the bytes are not those of the file */
  add(file: DataFile, open: () => Promise<Readable>, signal: AbortSignal): Promise<void> {
    return this.withDownload(file, open, async (local) => {
      await this.bucket?.put(file.name, local, { signal, progress: () => undefined });
      if (this.filesOf(file.name) === this.bucket) return;
      const path = join(this.place.folder, file.name);
      await makeFolder(join(this.place.folder, dirname(dirname(file.name))));
      await makeFolder(dirname(path));
      await renameSynced(local.path, path);
    });
  }

  private async withDownload<T>(
    file: DataFile,
    open: () => Promise<AsyncIterable<Buffer>>,
    work: (local: LocalFile) => Promise<T>,
  ): Promise<T> {
    const path = join(this.temp, randomUUID());
    try {
      await (this.hasTemp ??= this.makeEmptyTemp());
      const hash = createHash('sha256');
      const target = await openNewFile(path);
      try {
        for await (const chunk of await open()) {
          hash.update(chunk);
          await target.writeFile(chunk);
        }
        await target.sync();
      } finally {
        await target.close();
      }
      if (hash.digest('hex') !== file.sha256)
        throw verifyErrors.storedHash({ message: `${file.name} does not match its checksum.` });
      return await work({ ...file, path });
    } catch (error) {
      throw backupFolderError(error, 'Downloading a file of the repository', path, 'write');
    } finally {
      await rm(path, { force: true });
    }
  }

  private async makeEmptyTemp(): Promise<void> {
    await rm(this.temp, { recursive: true, force: true });
    for (const folder of [dirname(this.place.folder), this.place.folder, this.temp])
      await makeFolder(folder);
  }

  private read({ name, bytes }: DataFile, signal: AbortSignal): Promise<Readable> {
    return this.filesOf(name).read(name, AbortSignal.any([signal]), bytes);
  }

  private filesOf(name: string): RepositoryFiles {
    const bucket = kindOf(name) === PASSWORDS_FOLDER ? undefined : this.bucket;
    return bucket ?? filesInFolder(this.place.folder);
  }
}
