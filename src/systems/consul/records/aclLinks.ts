// Tokens and roles name their policies and roles by ID, and Consul gives a restored policy or role a new ID.
import * as z from 'zod';
import type { PlanLine } from '../../../core/model/plan';
import { warning } from '../../../core/model/planLines';
import { counted, truncatedListText } from '../../../text/figures';
import { aclPathOf, listAcl } from './aclLists';
import { type Json, namesOf, type RecordApi } from './recordApi';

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

/**
 * Returns a line for each restored policy or role whose earlier ID is still in tokens or roles. Consul hides such a
 * link, but finds its owner (hashicorp/consul agent/consul/state/acl.go, fixupTokenPolicyLinks and ACLTokenList).
 *
 * @param restored by path, the records that are as in the backup after the restore
 */
export async function unlinkedLines(
  api: RecordApi,
  restored: ReadonlyMap<string, Json>,
): Promise<PlanLine[]> {
  const lines: PlanLine[] = [];
  for (const [path, { ID, Name }] of restored) {
    const [folder, kind] = namesOf(path);
    if (folder !== 'acl' || (kind !== 'policy' && kind !== 'role') || typeof ID !== 'string')
      continue;
    if ((await listAcl(api, kind)).some((existing) => existing.ID === ID)) continue;
    const owners: string[] = [];
    for (const ownerKind of kind === 'policy' ? (['role', 'token'] as const) : (['token'] as const))
      for (const owner of await listAcl(api, ownerKind, { [kind]: ID }))
        owners.push(aclPathOf(ownerKind, owner));
    const unlinked = owners.filter((owner) => !restored.has(owner));
    if (unlinked.length === 0) continue;
    lines.push(
      warning(
        'consul.policyId',
        `The ${kind} "${String(Name)}" is not given back to ${counted(unlinked.length, 'token or role', 'tokens or roles')}`,
        `It has a new ID after it is restored. Also restore these, each by its own path, or assign it to them again: ${truncatedListText(unlinked, 10)}.`,
        { isLack: true },
      ),
    );
  }
  return lines;
}
