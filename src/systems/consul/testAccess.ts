import * as z from 'zod';
import { hasCode } from '../../core/errors';
import { parseJson } from '../../core/util/parseJson';
import { type ConsulClient, unlessDenied } from './api/client';
import { consulErrors } from './errors';

/** A snapshot contains all tokens, so Consul requires this permission even to read one. */
const SNAPSHOT_PERMISSION = [{ Resource: 'acl', Access: 'write' }];
const decisionsSchema = z.array(z.object({ Allow: z.boolean() }));

/**
 * Asks Consul whether the token may make a snapshot, without making one. Uses the endpoint of Consul's own UI
 * (agent/acl_endpoint.go, ACLAuthorize), which responds with status 401 if ACLs are disabled. Only an explicit refusal
 * fails the test, because old versions and some proxies do not offer the endpoint.
 *
 * @throws `consul.denied`, `consul.tokenUnknown`, `http.*`
 */
export async function testSnapshotAccess(client: ConsulClient, signal: AbortSignal): Promise<void> {
  if ((await firstRefused(client, SNAPSHOT_PERMISSION, signal)) < 0) return;
  const { where, token, tokenFile } = client.target;
  const reason =
    token === undefined && tokenFile === undefined
      ? 'ACLs are enabled, and no token is set'
      : 'the token lacks acl = "write"';
  throw consulErrors.denied({ message: `${where} would refuse a backup: ${reason}.` });
}

/** The endpoint's limit for one request. */
const MAX_PERMISSIONS = 64;

/** Like `firstRefused`, for any number of permissions. Changes nothing. */
export async function firstRefusedOfMany(
  client: ConsulClient,
  permissions: readonly object[],
  signal: AbortSignal,
): Promise<number> {
  for (let start = 0; start < permissions.length; start += MAX_PERMISSIONS) {
    const at = await firstRefused(
      client,
      permissions.slice(start, start + MAX_PERMISSIONS),
      signal,
    );
    if (at >= 0) return start + at;
  }
  return -1;
}

/** Returns the position of the first permission that Consul explicitly refuses, or -1. */
async function firstRefused(
  client: ConsulClient,
  permissions: readonly object[],
  signal: AbortSignal,
): Promise<number> {
  const body = Buffer.from(JSON.stringify(permissions));
  const options = { method: 'POST', purpose: 'test its permissions', signal } as const;
  const reply = await unlessDenied(
    client.write('/v1/internal/acl/authorize', body, options),
    (error) => {
      if (hasCode(error, 'consul.tokenUnknown')) throw error;
    },
  );
  const decisions = parseJson(reply?.text ?? '', decisionsSchema);
  return decisions?.findIndex(({ Allow }) => !Allow) ?? -1;
}
