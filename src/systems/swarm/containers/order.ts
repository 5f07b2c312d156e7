import { objectAt, textAt } from '../archive/jsonValues';
import { PROJECT_LABEL, type Definition } from '../archive/layout';
import { containersOf, type ContainerNames } from './references';

const SERVICE_LABEL = 'com.docker.compose.service';
const DEPENDS_LABEL = 'com.docker.compose.depends_on';

export function labelsOf(value: unknown): Readonly<Record<string, string>> {
  return objectAt(value, 'Config', 'Labels') as Record<string, string>;
}

/** Returns the Compose service that a container belongs to. */
export function composeService(value: unknown): string | undefined {
  const labels = labelsOf(value);
  return labels[PROJECT_LABEL] === undefined ? undefined : labels[SERVICE_LABEL];
}

/** Sorts containers after their dependencies. Other definitions keep their order and come first. */
export function inOrderOfNeed(
  definitions: readonly Definition[],
  names: ContainerNames = new Map(),
): Definition[] {
  const containers = definitions.filter(({ kind }) => kind === 'container');
  const placed = new Set<Definition>();
  const place = (one: Definition, above: readonly Definition[]): void => {
    if (placed.has(one) || above.includes(one)) return;
    for (const other of neededBy(one, containers, names)) place(other, [...above, one]);
    placed.add(one);
  };
  for (const one of containers) place(one, []);
  return [...definitions.filter(({ kind }) => kind !== 'container'), ...placed];
}

/** Lists the containers on the same node that a container needs in order to be created or started. */
export function neededBy(
  container: Definition,
  containers: readonly Definition[],
  names: ContainerNames,
): Definition[] {
  const references = containersOf(container.value, names);
  // `db:service_healthy:false,cache:service_started:true`
  const services = (labelsOf(container.value)[DEPENDS_LABEL] ?? '')
    .split(',')
    .map((part) => part.split(':')[0] ?? '');
  const project = labelsOf(container.value)[PROJECT_LABEL];
  return containers.filter(({ name, node, value }) => {
    if (node !== container.node || name === container.name) return false;
    const isOfProject = project !== undefined && labelsOf(value)[PROJECT_LABEL] === project;
    return (
      references.includes(name) ||
      (isOfProject && services.includes(labelsOf(value)[SERVICE_LABEL] ?? ''))
    );
  });
}

/** Whether the engine deletes the container when it stops (`--rm`). Whatever started it will start it again. */
export function isTransient(value: unknown): boolean {
  return objectAt(value, 'HostConfig').AutoRemove === true;
}

/** Returns a container's name without the leading slash. */
export function nameOf(value: unknown): string {
  return (textAt(value, 'Name') ?? '').replace(/^\//, '');
}
