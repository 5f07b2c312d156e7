import { textToShownPart } from '../../../core/util/fileName';
import type { Json, LiveRecord, RecordApi } from './recordApi';

export type AclKind = 'policy' | 'role' | 'token';

export const ACL_READ = 'acl = "read"';
const PLURALS = { policy: 'policies', role: 'roles', token: 'tokens' } as const;

export function aclPathOf(kind: AclKind, { Name, AccessorID }: Json): string {
  return `acl/${kind}/${textToShownPart(String(kind === 'token' ? AccessorID : Name))}`;
}

/** Local tokens belong to the datacenter that has made them. All other records belong to the primary. */
export function isLocalToken(json: Json | undefined): boolean {
  return json?.['Local'] === true;
}

/** Lists the policies, roles or tokens that apply in the cluster's datacenter. */
export async function listAcl(
  api: RecordApi,
  kind: AclKind,
  query: Record<string, string> = {},
): Promise<LiveRecord[]> {
  const path = `/v1/acl/${PLURALS[kind]}`;
  const request = { purpose: `list the ACL ${PLURALS[kind]}`, needs: ACL_READ, query };
  const ofPrimary = await api.listOnce(path, request);
  if (kind !== 'token' || api.role.is !== 'secondary') return ofPrimary;
  const own = api.role.hasOwnTokens ? await api.listOnce(path, { ...request, isLocal: true }) : [];
  return [...ofPrimary.filter((token) => !isLocalToken(token)), ...own.filter(isLocalToken)];
}
