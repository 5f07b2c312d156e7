/** Services that have no container, because they are in a profile, scaled to zero, or only used with `run --rm`. */
import { shellWord } from '../../../../text/escape';
import type { Definition } from '../../archive/layout';
import { composeService, isTransient } from '../../objects/containers/order';
import { IDLE_MOUNTS } from '../../objects/folders/mounts';
import type { Deployment } from './wantedFiles';

function idleMounts({ call, model }: Deployment, all: readonly Definition[]) {
  const created = all.flatMap(({ stack, value }) =>
    stack === call.project && !isTransient(value) ? [composeService(value)] : [],
  );
  return model.mounts.filter(({ service }) => !created.includes(service));
}

/** Adds the mounts of these services to the project's containers, which stand in for them. */
export function withIdleMounts(deployment: Deployment, all: readonly Definition[]): Deployment {
  const mounts = idleMounts(deployment, all).flatMap(({ source, target, readOnly }) =>
    source === undefined ? [] : { Source: source, Destination: target, RW: !readOnly },
  );
  if (mounts.length === 0) return deployment;
  const containers = deployment.containers.map((one) => ({
    ...one,
    value: { ...one.value, [IDLE_MOUNTS]: mounts },
  }));
  return { ...deployment, containers };
}

export function unknownMountNotes(deployment: Deployment, all: readonly Definition[]): string[] {
  return idleMounts(deployment, all)
    .filter(({ source }) => source === undefined)
    .map(
      ({ service }) =>
        `The service ${service} of the project ${deployment.call.project} has no container, and mounts a path that depends on your shell. To back it up, run \`docker compose create ${shellWord(service)}\`.`,
    );
}
