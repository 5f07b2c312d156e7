import * as z from 'zod';
import { differingSettings, setFields } from './setFields';
import type { ComparedObject } from '../../shared/objects/changes';
import type { ConsulClient } from '../api/client';

export interface LiveObjectState extends ComparedObject {
  /** Why the object can't be restored. */
  cannot?: string;
  /** The serialized object, to detect changes where the index is not reliable. */
  state?: string;
}

type Json = Readonly<Record<string, unknown>>;

const PATH = '/v1/connect/intentions';
const intentionSchema = z.looseObject({ ModifyIndex: z.number(), ID: z.string().optional() });
const intentionsSchema = z.array(intentionSchema).nullable();
type Intention = z.infer<typeof intentionSchema>;

/** The intention in the cluster with the same source and destination, if any. */
interface IntentionLookup {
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
export class IntentionRestore {
  constructor(private readonly client: ConsulClient) {}

  async live(intention: Json, signal: AbortSignal): Promise<LiveObjectState> {
    const lookup = await this.#lookUp(intention, signal);
    if (lookup === undefined) {
      const cannot = 'It belongs to a namespace, which only Consul Enterprise supports.';
      return { index: 0, same: false, differences: [], cannot };
    }
    const { now, byName } = lookup;
    const dropsMetadata = byName && setFields(intention['Meta'], 'Meta') !== undefined;
    const entry = `config/service-intentions/${String(intention['DestinationName'])}`;
    const details = {
      state: comparableIntentionJson(now),
      ...(dropsMetadata && {
        reason: `Its metadata is left out: Consul now stores that in ${entry}.`,
      }),
    };
    if (now === undefined) return { index: 0, same: false, differences: [], ...details };
    const differences = differingSettings(
      writableFields(intention, byName),
      writableFields(now, byName),
    );
    return { index: now.ModifyIndex, same: differences.length === 0, differences, ...details };
  }

  /** @returns false if the intention has changed since the plan */
  async write(intention: Json, { state }: LiveObjectState, signal: AbortSignal): Promise<boolean> {
    const lookup = await this.#lookUp(intention, signal);
    // Compare the content, not the index: all intentions of an entry share one index.
    if (lookup === undefined || comparableIntentionJson(lookup.now) !== state) return false;
    await this.#send(intention, lookup, signal);
    return true;
  }

  /**
   * Like `write`, for a Consul before 1.9, in which each intention has its own index.
   *
   * @param index 0 if the intention must not exist
   */
  async writeAt(intention: Json, index: number, signal: AbortSignal): Promise<boolean> {
    const lookup = await this.#lookUp(intention, signal);
    if (lookup === undefined || (lookup.now?.ModifyIndex ?? 0) !== index) return false;
    await this.#send(intention, lookup, signal);
    return true;
  }

  /** For a Consul before 1.9. @returns false if the intention no longer has this index */
  async delete(intention: Json, index: number, signal: AbortSignal): Promise<boolean> {
    const { ID, ModifyIndex } = (await this.#lookUp(intention, signal))?.now ?? {};
    if (!ID || ModifyIndex !== index) return false;
    const options = { purpose: 'delete it', needs: 'intentions = "write"', signal };
    await this.client.write(`${PATH}/${ID}`, Buffer.alloc(0), { ...options, method: 'DELETE' });
    return true;
  }

  async #send(intention: Json, { now, byName }: IntentionLookup, signal: AbortSignal) {
    const options = { purpose: 'write it', needs: 'intentions = "write"', signal };
    const body = Buffer.from(JSON.stringify(writableFields(intention, byName)));
    if (byName) {
      // A name without a namespace would use the token's namespace (agent/intentions_endpoint.go,
      // parseIntentionStringComponent).
      const [source, destination] = ENDS.map(
        (end) => `${scopeOf(intention, `${end}NS`)}/${String(intention[`${end}Name`])}`,
      );
      await this.client.write(`${PATH}/exact`, body, {
        ...options,
        query: { source, destination },
      });
    } else if (now === undefined) {
      // Consul rejects this if the intention was created in the meantime.
      await this.client.write(PATH, body, { ...options, method: 'POST' });
    } else await this.client.write(`${PATH}/${now.ID ?? ''}`, body, options);
  }

  /** Returns undefined if the intention has a namespace and the cluster does not support namespaces. */
  async #lookUp(intention: Json, signal: AbortSignal): Promise<IntentionLookup | undefined> {
    // Without `ns=*`, Enterprise lists only one namespace. Other editions reject the parameter (agent/http_ce.go,
    // parseEntMeta).
    const isScoped = ENDS.some((end) => scopeOf(intention, `${end}NS`) !== DEFAULT);
    const { status, text } = await this.client.getText(PATH, {
      purpose: 'list the intentions',
      needs: 'intentions = "read"',
      signal,
      ...(isScoped ? { query: { ns: '*' }, accept: [400] } : { accept: [] }),
    });
    if (status === 400) return undefined;
    const all = intentionsSchema.parse(JSON.parse(text)) ?? [];
    const now = all.find(
      (one) => sourceOf(one) === sourceOf(intention) && hasSameDestination(one, intention),
    );
    const siblings =
      now === undefined ? all.filter((one) => hasSameDestination(one, intention)) : [now];
    return { now, byName: siblings.some(({ ID = '' }) => ID === '') };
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

function hasSameDestination(one: Json, other: Json): boolean {
  return (
    one['DestinationName'] === other['DestinationName'] &&
    ['DestinationPartition', 'DestinationNS'].every(
      (field) => scopeOf(one, field) === scopeOf(other, field),
    )
  );
}

/** Returns the fields that users set. Writes by name accept no metadata, which belongs to the whole entry. */
export function writableFields(intention: Json, byName: boolean): Record<string, unknown> {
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

function comparableIntentionJson(now: Intention | undefined): string {
  return now === undefined ? '' : JSON.stringify(setFields(writableFields(now, false)));
}

/**
 * Removes the legacy IDs, times and metadata from a `service-intentions` entry. Consul accepts them only through the
 * API from before 1.9 (agent/structs/config_entry_intentions.go, normalize and validate).
 *
 * @returns `cut`: a note for the plan if metadata is dropped
 */
export function withoutLegacyFields(entry: Json): { entry: Json; cut?: string } {
  const { Sources } = entry;
  if (!Array.isArray(Sources)) return { entry };
  const sources = Sources as Json[];
  const isLegacy = ([name]: [string, unknown]) => name.startsWith('Legacy');
  const cleaned = sources.map((source) =>
    Object.fromEntries(Object.entries(source).filter((field) => !isLegacy(field))),
  );
  const dropsMetadata = sources.some(
    ({ LegacyMeta }) => setFields(LegacyMeta, 'Meta') !== undefined,
  );
  return {
    entry: { ...entry, Sources: cleaned },
    ...(dropsMetadata && {
      cut: 'The metadata of its intentions is left out: Consul does not accept it here.',
    }),
  };
}
