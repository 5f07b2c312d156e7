import { objectAt, textAt, type JsonObject } from '../../../shared/jsonValues';
import { PROJECT_LABEL, type Definition } from '../../archive/layout';
import { isContainerRunning } from '../../objects/containers/createRequest';
import { composeService, containerLabels } from '../../objects/containers/order';
import { ownLabels } from '../../images/imageRecord';

/**
 * The field of a container's definition with the dump labels under `deploy.labels` of its service, which Compose does
 * not pass to containers. A label is null if it has a variable whose value is unknown.
 */
export const DEPLOY_LABELS = 'DeployLabels';
const HASH_LABELS = ['com.docker.compose.config-hash', 'io.podman.compose.config-hash'];
const NUMBER_LABEL = 'com.docker.compose.container-number';
const ONE_OFF_LABEL = 'com.docker.compose.oneoff';

/** A service or a container in which dump commands run. */
export interface DumpOwner {
  definition: Definition;
  /** Its names for `dumps` in the configuration. */
  names: string[];
  labels: JsonObject;
}

/** Returns `shop/db` for a container that `compose up` created. An image's labels make no container part of a project. */
export function projectServiceOf({ kind, value }: Definition): string | undefined {
  const service = kind === 'container' ? composeService(value) : undefined;
  const own = ownLabels(value);
  if (service === undefined || isOfComposeRun(value)) return undefined;
  const project = containerLabels(value)[PROJECT_LABEL] ?? '';
  return HASH_LABELS.some((label) => label in own) ? `${project}/${service}` : undefined;
}

function isOfComposeRun(container: unknown): boolean {
  return ownLabels(container)[ONE_OFF_LABEL] === 'True';
}

/** Lists the services and containers. Of a Compose service, the first running container stands for all. */
export function dumpOwners(definitions: readonly Definition[]): DumpOwner[] {
  const serviceKeyOf = (one: Definition) => `${one.node ?? ''} ${projectServiceOf(one) ?? ''}`;
  const numberOf = ({ value }: Definition) => Number(containerLabels(value)[NUMBER_LABEL]) || 0;
  const isStopped = ({ value }: Definition) => Number(!isContainerRunning(value));
  const firsts = new Map<string, Definition>();
  const replicas = definitions.filter((one) => projectServiceOf(one) !== undefined);
  for (const one of replicas.sort(
    (a, b) => isStopped(a) - isStopped(b) || numberOf(a) - numberOf(b),
  )) {
    if (!firsts.has(serviceKeyOf(one))) firsts.set(serviceKeyOf(one), one);
  }
  return definitions.flatMap((definition): DumpOwner[] => {
    const { kind, name, value } = definition;
    if (kind === 'service') {
      const container = objectAt(value, 'Spec', 'TaskTemplate', 'ContainerSpec', 'Labels');
      const labels = { ...container, ...objectAt(value, 'Spec', 'Labels') };
      return [{ definition, names: [name], labels }];
    }
    if (kind !== 'container') return [];
    const service = projectServiceOf(definition);
    // The author of an image must not decide what runs during a backup.
    const labels = ownLabels(value);
    if (service === undefined) {
      return [{ definition, names: [name], labels: isOfComposeRun(value) ? {} : labels }];
    }
    if (firsts.get(serviceKeyOf(definition)) !== definition) {
      return [{ definition, names: [name], labels: {} }];
    }
    const deployed = objectAt(value, DEPLOY_LABELS);
    return [{ definition, names: [name, service], labels: { ...deployed, ...labels } }];
  });
}

/** Returns the engine's ID of a service or a container. */
export function ownerId({ value }: Definition): string {
  return textAt(value, 'ID') ?? textAt(value, 'Id') ?? '';
}
