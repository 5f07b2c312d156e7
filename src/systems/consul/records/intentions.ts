import { hasCode, messageOf } from '../../../core/errors';
import {
  type Assessment,
  type Json,
  type LiveRecord,
  namesOf,
  type RecordApi,
  type RecordStore,
  type RecordWrite,
} from './recordApi';
import { differingSettings, setFields } from '../contents/setFields';

const PATH = '/v1/connect/intentions';
const LIST = { purpose: 'list the intentions', needs: 'intentions = "read"' };
const WRITE = { needs: 'intentions = "write"' };
const ENDS = ['Source', 'Destination'] as const;
const DEFAULT = 'default';

interface IntentionLookup {
  now: LiveRecord | undefined;
  /** The intention can be written only by name, not by ID. */
  byName: boolean;
}

/**
 * Intentions have no check-and-set, so those of a destination are read again just before one is written.
 *
 * Since Consul 1.9 they are stored in one `service-intentions` configuration entry for each destination. Migrated
 * intentions keep their IDs until the entry is edited in another way. After that, the entry has no IDs and accepts only
 * writes by name (agent/consul/state/intention.go, checkLegacyIntentionApplyAllowed).
 */
export class Intentions implements RecordStore {
  #hasNamespaces = true;
  readonly #byDestination = new Map<LiveRecord[], Map<string, LiveRecord[]>>();

  constructor(private readonly api: RecordApi) {}

  async read(path: string): Promise<LiveRecord | undefined> {
    return (await this.#lookUp(path)).now;
  }

  async assess({ path, json, found }: RecordWrite & { json: Json }): Promise<Assessment> {
    const { byName } = await this.#lookUp(path);
    if (!this.#hasNamespaces && ENDS.some((end) => scopeOf(json, `${end}NS`) !== DEFAULT)) {
      const obstacle = 'It belongs to a namespace, which only Consul Enterprise supports.';
      return { json, differences: [], obstacle };
    }
    const dropsMetadata = byName && setFields(json['Meta'], 'Meta') !== undefined;
    const entry = `config/service-intentions/${String(json['DestinationName'])}`;
    return {
      json,
      differences: found
        ? differingSettings(writableIntention(json, byName), writableIntention(found, byName))
        : [],
      reason: dropsMetadata
        ? `Its metadata is left out: Consul now stores that in ${entry}.`
        : undefined,
    };
  }

  async write({ path, json, found }: RecordWrite): Promise<boolean> {
    const name = String((json ?? found)?.['DestinationName']);
    // Consul's filters can't quote every name.
    const filter = /^[\w.*-]+$/.test(name) ? { filter: `DestinationName == "${name}"` } : {};
    const { now, byName } = await this.#lookUp(path, filter);
    if (stateOf(now) !== stateOf(found)) return false;
    const method = json ? 'PUT' : 'DELETE';
    const body = json && writableIntention(json, byName);
    if (byName) {
      // A name without a namespace would use the token's namespace (agent/intentions_endpoint.go,
      // parseIntentionStringComponent).
      const [source = '', destination = ''] = ENDS.map((end) => fullName(json ?? now ?? {}, end));
      const query = { source, destination };
      return this.api.send(method, `${PATH}/exact`, body, { ...WRITE, query });
    }
    // Consul rejects a POST if the intention was created in the meantime.
    return now === undefined
      ? this.api.send('POST', PATH, body, WRITE)
      : this.api.send(method, `${PATH}/${now.ID ?? ''}`, body, WRITE);
  }

  /** @param filter reads again */
  async #lookUp(path: string, filter?: Record<string, string>): Promise<IntentionLookup> {
    const [, source = '', destination = ''] = namesOf(path);
    const all = await this.#list((source + destination).includes('/'), filter);
    const groups =
      this.#byDestination.get(all) ??
      Map.groupBy(all, (intention) => nameInPath(intention, 'Destination'));
    if (filter === undefined) this.#byDestination.set(all, groups);
    const siblings = groups.get(destination) ?? [];
    const now = siblings.find(
      (intention) => isOwnSource(intention) && nameInPath(intention, 'Source') === source,
    );
    return { now, byName: (now ? [now] : siblings).some(({ ID = '' }) => ID === '') };
  }

  /** Without `ns=*`, Enterprise lists only one namespace. Other editions reject it (agent/http_ce.go, parseEntMeta). */
  async #list(isScoped: boolean, filter?: Record<string, string>): Promise<LiveRecord[]> {
    const request = { ...LIST, query: { ...filter, ...(isScoped && { ns: '*' }) } };
    try {
      return await (filter ? this.api.list(PATH, request) : this.api.listOnce(PATH, request));
    } catch (error) {
      const isRejected = hasCode(error, 'consul.notConsul') && /status 400/.test(messageOf(error));
      if (!isScoped || !isRejected) throw error;
      this.#hasNamespaces = false;
      return this.#list(false, filter);
    }
  }
}

/** Returns the namespace or partition in a field, or `default` if it is empty. */
function scopeOf(intention: Json, field: string): string {
  const name = intention[field];
  return typeof name === 'string' && name !== '' ? name : DEFAULT;
}

function fullName(intention: Json, end: (typeof ENDS)[number]): string {
  return `${scopeOf(intention, `${end}NS`)}/${String(intention[`${end}Name`])}`;
}

function nameInPath(intention: Json, end: (typeof ENDS)[number]): string {
  return fullName(intention, end).slice(
    scopeOf(intention, `${end}NS`) === DEFAULT ? DEFAULT.length + 1 : 0,
  );
}

/** Sources in a peer, a sameness group or another partition are newer than the records below `intention/`. */
function isOwnSource(intention: Json): boolean {
  const { SourcePeer, SourceSamenessGroup } = intention;
  return !SourcePeer && !SourceSamenessGroup && scopeOf(intention, 'SourcePartition') === DEFAULT;
}

/** Returns the fields that users set. Writes by name accept no metadata, which belongs to the whole entry. */
export function writableIntention(intention: Json, byName: boolean): Json {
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

/** Not the index, which all intentions of an entry share. */
function stateOf(intention: Json | undefined): string {
  if (intention === undefined) return '';
  const updated = Date.parse(String(intention['UpdatedAt']));
  return JSON.stringify([updated, setFields(writableIntention(intention, false))]);
}
