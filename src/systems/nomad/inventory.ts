import * as z from 'zod';
import type { Inventory } from '../../core/model/model';
import { ifNotFound } from '../shared/http/jsonApi';
import type { NomadClient } from './api/client';
import { hasAllPermissions, readToken, type TokenInUse } from './api/token';
import { readStatus } from './status';

/** The lists of the API, by the record type that they show. */
const LISTS = {
  Job: '/v1/jobs',
  Variables: '/v1/vars',
  Namespace: '/v1/namespaces',
  Node: '/v1/nodes',
  ACLPolicy: '/v1/acl/policies',
  ACLRole: '/v1/acl/roles',
  ACLToken: '/v1/acl/tokens',
};
const PAGE_SIZE = '5000';

export interface Counted {
  name: string;
  count: number;
  /** The Raft index of the last write to such an object. */
  index: number;
}

/** Nomad silently shortens lists for a limited token, so nothing is counted with it. */
export async function readInventory(client: NomadClient, signal: AbortSignal): Promise<Inventory> {
  if ((await readStatus(client, signal)).status.health === 'noLeader') return { counts: {} };
  const token = await readToken(client, signal);
  const counted = hasAllPermissions(token) ? await countObjects(client, token, signal) : [];
  return { counts: Object.fromEntries(counted.map(({ name, count }) => [name, count])) };
}

/** Leaves out the record types that the cluster's version does not have. */
export async function countObjects(
  client: NomadClient,
  token: TokenInUse,
  signal: AbortSignal,
): Promise<Counted[]> {
  const counted = [];
  for (const [name, path] of Object.entries(LISTS)) {
    if (token.kind === 'noAcls' && name.startsWith('ACL')) continue;
    const list = await readList(client, path, z.object({}), signal).catch(ifNotFound);
    if (list !== undefined) counted.push({ name, count: list.items.length, index: list.index });
  }
  return counted;
}

const nodeSchema = z.object({ ID: z.string(), Name: z.string(), Status: z.string() });
export type ClientNode = z.infer<typeof nodeSchema>;

export async function readReadyClients(
  client: NomadClient,
  signal: AbortSignal,
): Promise<ClientNode[]> {
  const { items } = await readList(client, LISTS.Node, nodeSchema, signal);
  return items.filter(({ Status }) => Status === 'ready');
}

export async function readList<T>(
  client: NomadClient,
  path: string,
  item: z.ZodType<T>,
  signal: AbortSignal,
  filter: Record<string, string> = {},
) {
  const pages: T[][] = [];
  for (let next: string | undefined; ;) {
    const query = { ...filter, namespace: '*', per_page: PAGE_SIZE, next_token: next };
    const request = { purpose: `list ${path}`, query, signal };
    const { text, headers } = await client.text(path, request);
    pages.push(client.parse(text, z.array(item).nullable(), request) ?? []);
    next = headers['x-nomad-nexttoken'];
    if (!next || next === query.next_token)
      return { items: pages.flat(), index: Number(headers['x-nomad-index']) };
  }
}
