// Field numbers follow etcd-io/etcd api/etcdserverpb/rpc.proto.
import { type KeyValue, parseKeyValue } from '../database/keyValue';
import { encodeMessage } from '../database/protobuf';
import type { GrpcClient } from './grpc';

/** The first possible key. As the end of a range, it means that there is no end. */
export const ZERO_KEY = Buffer.of(0);
const COMPARE_MOD_REVISION = 2;

/** @param range without `end`, one key; without `revision`, the current state */
export async function readRange(
  client: GrpcClient,
  { key, end, revision = 0 }: { key: Buffer; end?: Buffer; revision?: number },
  signal: AbortSignal,
): Promise<KeyValue[]> {
  // An empty end would mean all keys from this one on.
  const response = await client.call(
    'KV/Range',
    { 1: key, ...(end && { 2: end }), 4: revision },
    signal,
  );
  return response.list(2).map(parseKeyValue);
}

/**
 * Writes a key, or without a value deletes it. Returns false if the key has another revision.
 *
 * @param modRevision 0 if the key must not exist
 */
export async function writeKey(
  client: GrpcClient,
  { key, value, lease }: Pick<KeyValue, 'key' | 'lease'> & { value: Buffer | undefined },
  modRevision: number,
  signal: AbortSignal,
): Promise<boolean> {
  const compare = encodeMessage({ 2: COMPARE_MOD_REVISION, 3: key, 6: modRevision });
  const success =
    value === undefined
      ? encodeMessage({ 3: encodeMessage({ 1: key }) })
      : encodeMessage({ 2: encodeMessage({ 1: key, 2: value, 3: lease }) });
  return (await client.call('KV/Txn', { 1: compare, 2: success }, signal)).number(2) === 1;
}

export async function isLeaseAlive(
  client: GrpcClient,
  lease: bigint,
  signal: AbortSignal,
): Promise<boolean> {
  return (await client.call('Lease/LeaseTimeToLive', { 1: lease }, signal)).number(3) > 0;
}
