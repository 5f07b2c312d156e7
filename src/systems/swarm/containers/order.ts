import { objectAt, textAt } from '../archive/jsonValues';
import { PROJECT_LABEL, type Definition } from '../archive/layout';
import { referencedContainers, type ContainerNames } from './references';

const SERVICE_LABEL = 'com.docker.compose.service';
const DEPENDS_LABEL = 'com.docker.compose.depends_on';

export function containerLabels(value: unknown): Readonly<Record<string, string>> {
  return objectAt(value, 'Config', 'Labels') as Record<string, string>;
}

/** Returns the Compose service that a container belongs to. */
export function composeService(value: unknown): string | undefined {
  const labels = containerLabels(value);
  return labels[PROJECT_LABEL] === undefined ? undefined : labels[SERVICE_LABEL];
}

/** Sorts containers after their dependencies. Other definitions keep their order and come first. */
export function sortByDependencies(
  definitions: readonly Definition[],
  names: ContainerNames = new Map(),
): Definition[] {
  const containers = definitions.filter(({ kind }) => kind === 'container');
  const sorted = new Set<Definition>();
  const visit = (one: Definition, dependents: readonly Definition[]): void => {
    if (sorted.has(one) || dependents.includes(one)) return;
    for (const other of requiredContainers(one, containers, names))
      visit(other, [...dependents, one]);
    sorted.add(one);
  };
  for (const one of containers) visit(one, []);
  return [...definitions.filter(({ kind }) => kind !== 'container'), ...sorted];
}

/** Lists the containers on the same node that a container needs in order to be created or started. */
export function requiredContainers(
  container: Definition,
  containers: readonly Definition[],
  names: ContainerNames,
): Definition[] {
  const references = referencedContainers(container.value, names);
  // `db:service_healthy:false,cache:service_started:true`
  const services = (containerLabels(container.value)[DEPENDS_LABEL] ?? '')
    .split(',')
    .map((part) => part.split(':')[0] ?? '');
  const project = containerLabels(container.value)[PROJECT_LABEL];
  return containers.filter(({ name, node, value }) => {
    if (node !== container.node || name === container.name) return false;
    const isSameProject =
      project !== undefined && containerLabels(value)[PROJECT_LABEL] === project;
    return (
      references.includes(name) ||
      (isSameProject && services.includes(containerLabels(value)[SERVICE_LABEL] ?? ''))
    );
  });
}

/** Whether the engine deletes the container when it stops (`--rm`). Whatever started it will start it again. */
export function isTransient(value: unknown): boolean {
  return objectAt(value, 'HostConfig').AutoRemove === true;
}

/** Returns a container's name without the leading slash. */
export function containerNameOf(value: unknown): string {
  return (textAt(value, 'Name') ?? '').replace(/^\//, '');
}
