import type { DockerEngine } from '../engine/engine';
import { textAt, valueAt } from '../../shared/jsonValues';
import { isContainerRunning } from './createRequest';

/**
 * Returns the restart policy that a stopped container needs so that it does not start with its engine. Undefined if its
 * own is enough.
 */
export function policyToStayStopped(container: unknown): string | undefined {
  const policy = textAt(container, 'HostConfig', 'RestartPolicy', 'Name');
  if (policy === 'always') return 'unless-stopped';
  // Being stopped can end a container with an error.
  const mayHaveFailed =
    isContainerRunning(container) || valueAt(container, 'State', 'ExitCode') !== 0;
  return policy === 'on-failure' && mayHaveFailed ? 'no' : undefined;
}

export async function setRestartPolicy(
  engine: DockerEngine,
  name: string,
  policy: string,
  signal: AbortSignal,
): Promise<void> {
  await engine.json(`/containers/${encodeURIComponent(name)}/update`, {
    method: 'POST',
    body: { RestartPolicy: { Name: policy } },
    purpose: `change the restart policy of the container ${name}`,
    signal,
  });
}
