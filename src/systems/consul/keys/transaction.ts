// A transaction works for any name of a key, and writes nothing if one of its steps is refused
// (hashicorp/consul agent/txn_endpoint.go).
import * as z from 'zod';
import { hasCode } from '../../../core/errors';
import { HttpStatusError } from '../../shared/http/client';
import { parseExact } from '../../shared/exactJson';
import type { ConsulClient } from '../api/client';
import { type LiveKey, liveKeySchema } from '../api/liveKey';

/** Consul's limit before 1.14. */
export const MAX_STEPS = 64;
/** Below the default of `txn_max_req_len`, 512 KiB. */
export const MAX_TRANSACTION_BYTES = 500_000;

export interface KeyStep {
  Verb: 'get' | 'cas' | 'check-index' | 'delete' | 'unlock';
  Key: string;
  Value?: string | null | undefined;
  /** Digits. */
  Flags?: string;
  Index?: number;
  Session?: string;
}

export interface TransactionResult {
  /** Without the keys that the token may not read. */
  found: LiveKey[];
  /** The refused steps by position. One has an error unless its key is missing, or has another index. */
  refused: Map<number, Error | undefined>;
}

const replySchema = z.object({
  Results: z.array(z.object({ KV: liveKeySchema })).nullish(),
  Errors: z.array(z.object({ OpIndex: z.number().default(0), What: z.string() })).nullish(),
});

/** Only the text tells these cases from a missing permission (agent/consul/state/txn.go, txnKVS). */
const INDEX_MISMATCH = /(doesn't exist|index is stale|current modify index \d+ != \d+)$/;

export async function transact(
  client: ConsulClient,
  steps: readonly KeyStep[],
  signal: AbortSignal,
): Promise<TransactionResult> {
  const access = steps.every(({ Verb }) => Verb === 'get') ? 'read' : 'write';
  const purpose = `${access} a key`;
  const needs = `key = "${access}"`;
  const body = Buffer.from(`[${steps.map(stepJson).join()}]`);
  const options = { purpose, needs, signal, accept: [409] };
  const { status, text } = await client.write('/v1/txn', body, options);
  const { Results, Errors } = replySchema.parse(parseExact(text));
  const errorOf = (what: string) =>
    client.toConsulError(new HttpStatusError(status, {}, what), purpose, needs);
  const refused = new Map(
    Errors?.map(({ OpIndex, What }) => [
      OpIndex,
      INDEX_MISMATCH.test(What) ? undefined : errorOf(What),
    ]),
  );
  // Callers repeat the steps that were not refused, which would never end.
  const namesNoStep = ![...refused.keys()].some((position) => position in steps);
  if (status === 409 && namesNoStep) throw errorOf(Errors?.[0]?.What ?? '');
  return { found: Results?.map(({ KV }) => KV) ?? [], refused };
}

function stepJson({ Flags = '0', ...step }: KeyStep): string {
  return `{"KV":{"Flags":${BigInt(Flags)},${JSON.stringify(step).slice(1)}}`;
}

/** Whether a request or its response is over a limit of Consul, of a proxy, or of ours. */
export function isTooLarge(error: unknown): boolean {
  return hasCode(error, /\.tooLarge/);
}

export function halves<T>(items: readonly T[]): T[][] {
  return [items.slice(0, items.length >> 1), items.slice(items.length >> 1)];
}

/** Returns the API's path for a key or a prefix. Undefined if a URL would lose its empty or dot segments. */
export function urlPathOf(key: string): string | undefined {
  if (/^\/|\/\/|(^|\/)\.\.?(\/|$)/.test(key)) return undefined;
  return `/v1/kv/${key.split('/').map(encodeURIComponent).join('/')}`;
}
