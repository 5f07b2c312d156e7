import * as z from 'zod';
import { ifNotFound } from '../../shared/http/jsonApi';
import { ifDenied, type NomadClient } from './client';

export interface TokenInUse {
  /** `invalid` also if ACLs are enabled and no token is set. */
  kind: 'noAcls' | 'management' | 'client' | 'invalid';
  accessor?: string;
}

const tokenSchema = z.object({ AccessorID: z.string(), Type: z.string() }).nullable();

export async function readToken(client: NomadClient, signal: AbortSignal): Promise<TokenInUse> {
  const request = { purpose: 'describe the token', accept: [400], signal };
  const reply = await client.text('/v1/acl/token/self', request).catch(ifNotFound).catch(ifDenied);
  if (reply === undefined) return { kind: 'invalid' };
  if (reply.status === 400)
    return { kind: reply.text.includes('ACL support disabled') ? 'noAcls' : 'invalid' };
  const token = client.parse(reply.text, tokenSchema, request);
  // Newer versions respond with placeholder tokens instead of errors.
  if (token === null || token.AccessorID === 'anonymous') return { kind: 'invalid' };
  if (token.AccessorID === 'acls-disabled') return { kind: 'noAcls' };
  return {
    kind: token.Type === 'management' ? 'management' : 'client',
    accessor: token.AccessorID,
  };
}

export function hasAllPermissions({ kind }: TokenInUse): boolean {
  return kind === 'management' || kind === 'noAcls';
}
