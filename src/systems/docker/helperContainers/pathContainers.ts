import pLimit from 'p-limit';
import { isAtLeast } from '../../../core/util/versions';
import type { DockerEngine } from '../engine/engine';
import { EngineStatusError } from '../engine/errors';
import type { HelperMount } from './helperMounts';

/** The name under which `PathContainers` mount their paths. */
const PATH_ENTRY = 'entry';
/** Older engines also mount all that is below a path, which can include the container's other mounts. */
const SHALLOW_API = '1.44';
/** Each further connection over ssh takes as long to open as five requests. */
export const PARALLEL_REQUESTS = 4;
/** The engine lists them with every list of containers. */
export const MAX_KEPT = 50;

/** @param entry the name of the path in the container */
type Read<T> = (container: string, entry: string) => Promise<T>;

interface Containers {
  createWithMounts(mounts: readonly HelperMount[], signal: AbortSignal): Promise<string>;
  use<T>(mount: HelperMount, signal: AbortSignal, read: (id: string) => Promise<T>): Promise<T>;
}

const entryAt = (index: number) => (index === 0 ? PATH_ENTRY : `${PATH_ENTRY}${index}`);
const mountOf = (folder: string, index = 0) => ({ folder, as: entryAt(index), isShallow: true });

/**
 * Keeps containers for the paths of a machine that are looked at, until the run ends. They are never started, so the
 * engine mounts the path again for each read, and nothing stays in use.
 */
export class PathContainers {
  readonly #limit = pLimit(PARALLEL_REQUESTS);
  readonly #kept = new Map<string, { container: Promise<string>; entry: string }>();
  readonly #reads = new Set<Promise<unknown>>();
  #created = 0;

  constructor(
    private readonly engine: DockerEngine,
    private readonly containers: Containers,
  ) {}

  /** @param read may be repeated, and must have closed its response when it ends */
  read<T>(path: string, signal: AbortSignal, read: Read<T>): Promise<T> {
    return this.#enqueue(() => this.#read(path, signal, read));
  }

  /** Creates one container for paths that will be read. If that fails, each read finds out why for itself. */
  async expect(paths: readonly string[], signal: AbortSignal): Promise<void> {
    const share = async () => {
      if (await this.#isPodman(signal)) return;
      if (!isAtLeast(await this.engine.apiVersion(signal), SHALLOW_API)) return;
      const added = paths.filter((path) => !this.#kept.has(path));
      if (added.length > 1 && this.#created < MAX_KEPT) await this.#keep(added, signal);
    };
    await this.#enqueue(share).catch(() => undefined);
  }

  /** Call it when files may have been replaced, in case an engine keeps showing the file that it mounted first. */
  forget(): void {
    this.#kept.clear();
  }

  async settle(): Promise<void> {
    await Promise.allSettled(this.#reads);
  }

  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    const working = this.#limit(work);
    this.#reads.add(working);
    return working.finally(() => this.#reads.delete(working));
  }

  async #read<T>(path: string, signal: AbortSignal, read: Read<T>): Promise<T> {
    const readOnce = () => this.containers.use(mountOf(path), signal, (id) => read(id, PATH_ENTRY));
    if (await this.#isPodman(signal)) return readOnce();
    const kept = this.#kept.get(path);
    if (kept !== undefined) {
      try {
        return await read(await kept.container, kept.entry);
      } catch (error) {
        // The container or one of its paths may be gone, and only a new container tells which.
        if (!(error instanceof EngineStatusError)) throw error;
      }
    }
    if (kept !== undefined || this.#created >= MAX_KEPT) return readOnce();
    return read(await this.#keep([path], signal), PATH_ENTRY);
  }

  #keep(paths: readonly string[], signal: AbortSignal): Promise<string> {
    const container = this.containers.createWithMounts(paths.map(mountOf), signal);
    paths.forEach((path, index) => this.#kept.set(path, { container, entry: entryAt(index) }));
    container.then(
      () => this.#created++,
      () => paths.forEach((path) => this.#kept.delete(path)),
    );
    return container;
  }

  /** On Podman a read has mounts of its own, and only the removal of its container waits for their end. */
  #isPodman(signal: AbortSignal): Promise<boolean> | undefined {
    return this.engine.isPodman?.({ purpose: 'look at files', signal });
  }
}
