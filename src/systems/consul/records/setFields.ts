import { differingFields } from '../../shared/objects/differences';
import { USER_DEFINED_FIELDS } from '../contents/objects';

type Fields = Readonly<Record<string, unknown>>;

/** Pointers, whose 0 differs from the default (hashicorp/consul agent/structs/config_entry.go). */
const KEEPS_ZERO = /^Limits\.|^PassiveHealthCheck\.(Enforcing|MaxEjection|BaseEjection)/;

/** Names the fields in which a record of a snapshot differs from that of the API. */
export function differingSettings(stored: Fields, live: Fields): string[] {
  return differingFields(setFields(stored) ?? {}, setFields(live) ?? {});
}

/** Removes the fields that are not set, which a snapshot stores as empty values, and the API may omit. */
export function setFields(record: unknown, parent = ''): Fields | undefined {
  const isUsers = USER_DEFINED_FIELDS.has(parent);
  const fields = Object.entries(record ?? {})
    .map(([name, value]): [string, unknown] => [
      name,
      isUsers ? value : setValue(value, name, parent),
    ])
    .filter(([, value]) => value !== undefined)
    .sort(([a], [b]) => (a < b ? -1 : 1));
  return fields.length === 0 ? undefined : Object.fromEntries(fields);
}

function setValue(value: unknown, name: string, parent: string): unknown {
  // The items of a list are Consul's own records, also the `Header` of a route.
  if (Array.isArray(value))
    return value.length === 0 ? undefined : value.map((item) => setValue(item, '', ''));
  if (typeof value === 'object') return setFields(value, name);
  return value === 0 && KEEPS_ZERO.test(`${parent}.${name}`) ? 0 : value || undefined;
}
