import * as z from 'zod';
import type { RawName } from '../../../../core/util/fileName';
import { throwIfCancelled } from '../../../../core/errors';
import { DATA_ROOT, type HelperShell, type Unknown } from '../../../../core/ports';
import {
  BLOCK_BYTES,
  diskOf,
  inBlocks,
  unknownBecause,
} from '../../../../restic/read/inPlace/helperFiles';
import { listLive } from '../../../../restic/read/inPlace/liveEntries';
import { normalizeEntryPath } from '../../../../archives/tar/entryStates';
import { TarReader } from '../../../../archives/tar/tarReader';
import { callEngine } from '../../engine/callEngine';
import type { NodeEngine } from '../../cluster/engines';
import type { HelperMount } from '../../helperContainers/helperContainers';
import type { DockerConnections } from '../../cluster/connections';
import { startRestic, withResticOn } from '../../data/incremental/backup/resticHelper';
import type { NodeRestic } from '../../data/incremental/restore/nodeRestic';
import { inspectImage, isPodman } from '../../images/engineImages';
import type { Store } from '../../data/folders/write/deleteEntries';
import {
  isLocalPath,
  listLocal,
  localDiskOf,
  statLocal,
  type Disk,
  type UsedEntry,
} from '../../data/incremental/restore/localDisk';
import { externalStorageOf } from '../../objects/volumeStorage';

const volumeSchema = z.looseObject({ Mountpoint: z.string() });
const ZEROS = Buffer.alloc(BLOCK_BYTES);
/** More names may not fit on a command line, so everything is listed instead. */
const MAX_LISTED_NAMES = 20;

export interface Usage {
  bytes: number;
  inodes: number;
}

type IsDeleted = (name: RawName, isFolder: boolean) => boolean;

/** Measures existing volumes and folders. An engine reports no free space, so this machine or restic's image has to. */
export class Disks {
  private readonly known = new Map<string, Disk>();

  constructor(
    private readonly swarm: DockerConnections,
    private readonly restic: NodeRestic,
    private readonly signal: AbortSignal,
  ) {}

  /** Pulls no image. */
  async diskOf(on: NodeEngine, store: Store): Promise<Disk | Unknown> {
    const key = JSON.stringify([on.engine.where, store]);
    try {
      const path = await this.localPathOf(on, store);
      const disk =
        this.known.get(key) ??
        (path === undefined ? undefined : await localDiskOf(path)) ??
        (await this.inHelper(on, store, (shell) => diskOf(shell, DATA_ROOT, this.signal)));
      if (disk !== undefined) this.known.set(key, disk);
      const lack = isPodman(on)
        ? 'runs Podman'
        : `lacks the image ${this.restic.image}, which can measure it`;
      return disk ?? { because: `this machine can't see the disk, and ${on.node} ${lack}` };
    } catch (error) {
      throwIfCancelled(this.signal);
      return unknownBecause(error);
    }
  }

  /** Returns the space that deleting entries frees. */
  async freedIn(on: NodeEngine, store: Store, isDeleted: IsDeleted): Promise<Usage> {
    const path = await this.localPathOf(on, store);
    const add = (entries: AsyncIterable<UsedEntry>) => this.addUp(entries, isDeleted);
    return (
      (path === undefined ? undefined : await add(listLocal(path)).catch(() => undefined)) ??
      (await this.inHelper(on, store, (shell) => add(this.listInHelper(shell)))) ??
      this.freedInTar(on, store, isDeleted)
    );
  }

  /**
   * Returns the space that deleting each file frees, in this order. That is less than its size if it has holes, and
   * nothing while it has another name. Where the disk can't be seen, the sizes are returned.
   *
   * @param sizes of existing files, by relative names
   */
  async freedByEach(
    on: NodeEngine,
    store: Store,
    sizes: ReadonlyMap<RawName, number>,
  ): Promise<ReadonlyMap<RawName, number>> {
    const names = [...sizes.keys()];
    if (names.length === 0) return sizes;
    const measure = async (entries: AsyncIterable<UsedEntry>) => {
      const found = new Map<RawName, UsedEntry>();
      for await (const entry of entries) if (sizes.has(entry.name)) found.set(entry.name, entry);
      const isLastName = lastNameTest();
      return new Map(
        names.map((name) => {
          const entry = found.get(name);
          return [name, entry && !entry.isFolder && isLastName(entry) ? entry.allocated : 0];
        }),
      );
    };
    const path = await this.localPathOf(on, store);
    const include = names.length > MAX_LISTED_NAMES ? undefined : names;
    return (
      (path === undefined
        ? undefined
        : await measure(statLocal(path, names)).catch(() => undefined)) ??
      (await this.inHelper(on, store, (shell) => measure(this.listInHelper(shell, include)))) ??
      sizes
    );
  }

  private async localPathOf(on: NodeEngine, store: Store): Promise<string | undefined> {
    const path = 'folder' in store ? store.folder : await this.folderOf(on, store.volume);
    return path !== undefined && (await isLocalPath(this.swarm, on, path)) ? path : undefined;
  }

  private async folderOf({ engine }: NodeEngine, volume: string): Promise<string | undefined> {
    const request = { purpose: 'describe a volume', signal: this.signal };
    const value = await callEngine(
      engine,
      (docker) => docker.getVolume(volume).inspect(),
      request,
      volumeSchema,
    );
    return externalStorageOf({ value }) === undefined ? value.Mountpoint : undefined;
  }

  private async inHelper<T>(
    on: NodeEngine,
    store: Store,
    work: (shell: HelperShell) => Promise<T>,
  ) {
    const { restic, signal } = this;
    if (isPodman(on) || (await inspectImage(on.engine, restic.image, signal)) === undefined)
      return undefined;
    const host = await restic.hostOn(on);
    const mounts = [{ ...shallow(store), target: DATA_ROOT }];
    // Any other folder may be exchanged before the next plan.
    if (!('folder' in store) || store.folder !== volumesFolderOf(on))
      return withResticOn(host, mounts, signal, work);
    const { diskHelpers } = this.swarm.preparation;
    const kept = diskHelpers.get(on.engine.where);
    const shared = kept?.isFree ? kept : await startRestic(host, mounts, signal);
    diskHelpers.set(on.engine.where, shared);
    return shared.use(work);
  }

  private async *listInHelper(shell: HelperShell, include?: RawName[]): AsyncGenerator<UsedEntry> {
    for await (const one of listLive(shell, { path: DATA_ROOT, include }, true, this.signal))
      if (one.name !== '' && one.mount === undefined)
        yield { ...one, isFolder: one.type === 'directory' };
  }

  private async addUp(entries: AsyncIterable<UsedEntry>, isDeleted: IsDeleted): Promise<Usage> {
    const isLastName = lastNameTest();
    const freed = { bytes: 0, inodes: 0 };
    for await (const entry of entries) {
      throwIfCancelled(this.signal);
      if (!isDeleted(entry.name, entry.isFolder) || !isLastName(entry)) continue;
      freed.bytes += entry.allocated;
      freed.inodes++;
    }
    return freed;
  }

  /** A tar shows holes as zeros, so zeros do not count. */
  private async freedInTar(on: NodeEngine, store: Store, isDeleted: IsDeleted): Promise<Usage> {
    const { helpers } = await this.restic.hostOn(on);
    const found = { counts: false, bytes: 0, inodes: 0 };
    const reader = new TarReader(
      {
        entry({ rawPath, type, size }) {
          found.counts = isDeleted(normalizeEntryPath(rawPath), type === 'directory');
          if (!found.counts || type === 'hardlink') return;
          found.inodes++;
          found.bytes += type === 'directory' ? BLOCK_BYTES : inBlocks(size);
        },
        data(buffer, start, end) {
          for (let at = start; found.counts && at < end; at += BLOCK_BYTES) {
            const length = Math.min(BLOCK_BYTES, end - at);
            if (buffer.compare(ZEROS, 0, length, at, at + length) === 0) found.bytes -= length;
          }
        },
      },
      { what: 'The engine’s tar', allowTrailingZeros: true },
    );
    await helpers.use(shallow(store), this.signal, async (container) => {
      for await (const chunk of await helpers.read(container, this.signal))
        reader.push(chunk as Buffer);
    });
    return found;
  }
}

export function volumesFolderOf({ info }: NodeEngine): string {
  return `${info.DockerRootDir ?? '/var/lib/docker'}/volumes`;
}

/** A file is freed with its last name. The result is called once for each name that is deleted. */
function lastNameTest(): (entry: UsedEntry) => boolean {
  const names = new Map<string, number>();
  return ({ isFolder, inode, links }) => {
    const deleted = (names.get(inode) ?? 0) + 1;
    if (isFolder || deleted >= links) return true;
    names.set(inode, deleted);
    return false;
  };
}

function shallow(store: Store): HelperMount {
  return 'folder' in store ? { ...store, isShallow: true } : store;
}
