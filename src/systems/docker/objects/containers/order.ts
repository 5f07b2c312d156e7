import { objectAt, textAt } from '../../../shared/jsonValues';
import { PROJECT_LABEL, type Definition } from '../../archive/layout';
import { endpointsOf } from './addresses';
import { referencedContainers, type ContainerNames } from './references';

const SERVICE_LABEL = 'com.docker.compose.service';
const ONE_OFF_LABEL = 'com.docker.compose.oneoff';
const DEPENDS_LABEL = 'com.docker.compose.depends_on';

export function containerLabels(value: unknown): Readonly<Record<string, string>> {
  return objectAt(value, 'Config', 'Labels') as Record<string, string>;
}

/** Returns the Compose service that a container belongs to. */
export function composeService(value: unknown): string | undefined {
  const labels = containerLabels(value);
  return labels[PROJECT_LABEL] === undefined ? undefined : labels[SERVICE_LABEL];
}

/** An image that Compose has built passes the project's label on to the containers of `docker run`, but not this one. */
export function isMadeByCompose(value: unknown): boolean {
  return containerLabels(value)[ONE_OFF_LABEL] !== undefined;
}

/**
 * Sorts containers after their dependencies. Those with fixed addresses come as early as possible, before the engine
 * gives these addresses to others. Other definitions keep their order and come first.
 */
export function sortByDependencies<D extends Definition>(
  definitions: readonly D[],
  names: ContainerNames = new Map(),
): D[] {
  const containers = definitions.filter(({ kind }) => kind === 'container');
  const sorted = new Set<D>();
  const visit = (one: D, dependents: readonly D[]): void => {
    if (sorted.has(one) || dependents.includes(one)) return;
    for (const other of requiredContainers(one, containers, names))
      visit(other, [...dependents, one]);
    sorted.add(one);
  };
  for (const one of [...withFixedAddresses(containers, names), ...containers]) visit(one, []);
  return [...definitions.filter(({ kind }) => kind !== 'container'), ...sorted];
}

/** Lists the containers with fixed addresses: first those whose start, with their dependencies, can take none. */
function withFixedAddresses<D extends Definition>(
  containers: readonly D[],
  names: ContainerNames,
): D[] {
  const networksOf = (one: Definition, isFixed: boolean) =>
    endpointsOf(one)
      .filter(({ fixed }) => (isFixed ? fixed.length > 0 : fixed.length === 0))
      .map(({ network }) => `${one.node ?? ''}/${network}`);
  const contested = new Set(containers.flatMap((one) => networksOf(one, true)));
  const takers = (container: D) => {
    const needed = new Set([container]);
    // The loop also visits what it adds.
    for (const one of needed)
      for (const other of requiredContainers(one, containers, names)) needed.add(other);
    return [...needed].filter((one) => networksOf(one, false).some((key) => contested.has(key)))
      .length;
  };
  return containers
    .filter((one) => networksOf(one, true).length > 0)
    .map((one) => ({ one, count: takers(one) }))
    .sort((a, b) => a.count - b.count)
    .map(({ one }) => one);
}

/** Lists the containers on the same node that a container needs in order to be created or started. */
export function requiredContainers<D extends Definition>(
  container: Definition,
  containers: readonly D[],
  names: ContainerNames,
): D[] {
  const references = referencedContainers(container.value, names);
  return containers.filter(
    (one) =>
      one.node === container.node &&
      one.name !== container.name &&
      (references.includes(one.name) || conditionBetween(container, one) !== undefined),
  );
}

/** Returns the condition of `depends_on` under which a container waits for another, if it does. */
export function conditionBetween(container: Definition, other: Definition): string | undefined {
  const own = containerLabels(container.value);
  const others = containerLabels(other.value);
  const isSameProject =
    container.node === other.node && own[PROJECT_LABEL] === others[PROJECT_LABEL];
  if (!isSameProject || own[DEPENDS_LABEL] === undefined || isOneOff(other.value)) return undefined;
  // `db:service_healthy:false,cache:service_started:true`. Early versions of Compose wrote only the names.
  const entries = own[DEPENDS_LABEL].split(',').map((part) => part.split(':'));
  const found = entries.find(([service]) => service === composeService(other.value));
  return found && (found[1] ?? 'service_started');
}

/** Whether `compose run` created a container. */
export function isOneOff(value: unknown): boolean {
  return containerLabels(value)[ONE_OFF_LABEL]?.toLowerCase() === 'true';
}

/** Whether the engine deletes the container when it stops (`--rm`). Whatever started it will start it again. */
export function isTransient(value: unknown): boolean {
  return objectAt(value, 'HostConfig').AutoRemove === true;
}

/** Returns a container's name without the leading slash. */
export function containerNameOf(value: unknown): string {
  return (textAt(value, 'Name') ?? '').replace(/^\//, '');
}
