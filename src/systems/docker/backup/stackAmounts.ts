import type { Amount } from '../../../core/inventory';
import { listAt, textAt } from '../../shared/jsonValues';
import type { Definition } from '../archive/layout';
import { mountedVolumes, mountMatchesVolume, parseServices } from '../inventory/volumes';
import { pathMountsOf } from '../objects/folders/mounts';

/**
 * Counts the members of each stack. A project that is down still has its volumes, but no containers and no Compose files.
 *
 * @param places the IDs of all volumes and folders, also of those that were not read
 */
export function stackAmounts(
  definitions: readonly Definition[],
  places: readonly string[],
): Record<string, Amount> {
  const stacks: Record<string, Amount> = {};
  for (const definition of definitions) {
    const { kind, stack } = definition;
    if (stack === undefined || (kind !== 'container' && kind !== 'service')) continue;
    const amount = (stacks[`stack/${stack}`] ??= { files: 0, bytes: 0 });
    amount.files++;
    if (kind === 'service')
      amount.needs = [...new Set([...(amount.needs ?? []), ...needsOf(definition, places)])];
  }
  return stacks;
}

function needsOf(service: Definition, places: readonly string[]): string[] {
  const volumes = parseServices([service]).flatMap(mountedVolumes);
  const folders = pathMountsOf(service);
  const isMounted = (id: string) => {
    const [kind, , ...names] = id.split('/');
    const name = names.join('/');
    if (kind === 'volume') return volumes.some((source) => mountMatchesVolume(source, name));
    return kind === 'folder' && folders.some(({ source }) => `${source}/`.startsWith(`/${name}/`));
  };
  const secrets = listAt(service.value, 'Spec', 'TaskTemplate', 'ContainerSpec', 'Secrets');
  return [
    ...places.filter(isMounted),
    ...secrets.map((secret) => `secret/${textAt(secret, 'SecretName') ?? ''}`),
    `dump/${service.name}`,
    `database/${service.name}`,
  ];
}
