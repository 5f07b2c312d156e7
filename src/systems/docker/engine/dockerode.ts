import { callbackify } from 'node:util';
import Dockerode from 'dockerode';
import type * as z from 'zod';
import type { DockerEngine, EngineRequest } from './engine';

/** The parts of a call that dockerode passes to its modem (`DialOptions` of docker-modem). */
interface Call {
  path: string;
  method: NonNullable<EngineRequest['method']>;
  /** The JSON body. */
  options?: object;
  isStream?: boolean;
  hijack?: boolean;
}

/**
 * Creates a modem that sends dockerode's calls through our client. dockerode's own modem follows redirects, reads
 * responses without a limit, and fails if `DOCKER_HOST` or `DOCKER_CERT_PATH` is wrong, also for another engine.
 */
export function createModem(engine: DockerEngine, request: EngineRequest, schema?: z.ZodType) {
  const send = ({ path, method, options: body, isStream, hijack }: Call): Promise<unknown> => {
    const call = { ...request, method, body };
    if (hijack === true) return engine.attach(path, call);
    if (isStream === true) return engine.stream(path, call).then((reply) => reply.body);
    return engine.json(path, call, schema);
  };
  return { Promise, dial: callbackify(send) };
}

export const { Container, Exec } = Dockerode;
