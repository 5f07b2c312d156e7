import { once } from 'node:events';
import type { WriteStream } from 'node:fs';
import { lstat, writeFile, type FileHandle } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { finished } from 'node:stream/promises';
import { BackgroundHash } from '../core/util/backgroundHash';
import { succeeds } from '../core/util/catchErrors';
import { rename, rm } from '../host/fs/retryingFs';
import { manifestSchema } from '../core/model/manifest';
import type { BackupFile } from '../core/model/model';
import { AS_STORED, type BackupFolder, type BackupFolderWriter } from '../core/ports';
import { errnoOf, backupFolderError, backupFolderErrors } from '../host/fs/errors';
import { makeFolder, openNewFile, syncFolder, type StepHook } from '../host/fs/files';
import { prepareManifest, type PreparedManifest } from './manifestFile';
import { withManifestLock } from '../host/locks/ownerFile';
import {
  backupFileName,
  backupPath,
  MANIFEST_SUFFIX,
  markedFileName,
  PARTIAL_SUFFIX,
} from './names';

/** How far the source may be ahead of the disk, so that they don't wait for each other. */
const MAX_QUEUED_BYTES = 1024 * 1024;

/** The partial files that this process is writing. The crash cleanup skips them, even without a lock. */
export const activePartials = new Set<string>();

type CommitManifest = Parameters<BackupFolderWriter['commit']>[0];

/** Writes one backup under a temporary name. See `BackupFolderWriter`. */
export class FolderWriter implements BackupFolderWriter {
  private readonly hash = new BackgroundHash('sha256');
  private bytes = 0;
  private readonly stream: WriteStream;
  private state: 'open' | 'committed' | 'aborted' = 'open';
  /** Whether the file has its final name, so that `abort` has to delete it there. */
  private isRenamed = false;

  private constructor(
    public file: string,
    private path: string,
    /** `commit` may put a word such as ".safety" before this ending. Undefined if the caller has given the final name. */
    private readonly ending: string | undefined,
    /** The temporary path. */
    private readonly partial: string,
    private readonly handle: FileHandle,
    /** Called before each step, so that tests can kill the process there. */
    private readonly step: StepHook,
    private readonly onCommitted: (file: BackupFile) => Promise<void>,
  ) {
    // The file stays open after the last write, for the sync.
    this.stream = handle.createWriteStream({ highWaterMark: MAX_QUEUED_BYTES, autoClose: false });
    // The next `write` or `commit` throws the error.
    this.stream.on('error', () => undefined);
  }

  /** @param onCommitted called when the backup is complete; never fails */
  static async open(
    root: string,
    name: Parameters<BackupFolder['create']>[0],
    step: StepHook,
    onCommitted: (file: BackupFile) => Promise<void>,
  ): Promise<FolderWriter> {
    const file = 'finalName' in name ? name.finalName : backupFileName(name);
    const ending = 'finalName' in name ? undefined : name.ending;
    const path = backupPath(root, { cluster: name.cluster, file });
    try {
      await makeClusterFolder(dirname(path));
      if (await exists(path)) {
        throw backupFolderErrors.exists({ message: `The backup ${path} already exists.` });
      }
      await step('create:partial');
      const partial = path + PARTIAL_SUFFIX;
      const handle = await openNewFile(partial);
      activePartials.add(partial);
      return new FolderWriter(file, path, ending, partial, handle, step, onCommitted);
    } catch (error) {
      throw backupFolderError(error, 'Starting the backup', path, 'write');
    }
  }

  async write(chunk: Uint8Array): Promise<void> {
    this.assertOpen();
    try {
      await this.step('write');
      await this.hash.update(chunk);
      if (this.stream.errored !== null) throw this.stream.errored;
      this.bytes += chunk.length;
      if (!this.stream.write(chunk)) await once(this.stream, 'drain');
    } catch (error) {
      throw backupFolderError(error, 'Writing the backup', this.path, 'write');
    }
  }

  async commit(manifest: CommitManifest): Promise<BackupFile> {
    this.assertOpen();
    try {
      await finished(this.stream.end());
      await this.step('commit:sync');
      await this.handle.sync();
      await this.close();
      if (this.ending !== undefined) this.file = markedFileName(this.file, this.ending, manifest);
      this.path = join(dirname(this.path), this.file);
      const storedSha256 = await this.hash.digest();
      const { data, raw } = this.fullManifest(manifest, storedSha256);
      await withManifestLock(this.path, async () => {
        const prepared = await prepareManifest(this.path, raw, this.step);
        await this.renameIntoPlace(prepared);
      });
      this.state = 'committed';
      activePartials.delete(this.partial);
      const file = { manifest: data, path: this.path, state: 'present' } as const;
      await this.onCommitted(file);
      return file;
    } catch (error) {
      await this.abort();
      throw backupFolderError(error, 'Completing the backup', this.path, 'write');
    }
  }

  async abort(): Promise<void> {
    if (this.state !== 'open') return;
    this.state = 'aborted';
    await this.close().catch(() => undefined);
    activePartials.delete(this.partial);
    await rm(this.partial, { force: true }).catch(() => undefined);
    if (!this.isRenamed) return;
    // Deletes only the files that this writer created.
    await rm(this.path + MANIFEST_SUFFIX, { force: true }).catch(() => undefined);
    await rm(this.path, { force: true }).catch(() => undefined);
  }

  /** The manifest gets its name last. Until then the backup does not exist, so a crash leaves no half backup. */
  private async renameIntoPlace(prepared: PreparedManifest): Promise<void> {
    try {
      await this.step('commit:rename');
      await this.renameFile();
      this.isRenamed = true;
      await this.step('commit:renamed');
      await syncFolder(dirname(this.path));
      await prepared.commit();
      await this.step('commit:done');
    } catch (error) {
      await prepared.discard().catch(() => undefined);
      throw error;
    }
  }

  private async renameFile(): Promise<void> {
    try {
      await rename(this.partial, this.path);
    } catch (cause) {
      if (errnoOf(cause) !== 'ENOENT') throw cause;
      throw backupFolderErrors.writerGone({
        message: `The unfinished backup ${this.partial} was deleted while it was being written.`,
        cause,
      });
    }
  }

  /** Adds what only the writer knows. `raw` is what is stored, and `data` is the same as readers will parse it. */
  private fullManifest(manifest: CommitManifest, stored: string) {
    const { content } = manifest.sha256;
    const raw = {
      ...manifest,
      file: this.file,
      bytes: this.bytes,
      sha256: {
        ...manifest.sha256,
        ...(content === AS_STORED && { content: stored }),
        stored,
      },
    };
    const parsed = manifestSchema.safeParse(raw);
    if (parsed.success) return { data: parsed.data, raw };
    throw backupFolderErrors.badRequest({
      message: `The manifest of ${this.file} is not valid: ${parsed.error.message}`,
    });
  }

  private async close(): Promise<void> {
    // A handle does not close while a stream uses it.
    this.stream.destroy();
    await this.handle.close();
  }

  private assertOpen(): void {
    if (this.state === 'open') return;
    throw backupFolderErrors.writerGone({
      message: `The backup ${this.path} is already ${this.state}.`,
    });
  }
}

/**
 * Writes new bytes for a backup's file under a temporary name. The caller has a lock that keeps other writers away.
 *
 * @param commit renames the synced file; if it does not, the file is deleted
 */
export async function withReplacement(
  path: string,
  chunks: AsyncIterable<Uint8Array>,
  commit: (partial: string) => Promise<void>,
): Promise<void> {
  const partial = path + PARTIAL_SUFFIX;
  activePartials.add(partial);
  try {
    await rm(partial, { force: true });
    const handle = await openNewFile(partial);
    try {
      await writeFile(handle, chunks);
      await handle.sync();
    } finally {
      await handle.close();
    }
    await commit(partial);
  } finally {
    await rm(partial, { force: true }).catch(() => undefined);
    activePartials.delete(partial);
  }
}

/** Creates the folder of a cluster. A link with that name is rejected. */
export async function makeClusterFolder(folder: string): Promise<void> {
  await makeFolder(folder);
  if ((await lstat(folder)).isDirectory()) return;
  throw backupFolderErrors.outside({
    message: `${folder} is a link. Links are not allowed in a backup folder.`,
  });
}

export const exists = (path: string): Promise<boolean> => succeeds(lstat(path));
