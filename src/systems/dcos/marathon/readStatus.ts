import * as z from 'zod';
import { unlessCancelled } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import type { DcosApi } from '../api/dcosApi';
import { GROUPS_PATH } from './readGroups';
import { isTooDeep } from '../api/nesting';

const MAX_TEXT = 4096;
const text = z.string().max(MAX_TEXT).optional().catch(undefined);
const texts = z.array(z.string()).catch([]);

/** `GET /v2/info` (d2iq-archive/marathon docs/docs/rest-api/public/api/v2/info.raml) */
const infoSchema = z.looseObject({ version: text, leader: text, frameworkId: text });

/** `GET /v2/deployments`: those in progress. */
const deploymentsSchema = z
  .array(
    z.looseObject({ id: text, affectedApps: texts, affectedPods: texts }).transform((one) => ({
      id: one.id ?? '',
      affects: [...one.affectedApps, ...one.affectedPods],
    })),
  )
  .max(100_000);

interface GroupNode {
  apps?: unknown[] | undefined;
  pods?: unknown[] | undefined;
  groups?: GroupNode[] | undefined;
}
const optionalList = z.array(z.unknown()).optional().catch(undefined);
const groupSchema: z.ZodType<GroupNode> = z.looseObject({
  apps: optionalList,
  pods: optionalList,
  get groups() {
    return z.array(groupSchema).optional().catch(undefined);
  },
});

/** Rejects excessive nesting before the recursive schema runs. */
const rootSchema = z
  .unknown()
  .refine((value) => !isTooDeep(value), 'nested too deep')
  .pipe(groupSchema);

export interface MarathonInfo {
  version?: string | undefined;
  /** `host:port` of the leading instance. */
  leader?: string | undefined;
  /** Given by Mesos, and stored in ZooKeeper. Unlike the ID at `/metadata`, it needs no further permission. */
  frameworkId?: string | undefined;
}

/** @throws `dcos.*`, `http.*` */
export function readMarathonInfo(api: DcosApi, { signal }: RunContext): Promise<MarathonInfo> {
  return api.marathon('/v2/info', 'report the status of Marathon', infoSchema, signal);
}

/** Lists the deployments in progress. On failure, logs a warning and returns undefined. */
export function listDeployments(api: DcosApi, { signal, log }: RunContext) {
  const purpose = 'list Marathon’s deployments';
  return api.marathon('/v2/deployments', purpose, deploymentsSchema, signal).catch(
    unlessCancelled((reason) => {
      log.warn(`It is not known whether Marathon has deployments under way: ${reason}`);
      return undefined;
    }),
  );
}

/** Counts the apps, pods and groups, without the root. @throws `dcos.*`, `http.*` */
export async function countGroups(
  api: DcosApi,
  { signal }: RunContext,
): Promise<{ apps: number; pods: number; groups: number }> {
  const root = await api.marathon(GROUPS_PATH, 'list Marathon’s groups', rootSchema, signal);
  const counts = { apps: 0, pods: 0, groups: -1 };
  // A stack instead of recursion, because groups may be nested deeply.
  const pending = [root];
  for (let group = pending.pop(); group !== undefined; group = pending.pop()) {
    counts.apps += group.apps?.length ?? 0;
    counts.pods += group.pods?.length ?? 0;
    counts.groups += 1;
    pending.push(...(group.groups ?? []));
  }
  return counts;
}
