import { mkdir, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { StoppedService } from '../../../src/systems/docker/cluster/runJournal';
import { stopService } from '../../../src/systems/docker/cluster/stoppedServices';
import type { DockerConnections } from '../../../src/systems/docker/connections';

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
  const record = ({ id, name, replicas }: StoppedService) => {
    entries.push(`{"id":"${id}","name":"${name}","replicas":${String(replicas)}}`);
    return Promise.resolve();
  };
  for (const service of services) {
    await stopService(engine, service, { since: SINCE, by: RUN }, record, signal);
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
