import { mkdir, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { stopService } from '../../../src/systems/docker/cluster/stoppedServices';
import type { DockerConnections } from '../../../src/systems/docker/cluster/connections';
import { serviceSchema } from '../../../src/systems/docker/engine/apiSchemas';

const RUN = '01maddya8f3fa485mrj7fdhcqm';
const SINCE = '2026-11-22T12:00:00.000Z';

/** Leaves services scaled to zero and a journal, as a backup of an earlier release did when it was killed. */
export async function leaveScaledToZero(
  swarm: DockerConnections,
  services: readonly string[],
): Promise<void> {
  const { signal } = new AbortController();
  const engine = await swarm.engine();
  const entries: string[] = [];
  for (const service of services) {
    const request = { purpose: 'look at a service', signal };
    const { Spec } = await engine.json(`/services/${service}`, request, serviceSchema);
    const replicas = Spec.Mode?.Replicated?.Replicas ?? null;
    entries.push(JSON.stringify({ id: service, name: Spec.Name, replicas }));
    await stopService(engine, service, { since: SINCE, by: RUN }, signal);
  }
  const path = join(swarm.journals, `${RUN}.json`);
  await mkdir(swarm.journals, { recursive: true });
  await writeFile(
    path,
    `{"version":1,"run":"${RUN}","since":"${SINCE}","pid":4242,"kind":"backup","services":[${entries.join()}]}\n`,
  );
  await utimes(path, new Date(SINCE), new Date(SINCE));
  await swarm.close();
}
