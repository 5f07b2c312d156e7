import * as z from 'zod';
import { hasCode } from '../../../core/errors';
import { HttpStatusError } from '../../shared/http/client';
import { keyValuesSchema } from '../api/apiSchemas';
import type { ConsulClient } from '../api/client';
import { consulErrors } from '../errors';
import { withoutLegacyFields } from './intentions';

type Json = Readonly<Record<string, unknown>>;

/** The parts of a key that are written. */
export interface KeyValue {
  key: string;
  value: Buffer;
  /** Flags have 64 bits, too many for a number. */
  flags: number | bigint | string;
}

const PURPOSE = 'read or write a key';

/** Returns the step of a transaction that writes a key if it has this index. 0 means that it does not exist. */
export function setKeyStep({ key, value, flags }: KeyValue, index: number): string {
  const Value = value.toString('base64');
  const rest = JSON.stringify({ Verb: 'cas', Key: key, Value, Index: index });
  return `{"Flags":${flags},${rest.slice(1)}`;
}

/** Reads and writes single keys and configuration entries, for a restore and for an undo. */
export class ObjectWriter {
  constructor(private readonly client: ConsulClient) {}

  readKey(key: string, signal: AbortSignal) {
    return this.#runStep(JSON.stringify({ Verb: 'get', Key: key }), 'key = "read"', signal);
  }

  /**
   * A transaction takes any name, but values are a third larger in it. So a value that is too large for it is written by
   * its path, if the name is safe there.
   *
   * @returns false if the key no longer has this index
   */
  async writeKey(entry: KeyValue, index: number, signal: AbortSignal): Promise<boolean> {
    const { key, value, flags } = entry;
    try {
      return (await this.#runStep(setKeyStep(entry, index), 'key = "write"', signal)) !== undefined;
    } catch (tooLarge) {
      if (!hasCode(tooLarge, /^consul\.tooLarge/) || !isSafeInPath(key)) throw tooLarge;
      const query = { cas: String(index), flags: String(flags) };
      const path = `/v1/kv/${key.split('/').map(encodeURIComponent).join('/')}`;
      const reply = await this.put(path, value, signal, query).catch((error: unknown) => {
        // Consul 1.21 rejects unusual names in a path. Then only a higher limit helps.
        throw hasCode(error, 'consul.notConsul') ? tooLarge : error;
      });
      return reply === 'true';
    }
  }

  /** Frees a key if this session has its lock. The key keeps its value. */
  async unlockKey(key: string, session: string, signal: AbortSignal): Promise<void> {
    const found = await this.readKey(key, signal);
    if (found?.Session !== session) return;
    const step = JSON.stringify({ Verb: 'unlock', Key: key, Value: found.Value, Session: session });
    await this.#runStep(`{"Flags":${found.Flags},${step.slice(1)}`, 'key = "write"', signal);
  }

  /**
   * Runs KV steps as one transaction, which works for any key name. If a step is refused, nothing is written.
   *
   * @returns `refused`: the position of each such step, with an error unless its key is missing or has another index.
   *   Only the text distinguishes these cases from a missing permission (agent/consul/state/txn.go, txnKVS)
   */
  async transaction(steps: readonly string[], needs: string, signal: AbortSignal) {
    const question = { purpose: PURPOSE, needs, signal, accept: [409] };
    const body = Buffer.from(`[${steps.map((step) => `{"KV":${step}}`).join()}]`);
    const { status, text } = await this.client.write('/v1/txn', body, question);
    const exact = text.replace(/"Flags":\s*(\d+)/g, '"Flags":"$1"');
    const { Results, Errors } = transactionSchema.parse(JSON.parse(exact));
    const errorOf = (what: string) =>
      this.client.toConsulError(new HttpStatusError(status, {}, what), PURPOSE, needs);
    const refused = (Errors ?? []).map(({ OpIndex, What }) => ({
      step: OpIndex,
      error: INDEX_MISMATCH.test(What) ? undefined : errorOf(What),
    }));
    if (status === 409 && refused.length === 0) throw errorOf('');
    return { found: Results?.[0]?.KV, refused };
  }

  readConfig(entry: Json, signal: AbortSignal): Promise<LiveRecord | undefined> {
    return this.readRecord(configPath(entry), signal);
  }

  /** @returns false if the entry no longer has this index */
  async writeConfig(entry: Json, index: number, signal: AbortSignal): Promise<boolean> {
    const body = Buffer.from(JSON.stringify(writableConfig(entry)));
    return (await this.put('/v1/config', body, signal, { cas: String(index) })) !== 'false';
  }

  /**
   * Consul before 1.11 ignores `cas` here, so the index is also checked just before.
   *
   * @returns false if the entry no longer has this index
   */
  async deleteConfig(entry: Json, index: number, signal: AbortSignal): Promise<boolean> {
    if ((await this.readConfig(entry, signal))?.ModifyIndex !== index) return false;
    const { text } = await this.client.write(configPath(entry), Buffer.alloc(0), {
      method: 'DELETE',
      purpose: 'delete it',
      needs: 'write for it',
      signal,
      query: { cas: String(index) },
    });
    return text.trim() !== 'false';
  }

  async readRecord(path: string, signal: AbortSignal): Promise<LiveRecord | undefined> {
    const { status, text } = await this.client.getText(path, { purpose: 'show it', signal });
    return status === 404 ? undefined : recordSchema.parse(JSON.parse(text));
  }

  async put(
    path: string,
    body: Buffer,
    signal: AbortSignal,
    query: Record<string, string> = {},
  ): Promise<string> {
    const question = { purpose: 'write it', needs: 'write for it', signal, query };
    return (await this.client.write(path, body, question)).text.trim();
  }

  /** Returns undefined if the key is missing or its index has changed. */
  async #runStep(step: string, needs: string, signal: AbortSignal) {
    const { found, refused } = await this.transaction([step], needs, signal);
    if (refused[0]?.error !== undefined) throw refused[0].error;
    if (refused.length > 0 || found !== undefined) return found;
    // The key exists, but Consul removed it from the response because the token may not read it.
    throw consulErrors.denied({
      message: `${this.client.target.where} refused to ${PURPOSE}: the token lacks ${needs} for it.`,
      next: `Use a token whose policy has ${needs} for it.`,
    });
  }
}

/** Later Consul versions compute the hash themselves. */
export function writableConfig({ Hash: _, ...entry }: Json): Json {
  return withoutLegacyFields(entry).entry;
}

const INDEX_MISMATCH = /(doesn't exist|index is stale|current modify index \d+ != \d+)$/;

const transactionSchema = z.object({
  Results: z
    .array(
      z.object({
        KV: keyValuesSchema.element.extend({
          ModifyIndex: z.number(),
          Flags: z.string(),
          Session: z.string().optional(),
        }),
      }),
    )
    .nullish(),
  Errors: z.array(z.object({ OpIndex: z.number().default(0), What: z.string() })).nullish(),
});

const recordSchema = z.looseObject({ ModifyIndex: z.number(), ID: z.string().optional() });
type LiveRecord = z.infer<typeof recordSchema>;

/** Entry names may contain any character. An entry without a name is named after its kind. */
function configPath({ Kind, Name = Kind }: Json): string {
  return `/v1/config/${[Kind, Name].map((part) => encodeURIComponent(String(part))).join('/')}`;
}

/** In a URL, empty and dot segments are removed, so another key would be written. */
function isSafeInPath(key: string): boolean {
  return !/^\/|\/\/|(^|\/)\.\.?(\/|$)/.test(key);
}
