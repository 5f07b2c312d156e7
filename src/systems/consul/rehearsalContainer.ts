import { messageOf } from '../../core/errors';
import type { RunContext } from '../../core/ports';
import { shellScript } from '../../text/script';
import { removeEngineObject, RUN_LABEL } from '../docker/helperContainers/helperContainers';
import { createdSchema, imagesSchema } from '../docker/engine/apiSchemas';
import { callEngine } from '../docker/engine/callEngine';
import { openEngine } from '../docker/engine/client';
import { Demultiplexer } from '../docker/engine/demultiplex';
import type { DockerEngine } from '../docker/engine/engine';
import { isFound, isStatus } from '../docker/engine/errors';
import { parseDockerConnection } from '../docker/engine/connectionFields';
import { resolveEngineTarget } from '../docker/engine/target';
import {
  lastOutputLine,
  licenceVariable,
  type RehearsalProgram,
  RUN_UNTIL_STDIN_CLOSES,
  waitOrExplainFailure,
} from '../shared/rehearsalProgram';
import { consulErrors } from './errors';
import readLicence from './readLicence.sh';
import { forwardPort } from './rehearsalPort';
import type { Environment } from '../../core/util/environment';
import { compareMinorVersions, compareVersions } from '../../core/util/versions';

const HTTP_PORT = 8500;
const DATA_DIR = '/tmp/consul';
const NO_PROGRAM = 'A rehearsal needs a temporary Consul, but there is no "consul" on PATH';
/** The timeout of requests that must finish even after a cancellation. */
const UNCANCELLABLE_TIMEOUT_MS = 30_000;
/** The first version that is published only as hashicorp/consul (github.com/hashicorp/consul/issues/17973). */
const FIRST_HASHICORP_IMAGE = '1.16';
/** The version label of the official images (hashicorp/consul Dockerfile). */
const VERSION_LABEL = 'org.opencontainers.image.version';

const ENTRYPOINT = `${shellScript([readLicence])}\n${RUN_UNTIL_STDIN_CLOSES}`;

/** The Consul that made a backup. */
interface Origin {
  version: string | undefined;
  isEnterprise: boolean;
}

/** An image name and its Consul version, e.g. `1.20`. */
interface Image {
  name: string;
  version: string;
}

/**
 * Starts a server from an image of the local Docker engine, without pulling. The container has no network, and is
 * removed when this process ends, even by a crash.
 *
 * @throws `consul.noScratch`, `docker.*`
 */
export async function startConsulContainer(
  { name, socketPath }: { name: string; socketPath: string },
  settings: Readonly<Record<string, unknown>>,
  origin: Origin,
  env: Environment,
  { signal, log }: Pick<RunContext, 'signal' | 'log'>,
): Promise<RehearsalProgram & { address: string }> {
  const licence = (await licenceVariable('CONSUL', env))['CONSUL_LICENSE'] ?? '';
  const engine = await connectLocalEngine(env, signal);
  try {
    const image = await findImage(engine, origin, signal);
    log.info(`Starting ${image.name} at ${engine.where}, without a network.`);
    const config = {
      ...settings,
      data_dir: DATA_DIR,
      ports: { http: HTTP_PORT },
    };
    const write = `printf %s "$1" >${DATA_DIR}.json && exec consul agent -config-file=${DATA_DIR}.json`;
    const { Id } = await callEngine(
      engine,
      (docker) =>
        docker.createContainer({
          Image: image.name,
          Entrypoint: ['/bin/sh', '-c', ENTRYPOINT, ''],
          Cmd: ['/bin/sh', '-c', write, 'consul', JSON.stringify(config)],
          AttachStdin: true,
          OpenStdin: true,
          StdinOnce: true,
          AttachStdout: true,
          AttachStderr: true,
          Labels: { [RUN_LABEL]: name },
          HostConfig: {
            AutoRemove: true,
            NetworkMode: 'none',
            LogConfig: { Type: 'none', Config: {} },
          },
        }),
      {
        purpose: 'create a container for a rehearsal',
        // Not cancellable, because the ID of the new container would be lost.
        signal: AbortSignal.timeout(UNCANCELLABLE_TIMEOUT_MS),
      },
      createdSchema,
    );
    const stop = async (): Promise<void> => {
      await removeEngineObject(engine, 'container', Id, { force: true, v: true }).catch(
        (error: unknown) => {
          // The container is already being removed.
          if (!isStatus(error, 409)) throw error;
        },
      );
      const timeout = AbortSignal.timeout(UNCANCELLABLE_TIMEOUT_MS);
      const request = { purpose: 'check that a container is removed', signal: timeout };
      const isGone = async () =>
        !(await isFound(
          callEngine(engine, (docker) => docker.getContainer(Id).inspect(), request),
        ));
      await waitOrExplainFailure(isGone, () => undefined, timeout);
      await engine.close();
    };
    try {
      const ended = await attachToContainer(engine, Id, licence);
      const purpose = 'start a Consul for a rehearsal';
      await callEngine(engine, (docker) => docker.getContainer(Id).start(), { purpose, signal });
      const port = await forwardPort(engine, Id, HTTP_PORT, socketPath);
      const stopAll = () => {
        port.close();
        return stop();
      };
      return { address: port.address, ended, stop: stopAll };
    } catch (error) {
      await stop();
      throw error;
    }
  } catch (error) {
    await engine.close();
    throw error;
  }
}

/** Keeps the container's stdin open, which keeps it running, and collects its output. */
async function attachToContainer(
  engine: DockerEngine,
  id: string,
  licence: string,
): Promise<RehearsalProgram['ended']> {
  const connection = await engine.attach(`/containers/${id}/attach`, {
    query: { stream: true, stdin: true, stdout: true, stderr: true },
    purpose: 'read the log of a rehearsal container',
    signal: new AbortController().signal,
  });
  let outputTail = '';
  let hasEnded = false;
  const collectOutput = (chunk: Buffer) =>
    (outputTail = (outputTail + chunk.toString()).slice(-2000));
  const output = new Demultiplexer(engine.where, collectOutput).on('data', collectOutput);
  for (const stream of [connection, output]) {
    stream.on('error', () => (hasEnded = true)).on('end', () => (hasEnded = true));
  }
  connection.pipe(output);
  connection.write(`${licence.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')}\n`);
  return () => (hasEnded ? { words: lastOutputLine(outputTail) } : undefined);
}

/** Connects to the default engine of the Docker CLI if it is local. A remote engine is never contacted. */
async function connectLocalEngine(env: Environment, signal: AbortSignal): Promise<DockerEngine> {
  const noEngineError = (reason: string) =>
    consulErrors.noScratch({
      message: `${NO_PROGRAM}, nor a Docker engine of this machine: ${reason}`,
    });
  const target = await resolveEngineTarget(parseDockerConnection({}), env).catch(
    (error: unknown) => {
      throw noEngineError(messageOf(error));
    },
  );
  if (target.host.kind !== 'socket') {
    throw noEngineError(
      `${target.from} points to ${target.where}, which is not on this machine and is not used.`,
    );
  }
  const engine = openEngine(target, env);
  try {
    await engine.apiVersion(signal);
    return engine;
  } catch (error) {
    await engine.close();
    if (signal.aborted) throw error;
    throw noEngineError(messageOf(error));
  }
}

/** Returns the oldest image of the backup's edition that is at least as new as its version. */
async function findImage(
  engine: DockerEngine,
  origin: Origin,
  signal: AbortSignal,
): Promise<Image> {
  const listed = await callEngine(
    engine,
    (docker) => docker.listImages(),
    { purpose: 'list images', signal },
    imagesSchema,
  );
  const images = listed.flatMap(({ RepoTags, Labels }) =>
    (RepoTags ?? []).flatMap((name): Image[] => {
      const [, tag] = /(?:^|\/)consul(?:-enterprise)?:([^/]+)$/.exec(name) ?? [];
      if (/-enterprise:|:[^/]*-ent\b/.test(name) !== origin.isEnterprise) return [];
      const found = tag === undefined ? undefined : minorOf(Labels?.[VERSION_LABEL] ?? tag);
      return found === undefined ? [] : [{ name, version: found }];
    }),
  );
  const wanted = minorOf(origin.version);
  const [image] = images
    .filter((one) => wanted === undefined || compareMinorVersions(one.version, wanted) >= 0)
    .sort((a, b) => compareMinorVersions(a.version, b.version));
  if (image !== undefined) return image;
  throw consulErrors.noScratch({
    message: `${NO_PROGRAM}, and Docker at ${engine.where} has no image of Consul${origin.isEnterprise ? ' Enterprise' : ''}${wanted === undefined ? '' : ` ${wanted} or newer`}.`,
    next: `Run "docker pull ${officialImageName(origin)}", or install the program "consul"; then rehearse again.`,
  });
}

/** Returns the name of the official image for a version. */
function officialImageName({ version, isEnterprise }: Origin): string {
  const [patch] = /^\d+\.\d+\.\d+/.exec(version ?? '') ?? [];
  if (isEnterprise) return `hashicorp/consul-enterprise:${patch ?? 'VERSION'}-ent`;
  if (patch === undefined) return 'hashicorp/consul';
  return compareVersions(patch, FIRST_HASHICORP_IMAGE) < 0
    ? `consul:${patch}`
    : `hashicorp/consul:${patch}`;
}

/** Returns `1.20` for `1.20.1+ent`. Patch releases can read each other's snapshots. */
function minorOf(version: string | undefined): string | undefined {
  return /^v?(\d+\.\d+)/.exec(version ?? '')?.[1];
}
