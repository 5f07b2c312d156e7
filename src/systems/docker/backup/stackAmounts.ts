import type { Amount, ServiceUse } from '../../../core/model/inventory';
import { areNamesakes, placeOf } from '../../../core/protection/movedServices';
import { listAt, textAt } from '../../shared/jsonValues';
import type { Definition } from '../archive/layout';
import { mountedVolumes, mountMatchesVolume, parseServices } from '../inventory/volumes';
import { pathMountsOf } from '../objects/folders/mounts';
import { mayRunOn } from '../objects/nodeConstraints';

/** The services of each local place that was read, by its ID. */
type Uses = ReadonlyMap<string, readonly ServiceUse[]>;

/**
 * Counts the members of each stack. A project that is down still has its volumes, but no containers and no Compose files.
 *
 * @param ids those of all objects, also of the volumes and folders that were not read
 */
export function stackAmounts(
  definitions: readonly Definition[],
  ids: readonly string[],
  uses: Uses,
): Record<string, Amount> {
  const places = ids.filter((id) => id.startsWith('volume/') || id.startsWith('folder/'));
  const stacks: Record<string, Amount> = {};
  for (const definition of definitions) {
    const { kind, stack } = definition;
    if (stack === undefined || (kind !== 'container' && kind !== 'service')) continue;
    const amount = (stacks[`stack/${stack}`] ??= { files: 0, bytes: 0 });
    amount.files++;
    if (kind !== 'service') continue;
    const needs = needsOf(definition, places).filter(
      (id) => !isOfOtherNode(id, definition, definitions, uses),
    );
    amount.needs = [...new Set([...(amount.needs ?? []), ...needs])];
  }
  return stacks;
}

/** Whether a service is kept off the node of a place, and has its own place of that name. */
function isOfOtherNode(
  id: string,
  service: Definition,
  all: readonly Definition[],
  uses: Uses,
): boolean {
  const isAllowed = (place: string) => {
    const nodeId = `node/${placeOf(place).node}`;
    return mayRunOn(
      service,
      all.find((node) => node.id === nodeId),
    );
  };
  const use = uses.get(id)?.find(({ name }) => name === service.name);
  if (isAllowed(id) || use?.hasRunHere || use?.runsOn === placeOf(id).node) return false;
  return [...uses.keys()].some((other) => areNamesakes(id, other) && isAllowed(other));
}

function needsOf(service: Definition, places: readonly string[]): string[] {
  const volumes = parseServices([service]).flatMap(mountedVolumes);
  const folders = pathMountsOf(service);
  const isMounted = (id: string) => {
    const [kind, , ...names] = id.split('/');
    const name = names.join('/');
    if (kind === 'volume') return volumes.some((source) => mountMatchesVolume(source, name));
    return folders.some(({ source }) => `${source}/`.startsWith(`/${name}/`));
  };
  const secrets = listAt(service.value, 'Spec', 'TaskTemplate', 'ContainerSpec', 'Secrets');
  return [
    ...places.filter(isMounted),
    ...secrets.map((secret) => `secret/${textAt(secret, 'SecretName') ?? ''}`),
    `dump/${service.name}`,
    `database/${service.name}`,
  ];
}
