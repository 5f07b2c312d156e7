import * as z from 'zod';
import { isCancellation, messageOf } from '../../../core/errors';
import { textAt } from '../../shared/jsonValues';
import { callEngine } from './callEngine';
import type { DockerEngine, RegistryLogin } from './engine';
import { EngineStatusError } from './errors';
import { isImageName, mayBePrivate, registryOf, withTag } from './imageNames';

const REGISTRY_TIMEOUT_SECONDS = 10;
/** An engine passes most errors of a registry on with status 500, so only their texts tell them apart. */
const REFUSAL =
  /unauthorized|(?<!permission )denied:|access denied|no basic auth|authentication required|authorization failed|incorrect username|(?:status|:) 403 Forbidden/i;
const ABSENCE = /(?:manifest|name)[ _]unknown|not known to registry/i;

const distributionSchema = z.looseObject({
  Descriptor: z.looseObject({ digest: z.string().regex(/^\w+:\w+$/) }),
});

type Headers = Readonly<Record<string, string>>;

interface Failure {
  /** The engine's text. */
  problem?: string | undefined;
  /** Set if a login is missing or was refused. Names the registry and the command. */
  loginAdvice?: string;
}

export interface RegistryAnswer extends Failure {
  /** Set if the registry has the image. */
  digest?: string;
  /** Unlike a registry that did not respond, it has reported that it lacks the image. */
  isAbsent?: boolean;
}

/** Asks a registry for an image, through an engine and with the user's login. Podman can't ask a registry. */
export async function askRegistry(
  engine: DockerEngine,
  image: string,
  signal: AbortSignal,
  timeout = REGISTRY_TIMEOUT_SECONDS,
): Promise<RegistryAnswer> {
  return withLogin(engine, image, signal, (headers) =>
    requestDigest(engine, image, { headers, signal, timeout }),
  );
}

async function requestDigest(
  engine: DockerEngine,
  image: string,
  request: { headers: Headers; signal: AbortSignal; timeout: number },
): Promise<RegistryAnswer> {
  if (!isImageName(image)) return { problem: 'This is not the name of an image.' };
  try {
    const { Descriptor } = await callEngine(
      engine,
      (docker) => docker.getImage(withTag(image)).distribution(),
      { ...request, purpose: 'ask the registry for an image' },
      distributionSchema,
    );
    return { digest: Descriptor.digest };
  } catch (error) {
    if (request.signal.aborted || isCancellation(error)) throw error;
    const problem = error instanceof EngineStatusError ? error.engineMessage : messageOf(error);
    // The default registry refuses all names that it lacks.
    const isAbsent = ABSENCE.test(problem) || (REFUSAL.test(problem) && !mayBePrivate(image));
    return { problem, isAbsent };
  }
}

/** Makes a request for an image with the user's login. An expired login must not hide a public image. */
export async function withLogin<Result extends Failure>(
  engine: DockerEngine,
  image: string,
  signal: AbortSignal,
  send: (headers: Headers) => Promise<Result>,
): Promise<Result & Failure> {
  const login = (await engine.loginFor?.(image, signal)) ?? {};
  let result = await send(login.headers ?? {});
  if (!isRefusal(result)) return result;
  if (login.headers !== undefined) result = await send({});
  if (result.problem === undefined || !mayBePrivate(image)) return result;
  return { ...result, loginAdvice: loginAdvice(image, login) };
}

function isRefusal({ problem = '' }: Failure): boolean {
  return REFUSAL.test(problem);
}

function loginAdvice(image: string, { headers, problem }: RegistryLogin): string {
  const registry = registryOf(image);
  const name = registry === undefined ? 'Docker Hub' : `The registry ${registry}`;
  const command = registry === undefined ? 'docker login' : `docker login ${registry}`;
  const state = headers === undefined ? 'needs a login' : 'refuses your login';
  const next = `Run \`${command}\` as the user who runs Cluster Backup.`;
  return [`${name} ${state} for this image.`, problem, next].filter(Boolean).join(' ');
}

/** The last answer for each login, so that the services of a stack cost one question. */
const refusals = new WeakMap<Headers, Promise<boolean>>();

/**
 * Returns the headers that hand the user's login to a service, as `--with-registry-auth` does. Without them, an updated
 * service keeps its own login. So that is not replaced with one that the registry refuses.
 */
export async function serviceLoginHeaders(
  manager: DockerEngine,
  spec: unknown,
  signal: AbortSignal,
): Promise<Headers> {
  const image = textAt(spec, 'TaskTemplate', 'ContainerSpec', 'Image');
  if (image === undefined) return {};
  const { headers } = (await manager.loginFor?.(image, signal)) ?? {};
  if (headers === undefined) return {};
  const request = { headers, signal, timeout: REGISTRY_TIMEOUT_SECONDS };
  const check = () => requestDigest(manager, image, request).then(isRefusal);
  // A refusal may concern only one repository.
  const isRefused = refusals.get(headers)?.then((was) => was && check(), check) ?? check();
  refusals.set(headers, isRefused);
  return (await isRefused) ? {} : headers;
}
