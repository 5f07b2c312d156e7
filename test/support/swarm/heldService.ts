import { stopService } from '../../../src/systems/shared/docker/cluster/stoppedServices';
import { beginRunJournal } from '../../../src/systems/shared/docker/cluster/runJournal';
import type { SwarmConnections } from '../../../src/systems/swarm/connections';

/** Leaves services scaled to zero, as a backup of an earlier release did when it was killed. */
export async function leaveScaledToZero(
  swarm: SwarmConnections,
  services: readonly string[],
): Promise<void> {
  const { signal } = new AbortController();
  const engine = await swarm.engine();
  const journal = await beginRunJournal(swarm.journals, 'backup', {
    warn: (text) => console.warn(text),
  });
  const held = { since: journal.since, by: journal.run };
  for (const service of services) {
    await stopService(engine, service, held, (entry) => journal.add(entry), signal);
  }
  journal.leaveForCleanup();
  await swarm.close();
}
