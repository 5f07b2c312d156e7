import * as z from 'zod';
import { differingFields, lean } from './differences';
import type { Live } from './differences';
import type { ConsulClient } from './http';

type Json = Readonly<Record<string, unknown>>;

const PATH = '/v1/connect/intentions';
const intentionSchema = z.looseObject({ ModifyIndex: z.number(), ID: z.string().optional() });
const intentionsSchema = z.array(intentionSchema).nullable();
type Intention = z.infer<typeof intentionSchema>;

/** The intention in the cluster with the same source and destination, if any. */
interface Place {
  now: Intention | undefined;
  /** The intention can be written only by name, not by ID. */
  byName: boolean;
}

/**
 * Restores intentions. They have no check-and-set, so each is read again just before it is written.
 *
 * Since Consul 1.9 they are stored in one `service-intentions` configuration entry for each destination. Migrated
 * intentions keep their IDs until the entry is edited in another way. After that, the entry has no IDs and accepts only
 * writes by name (agent/consul/state/intention.go, checkLegacyIntentionApplyAllowed).
 */
export class Intentions {
  constructor(private readonly client: ConsulClient) {}

  async live(wanted: Json, signal: AbortSignal): Promise<Live> {
    const place = await this.#place(wanted, signal);
    if (place === undefined) {
      const cannot = 'It belongs to a namespace, which only Consul Enterprise supports.';
      return { index: 0, same: false, differences: [], cannot };
    }
    const { now, byName } = place;
    const isCut = byName && lean(wanted['Meta']) !== undefined;
    const entry = `config/service-intentions/${String(wanted['DestinationName'])}`;
    const told = {
      state: stateOf(now),
      ...(isCut && { reason: `Its metadata is left out: Consul now stores that in ${entry}.` }),
    };
    if (now === undefined) return { index: 0, same: false, differences: [], ...told };
    const differences = differingFields(said(wanted, byName), said(now, byName));
    return { index: now.ModifyIndex, same: differences.length === 0, differences, ...told };
  }

  /** @returns false if the intention has changed since the plan */
  async write(wanted: Json, { state }: Live, signal: AbortSignal): Promise<boolean> {
    const place = await this.#place(wanted, signal);
    // Compare the content, not the index: all intentions of an entry share one index.
    if (place === undefined || stateOf(place.now) !== state) return false;
    const { now, byName } = place;
    const question = { purpose: 'write it', needs: 'intentions = "write"', signal };
    const body = Buffer.from(JSON.stringify(said(wanted, byName)));
    if (byName) {
      // A name without a namespace would use the token's namespace (agent/intentions_endpoint.go,
      // parseIntentionStringComponent).
      const [source, destination] = ENDS.map(
        (end) => `${scopeOf(wanted, `${end}NS`)}/${String(wanted[`${end}Name`])}`,
      );
      await this.client.write(`${PATH}/exact`, body, {
        ...question,
        query: { source, destination },
      });
    } else if (now === undefined) {
      // Consul rejects this if the intention was created in the meantime.
      await this.client.write(PATH, body, { ...question, method: 'POST' });
    } else await this.client.write(`${PATH}/${now.ID ?? ''}`, body, question);
    return true;
  }

  /** Returns undefined if the intention has a namespace and the cluster does not support namespaces. */
  async #place(wanted: Json, signal: AbortSignal): Promise<Place | undefined> {
    // Without `ns=*`, Enterprise lists only one namespace. Other editions reject the parameter (agent/http_ce.go,
    // parseEntMeta).
    const isScoped = ENDS.some((end) => scopeOf(wanted, `${end}NS`) !== DEFAULT);
    const { status, text } = await this.client.ask(PATH, {
      ...{ purpose: 'list the intentions', needs: 'intentions = "read"', signal },
      ...(isScoped ? { query: { ns: '*' }, accept: [400] } : { accept: [] }),
    });
    if (status === 400) return undefined;
    const all = intentionsSchema.parse(JSON.parse(text)) ?? [];
    const now = all.find((one) => sourceOf(one) === sourceOf(wanted) && isBeside(one, wanted));
    const beside = now === undefined ? all.filter((one) => isBeside(one, wanted)) : [now];
    return { now, byName: beside.some(({ ID = '' }) => ID === '') };
  }
}

const ENDS = ['Source', 'Destination'] as const;
const DEFAULT = 'default';

/** Returns the namespace or partition in a field, or `default` if it is empty. */
function scopeOf(intention: Json, field: string): string {
  const name = intention[field];
  return typeof name === 'string' && name !== '' ? name : DEFAULT;
}

/** Identifies the source: a service of this cluster, of a peer or of a sameness group. */
function sourceOf(intention: Json): string {
  const { SourceName, SourcePeer = '', SourceSamenessGroup = '' } = intention;
  const scopes = ['SourcePartition', 'SourceNS'].map((field) => scopeOf(intention, field));
  return JSON.stringify([...scopes, SourceName, SourcePeer, SourceSamenessGroup]);
}

function isBeside(one: Json, other: Json): boolean {
  return (
    one['DestinationName'] === other['DestinationName'] &&
    ['DestinationPartition', 'DestinationNS'].every(
      (field) => scopeOf(one, field) === scopeOf(other, field),
    )
  );
}

/** Returns the fields that users set. Writes by name accept no metadata, which belongs to the whole entry. */
function said(intention: Json, byName: boolean): Record<string, unknown> {
  const names = ['SourceName', 'SourceNS', 'DestinationName', 'DestinationNS'];
  const fields = [
    'SourceType',
    'Action',
    'Description',
    'Permissions',
    ...(byName ? [] : ['Meta']),
  ];
  return Object.fromEntries(
    [...names, ...fields].flatMap((name) => (intention[name] ? [[name, intention[name]]] : [])),
  );
}

function stateOf(now: Intention | undefined): string {
  return now === undefined ? '' : JSON.stringify(lean(said(now, false)));
}

/**
 * Removes the legacy IDs, times and metadata from a `service-intentions` entry. Consul accepts them only through the
 * API from before 1.9 (agent/structs/config_entry_intentions.go, normalize and validate).
 *
 * @returns `cut`: a note for the plan if metadata is dropped
 */
export function entryOf(entry: Json): { entry: Json; cut?: string } {
  const { Sources } = entry;
  if (!Array.isArray(Sources)) return { entry };
  const sources = Sources as Json[];
  const isOld = ([name]: [string, unknown]) => name.startsWith('Legacy');
  const own = sources.map((source) =>
    Object.fromEntries(Object.entries(source).filter((field) => !isOld(field))),
  );
  const isCut = sources.some(({ LegacyMeta }) => lean(LegacyMeta) !== undefined);
  return {
    entry: { ...entry, Sources: own },
    ...(isCut && {
      cut: 'The metadata of its intentions is left out: Consul does not accept it here.',
    }),
  };
}
