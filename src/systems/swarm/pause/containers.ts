import * as z from 'zod';
import { containerSchema, ownName, type ListedContainer } from '../../shared/docker/cluster/wire';
import type { DockerEngine } from '../../shared/docker/engine/engine';
import { EngineStatusError, isStatus } from '../../shared/docker/engine/errors';

/** A container of an engine, as far as pausing it is concerned. */
export interface RunningContainer {
  id: string;
  name: string;
  /** Name of the service that it belongs to. */
  service: string | undefined;
  /** False for one that is paused already, or about to start again. */
  isRunning: boolean;
  /** It has a health check, which succeeded last time. */
  isHealthy: boolean;
  /** Names of the volumes that it can write to. */
  writes: ReadonlySet<string>;
  /** Paths of the engine's machine that it can reach. */
  folders: readonly string[];
  /** Ports of the engine's machine that it publishes itself. */
  ports: readonly number[];
}

type Mount = NonNullable<ListedContainer['Mounts']>[number];

/** The containers that run on an engine, paused ones included. */
export async function runningContainers(
  engine: DockerEngine,
  signal: AbortSignal,
): Promise<RunningContainer[]> {
  const filters = JSON.stringify({ status: ['running', 'paused', 'restarting'] });
  const request = { query: { filters }, purpose: 'see who uses its volumes', signal };
  return (await engine.json('/containers/json', request, z.array(containerSchema))).map((one) => {
    const mounts = one.Mounts ?? [];
    return {
      id: one.Id,
      name: ownName(one),
      service: one.Labels?.['com.docker.swarm.service.name'],
      isRunning: one.State === 'running',
      isHealthy: one.Status?.includes('(healthy)') === true,
      writes: new Set(mounts.flatMap((mount) => writtenVolume(mount) ?? [])),
      folders: mounts.flatMap(({ Type, Source }) => (Type === 'volume' ? [] : (Source ?? []))),
      ports: (one.Ports ?? []).flatMap(({ PublicPort }) => PublicPort ?? []),
    };
  });
}

/** The volume that a mount can write to, also where its folder is mounted by its path. */
function writtenVolume({ Type, Name, Source, RW }: Mount): string | undefined {
  if (RW === false) return undefined;
  if (Type === 'bind') return /\/volumes\/([^/]+)\/_data(?:\/|$)/.exec(Source ?? '')?.[1];
  return Name;
}

/**
 * Pauses a container.
 *
 * @returns false for one that does not run, or that somebody else has paused
 */
export async function pauseContainer(
  engine: DockerEngine,
  { id, name }: Pick<RunningContainer, 'id' | 'name'>,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    const request = { purpose: `pause container ${name}`, signal };
    await engine.json(`/containers/${id}/pause`, { method: 'POST', ...request });
    return true;
  } catch (error) {
    if (isStatus(error, 404, 409)) return false;
    throw error;
  }
}

/**
 * Resumes a container.
 *
 * @returns false for one that is gone or not paused
 */
export async function unpauseContainer(
  engine: DockerEngine,
  { id, name }: Pick<RunningContainer, 'id' | 'name'>,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    const request = { purpose: `resume container ${name}`, signal };
    await engine.json(`/containers/${id}/unpause`, { method: 'POST', ...request });
    return true;
  } catch (error) {
    // An engine has no status of its own for that (moby daemon/unpause.go).
    const isNotPaused =
      error instanceof EngineStatusError && /not paused/i.test(error.engineMessage);
    if (isNotPaused || isStatus(error, 404)) return false;
    throw error;
  }
}
