import { listText } from '../../../text/figures';
import { containersSchema } from '../engine/apiSchemas';
import { callEngine } from '../engine/callEngine';
import type { DockerEngine } from '../engine/engine';
import { swarmErrors } from '../errors';
import { RUN_LABEL } from './helperContainers';

/**
 * For a run whose helpers were not removed in time. An engine locks a container for the whole of a transfer, and has no
 * request that ends one. The rest of an upload can still arrive from a buffer on the way, and would be extracted.
 *
 * @throws `swarm.uploadOpen` if a remaining helper may write; `docker.*`
 */
export async function assertNoHelperWrites(
  engine: DockerEngine,
  run: string,
  signal: AbortSignal,
): Promise<void> {
  const filters = { label: [`${RUN_LABEL}=${run}`] };
  // Unlike a look at one container, the list does not wait for its lock.
  const helpers = await callEngine(
    engine,
    (docker) => docker.listContainers({ all: true, filters }),
    { purpose: 'look for what was left', signal },
    containersSchema,
  );
  const written = helpers
    .flatMap(({ Mounts }) => Mounts ?? [])
    .filter(({ RW }) => RW !== false)
    .map(({ Name, Source }) => Name || Source || 'its data');
  if (written.length === 0) return;
  throw swarmErrors.uploadOpen({
    message: `Docker at ${engine.where} does not remove the helper of an interrupted restore, most likely because it still waits for an upload on a dead connection. That upload could still write to ${listText([...new Set(written)])}, so nothing was restored or started.`,
  });
}
