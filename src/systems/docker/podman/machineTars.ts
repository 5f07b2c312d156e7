/**
 * Reads folders of Podman's machine with their owners. Podman's archive API reports every file as the container user's,
 * and leaves out `dev`, `proc` and `sys` (libpod/container_copy_common.go). Only the export of a volume is exact, so a
 * folder is bound read-only into a temporary volume.
 */
import { randomBytes } from 'node:crypto';
import { posix } from 'node:path';
import type { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pack } from 'tar-stream';
import * as z from 'zod';
import { createdSchema } from '../engine/apiSchemas';
import { removeEngineObject, RUN_LABEL } from '../helperContainers/helperContainers';
import { callEngine } from '../engine/callEngine';
import type { DockerEngine, EngineRequest } from '../engine/engine';
import { dockerErrors, isStatus } from '../engine/errors';

const VOLUME_PREFIX = 'cluster-backup-folder-';
const PROGRAM = 'nothing';
/** The timeout of requests that must finish even after a cancellation. */
const UNCANCELLABLE_TIMEOUT_MS = 60_000;

const volumeSchema = z.looseObject({ Name: z.string(), Mountpoint: z.string() });
const volumesSchema = z.looseObject({ Volumes: z.array(volumeSchema).nullish() });

/** Removes the temporary volumes from a list of volumes. */
export function withoutOwnVolumes(list: unknown): unknown {
  const { Volumes, ...rest } = volumesSchema.parse(list);
  return { ...rest, Volumes: Volumes?.filter(({ Name }) => !Name.startsWith(VOLUME_PREFIX)) };
}

/** Removes the temporary volumes that a run has left. */
export async function removeVolumesOf(engine: DockerEngine, run: string, request: EngineRequest) {
  const query = { filters: { label: [`${RUN_LABEL}=${run}`] } };
  const { purpose, signal } = request;
  const { Volumes } = await callEngine(
    engine,
    (docker) => docker.listVolumes(query),
    { purpose, signal },
    volumesSchema,
  );
  for (const { Name } of Volumes ?? []) {
    if (Name.startsWith(VOLUME_PREFIX)) await removeEngineObject(engine, 'volume', Name);
  }
}

/** The temporary volumes and containers of one task. */
export class MachineTars {
  /** What was created, newest first. */
  readonly #created: { kind: 'volume' | 'container'; name: string }[] = [];

  /** @param helper the run's empty image, and the run's ID */
  constructor(
    private readonly engine: DockerEngine,
    private readonly helper: { image: string; run: string },
    private readonly request: Pick<EngineRequest, 'purpose' | 'signal'>,
  ) {}

  /** Returns a tar of what is in a folder, without the folder itself. */
  async content(folder: string, isRecursive: boolean): Promise<Readable> {
    const { Name } = await this.#mount(folder, isRecursive);
    return this.engine.stream(`/libpod/volumes/${Name}/export`, this.request).then(
      ({ body }) => body,
      (cause: unknown) => {
        if (!isStatus(cause, 404, 405)) throw cause;
        throw dockerErrors.apiTooOld({
          message: `Podman at ${this.engine.where} can't report the owners of files.`,
          next: 'Update Podman to 5.6 or newer.',
          cause,
        });
      },
    );
  }

  /** Returns a tar of a folder, in which the folder has the name `_data`. */
  async tree(folder: string, isRecursive: boolean): Promise<Readable> {
    const { Mountpoint } = await this.#mount(folder, isRecursive);
    return this.content(posix.dirname(Mountpoint), true);
  }

  /** Creates a volume that shows a folder. @param options of mount(8) */
  async bind(folder: string, options: string) {
    const Name = VOLUME_PREFIX + randomBytes(8).toString('hex');
    this.#created.unshift({ kind: 'volume', name: Name });
    // With `uid`, which a bind ignores, Podman never changes the folder's owner.
    const DriverOpts = { type: 'none', device: folder, o: `${options},rprivate,uid=0` };
    const body = { Name, DriverOpts, Labels: { [RUN_LABEL]: this.helper.run } };
    return this.engine.json('/volumes/create', this.#post(body), volumeSchema);
  }

  /**
   * Keeps a volume mounted, which an export does not: it would be empty. A container that is initialized does, without
   * being started. Its program has to exist, and is an empty file.
   */
  async hold(volume: string): Promise<void> {
    const { engine, helper } = this;
    const body = {
      image: helper.image,
      command: [`/${PROGRAM}`],
      labels: { [RUN_LABEL]: helper.run },
      netns: { nsmode: 'none' },
      selinux_opts: ['disable'],
      stop_timeout: 0,
      volumes: [{ Name: volume, Dest: '/v', Options: ['ro', 'nocopy'] }],
    };
    const { Id } = await engine.json('/libpod/containers/create', this.#post(body), createdSchema);
    this.#created.unshift({ kind: 'container', name: Id });
    const tar = pack();
    tar.entry({ name: PROGRAM, mode: 0o755 }, '');
    tar.finalize();
    const upload = { ...this.request, query: { path: '/' } };
    await engine.send(`/containers/${Id}/archive`, await buffer(tar), upload);
    await engine.json(`/libpod/containers/${Id}/init`, this.#post());
  }

  /** Removes what was created. A volume is never removed by force, which could delete the files that it shows. */
  async close(): Promise<void> {
    for (const { kind, name } of this.#created.splice(0)) {
      await removeEngineObject(this.engine, kind, name, { force: kind === 'container' });
    }
  }

  async #mount(folder: string, isRecursive: boolean): Promise<z.infer<typeof volumeSchema>> {
    const volume = await this.bind(folder, isRecursive ? 'rbind,ro' : 'bind,ro');
    await this.hold(volume.Name);
    return volume;
  }

  /** Not cancellable, because what is created would not be known. */
  #post(body?: object): EngineRequest {
    this.request.signal.throwIfAborted();
    const signal = AbortSignal.timeout(UNCANCELLABLE_TIMEOUT_MS);
    return { method: 'POST', body, purpose: this.request.purpose, signal };
  }
}
