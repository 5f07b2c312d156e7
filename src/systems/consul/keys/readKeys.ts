import { hasCode } from '../../../core/errors';
import { parseExact } from '../../shared/exactJson';
import type { ConsulClient } from '../api/client';
import { type LiveKey, liveKeySchema } from '../api/liveKey';
import { consulErrors } from '../errors';
import { halves, isTooLarge, MAX_STEPS, transact, urlPathOf } from './transaction';

/**
 * Yields those of these keys that exist, and keeps the values of only one transaction in memory.
 *
 * @throws `consul.denied` for a key that the token may not read
 */
export async function* readKeys(
  client: ConsulClient,
  keys: readonly string[],
  signal: AbortSignal,
): AsyncGenerator<LiveKey> {
  for (let start = 0; start < keys.length; start += MAX_STEPS)
    yield* readTogether(client, keys.slice(start, start + MAX_STEPS), signal);
}

export async function readKey(client: ConsulClient, key: string, signal: AbortSignal) {
  for await (const found of readTogether(client, [key], signal)) return found;
  return undefined;
}

async function* readTogether(
  client: ConsulClient,
  keys: readonly string[],
  signal: AbortSignal,
): AsyncGenerator<LiveKey> {
  if (keys.length === 0) return;
  const steps = keys.map((Key) => ({ Verb: 'get', Key }) as const);
  const result = await transact(client, steps, signal).catch((error: unknown) => {
    if (keys.length === 1 || !isTooLarge(error)) throw error;
  });
  if (result === undefined) {
    for (const half of halves(keys)) yield* readTogether(client, half, signal);
    return;
  }
  const { found, refused } = result;
  const error = [...refused.values()].find((refusal) => refusal !== undefined);
  if (error !== undefined) throw error;
  if (refused.size > 0) {
    // A missing key fails the whole transaction, but all such keys are named.
    const existing = keys.filter((_, position) => !refused.has(position));
    yield* readTogether(client, existing, signal);
    return;
  }
  const hidden = keys.find((key) => !found.some(({ Key }) => Key === key));
  if (hidden !== undefined) {
    throw consulErrors.denied({
      message: `${client.target.where} refused to read the key "${hidden}": the token lacks key = "read" for it.`,
      next: 'Use a token whose policy has key = "write" for the selected keys.',
    });
  }
  yield* found;
}

/**
 * Visits at least those of these keys that exist. A folder with many of them is read in one request, which leaves out
 * the keys that the token may not read.
 *
 * @param folders prefixes that were selected as a whole
 */
export async function visitKeys(
  client: ConsulClient,
  { keys, folders }: { keys: readonly string[]; folders: readonly string[] },
  visit: (key: LiveKey) => void,
  signal: AbortSignal,
): Promise<void> {
  let rest = keys;
  // A folder comes before those in it.
  for (const folder of folders.toSorted()) {
    const path = urlPathOf(folder);
    const outside = rest.filter((key) => !key.startsWith(folder));
    if (path === undefined || rest.length - outside.length <= MAX_STEPS) continue;
    const purpose = 'read the keys';
    const options = { purpose, needs: 'key = "read"', query: { recurse: '' }, signal };
    try {
      await client.count(path, options, (text) => visit(liveKeySchema.parse(parseExact(text))));
      rest = outside;
    } catch (error) {
      // Consul 1.21 rejects unusual names in a path, and a policy may allow the keys, but not their list.
      if (!hasCode(error, /^consul\.(notConsul|denied)$/)) throw error;
    }
  }
  for await (const key of readKeys(client, rest, signal)) visit(key);
}
