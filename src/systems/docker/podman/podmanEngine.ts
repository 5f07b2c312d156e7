import type { Duplex, Readable } from 'node:stream';
import type * as z from 'zod';
import { textToRaw, urlToRaw } from '../../../core/util/fileName';
import type { HttpReply } from '../../shared/http/reply';
import { RUN_LABEL } from '../helperContainers/helperContainers';
import type {
  DockerEngine,
  AttachRequest,
  EngineRequest,
  ProbedEngine,
  RegistryLogin,
} from '../engine/engine';
import { asDockerContainer } from './containerFields';
import { HelperArchives } from './helperArchives';
import { withoutOwnVolumes } from './machineTars';

const ARCHIVE = /^\/containers\/(\w+)\/archive(?:\?path=(.*))?$/;

/** Makes Podman's Docker-compatible API behave as Docker's does. Requests to Docker pass unchanged. */
export class PodmanAwareEngine implements DockerEngine {
  readonly where: string;
  readonly #archives: HelperArchives;

  constructor(private readonly engine: ProbedEngine) {
    this.where = engine.where;
    this.#archives = new HelperArchives(engine);
  }

  apiVersion(signal: AbortSignal): Promise<string> {
    return this.engine.apiVersion(signal);
  }

  isPodman(request: EngineRequest): Promise<boolean> {
    return this.engine.isPodman(request);
  }

  loginFor(image: string, signal: AbortSignal): Promise<RegistryLogin> {
    return this.engine.loginFor(image, signal);
  }

  async json<T>(path: string, request: EngineRequest, schema?: z.ZodType<T>): Promise<T> {
    const { engine } = this;
    if (!(await engine.isPodman(request))) return engine.json(path, request, schema);
    if (path === '/containers/create' && isHelperRequest(request.body)) {
      return (await this.#archives.create(request)) as T;
    }
    const [, kind, id = ''] = /^\/(containers|images)\/([^/]+)$/.exec(path) ?? [];
    // A run's image is the last of its objects to be removed, also after a crash.
    if (request.method === 'DELETE' && kind === 'images') await this.#archives.cleanUp(id, request);
    const value = await engine.json(path, request, schema);
    if (request.method === 'DELETE' && kind === 'containers') await this.#archives.forget(id);
    if (path === '/volumes') return withoutOwnVolumes(value) as T;
    return /^\/containers\/[^/]+\/json$/.test(path) ? (asDockerContainer(value) as T) : value;
  }

  stream(path: string, request: EngineRequest): Promise<HttpReply> {
    const [, id = '', escaped] = ARCHIVE.exec(path) ?? [];
    if (!this.#archives.has(id)) return this.engine.stream(path, request);
    const wanted =
      escaped === undefined ? textToRaw(request.query?.['path'] as string) : urlToRaw(escaped);
    return this.#archives.read(id, wanted, request);
  }

  send(path: string, body: Readable | Buffer, request: EngineRequest): Promise<string> {
    const [, id = ''] = ARCHIVE.exec(path) ?? [];
    if (!this.#archives.has(id)) return this.engine.send(path, body, request);
    return this.#archives.write(id, body, request);
  }

  attach(path: string, request: AttachRequest): Promise<Duplex> {
    return this.engine.attach(path, request);
  }

  async close(): Promise<void> {
    await this.#archives.settle();
    await this.engine.close();
  }
}

/** A helper with a program of its own does not use the archive API. */
function isHelperRequest(body: unknown): boolean {
  const { Labels, Entrypoint } = body as {
    Labels?: Record<string, string> | null;
    Entrypoint?: unknown;
  };
  return Labels?.[RUN_LABEL] !== undefined && Entrypoint === undefined;
}
