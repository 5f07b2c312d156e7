import { randomBytes } from 'node:crypto';
import { posix } from 'node:path';
import type { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { isDeepStrictEqual } from 'node:util';
import { pack } from 'tar-stream';
import * as z from 'zod';
import { type RawName, rawPosix, rawToUrl, textToRaw } from '../../../core/util/fileName';
import { isClusterBackupError } from '../../../core/errors';
import type { Log } from '../../../core/ports';
import { retry } from '../../../core/util/retry';
import { mapConcurrently } from '../../../core/util/concurrent';
import { callEngine } from '../engine/callEngine';
import type { ObjectKind } from '../engine/dockerode';
import { UNKNOWN_OWNER_HEADER, type DockerEngine } from '../engine/engine';
import { isFound, isStatus, unlessNotFound } from '../engine/errors';
import { type PathStat, statPath } from '../engine/pathStat';
import { readFirstTarFile } from '../engine/readFirstFile';
import { swarmErrors } from '../errors';
import { mountsOf, TARGET, type HelperMount } from './helperMounts';
import { objectAt, textAt } from '../../shared/jsonValues';
import {
  containerSchema,
  createdSchema,
  labelledSchema,
  labelledVolumesSchema,
} from '../engine/apiSchemas';
import { MAX_KEPT, PARALLEL_REQUESTS, PathContainers } from './pathContainers';

export { HELPER_MOUNT, type HelperMount } from './helperMounts';

/** The label of objects that a backup or a restore creates on an engine. Its value is the run ID. */
export const RUN_LABEL = 'cluster-backup.run';
/** The label of a container that records which containers are paused. It is removed only after they are unpaused. */
export const PAUSED_LABEL = 'cluster-backup.paused';
/** The label of a helper container whose volume is removed with it. */
export const OWN_VOLUME_LABEL = 'cluster-backup.own-volume';
/** The label of a volume from `createVolume`. Its value is the run ID. */
const TEMPORARY_LABEL = 'cluster-backup.temporary';
const UNNAMED = /^[0-9a-f]{64}$/;
const REPOSITORY = 'cluster-backup-empty';
/** The timeout of requests that must finish even after a cancellation. */
const UNCANCELLABLE_TIMEOUT_MS = 30_000;
/** The engine responds when it has deleted each file. */
const VOLUME_REMOVAL_SECONDS = 600;

/**
 * Creates containers that are never started, to read and write volumes through the engine without running anything.
 * Their empty image is created on demand and removed at the end.
 */
export class HelperContainers {
  readonly paths: PathContainers;
  #image: Promise<string> | undefined;
  #isUsed = false;
  #hasVolumes = false;
  readonly #withOwnVolume = new Set<string>();
  readonly #withUnknownOwner = new Set<string>();
  /** The volumes whose containers `use` may keep. */
  readonly #plainVolumes = new Set<string>();
  /** The kept containers that no step is using, by their mounts. */
  readonly #idle = new Map<string, string>();
  readonly #removals: Promise<void>[] = [];

  constructor(
    private readonly engine: DockerEngine,
    private readonly run: string,
  ) {
    this.paths = new PathContainers(engine, this);
  }

  /**
   * Creates a helper container. `remove` or `close` removes it.
   *
   * @throws `swarm.volumeLost` if the volume does not exist, because a container would create it
   */
  create(mount: HelperMount, signal: AbortSignal): Promise<string> {
    return this.createWithMounts([mount], signal);
  }

  /** As `create`, for a container that the caller starts. */
  createRunnable(
    mounts: readonly HelperMount[],
    settings: RunnableSettings,
    signal: AbortSignal,
  ): Promise<string> {
    return this.createWithMounts(mounts, signal, settings);
  }

  /** Creates a container that only carries labels for other runs to read. `remove` or `close` removes it. */
  createLabelContainer(
    labels: Readonly<Record<string, string>>,
    signal: AbortSignal,
  ): Promise<string> {
    return this.#createContainer(labels, [], 'make a container that keeps a note', signal);
  }

  /** Creates an empty volume on the engine's own disk, which backups ignore. `removeVolumes` or `close` deletes it. */
  async createVolume(): Promise<string> {
    this.#isUsed = true;
    this.#hasVolumes = true;
    const Name = randomBytes(32).toString('hex');
    const Labels = { [RUN_LABEL]: this.run, [TEMPORARY_LABEL]: this.run };
    await callEngine(
      this.engine,
      (docker) => docker.createVolume({ Name, Driver: 'local', Labels }),
      {
        purpose: 'create a temporary volume',
        // Not cancellable, because the volume could appear after the clean-up.
        signal: AbortSignal.timeout(UNCANCELLABLE_TIMEOUT_MS),
      },
    );
    return Name;
  }

  async removeVolumes(): Promise<void> {
    if (this.#hasVolumes) await removeTemporaryVolumes(this.engine, this.run);
    this.#hasVolumes = false;
  }

  /** Returns the content as a tar whose names start with `./`. The stream fails if the engine aborts it. */
  async read(container: string, signal: AbortSignal): Promise<Readable> {
    const path = `/containers/${container}/archive`;
    const query = { path: `${TARGET}/.` };
    const request = { query, purpose: 'read what it holds', signal };
    return (await this.engine.stream(path, request)).body;
  }

  /**
   * Extracts a tar whose names start with `v/`, and keeps its owners.
   *
   * @param timeout seconds that the engine may take after the stream has ended
   * @param keepsKinds fails instead of replacing a folder with a file, or a file with a folder
   */
  async write(
    container: string,
    body: Readable,
    { timeout, signal, keepsKinds }: { timeout: number; signal: AbortSignal; keepsKinds?: boolean },
  ): Promise<void> {
    const path = `/containers/${container}/archive`;
    // With `copyUIDGID` owners would become the container's user.
    const query = { path: '/', noOverwriteDirNonDir: keepsKinds === true ? '1' : undefined };
    const request = { query, purpose: 'write files', signal, timeout };
    await this.engine.send(path, body, request);
  }

  /**
   * Returns one file as a tar with a single entry. @throws the engine's error, with status 404 if the file does not
   * exist
   */
  async readFile(container: string, name: string, signal: AbortSignal): Promise<Readable> {
    const path = `/containers/${container}/archive`;
    const request = { query: { path: `${TARGET}/${name}` }, purpose: `read ${name}`, signal };
    const { headers, body } = await this.engine.stream(path, request);
    const unknown = headers[UNKNOWN_OWNER_HEADER];
    if (unknown !== undefined) this.#withUnknownOwner.add(unknown);
    return body;
  }

  /** Returns the tar of a file or folder, or undefined if it does not exist. */
  async readEntry(container: string, name: RawName, signal: AbortSignal) {
    const escaped = rawToUrl(rawPosix.join(textToRaw(TARGET), name));
    const path = `/containers/${container}/archive?path=${escaped}`;
    const request = { purpose: 'look at files', signal };
    return (await unlessNotFound(this.engine.stream(path, request)))?.body;
  }

  /** Looks at a file or folder without reading it. */
  stat(container: string, name: string, signal: AbortSignal): Promise<PathStat | undefined> {
    return statPath(this.engine, container, posix.join(TARGET, name), signal);
  }

  /**
   * Runs work with a helper container. That of a plain volume is kept for the next step with the same mount. Volumes do
   * not share one, because the engine locks a container for the whole of a transfer.
   */
  async use<T>(mount: HelperMount, signal: AbortSignal, work: (id: string) => Promise<T>) {
    const key = JSON.stringify(mountsOf(mount, {}));
    const container = await this.take(mount, signal);
    let isKept = false;
    try {
      const isReusable = await this.#isReusable(mount, signal);
      const result = await work(container);
      isKept = isReusable && !this.#idle.has(key) && this.#idle.size < MAX_KEPT;
      return result;
    } finally {
      if (isKept) this.#idle.set(key, container);
      else await this.remove(container);
    }
  }

  /** As `create`, but it takes over a container that `use` has kept. */
  async take(mount: HelperMount, signal: AbortSignal): Promise<string> {
    const key = JSON.stringify(mountsOf(mount, {}));
    const id = this.#idle.get(key);
    if (id === undefined) return this.create(mount, signal);
    this.#idle.delete(key);
    // While it exists, its volume can't have been deleted.
    const request = { purpose: 'look at a container', signal };
    const looking = callEngine(this.engine, (docker) => docker.getContainer(id).inspect(), request);
    return (await isFound(looking)) ? id : this.create(mount, signal);
  }

  async #isReusable(mount: HelperMount, signal: AbortSignal): Promise<boolean> {
    if (!('volume' in mount) || !this.#plainVolumes.has(mount.volume)) return false;
    return (await this.engine.isPodman?.({ purpose: 'look at files', signal })) !== true;
  }

  /** Reads a small file on the engine's machine. @throws like `readFile` */
  readSmallFile(path: string, maxBytes: number, signal: AbortSignal) {
    return this.use({ folder: posix.dirname(path) }, signal, async (container) =>
      readFirstTarFile(await this.readFile(container, posix.basename(path), signal), maxBytes),
    );
  }

  /** Checks that the engine can mount the volume, which not all drivers can. @throws the engine's error */
  async probe(container: string, signal: AbortSignal): Promise<void> {
    // Uses GET, because the response to HEAD has no error message.
    (await this.read(container, signal)).destroy();
  }

  async remove(container: string): Promise<void> {
    const v = this.#withOwnVolume.delete(container);
    await removeEngineObject(this.engine, 'container', container, { force: true, v });
  }

  /** Begins to remove a container. If that fails, `close` tries again and reports it. */
  dismiss(container: string): void {
    this.#removals.push(this.remove(container).catch(() => undefined));
  }

  /** Removes everything that this run created on the engine. */
  async close(log: Log): Promise<void> {
    await Promise.all([this.paths.settle(), ...this.#removals]);
    if (!this.#isUsed) return;
    for (const path of this.#withUnknownOwner)
      log.warn(
        `The folder of ${path} is too large for Podman to report the file's owner, so root is assumed. Check the owner after a restore.`,
      );
    await this.#image?.catch(() => undefined);
    await removeLeftovers(this.engine, this.run, log);
    await this.removeVolumes();
  }

  /** As `create`, with several mounts. */
  async createWithMounts(
    mounts: readonly HelperMount[],
    signal: AbortSignal,
    settings?: RunnableSettings,
  ): Promise<string> {
    if (mounts.some((one) => 'folder' in one && one.writable === true)) this.paths.forget();
    const earlierLabels = new Map<HelperMount, VolumeLabels>();
    await mapConcurrently(mounts, PARALLEL_REQUESTS, async (mount) => {
      const labels = await this.#readVolumeLabels(mount, signal);
      if (labels === undefined) throw volumeLostError(this.engine, nameOf(mount));
      earlierLabels.set(mount, labels);
    });
    const hasOwnVolume = mounts.some(
      (one) => 'temporary' in one || ('folder' in one && one.isIsolated === true),
    );
    const Id = await this.#createContainer(
      hasOwnVolume ? { [OWN_VOLUME_LABEL]: 'true' } : {},
      mounts.flatMap((mount) => mountsOf(mount, { [RUN_LABEL]: this.run })),
      'make a container to reach a volume through',
      signal,
      settings,
    );
    if (hasOwnVolume) this.#withOwnVolume.add(Id);
    const lost: string[] = [];
    try {
      await mapConcurrently(mounts, PARALLEL_REQUESTS, async (mount) => {
        const labels = await this.#readVolumeLabels(mount, signal);
        // If the volume was deleted in the meantime, the mount has recreated it empty, with this run's label.
        if (
          labels?.[RUN_LABEL] === this.run &&
          !isDeepStrictEqual(labels, earlierLabels.get(mount))
        )
          lost.push(nameOf(mount));
      });
    } catch (error) {
      // The caller never gets this ID, and the container would block removing the volume.
      await this.remove(Id);
      throw error;
    }
    if (lost[0] === undefined) return Id;
    await this.remove(Id);
    for (const name of lost) await removeEngineObject(this.engine, 'volume', name);
    throw volumeLostError(this.engine, lost[0]);
  }

  #emptyImage(): Promise<string> {
    return (this.#image ??= this.#importEmptyImage().catch((error: unknown) => {
      // Do not cache the failure: the next attempt may succeed.
      this.#image = undefined;
      throw error;
    }));
  }

  async #createContainer(
    labels: Readonly<Record<string, string>>,
    mounts: readonly object[],
    purpose: string,
    signal: AbortSignal,
    settings?: RunnableSettings,
  ): Promise<string> {
    this.#isUsed = true;
    const Image = settings?.Image ?? (await this.#emptyImage());
    signal.throwIfAborted();
    const body: object = {
      ...(settings ?? { Cmd: ['/nothing'] }),
      Image,
      Labels: { [RUN_LABEL]: this.run, ...labels, ...settings?.Labels },
      HostConfig: { Mounts: mounts, NetworkMode: 'none', ...settings?.HostConfig },
    };
    // Not cancellable, because the ID of the new container would be lost.
    const request = { purpose, signal: AbortSignal.timeout(UNCANCELLABLE_TIMEOUT_MS) };
    return (
      await callEngine(
        this.engine,
        (docker) => docker.createContainer(body),
        request,
        createdSchema,
      )
    ).Id;
  }

  async #importEmptyImage(): Promise<string> {
    const tar = pack();
    tar.entry({ name: '.', type: 'directory', mode: 0o755 });
    // With these, a container that mounts the machine's /usr can run its programs.
    for (const name of ['bin', 'lib', 'lib64'])
      tar.entry({ name, type: 'symlink', linkname: `usr/${name}` });
    tar.finalize();
    // Sent as one buffer: a server may reject it without waiting for the rest, and its response would be lost.
    const responseText = await this.engine.send('/images/create', await buffer(tar), {
      method: 'POST',
      query: {
        fromSrc: '-',
        repo: REPOSITORY,
        tag: this.run,
        changes: `LABEL ${RUN_LABEL}=${this.run}`,
      },
      headers: { 'Content-Type': 'application/x-tar' },
      purpose: 'make an empty image',
      signal: AbortSignal.timeout(UNCANCELLABLE_TIMEOUT_MS),
    });
    const problem = /"error"\s*:\s*"([^"]*)"/.exec(responseText)?.[1];
    if (problem !== undefined) throw new Error(`The engine can't import an image: ${problem}`);
    return `${REPOSITORY}:${this.run}`;
  }

  /** Returns the labels of the volume, or undefined if it does not exist. Folders are checked by the engine instead. */
  async #readVolumeLabels(
    mount: HelperMount,
    signal: AbortSignal,
  ): Promise<VolumeLabels | undefined> {
    if (!('volume' in mount)) return {};
    const request = { purpose: `look at volume ${mount.volume}`, signal };
    const volume = await unlessNotFound(
      callEngine(
        this.engine,
        (docker) => docker.getVolume(mount.volume).inspect(),
        request,
        labelledSchema,
      ),
    );
    if (isPlainVolume(volume)) this.#plainVolumes.add(mount.volume);
    else this.#plainVolumes.delete(mount.volume);
    return volume && (volume.Labels ?? {});
  }
}

/** Fields of the engine's request to create a container. */
interface RunnableSettings {
  /** Default: the empty image. */
  Image?: string;
  Labels?: Readonly<Record<string, string>>;
  HostConfig: object;
}

type VolumeLabels = Readonly<Record<string, string>>;

function nameOf(mount: HelperMount): string {
  return 'volume' in mount ? mount.volume : 'folder' in mount ? mount.folder : mount.temporary;
}

/** Whether a container is a helper of a backup or a restore, and so does not count as a user of its volume. */
export function isHelperContainer(
  labels: Readonly<Record<string, string>> | null | undefined,
): boolean {
  return labels?.[RUN_LABEL] !== undefined;
}

/** Whether a volume is deleted with its helper or its run, as those of a rehearsal are. A named one is the user's. */
export function isHelperVolume(volume: unknown): boolean {
  const isUnnamed = UNNAMED.test(textAt(volume, 'Name') ?? '');
  return isUnnamed && textAt(volume, 'Labels', RUN_LABEL) !== undefined;
}

/** A share is free only once its helper is removed, and a helper keeps an unnamed volume from ending with its container. */
function isPlainVolume(volume: unknown): boolean {
  const hasOptions = Object.keys(objectAt(volume, 'Options')).length > 0;
  const isUnnamed = UNNAMED.test(textAt(volume, 'Name') ?? '');
  return textAt(volume, 'Driver') === 'local' && !hasOptions && !isUnnamed;
}

function volumeLostError(engine: DockerEngine, volume: string) {
  return swarmErrors.volumeLost({
    message: `The volume ${volume} on ${engine.where} was deleted in the meantime.`,
  });
}

/** Removes the helper containers of any run from a volume, because they block its removal. */
export async function removeHelpersAt(
  engine: DockerEngine,
  volume: string,
  signal: AbortSignal,
): Promise<void> {
  const filters = { label: [RUN_LABEL], volume: [volume] };
  const request = { purpose: 'look for what was left', signal };
  const helpers = await callEngine(
    engine,
    (docker) => docker.listContainers({ all: true, filters }),
    request,
    z.array(containerSchema),
  );
  for (const { Id, Mounts } of helpers) {
    // An engine that does not support the filter returns all helpers.
    if (Mounts?.some(({ Name }) => Name === volume) !== true) continue;
    await removeEngineObject(engine, 'container', Id, { force: true, v: false });
  }
}

/** Removes the containers and the image that a run created, and returns how many there were. */
export async function removeLeftovers(
  engine: DockerEngine,
  run: string,
  log: Log,
): Promise<{ containers: number; images: number }> {
  const filters = { label: [`${RUN_LABEL}=${run}`] };
  const request = () => ({
    purpose: 'look for what was left',
    signal: AbortSignal.timeout(UNCANCELLABLE_TIMEOUT_MS),
  });
  try {
    const [listed, images] = await Promise.all([
      callEngine(
        engine,
        (docker) => docker.listContainers({ all: true, filters }),
        request(),
        z.array(containerSchema),
      ),
      callEngine(
        engine,
        (docker) => docker.listImages({ all: true, filters }),
        request(),
        z.array(createdSchema),
      ),
    ]);
    const containers = listed.filter(({ Labels }) => Labels?.[PAUSED_LABEL] === undefined);
    await mapConcurrently(containers, PARALLEL_REQUESTS, ({ Id, Labels }) => {
      const v = Labels?.[OWN_VOLUME_LABEL] !== undefined;
      return removeEngineObject(engine, 'container', Id, { force: true, v });
    });
    for (const { Id } of images) await removeEngineObject(engine, 'image', Id, { force: true });
    return { containers: containers.length, images: images.length };
  } catch (error) {
    if (!isClusterBackupError(error)) throw error;
    log.warn(`Temporary objects on ${engine.where} could not be removed: ${error.message}`);
    throw error;
  }
}

/** Deletes a run's volumes from `createVolume`, even after a cancellation. No container may have them. */
export async function removeTemporaryVolumes(engine: DockerEngine, run: string): Promise<void> {
  const filters = { label: [`${TEMPORARY_LABEL}=${run}`] };
  const signal = AbortSignal.timeout(VOLUME_REMOVAL_SECONDS * 1000);
  const request = { purpose: 'delete a temporary volume', signal };
  const { Volumes } = await callEngine(
    engine,
    (docker) => docker.listVolumes({ filters }),
    request,
    labelledVolumesSchema,
  );
  for (const { Name, Labels } of Volumes ?? []) {
    // An engine that does not support the filter returns the user's volumes too.
    if (Labels?.[TEMPORARY_LABEL] !== run) continue;
    const removal = { ...request, timeout: VOLUME_REMOVAL_SECONDS };
    await unlessNotFound(
      callEngine(engine, (docker) => docker.getObject('volume', Name).remove({}), removal),
    );
  }
}

/** Deletes an object, even after a cancellation. An object that is already gone is not an error. */
export async function removeEngineObject(
  engine: DockerEngine,
  kind: ObjectKind,
  name: string,
  query: Record<string, boolean> = {},
): Promise<void> {
  const signal = AbortSignal.timeout(UNCANCELLABLE_TIMEOUT_MS);
  await retry(
    () =>
      unlessNotFound(
        callEngine(engine, (docker) => docker.getObject(kind, name).remove(query), {
          purpose: 'clean up',
          signal,
        }),
      ),
    // A container may be removing itself.
    (error) =>
      isStatus(error, 409) && error.engineMessage.includes('already in progress') ? 100 : undefined,
  );
}
