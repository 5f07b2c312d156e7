import * as z from 'zod';
import { shownToText } from '../../../core/util/fileName';
import { hasCode } from '../../../core/errors';
import { parseJson } from '../../../core/util/parseJson';
import type { ConsulClient } from '../api/client';
import { consulErrors } from '../errors';
import type { DatacenterRole } from '../federation';

export type Json = Readonly<Record<string, unknown>>;

const recordSchema = z.looseObject({ ModifyIndex: z.number(), ID: z.string().optional() });
const recordsSchema = z.array(recordSchema).nullable();

/** A record as the API returns it. */
export type LiveRecord = z.infer<typeof recordSchema>;

/** A record by its path in a backup. Without `json`, it does not exist. */
export interface RecordAtPath {
  path: string;
  json: Json | undefined;
}

/** Gives a record the state `json`, if it is still as it was `found`. */
export interface RecordWrite extends RecordAtPath {
  found: LiveRecord | undefined;
}

/** What it takes to give a record its saved state. */
export interface Assessment {
  /** What would be written. */
  json: Json;
  /** The names of the fields in which the existing record differs. */
  differences: string[];
  /** A note for the plan. */
  reason?: string | undefined;
  /** Why Consul would not accept it. */
  obstacle?: string | undefined;
  /** The paths of the policies and roles that `json` lacks, because they do not exist. */
  lostLinks?: string[];
}

/** One kind of record, for one pass over the cluster: a store reads each list once. */
export interface RecordStore {
  read(path: string): Promise<LiveRecord | undefined>;
  /** @param restored by path, the other records that exist after the restore */
  assess(
    write: RecordWrite & { json: Json },
    restored: ReadonlyMap<string, Json>,
  ): Assessment | Promise<Assessment>;
  /** @returns false if the record has changed */
  write(write: RecordWrite): Promise<boolean>;
}

/** Returns the unescaped parts of a path. */
export function namesOf(path: string): string[] {
  return path.split('/').map((part) => shownToText(part));
}

interface RecordRequest {
  purpose: string;
  needs: string;
  query?: Record<string, string>;
  /** The record belongs to the cluster's own datacenter, even if that is a secondary. */
  isLocal?: boolean;
}

/**
 * Sends the requests for records. A secondary datacenter passes writes on to the primary, but answers reads from its
 * own copies, which have other indexes (hashicorp/consul agent/consul/config_endpoint.go). So both go to the primary.
 */
export class RecordApi {
  readonly #lists = new Map<string, Promise<LiveRecord[]>>();

  constructor(
    private readonly client: ConsulClient,
    readonly role: DatacenterRole,
    private readonly signal: AbortSignal,
  ) {}

  async get(path: string, request: RecordRequest): Promise<LiveRecord | undefined> {
    const { status, text } = await this.#answer(this.client.getText(path, this.#options(request)));
    if (status === 404) return undefined;
    const record = parseJson(text, recordSchema);
    if (record !== undefined) return record;
    const message = `${this.client.target.where} does not respond like Consul: ${path} returns no record.`;
    throw consulErrors.notConsul({ message });
  }

  async list(path: string, request: RecordRequest): Promise<LiveRecord[]> {
    const options = this.#options(request);
    return (await this.#answer(this.client.json(path, recordsSchema, options))) ?? [];
  }

  /** Like `list`, but later calls get the first answer. */
  listOnce(path: string, request: RecordRequest): Promise<LiveRecord[]> {
    const key = JSON.stringify([path, this.#options(request).query]);
    const list = this.#lists.get(key) ?? this.list(path, request);
    this.#lists.set(key, list);
    return list;
  }

  /** @returns false if check-and-set has refused the write */
  async send(
    method: 'PUT' | 'POST' | 'DELETE',
    path: string,
    json: Json | undefined,
    request: Omit<RecordRequest, 'purpose'>,
  ): Promise<boolean> {
    const purpose = method === 'DELETE' ? 'delete it' : 'write it';
    const options = {
      ...this.#options({ ...request, purpose }),
      ...(method !== 'PUT' && { method }),
    };
    const body = Buffer.from(json === undefined ? '' : JSON.stringify(json));
    const { text } = await this.#answer(this.client.write(path, body, options));
    return text.trim() !== 'false';
  }

  #options({ isLocal = false, query, ...request }: RecordRequest) {
    const { role, signal } = this;
    const primary = role.is === 'secondary' && !isLocal && { dc: role.primary };
    return { ...request, signal, query: { ...query, ...primary } };
  }

  async #answer<T>(response: Promise<T>): Promise<T> {
    try {
      return await response;
    } catch (cause) {
      if (this.role.is !== 'secondary' || !hasCode(cause, 'consul.wrongDatacenter')) throw cause;
      throw consulErrors.wrongDatacenter({
        message: `${this.client.target.where} has no route to its primary datacenter "${this.role.primary}", which stores the selected objects.`,
        next: 'Reconnect or restore the primary datacenter first, or select only keys.',
        cause,
      });
    }
  }
}
