import { listAt, textAt } from '../../shared/jsonValues';
import type { Definition } from '../archive/layout';

/** Subnets of a network, as the engine describes it. */
export function subnetsOf(network: unknown): string[] {
  return listAt(network, 'IPAM', 'Config').flatMap((config) => {
    const subnet = textAt(config, 'Subnet');
    return subnet === undefined || subnet === '' ? [] : [subnet];
  });
}

/** Returns the name of the per-node config-only network that a network takes its settings from. */
export function configNetworkOf({
  kind,
  value,
}: Pick<Definition, 'kind' | 'value'>): string | undefined {
  const from = kind === 'network' ? textAt(value, 'ConfigFrom', 'Network') : undefined;
  return from === '' ? undefined : from;
}
