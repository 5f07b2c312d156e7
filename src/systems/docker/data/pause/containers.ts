import * as z from 'zod';
import {
  containerSchema,
  listedContainerName,
  type ListedContainer,
} from '../../engine/apiSchemas';
import { callEngine } from '../../engine/callEngine';
import type { DockerEngine } from '../../engine/engine';
import { EngineStatusError, isStatus, unlessNotFound } from '../../engine/errors';
import { PROJECT_LABEL } from '../../archive/layout';
import { normalizedPath } from '../../objects/folders/mounts';

/** The properties of a container that matter for pausing. */
export interface RunningContainer {
  id: string;
  name: string;
  /** Name of the service that it belongs to. */
  service: string | undefined;
  /** False if the container is already paused or is restarting. */
  isRunning: boolean;
  /** The container has a health check, and the last one passed. */
  isHealthy: boolean;
  /** Names of the volumes that it can write to. */
  writes: ReadonlySet<string>;
  /** The host paths that it can write to. */
  writesPaths: readonly string[];
  /** Its Compose project. */
  project: string | undefined;
  /** The host paths that it mounts. */
  folders: readonly string[];
  /** The host ports that it publishes itself. */
  ports: readonly number[];
}

type Mount = NonNullable<ListedContainer['Mounts']>[number];

/** Lists the running containers of an engine, including paused ones. */
export async function listRunningContainers(
  engine: DockerEngine,
  signal: AbortSignal,
): Promise<RunningContainer[]> {
  const filters = { status: ['running', 'paused', 'restarting'] };
  const request = { purpose: 'see who uses its volumes', signal };
  return (
    await callEngine(
      engine,
      (docker) => docker.listContainers({ filters }),
      request,
      z.array(containerSchema),
    )
  ).map((one) => {
    const mounts = one.Mounts ?? [];
    return {
      id: one.Id,
      name: listedContainerName(one),
      service: one.Labels?.['com.docker.swarm.service.name'],
      isRunning: one.State === 'running',
      isHealthy: one.Status?.includes('(healthy)') === true,
      ...writesOf(mounts),
      project: one.Labels?.[PROJECT_LABEL],
      folders: mounts.flatMap(({ Type, Source }) => (Type === 'volume' ? [] : (Source ?? []))),
      ports: (one.Ports ?? []).flatMap(({ PublicPort }) => PublicPort ?? []),
    };
  });
}

/** What a container can write to. */
export type Writes = Pick<RunningContainer, 'writes' | 'writesPaths'>;

/** Asks what a container can write to. Undefined if it is gone. */
export async function readWrites(
  engine: DockerEngine,
  id: string,
  signal: AbortSignal,
): Promise<Writes | undefined> {
  const request = { purpose: 'see what a container mounts', signal };
  const schema = containerSchema.pick({ Mounts: true });
  const found = await unlessNotFound(
    callEngine(engine, (docker) => docker.getContainer(id).inspect(), request, schema),
  );
  return found && writesOf(found.Mounts ?? []);
}

function writesOf(mounts: readonly Mount[]): Writes {
  return {
    writes: new Set(mounts.flatMap((mount) => writableVolumeOf(mount) ?? [])),
    writesPaths: mounts.flatMap(({ Type, Source, RW }) =>
      Type === 'bind' && RW !== false && Source ? normalizedPath(Source) : [],
    ),
  };
}

/** Returns the volume that a mount can write to, also for a bind mount of the volume's folder. */
function writableVolumeOf({ Type, Name, Source, RW }: Mount): string | undefined {
  if (RW === false) return undefined;
  if (Type === 'bind') return /\/volumes\/([^/]+)\/_data(?:\/|$)/.exec(Source ?? '')?.[1];
  return Name;
}

/**
 * Pauses a container.
 *
 * @returns false if it is not running, or is already paused
 */
export async function pauseContainer(
  engine: DockerEngine,
  { id, name }: Pick<RunningContainer, 'id' | 'name'>,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    const request = { purpose: `pause container ${name}`, signal };
    await callEngine(engine, (docker) => docker.getContainer(id).pause(), request);
    return true;
  } catch (error) {
    if (isStatus(error, 404, 409)) return false;
    throw error;
  }
}

/**
 * Resumes a container.
 *
 * @returns false if it no longer exists, or is not paused
 */
export async function unpauseContainer(
  engine: DockerEngine,
  { id, name }: Pick<RunningContainer, 'id' | 'name'>,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    const request = { purpose: `resume container ${name}`, signal };
    await callEngine(engine, (docker) => docker.getContainer(id).unpause(), request);
    return true;
  } catch (error) {
    // The engine has no separate status code for this case (moby daemon/unpause.go).
    const isNotPaused =
      error instanceof EngineStatusError && /not paused/i.test(error.engineMessage);
    if (isNotPaused || isStatus(error, 404)) return false;
    throw error;
  }
}
