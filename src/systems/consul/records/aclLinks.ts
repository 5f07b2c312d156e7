// Tokens and roles name their policies and roles by ID, and Consul gives a restored policy or role a new ID.
import * as z from 'zod';
import type { PlanLine } from '../../../core/model/plan';
import { warning } from '../../../core/model/planLines';
import { counted, truncatedListText } from '../../../text/figures';
import { type AclKind, aclPathOf, listAcl } from './aclLists';
import type { Json, RecordApi } from './recordApi';

export const LINK_FIELDS = { Policies: 'policy', Roles: 'role' } as const;

const linksSchema = z
  .array(z.object({ ID: z.string().optional(), Name: z.string().default('') }))
  .catch([]);

export function linksOf(record: Json, field: string) {
  return linksSchema.parse(record[field]);
}

/**
 * Points the links of a token or role at what exists after the restore: by ID, or else by name.
 *
 * @returns `byName` and `lost`: the paths of the linked records that have another ID, and of those that are missing
 */
export async function relink(api: RecordApi, record: Json, restored: ReadonlyMap<string, Json>) {
  const json = { ...record };
  const byName: string[] = [];
  const lost: string[] = [];
  for (const [field, kind] of Object.entries(LINK_FIELDS)) {
    const saved = linksOf(record, field);
    if (saved.length === 0) continue;
    const existing = await listAcl(api, kind);
    json[field] = saved.flatMap((link) => {
      const hasId = ({ ID }: Json) => link.ID !== undefined && ID === link.ID;
      const same = existing.find(hasId);
      if (same !== undefined) return { ID: same.ID, Name: same['Name'] };
      // A link has the name from the time when it was made.
      const Name = [...restored.values()].find(hasId)?.['Name'] ?? link.Name;
      const path = aclPathOf(kind, { Name });
      const exists = restored.has(path) || existing.some((other) => other['Name'] === Name);
      (exists ? byName : lost).push(path);
      return exists ? { Name } : [];
    });
  }
  return { json, byName, lost };
}

function linkableKindOf(path: string) {
  return Object.values(LINK_FIELDS).find((kind) => path.startsWith(`acl/${kind}/`));
}

/**
 * Returns the paths of the roles and tokens that are linked to a policy or role. Consul hides a link to a deleted one,
 * but still finds its owner (hashicorp/consul agent/consul/state/acl.go, fixupTokenPolicyLinks and ACLTokenList).
 */
export async function linkOwners(api: RecordApi, path: string, { ID }: Json): Promise<string[]> {
  const kind = linkableKindOf(path);
  if (kind === undefined || typeof ID !== 'string') return [];
  const pathsOf = async (ownerKind: AclKind) =>
    (await listAcl(api, ownerKind, { [kind]: ID })).map((owner) => aclPathOf(ownerKind, owner));
  return [...(kind === 'policy' ? await pathsOf('role') : []), ...(await pathsOf('token'))];
}

/**
 * Returns a line for each restored policy or role whose earlier ID is still in tokens or roles.
 *
 * @param restored by path, the records that are as in the backup after the restore
 */
export async function unlinkedLines(
  api: RecordApi,
  restored: ReadonlyMap<string, Json>,
): Promise<PlanLine[]> {
  const lines: PlanLine[] = [];
  for (const [path, saved] of restored) {
    const kind = linkableKindOf(path);
    if (kind === undefined || (await listAcl(api, kind)).some(({ ID }) => ID === saved['ID']))
      continue;
    const unlinked = (await linkOwners(api, path, saved)).filter((owner) => !restored.has(owner));
    if (unlinked.length === 0) continue;
    lines.push(
      warning(
        'consul.policyId',
        `The ${kind} "${String(saved['Name'])}" is not given back to ${counted(unlinked.length, 'token or role', 'tokens or roles')}`,
        `It has a new ID after it is restored. Also restore these, each by its own path, or assign it to them again: ${truncatedListText(unlinked, 10)}.`,
        { isLack: true },
      ),
    );
  }
  return lines;
}
