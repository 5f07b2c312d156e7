import type { PlanLine } from '../../../core/model/plan';
import { blocker, unlessAccepted } from '../../../core/model/planLines';
import { counted, truncatedListText } from '../../../text/figures';
import type { DatacenterRole } from '../federation';
import { isLocalToken } from './aclLists';
import type { RecordWrite } from './recordApi';

/** Returns the blocker for writes that change other datacenters than the cluster's own. */
export function primaryLines(
  role: DatacenterRole,
  writes: readonly RecordWrite[],
  accept: readonly string[] | undefined,
): PlanLine[] {
  const paths = writes.flatMap(({ path, json, found }) =>
    isLocalToken(json ?? found) ? [] : path,
  );
  if (role.is === 'primary' || paths.length === 0) return [];
  const objects = counted(paths.length, 'object');
  const effect = `All datacenters of the federation get the change: ${truncatedListText(paths)}. To change only this datacenter, leave these objects out.`;
  const [title, detail] =
    role.is === 'secondary'
      ? [`This changes ${objects} in the primary datacenter "${role.primary}"`, effect]
      : [
          `This may change ${objects} in another datacenter`,
          `It is not known which datacenter is the primary. To find that out, use the address of one of this datacenter's servers, and a token with agent = "read". ${effect}`,
        ];
  return [unlessAccepted(blocker('consul.primary', title, detail, { acceptable: true }), accept)];
}
