import * as z from 'zod';
import { locationText } from '../copies/copyAddress';
import type { SetupQuestion, SystemDefinition } from '../ports';
import { addCluster } from './edit';
import { OFF_MARK, type OffSetting, settingText } from './offSettings';
import { clusterSchema } from './schema';
import { HOOK_LISTS } from './secrets';
import { nodeAt, parseJsonc } from './textFile';

type Fields = Record<string, unknown>;

/** A stored entry, sorted by what it may do if it is hostile. */
export interface SortedEntry {
  /** They only select, limit and schedule. */
  settings: Fields;
  /** They decide who gets this machine's secrets and the restored data, so they need the user's consent. */
  connection: Fields;
  /** They run a program, send something elsewhere, or are not known to be harmless. */
  off: OffSetting[];
  /** The retention and the lock of the location that the entry was read from. */
  ownLocation: Fields;
}

/** A field that is in no list stays off. */
const HARMLESS_FIELDS = [
  ...['timeouts', 'staleLimit', 'encryptedBy', 'dataDir', 'walDir'],
  ...['excludeVolumes', 'excludeInVolumes', 'folders', 'pause', 'neverPause', 'projectSecrets'],
  // They run only our own scripts, because another image stays off.
  ...['relay', 'secretValues'],
  ...['namespaces', 'resources', 'clusterObjects', 'claims'],
];
const ADDRESS_FIELDS = ['address', 'host', 'context', 'kubeconfig', 'clientBundle', 'project'];
/** The user chooses them on the new machine. */
const LOCAL_FIELDS = ['system', 'backupFolder', 'encryption'];

const objectSchema = z.record(z.string(), z.unknown());
const recipientsSchema = z.object({ publicKeys: z.array(z.string()) });

/** @param from the address of the location that the entry was read from */
export function sortEntry(entry: Fields, system: SystemDefinition, from: string): SortedEntry {
  const sorted: SortedEntry = { settings: {}, connection: {}, off: [], ownLocation: {} };
  const { settings, connection, off } = sorted;
  const shapes = new Map(Object.entries<z.ZodType>(clusterSchema(system).shape));
  const isValid = (field: string, value: unknown) => shapes.get(field)?.safeParse(value).success;
  const connecting = connectionFieldsOf(system);
  /** Takes each member that is allowed and valid, so that a member of a newer version costs no other. */
  const takeMembers = (field: string, members: Fields, isAllowed: (name: string) => boolean) => {
    const taken: Fields = (settings[field] = {});
    for (const [name, value] of Object.entries(members)) {
      if (isAllowed(name) && isValid(field, { [name]: value })) taken[name] = value;
      else off.push({ path: [field, name], value });
    }
  };
  for (const [field, value] of Object.entries(entry)) {
    if (LOCAL_FIELDS.includes(field)) continue;
    const { data: members } = objectSchema.safeParse(value);
    if (field === 'policy' && members !== undefined)
      takeMembers(
        field,
        members,
        (name) => ![...HOOK_LISTS, 'heartbeat', 'rehearse'].includes(name),
      );
    else if (field === 'copies' && Array.isArray(value)) {
      for (const row of value as unknown[]) {
        // Only the user decides whether this machine makes copies.
        const {
          to,
          readOnly: _,
          ...rest
        }: Fields = objectSchema.safeParse(row).data ?? { to: row };
        const isOwn = typeof to === 'string' && isSameLocation(to, from);
        if (isOwn && isValid(field, [{ ...rest, to: from }])) sorted.ownLocation = rest;
        else off.push({ path: [field, 0], value: row });
      }
    } else if (!isValid(field, value)) off.push({ path: [field], value });
    else if (field === 'incremental' && members !== undefined)
      takeMembers(field, members, () => false);
    else if (field === 'databases')
      settings[field] = members ? withoutQueries(members, off) : value;
    else if (field === 'incremental' || HARMLESS_FIELDS.includes(field)) settings[field] = value;
    else if (connecting.includes(field) || isName(field, value)) connection[field] = value;
    else off.push({ path: [field], value });
  }
  for (const value of recipientsSchema.safeParse(entry['encryption']).data?.publicKeys ?? [])
    off.push({ path: ['encryption', 'publicKeys', 0], value });
  return sorted;
}

/** Dumps run only our own scripts. A query is the user's text, and a client can start programs from it. */
function withoutQueries(servers: Fields, off: OffSetting[]): Fields {
  const entries = Object.entries(servers).map(([name, server]): [string, Fields] => {
    const { query, ...rest } = objectSchema.parse(server);
    if (query !== undefined) off.push({ path: ['databases', name, 'query'], value: query });
    return [name, rest];
  });
  return Object.fromEntries(entries);
}

/** A single word names a part of the cluster, such as its region. Only an image is a program. */
function isName(field: string, value: unknown): boolean {
  return !/image$/i.test(field) && typeof value === 'string' && /^[\w-]+$/.test(value);
}

function isSameLocation(one: string, other: string): boolean {
  const plain = (to: string) => locationText(to).replace(/\/+$/, '');
  return plain(one) === plain(other);
}

export function connectionFieldsOf({
  setup = [],
  secretFields,
  pathFields,
}: SystemDefinition): string[] {
  const asked = (questions: readonly SetupQuestion[]): string[] =>
    questions.flatMap((one) =>
      one.kind === 'choice' ? one.options.flatMap(({ ask = [] }) => asked(ask)) : one.field,
    );
  return [...ADDRESS_FIELDS, 'tlsServerName', ...secretFields, ...pathFields, ...asked(setup)];
}

/** Whether these fields say where a cluster is. */
export function hasAddress(fields: Readonly<Fields>): boolean {
  return ADDRESS_FIELDS.some((field) => field in fields);
}

/**
 * Adds a cluster's entry. Each setting that is off becomes a comment at its own place, so that removing the `//` turns it on.
 *
 * @throws `config.nameTaken`
 */
export function addRecoveredCluster(
  text: string,
  name: string,
  entry: Fields,
  off: readonly OffSetting[],
): string {
  const added = addCluster(text, name, entry);
  const { tree } = parseJsonc(added);
  const eol = added.includes('\r\n') ? '\r\n' : '\n';
  const linesAt = new Map<number, string[]>();
  for (const { path, value } of off) {
    const parent = tree && nodeAt(tree, ['clusters', name, ...path.slice(0, -1)]);
    if (parent === undefined) continue;
    const key = path.at(-1);
    const line = `// ${typeof key === 'string' ? `${settingText(key)}: ` : ''}${settingText(value)}, ${OFF_MARK}`;
    const start = parent.offset + 1;
    if (linesAt.get(start)?.push(line) === undefined) linesAt.set(start, [line]);
  }
  return [...linesAt]
    .sort(([a], [b]) => b - a)
    .reduce((now, [start, lines]) => {
      const [indent = ''] = /^[ \t]*/.exec(now.slice(now.lastIndexOf('\n', start - 1) + 1)) ?? [];
      const comments = lines.map((line) => `${eol}${indent}  ${line}`).join('');
      const rest = now.slice(start);
      return now.slice(0, start) + comments + (rest.startsWith(eol) ? '' : eol + indent) + rest;
    }, added);
}
