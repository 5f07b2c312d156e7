import { nameSchema } from '../../kubernetes/objects/object';
import type { ObjectRef } from '../../kubernetes/objects/paths';
import { KUBERNETES_PREFIX } from '../database/keyValue';
import { KINDS } from './fieldTable';

function pluralOf(kind: string): string {
  return `${kind.toLowerCase().replace(/s$/, 'se').replace(/y$/, 'ie')}s`;
}

/** Built-in resources by their folder, which does not name the group. */
const RESOURCES = new Map<string, string>([
  ...Object.keys(KINDS).flatMap((id): [string, string][] => {
    const [kind = '', , group] = id.split('/').reverse();
    const plural = pluralOf(kind);
    return group === 'extensions'
      ? []
      : [[plural, group === undefined ? plural : `${plural}.${group}`]];
  }),
  // SpecialDefaultResourcePrefixes in kubernetes/pkg/kubeapiserver.
  ['controllers', 'replicationcontrollers'],
  ['events', 'events'],
  ['ingress', 'ingresses.networking.k8s.io'],
  ['minions', 'nodes'],
  ['services/endpoints', 'endpoints'],
  ['services/specs', 'services'],
]);

/** Returns the object that a key names, without its value, which may be encrypted. */
export function refOfKey(key: string): ObjectRef | undefined {
  if (!KUBERNETES_PREFIX.test(key)) return undefined;
  const [folder = '', ...rest] = key.replace(KUBERNETES_PREFIX, '').split('/');
  if (![folder, ...rest].every((part) => nameSchema.safeParse(part).success)) return undefined;
  const resource = folder.includes('.')
    ? `${rest.shift() ?? ''}.${folder}`
    : RESOURCES.get(folder === 'services' ? `services/${rest.shift() ?? ''}` : folder);
  const [name, namespace, ...more] = rest.reverse();
  return resource === undefined || name === undefined || more.length > 0
    ? undefined
    : { resource, namespace, name };
}
