import { waitFor } from '../wait';
import type { RunningEngine } from './engine';

/** Tries again, because a manager refuses to remove a network until it has shut down the tasks that use it. */
export async function removeStack(
  engine: Pick<RunningEngine, 'docker'>,
  stack: string,
): Promise<void> {
  const remove = () => engine.docker('stack', 'rm', stack);
  await waitFor(`the removal of the stack ${stack}`, remove, { timeoutMs: 120_000 });
}
