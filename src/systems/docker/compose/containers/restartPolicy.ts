import type { ContainerState } from '../../inventory/heldState';
import { callEngine } from '../../engine/callEngine';
import type { NodeEngine } from '../../cluster/engines';
import { unlessNotFound } from '../../engine/errors';

/** The request is not cancellable, because its result would be unknown. */
const UPDATE_TIMEOUT_MS = 60_000;

/** It is no error if the container is gone. Podman before 5.1 lacks this call, and responds in the same way. */
export async function setRestartPolicy(
  { engine }: NodeEngine,
  { container, name, policy, retries }: ContainerState,
): Promise<void> {
  await unlessNotFound(
    callEngine(
      engine,
      (docker) =>
        docker.getContainer(container).update({
          RestartPolicy: { Name: policy, MaximumRetryCount: policy === 'on-failure' ? retries : 0 },
        }),
      {
        purpose: `change the restart policy of the container ${name}`,
        signal: AbortSignal.timeout(UPDATE_TIMEOUT_MS),
      },
    ),
  );
}
