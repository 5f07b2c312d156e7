import { posix } from 'node:path';
import type { Readable } from 'node:stream';
import * as z from 'zod';
import { concatRaw, type RawName } from '../../../core/util/fileName';
import type { HttpReply } from '../../shared/http/reply';
import { createdSchema } from '../engine/apiSchemas';
import { RUN_LABEL } from '../helperContainers/helperContainers';
import { TARGET } from '../helperContainers/helperMounts';
import type { DockerEngine, EngineRequest } from '../engine/engine';
import { EngineStatusError, isStatus, unlessNotFound } from '../engine/errors';
import { MachineTars, removeVolumesOf } from './machineTars';
import { MACHINE, readPath, type Helper } from './readPath';
import { belowTop, renamedTar } from './tarSteps';

const EMPTY_TAR = Buffer.alloc(1024);

const requestSchema = z.object({
  Image: z.string(),
  Cmd: z.array(z.string()),
  Labels: z.record(z.string(), z.string()),
  HostConfig: z.object({
    Mounts: z.array(
      z.object({
        Type: z.string(),
        Source: z.string().optional(),
        Target: z.string(),
        ReadOnly: z.boolean().default(false),
        BindOptions: z.looseObject({}).optional(),
        VolumeOptions: z
          .object({
            DriverConfig: z.object({ Options: z.object({ device: z.string() }) }).optional(),
          })
          .optional(),
      }),
    ),
  }),
});
const imageSchema = z.looseObject({
  Config: z.looseObject({ Labels: z.record(z.string(), z.string()).nullish() }).nullish(),
});

/** Gives the helper containers on Podman the archive API that they have on Docker. */
export class HelperArchives {
  readonly #helpers = new Map<string, Helper & { own: MachineTars }>();
  /** Reads whose temporary objects still exist, with their helpers' IDs. */
  readonly #reads = new Map<Readable, { id: string; ended: Promise<void> }>();

  constructor(private readonly engine: DockerEngine) {}

  has(id: string): boolean {
    return this.#helpers.has(id);
  }

  /** Uses Podman's own API, because the compatible one creates a folder that is missing. */
  async create(request: EngineRequest): Promise<{ Id: string }> {
    const { engine } = this;
    const { Image: image, Cmd, Labels, HostConfig } = requestSchema.parse(request.body);
    const [mount, ...covers] = HostConfig.Mounts;
    if (mount === undefined) return engine.json('/containers/create', request, createdSchema);
    const run = Labels[RUN_LABEL] ?? '';
    const { purpose, signal } = request;
    const own = new MachineTars(engine, { image, run }, { purpose, signal });
    const device = mount.VolumeOptions?.DriverConfig?.Options.device;
    const folder = mount.Type === 'bind' ? mount.Source : device;
    // Through a volume, a write does not reach the file systems that are mounted below the folder.
    const volume = device === undefined ? mount.Source : (await own.bind(device, 'bind')).Name;
    const bind = (source: string, destination: string) => ({ type: 'bind', source, destination });
    const isBind = mount.Type === 'bind';
    const body = {
      image,
      command: Cmd,
      labels: Labels,
      netns: { nsmode: 'none' },
      selinux_opts: ['disable'],
      mounts: [
        { ...bind('/', MACHINE), options: ['ro'] },
        ...(isBind ? [bind(mount.Source ?? '', mount.Target)] : []),
      ],
      volumes: isBind ? [] : [{ Name: volume, Dest: mount.Target, Options: ['nocopy'] }],
    };
    const created = await engine
      .json('/libpod/containers/create', { ...request, body }, createdSchema)
      .catch((error: unknown) => {
        if (
          !isStatus(error, 500) ||
          !/^statfs .*(no such file|not a dir)/.test(error.engineMessage)
        )
          throw error;
        const text = `bind source path does not exist: ${folder ?? ''}`;
        throw new EngineStatusError(400, text, error.message);
      });
    this.#helpers.set(created.Id, {
      id: created.Id,
      image,
      run,
      own,
      target: mount.Target,
      source: folder === undefined ? { volume: volume ?? '' } : { folder },
      isRecursive: device === undefined && mount.BindOptions?.['NonRecursive'] !== true,
      covered: covers.map(({ Target }) => posix.relative(mount.Target, Target)),
    });
    if (folder === undefined && !mount.ReadOnly) {
      // Podman gives a new volume to the container's user after the first write, so that write is empty.
      const upload = { purpose, signal, query: { path: mount.Target } };
      await engine.send(`/containers/${created.Id}/archive`, EMPTY_TAR, upload);
    }
    return created;
  }

  /** @param path in the helper */
  async read(id: string, path: RawName, request: EngineRequest): Promise<HttpReply> {
    const helper = this.#helpers.get(id);
    if (helper === undefined) throw new Error(`${id} is not a helper container.`);
    const { purpose, signal } = request;
    const tars = new MachineTars(this.engine, helper, { purpose, signal });
    // What stays is removed with the run's other objects.
    const close = () => tars.close().catch(() => undefined);
    try {
      const reply = await readPath(this.engine, helper, path, tars, { purpose, signal });
      const closed = new Promise((resolve) => reply.body.once('close', resolve));
      const ended = closed.then(close).then(() => void this.#reads.delete(reply.body));
      this.#reads.set(reply.body, { id, ended });
      if (request.method === 'HEAD') reply.body.destroy();
      return reply;
    } catch (error) {
      await close();
      throw error;
    }
  }

  /** Podman writes into a mount only if the request names it, and by default gives all files to the container's user. */
  write(id: string, body: Readable | Buffer, request: EngineRequest): Promise<string> {
    const isInMount = (path: RawName) => `/${path}/`.startsWith(`${TARGET}/`);
    const tar = renamedTar(body, ({ rawPath, rawLink, type }) => ({
      path: concatRaw('.', belowTop(rawPath)),
      // A link to a missing file deletes a path on Docker. On Podman, a link to a folder does.
      ...(type === 'hardlink' && {
        link: concatRaw('.', isInMount(rawLink) ? belowTop(rawLink) : ''),
      }),
    }));
    const query = { ...request.query, path: TARGET, copyUIDGID: false };
    return this.engine.send(`/containers/${id}/archive`, tar, { ...request, query });
  }

  /** Removes what belonged to a container that was removed. */
  async forget(id: string): Promise<void> {
    await this.settle(id);
    await this.#helpers.get(id)?.own.close();
    this.#helpers.delete(id);
  }

  /** Ends the reads of one helper or of all, and waits until their temporary objects are removed. */
  async settle(id?: string): Promise<void> {
    for (const [body, read] of [...this.#reads]) {
      if (id !== undefined && read.id !== id) continue;
      body.destroy();
      await read.ended;
    }
  }

  /** Removes the temporary volumes of the run to which an image belongs. */
  async cleanUp(image: string, { purpose, signal }: EngineRequest): Promise<void> {
    const request = { purpose, signal };
    const found = await unlessNotFound(
      this.engine.json(`/images/${image}/json`, request, imageSchema),
    );
    const run = found?.Config?.Labels?.[RUN_LABEL];
    if (run !== undefined) await removeVolumesOf(this.engine, run, request);
  }
}
