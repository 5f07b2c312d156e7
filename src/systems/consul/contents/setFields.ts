import { differingFields } from '../../shared/objects/differences';

type Fields = Readonly<Record<string, unknown>>;

/** Fields with user-defined content, in which empty values matter too. */
export const USER_DEFINED_FIELDS = new Set([
  'Add',
  'Arguments',
  'Config',
  'Header',
  'Meta',
  'Opaque',
  'Set',
  'TaggedAddresses',
]);

/** Each field in it is a subset of a resolver, which exists even if it has no settings. */
export const SUBSETS = 'Subsets';

const TIME_FIELD = /^((Created|Updated)At|(Legacy)?(Create|Update|Expiration)Time)$/;

/** Pointers, whose 0 differs from the default (hashicorp/consul agent/structs/config_entry.go). */
const KEEPS_ZERO = /^Limits\.|^PassiveHealthCheck\.(Enforcing|MaxEjection|BaseEjection)/;

/** Names the fields in which a record of a snapshot differs from that of the API. */
export function differingSettings(stored: Fields, live: Fields): string[] {
  return differingFields(setFields(stored) ?? {}, setFields(live) ?? {});
}

/** Returns a text that is equal for a record of a snapshot and the same record from the API. */
export function comparedText({ Hash: _, ...record }: Fields): string {
  return JSON.stringify(setFields(record) ?? {}, (name, value: unknown) => {
    // The API shows times in the server's zone.
    if (typeof value === 'string' && TIME_FIELD.test(name)) return Date.parse(value) || value;
    // A snapshot has the name that a linked policy or role had when it was linked.
    const isLinks = (name === 'Policies' || name === 'Roles') && Array.isArray(value);
    return isLinks && !('Kind' in record) ? (value as Fields[]).map(({ ID }) => ID) : value;
  });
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
  if (typeof value === 'object')
    return setFields(value, name) ?? (parent === SUBSETS ? {} : undefined);
  return value === 0 && KEEPS_ZERO.test(`${parent}.${name}`) ? 0 : value || undefined;
}
