import * as z from 'zod';
import { differingFields, lean } from './differences';
import type { Live } from './differences';
import type { ConsulClient } from './http';

type Json = Readonly<Record<string, unknown>>;

const PATH = '/v1/connect/intentions';
const intentionSchema = z.looseObject({ ModifyIndex: z.number(), ID: z.string().optional() });
const intentionsSchema = z.array(intentionSchema).nullable();
type Intention = z.infer<typeof intentionSchema>;

/** What the cluster has in an intention's place. */
interface Place {
  now: Intention | undefined;
  /** It can be written by its name only. */
  byName: boolean;
}

/**
 * Intentions, which know no check-and-set: they are looked at just before they are written.
 *
 * From Consul 1.9 on they stand in configuration entries of kind `service-intentions`, one for each destination. Those that
 * came from before have kept their ids there, until the entry is edited otherwise: then none of it has one any more, and it
 * takes only what is written by name (agent/consul/state/intention.go, checkLegacyIntentionApplyAllowed).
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

  /** @returns false where it is not what it was when it was planned */
  async write(wanted: Json, { state }: Live, signal: AbortSignal): Promise<boolean> {
    const place = await this.#place(wanted, signal);
    // Not by its index: that is the entry's, and another intention may have been written into it.
    if (place === undefined || stateOf(place.now) !== state) return false;
    const { now, byName } = place;
    const question = { purpose: 'write it', needs: 'intentions = "write"', signal };
    const body = Buffer.from(JSON.stringify(said(wanted, byName)));
    if (byName) {
      // Without its namespace a name means the token's own (agent/intentions_endpoint.go, parseIntentionStringComponent).
      const [source, destination] = ENDS.map(
        (end) => `${scopeOf(wanted, `${end}NS`)}/${String(wanted[`${end}Name`])}`,
      );
      await this.client.write(`${PATH}/exact`, body, {
        ...question,
        query: { source, destination },
      });
    } else if (now === undefined) {
      // Refused where there is one meanwhile.
      await this.client.write(PATH, body, { ...question, method: 'POST' });
    } else await this.client.write(`${PATH}/${now.ID ?? ''}`, body, question);
    return true;
  }

  /** Undefined where the cluster does not know namespaces, and the intention has one. */
  async #place(wanted: Json, signal: AbortSignal): Promise<Place | undefined> {
    // Enterprise lists one namespace otherwise. Others refuse the parameter (agent/http_ce.go, parseEntMeta).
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

/** A namespace or partition; which one is meant by none at all. */
function scopeOf(intention: Json, field: string): string {
  const name = intention[field];
  return typeof name === 'string' && name !== '' ? name : DEFAULT;
}

/** Whose connections it is about: a service of this cluster, or one of a peer or a sameness group. */
function sourceOf(intention: Json): string {
  const { SourceName, SourcePeer = '', SourceSamenessGroup = '' } = intention;
  const scopes = ['SourcePartition', 'SourceNS'].map((field) => scopeOf(intention, field));
  return JSON.stringify([...scopes, SourceName, SourcePeer, SourceSamenessGroup]);
}

/** Both have one destination. */
function isBeside(one: Json, other: Json): boolean {
  return (
    one['DestinationName'] === other['DestinationName'] &&
    ['DestinationPartition', 'DestinationNS'].every(
      (field) => scopeOf(one, field) === scopeOf(other, field),
    )
  );
}

/** What a person says of one; the rest is Consul's own. By name it takes no metadata: that is the whole entry's. */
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
 * An entry of intentions as Consul takes it: ids, times and metadata from before 1.9 are in it for the older API alone
 * (agent/structs/config_entry_intentions.go, normalize and validate).
 *
 * @returns `cut`: what the person has to know of it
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
