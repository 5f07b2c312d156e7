import { join } from 'node:path';
import type { ClusterConfig } from '../../core/config/parse';
import type { Clock } from '../../core/ports';
import { noteRunner, type RunnerKind } from '../../vault/runners';

const RENEW_MS = 50_000;

/** Returns a function that records, in the background, that this process runs the schedules of a cluster. */
export function runnerNotes(kind: RunnerKind, clock: Clock): (cluster: ClusterConfig) => void {
  const noted = new Map<string, number>();
  // One write at a time in each vault: a dead share takes only one thread.
  const queues = new Map<string, Promise<unknown>>();
  return ({ vault, name, policy }) => {
    const folder = join(vault, name);
    const age = performance.now() - (noted.get(folder) ?? -Infinity);
    if (policy?.schedules === undefined || age < RENEW_MS) return;
    noted.set(folder, Infinity);
    const written = Promise.resolve(queues.get(vault))
      .then(() => noteRunner(folder, kind, clock.now()))
      .then(
        () => noted.set(folder, performance.now()),
        () => noted.delete(folder),
      );
    queues.set(vault, written);
  };
}
