import { createHash } from 'node:crypto';
import { writeSync } from 'node:fs';
import { lstat, type FileHandle } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { succeeds } from '../core/util/catchErrors';
import { rename, rm } from './fs/retryingFs';
import { manifestSchema } from '../core/manifest';
import type { Backup } from '../core/model';
import { AS_STORED } from '../core/ports';
import type { VaultWriter } from '../core/ports';
import { errnoOf, vaultError, vaultErrors } from './errors';
import { makeFolder, openNewFile, syncFolder, type StepHook } from './fs/files';
import { prepareManifest, type PreparedManifest } from './manifestFile';
import { withManifestLock } from './locks/ownerFile';
import { runSync, isOnLocalDisk } from './fs/localDisk';
import {
  backupFileName,
  MANIFEST_SUFFIX,
  markedFileName,
  PARTIAL_SUFFIX,
  type BackupName,
} from './names';

/** Small chunks are collected into blocks, so that each write to the disk or share is large enough to be efficient. */
const BLOCK_BYTES = 1 << 18;
/** One block is filled while the others are written, so that the disk and the source don't wait for each other. */
const BLOCK_COUNT = 3;
/** A sync starts after this many bytes. Otherwise the final sync would take one or two seconds for each GB. */
const SYNC_INTERVAL_BYTES = 1 << 26;

/** The partial files that this process is writing. The crash cleanup skips them, even without a lock. */
export const activePartials = new Set<string>();

type CommitManifest = Parameters<VaultWriter['commit']>[0];

/** Writes one backup under a temporary name. See `VaultWriter`. */
export class FolderWriter implements VaultWriter {
  private readonly hash = createHash('sha256');
  private bytes = 0;
  private block: Buffer = Buffer.allocUnsafe(BLOCK_BYTES);
  private filled = 0;
  /**
   * The pending writes, each at its own offset. Each resolves with its block for reuse. A failure is thrown by a later
   * call.
   */
  private readonly writing: Promise<Buffer>[];
  /** The bytes for which a sync was started, and the running sync. */
  private synced = 0;
  private syncing: Promise<void> | undefined;
  private state: 'open' | 'committed' | 'aborted' = 'open';
  private renamed = false;

  private constructor(
    public file: string,
    private path: string,
    private readonly ending: string,
    private readonly partial: string,
    private readonly handle: FileHandle,
    private readonly isLocal: boolean,
    private readonly step: StepHook,
    private readonly onCommitted: () => Promise<void>,
  ) {
    // Synchronous writes need no second block.
    this.writing = Array.from({ length: isLocal ? 0 : BLOCK_COUNT - 1 }, () =>
      Promise.resolve(Buffer.allocUnsafe(BLOCK_BYTES)),
    );
  }

  /** @param onCommitted called when the backup is complete; never fails */
  static async open(
    root: string,
    name: BackupName,
    step: StepHook,
    onCommitted: () => Promise<void>,
  ): Promise<FolderWriter> {
    const file = backupFileName(name);
    const folder = join(root, name.cluster);
    const path = join(folder, file);
    try {
      await makeClusterFolder(folder);
      if (await exists(path)) {
        throw vaultErrors.exists({ message: `The backup ${path} already exists.` });
      }
      const isLocal = await isOnLocalDisk(folder);
      await step('create:partial');
      const partial = path + PARTIAL_SUFFIX;
      const handle = await openNewFile(partial);
      activePartials.add(partial);
      return new FolderWriter(file, path, name.ending, partial, handle, isLocal, step, onCommitted);
    } catch (error) {
      throw vaultError(error, 'Starting the backup', path, 'write');
    }
  }

  async write(chunk: Uint8Array): Promise<void> {
    this.assertOpen();
    try {
      await this.step('write');
      for (let from = 0; from < chunk.length;) {
        const part = chunk.subarray(from, from + BLOCK_BYTES - this.filled);
        this.block.set(part, this.filled);
        this.filled += part.length;
        from += part.length;
        if (this.filled === BLOCK_BYTES) await this.flush();
      }
    } catch (error) {
      throw vaultError(error, 'Writing the backup', this.path, 'write');
    }
  }

  async commit(manifest: CommitManifest): Promise<Backup> {
    this.assertOpen();
    try {
      await this.flush();
      await this.waitForWrites();
      await this.step('commit:sync');
      await this.handle.sync();
      await this.handle.close();
      this.file = markedFileName(this.file, this.ending, manifest);
      this.path = join(dirname(this.path), this.file);
      const { data, raw } = this.fullManifest(manifest);
      await withManifestLock(this.path, async () => {
        const prepared = await prepareManifest(this.path, raw, this.step);
        await this.renameIntoPlace(prepared);
      });
      this.state = 'committed';
      activePartials.delete(this.partial);
      await this.onCommitted();
      return { manifest: data, path: this.path, state: 'present' };
    } catch (error) {
      await this.abort();
      throw vaultError(error, 'Completing the backup', this.path, 'write');
    }
  }

  async abort(): Promise<void> {
    if (this.state !== 'open') return;
    this.state = 'aborted';
    await this.waitForWrites().catch(() => undefined);
    await this.handle.close().catch(() => undefined);
    activePartials.delete(this.partial);
    await rm(this.partial, { force: true }).catch(() => undefined);
    if (!this.renamed) return;
    // Deletes only the files that this writer created.
    await rm(this.path + MANIFEST_SUFFIX, { force: true }).catch(() => undefined);
    await rm(this.path, { force: true }).catch(() => undefined);
  }

  private async renameIntoPlace(prepared: PreparedManifest): Promise<void> {
    try {
      await this.step('commit:rename');
      await this.renameFile();
      this.renamed = true;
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
      throw vaultErrors.writerGone({
        message: `The unfinished backup ${this.partial} was deleted while it was being written.`,
        cause,
      });
    }
  }

  private fullManifest(manifest: CommitManifest) {
    const stored = this.hash.digest('hex');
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
    throw vaultErrors.badRequest({
      message: `The manifest of ${this.file} is not valid: ${parsed.error.message}`,
    });
  }

  /** Starts writing the block, and continues with another one. */
  private async flush(): Promise<void> {
    const { block, filled } = this;
    const bytes = block.subarray(0, filled);
    const written = this.writeAll(bytes, this.bytes).then(() => block);
    written.catch(() => undefined);
    this.writing.push(written);
    this.hash.update(bytes);
    this.bytes += filled;
    this.filled = 0;
    const free = await this.writing.shift();
    if (free !== undefined) this.block = free;
    if (this.isLocal && this.bytes - this.synced >= SYNC_INTERVAL_BYTES) await this.syncAhead();
  }

  /** Starts a sync in the background. The next call waits for it if the disk is slow. */
  private async syncAhead(): Promise<void> {
    // The previous sync is awaited, because the system reports a failure only once.
    await this.syncing;
    this.synced = this.bytes;
    this.syncing = this.handle.datasync();
    this.syncing.catch(() => undefined);
  }

  /** Waits for all pending writes and the running sync. */
  private async waitForWrites(): Promise<void> {
    await Promise.all([...this.writing, this.syncing]);
  }

  private async writeAll(block: Buffer, at: number): Promise<void> {
    for (let from = 0; from < block.length;) {
      const [left, position] = [block.length - from, at + from];
      from += this.isLocal
        ? await runSync(() => writeSync(this.handle.fd, block, from, left, position))
        : (await this.handle.write(block, from, left, position)).bytesWritten;
    }
  }

  private assertOpen(): void {
    if (this.state === 'open') return;
    throw vaultErrors.writerGone({ message: `The backup ${this.path} is already ${this.state}.` });
  }
}

/** Creates the folder of a cluster. A link with that name is rejected. */
export async function makeClusterFolder(folder: string): Promise<void> {
  await makeFolder(folder);
  if ((await lstat(folder)).isDirectory()) return;
  throw vaultErrors.outside({ message: `${folder} is a link. Links are not allowed in a vault.` });
}

export const exists = (path: string): Promise<boolean> => succeeds(lstat(path));
