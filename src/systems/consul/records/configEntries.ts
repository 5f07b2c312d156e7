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

/** A controller writes their `Status` (hashicorp/consul agent/structs/config_entry.go, ControlledConfigEntry). */
const KINDS_WITH_STATUS = new Set<unknown>(['api-gateway', 'http-route', 'tcp-route']);
const MAX_STATUS_CHANGES = 3;
const NEEDS_WRITE = 'write for it';

/** Says why a record is never written (agent/structs/config_entry_gateways.go, BoundAPIGatewayConfigEntry.CanWrite). */
export function controllerReason(path: string): string | undefined {
  return path.startsWith('config/bound-api-gateway/')
    ? 'Consul makes it by itself, from the gateway and its routes.'
    : undefined;
}

/** Reads entries one by one: a list would leave out those that the token may not read, as if they were deleted. */
export class ConfigEntries implements RecordStore {
  constructor(private readonly api: RecordApi) {}

  read(path: string): Promise<LiveRecord | undefined> {
    return this.api.get(urlOf(path), { purpose: 'show it', needs: `read for ${path}` });
  }

  assess({ json, found }: RecordWrite & { json: Json }): Assessment {
    const dropsMetadata = sourcesOf(json).some(
      ({ LegacyMeta }) => setFields(LegacyMeta, 'Meta') !== undefined,
    );
    return {
      json,
      differences: found ? differencesOf(json, found) : [],
      reason: dropsMetadata
        ? 'The metadata of its intentions is left out: Consul does not accept it here.'
        : undefined,
    };
  }

  /** The write of a gateway changes the status of its routes, and so their indexes. That is no conflict. */
  async write({ path, json, found }: RecordWrite): Promise<boolean> {
    let index = found?.ModifyIndex ?? 0;
    for (let attempt = 0; attempt <= MAX_STATUS_CHANGES; attempt++) {
      if (await (json ? this.#put(json, index) : this.#delete(path, index))) return true;
      if (found === undefined || !KINDS_WITH_STATUS.has(found['Kind'])) break;
      const now = await this.read(path);
      if (now === undefined || differencesOf(found, now).length > 0) break;
      index = now.ModifyIndex;
    }
    return false;
  }

  #put(entry: Json, index: number): Promise<boolean> {
    const request = { needs: NEEDS_WRITE, query: { cas: String(index) } };
    return this.api.send('PUT', '/v1/config', writableEntry(entry), request);
  }

  /** Consul before 1.11 ignores `cas` here, so the index is also checked just before. */
  async #delete(path: string, index: number): Promise<boolean> {
    if ((await this.read(path))?.ModifyIndex !== index) return false;
    const request = { needs: NEEDS_WRITE, query: { cas: String(index) } };
    return this.api.send('DELETE', urlOf(path), undefined, request);
  }
}

function urlOf(path: string): string {
  return `/v1/${namesOf(path).map(encodeURIComponent).join('/')}`;
}

function differencesOf(saved: Json, live: Json): string[] {
  return differingSettings(writableEntry(saved), writableEntry(live));
}

/** Returns the intentions of a `service-intentions` entry. */
export function sourcesOf({ Sources }: Json): Json[] {
  return Array.isArray(Sources) ? (Sources as Json[]) : [];
}

/**
 * Leaves out what Consul sets itself. It accepts the legacy IDs, times and metadata of intentions only through the API
 * from before 1.9 (agent/structs/config_entry_intentions.go, normalize and validate).
 */
export function writableEntry(saved: Json): Json {
  const { Hash: _, CreateIndex: __, ModifyIndex: ___, ...entry }: Record<string, unknown> = saved;
  if (KINDS_WITH_STATUS.has(entry['Kind'])) delete entry['Status'];
  if (!Array.isArray(entry['Sources'])) return entry;
  const Sources = sourcesOf(entry).map((source) =>
    Object.fromEntries(Object.entries(source).filter(([name]) => !name.startsWith('Legacy'))),
  );
  return { ...entry, Sources };
}
