import * as z from 'zod';
import { hasCode } from '../../core/errors';
import { parseJson } from '../../core/util/parseJson';
import { type ConsulClient, unlessDenied } from './api/client';
import { consulErrors } from './errors';

/** A snapshot contains all tokens, so Consul requires this permission even to read one. */
const SNAPSHOT_PERMISSION = { Resource: 'acl', Access: 'write' };
const decisionsSchema = z.array(z.object({ Allow: z.boolean() }));

/**
 * Asks Consul whether the token may make a snapshot, without making one. Uses the endpoint of Consul's own UI
 * (agent/acl_endpoint.go, ACLAuthorize), which responds with status 401 if ACLs are disabled. Only an explicit refusal
 * fails the test, because old versions and some proxies do not offer the endpoint.
 *
 * @throws `consul.denied`, `consul.tokenUnknown`, `http.*`
 */
export async function testSnapshotAccess(client: ConsulClient, signal: AbortSignal): Promise<void> {
  if (await isAllowed(client, SNAPSHOT_PERMISSION, signal)) return;
  const { where, token, tokenFile } = client.target;
  const reason =
    token === undefined && tokenFile === undefined
      ? 'ACLs are enabled, and no token is set'
      : 'the token lacks acl = "write"';
  throw consulErrors.denied({ message: `${where} would refuse a backup: ${reason}.` });
}

/** The endpoint's limit for one request. */
const MAX_PERMISSIONS = 64;

/** False only if Consul explicitly refuses it. */
export async function isAllowed(client: ConsulClient, permission: object, signal: AbortSignal) {
  return (await firstRefused(client, [permission], signal)) < 0;
}

/** Returns the position of the first permission that Consul explicitly refuses, or -1. Changes nothing. */
export async function firstRefused(
  client: ConsulClient,
  permissions: readonly object[],
  signal: AbortSignal,
): Promise<number> {
  const options = { method: 'POST', purpose: 'test its permissions', signal } as const;
  for (let start = 0; start < permissions.length; start += MAX_PERMISSIONS) {
    const body = Buffer.from(JSON.stringify(permissions.slice(start, start + MAX_PERMISSIONS)));
    const reply = await unlessDenied(
      client.write('/v1/internal/acl/authorize', body, options),
      (error) => {
        if (hasCode(error, 'consul.tokenUnknown')) throw error;
      },
    );
    const decisions = parseJson(reply?.text ?? '', decisionsSchema);
    if (decisions === undefined) return -1;
    const position = decisions.findIndex(({ Allow }) => !Allow);
    if (position >= 0) return start + position;
  }
  return -1;
}
