import { posix } from 'node:path';
import type { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pack } from 'tar-stream';
import * as z from 'zod';
import { isClusterBackupError } from '../../../../core/errors';
import type { Log } from '../../../../core/ports';
import type { DockerEngine } from '../engine/engine';
import { unlessNotFound } from '../engine/errors';
import { onlyFile } from '../engine/onlyFile';
import { swarmErrors } from './errors';
import { Journal, type RunKind } from './journal';
import { containerSchema, createdSchema, labelledSchema } from './wire';

/** Label of what a backup or a restore makes on an engine: the run it belongs to. */
export const RUN_LABEL = 'cluster-backup.run';
/** Label of a container that records which others are paused. It goes only when they run. */
export const PAUSED_LABEL = 'cluster-backup.paused';
const REPOSITORY = 'cluster-backup-empty';
/** Where a helper container has what it gives access to: a folder at its root. */
export const MOUNT = 'v';
const TARGET = `/${MOUNT}`;
/** Milliseconds for what must be done also after a cancel. */
const MUST = 30_000;

/** What a helper container gives access to. */
export type HelperMount = ({ volume: string } | { folder: string }) & { writable?: boolean };

/**
 * Containers on one engine that are created and never started: through them the engine gives and takes the content
 * of a volume without running anything. Their image is empty, made on the spot, and removed at the end.
 */
export class HelperContainers {
  #image: Promise<string> | undefined;
  #isUsed = false;

  constructor(
    private readonly engine: DockerEngine,
    private readonly run: string,
  ) {}

  /**
   * Creates one. To be removed by `remove`, or by `close` at the latest.
   *
   * @throws `swarm.volumeLost` when the volume is not there; a container would create it
   */
  async create(mount: HelperMount, signal: AbortSignal): Promise<string> {
    if ((await this.#labels(mount, signal)) === undefined) throw lost(this.engine, nameOf(mount));
    const own = { [RUN_LABEL]: this.run };
    const source =
      'volume' in mount
        ? { Type: 'volume', Source: mount.volume, VolumeOptions: { NoCopy: true, Labels: own } }
        : {
            Type: 'bind',
            Source: mount.folder,
            // What is to be written there may be the first in its folder.
            ...(mount.writable === true && { BindOptions: { CreateMountpoint: true } }),
          };
    const mounts = [{ ...source, Target: TARGET, ReadOnly: mount.writable !== true }];
    const Id = await this.#make({}, mounts, 'make a container to reach a volume through', signal);
    let labels: VolumeLabels | undefined;
    try {
      labels = await this.#labels(mount, signal);
    } catch (error) {
      // Nobody else knows of it, and a volume can't be removed while it is there.
      await this.remove(Id);
      throw error;
    }
    // A volume that went away meanwhile comes back empty, with what was said for a new one.
    if ('volume' in mount && labels?.[RUN_LABEL] === this.run) {
      await this.remove(Id);
      await remove(this.engine, `/volumes/${encodeURIComponent(mount.volume)}`, {});
      throw lost(this.engine, mount.volume);
    }
    return Id;
  }

  /** Creates one that only has labels, for others to read. To be removed as those of `create`. */
  label(labels: Readonly<Record<string, string>>, signal: AbortSignal): Promise<string> {
    return this.#make(labels, [], 'make a container that keeps a note', signal);
  }

  /** The content as a tar whose names begin with `./`. The body fails when the engine cuts it. */
  async read(container: string, signal: AbortSignal): Promise<Readable> {
    const path = `/containers/${container}/archive`;
    const query = { path: `${TARGET}/.` };
    const request = { query, purpose: 'read what it holds', bulk: true, signal };
    return (await this.engine.stream(path, request)).body;
  }

  /**
   * Puts a tar in whose names begin with `v/`. Owners stay as the tar has them.
   *
   * @param timeout seconds that the engine may take once the stream has ended
   */
  async write(
    container: string,
    body: Readable,
    { timeout, signal }: { timeout: number; signal: AbortSignal },
  ): Promise<void> {
    const path = `/containers/${container}/archive`;
    // With `copyUIDGID` owners would become the container's user.
    const request = { query: { path: '/' }, purpose: 'fill the volume', signal, timeout };
    await this.engine.send(path, body, request);
  }

  /** One file of it, as a tar with that one entry. @throws what the engine says: status 404 where it does not exist */
  async readFile(container: string, name: string, signal: AbortSignal): Promise<Readable> {
    const path = `/containers/${container}/archive`;
    const request = { query: { path: `${TARGET}/${name}` }, purpose: `read ${name}`, signal };
    return (await this.engine.stream(path, request)).body;
  }

  /** Creates one for some work, and removes it afterwards. */
  async use<T>(mount: HelperMount, signal: AbortSignal, work: (id: string) => Promise<T>) {
    const container = await this.create(mount, signal);
    try {
      return await work(container);
    } finally {
      await this.remove(container);
    }
  }

  /** A file of the engine's machine, as `onlyFile` reads it. @throws as `readFile` */
  smallFile(path: string, most: number, signal: AbortSignal) {
    return this.use({ folder: posix.dirname(path) }, signal, async (container) =>
      onlyFile(await this.readFile(container, posix.basename(path), signal), most),
    );
  }

  /** Whether the engine can mount it: drivers need not. @throws what the engine says */
  async probe(container: string, signal: AbortSignal): Promise<void> {
    // Not by HEAD: its answer has no words.
    (await this.read(container, signal)).destroy();
  }

  async remove(container: string): Promise<void> {
    await remove(this.engine, `/containers/${container}`, { force: true, v: false });
  }

  /** Removes all that this run made on the engine. */
  async close(log: Log): Promise<void> {
    if (!this.#isUsed) return;
    await this.#image?.catch(() => undefined);
    await removeLeftovers(this.engine, this.run, log);
  }

  async #make(
    labels: Readonly<Record<string, string>>,
    mounts: readonly object[],
    purpose: string,
    signal: AbortSignal,
  ): Promise<string> {
    this.#isUsed = true;
    const image = await (this.#image ??= this.#import().catch((error: unknown) => {
      // The next one may have more luck.
      this.#image = undefined;
      throw error;
    }));
    signal.throwIfAborted();
    const body = {
      Image: image,
      Cmd: ['/nothing'],
      Labels: { [RUN_LABEL]: this.run, ...labels },
      HostConfig: { Mounts: mounts, NetworkMode: 'none' },
    };
    // Not cut short: what it made would not be known.
    const request = { method: 'POST', body, purpose, signal: AbortSignal.timeout(MUST) } as const;
    return (await this.engine.json('/containers/create', request, createdSchema)).Id;
  }

  async #import(): Promise<string> {
    const tar = pack();
    tar.entry({ name: '.', type: 'directory', mode: 0o755 });
    tar.finalize();
    // At once: who refuses it may not wait for the rest, and its answer would be lost.
    const said = await this.engine.send('/images/create', await buffer(tar), {
      method: 'POST',
      query: {
        fromSrc: '-',
        repo: REPOSITORY,
        tag: this.run,
        changes: `LABEL ${RUN_LABEL}=${this.run}`,
      },
      headers: { 'Content-Type': 'application/x-tar' },
      purpose: 'make an empty image',
      signal: AbortSignal.timeout(MUST),
    });
    const problem = /"error"\s*:\s*"([^"]*)"/.exec(said)?.[1];
    if (problem !== undefined) throw new Error(`The engine can't import an image: ${problem}`);
    return `${REPOSITORY}:${this.run}`;
  }

  /** Labels of the volume; undefined where there is none. A folder is there or not: the engine tells. */
  async #labels(mount: HelperMount, signal: AbortSignal): Promise<VolumeLabels | undefined> {
    if (!('volume' in mount)) return {};
    const path = `/volumes/${encodeURIComponent(mount.volume)}`;
    const request = { purpose: `look at volume ${mount.volume}`, signal };
    const volume = await unlessNotFound(this.engine.json(path, request, labelledSchema));
    return volume && (volume.Labels ?? {});
  }
}

type VolumeLabels = Readonly<Record<string, string>>;

function nameOf(mount: HelperMount): string {
  return 'volume' in mount ? mount.volume : mount.folder;
}

/** Whether a container was made by us, for a backup or a restore: it uses nothing. */
export function isHelper(labels: Readonly<Record<string, string>> | null | undefined): boolean {
  return labels?.[RUN_LABEL] !== undefined;
}

function lost(engine: DockerEngine, volume: string) {
  return swarmErrors.volumeLost({
    message: `The volume ${volume} on ${engine.where} was deleted in the meantime.`,
  });
}

/** Removes helper containers that were left at a volume, by whichever run: the engine would not let it go. */
export async function removeHelpersAt(
  engine: DockerEngine,
  volume: string,
  signal: AbortSignal,
): Promise<void> {
  const filters = JSON.stringify({ label: [RUN_LABEL], volume: [volume] });
  const request = { purpose: 'look for what was left', query: { all: true, filters }, signal };
  const helpers = await engine.json('/containers/json', request, z.array(containerSchema));
  for (const { Id, Mounts } of helpers) {
    // An engine that does not know the filter would give all of them.
    if (Mounts?.some(({ Name }) => Name === volume) !== true) continue;
    await remove(engine, `/containers/${Id}`, { force: true, v: false });
  }
}

/** Removes the containers and the image that a run made, and says how many there were. */
export async function removeLeftovers(
  engine: DockerEngine,
  run: string,
  log: Log,
): Promise<{ containers: number; images: number }> {
  const filters = JSON.stringify({ label: [`${RUN_LABEL}=${run}`] });
  const request = () => ({
    query: { all: true, filters },
    purpose: 'look for what was left',
    signal: AbortSignal.timeout(MUST),
  });
  const done = { containers: 0, images: 0 };
  try {
    const containers = z.array(containerSchema);
    for (const { Id, Labels } of await engine.json('/containers/json', request(), containers)) {
      if (Labels?.[PAUSED_LABEL] !== undefined) continue;
      await remove(engine, `/containers/${Id}`, { force: true, v: false });
      done.containers++;
    }
    for (const { Id } of await engine.json('/images/json', request(), z.array(createdSchema))) {
      await remove(engine, `/images/${encodeURIComponent(Id)}`, { force: true });
      done.images++;
    }
  } catch (error) {
    if (!isClusterBackupError(error)) throw error;
    log.warn(`Temporary objects on ${engine.where} could not be removed: ${error.message}`);
    throw error;
  }
  return done;
}

/** Deletes, also when all else was cancelled; that it is gone already is as good. */
export async function remove(
  engine: DockerEngine,
  path: string,
  query: Record<string, boolean> = {},
): Promise<void> {
  const signal = AbortSignal.timeout(MUST);
  await unlessNotFound(engine.json(path, { method: 'DELETE', query, purpose: 'clean up', signal }));
}

/**
 * Helper containers of one run on any engine. Its journal is on the disk before the first is made, so that the next
 * start removes them when this process is killed; a run that needs none writes nothing.
 */
export class RunHelpers {
  readonly #helpers = new Map<DockerEngine, HelperContainers>();
  #journal: Promise<Journal> | undefined;

  /** @param journals folder of the cluster's journals */
  constructor(
    private readonly journals: string,
    private readonly kind: RunKind,
    private readonly log: Log,
  ) {}

  async on(engine: DockerEngine): Promise<HelperContainers> {
    const { run } = await (this.#journal ??= Journal.begin(this.journals, this.kind, this.log));
    const helpers = this.#helpers.get(engine) ?? new HelperContainers(engine, run);
    this.#helpers.set(engine, helpers);
    return helpers;
  }

  /** Removes all that was made; what can't be removed now is left to the next start. */
  async close(): Promise<void> {
    const journal = await this.#journal?.catch(() => undefined);
    const closed = [...this.#helpers.values()].map((helpers) => helpers.close(this.log));
    const clean = (await Promise.allSettled(closed)).every(({ status }) => status === 'fulfilled');
    if (clean) await journal?.clear();
    else journal?.leave();
  }
}
