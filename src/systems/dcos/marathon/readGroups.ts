import { isClusterBackupError } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import { type MarathonObject, type MarathonTree, treeSchema } from './layout';
import { hasHttpStatus } from '../../shared/http/jsonApi';
import type { DcosApi } from '../api/dcosApi';
import { dcosErrors } from '../errors';
import * as z from 'zod';
import { isTooDeep, MAX_DEPTH } from '../api/nesting';

export const GROUPS_PATH = '/v2/groups?embed=group.groups&embed=group.apps&embed=group.pods';
/** Adds the task counts. They are only displayed, never exported. */
const GROUPS_WITH_COUNTS_PATH = `${GROUPS_PATH}&embed=group.apps.counts`;

/**
 * The read-only fields that Marathon adds to a definition (its groups.raml and AppsResource). They are rejected or
 * meaningless when sent back.
 */
const READ_ONLY_FIELDS: readonly string[] = [
  'version',
  'versionInfo',
  'tasks',
  'taskStats',
  'tasksStaged',
  'tasksRunning',
  'tasksHealthy',
  'tasksUnhealthy',
  'deployments',
  'lastTaskFailure',
  'readinessCheckResults',
];

/** Reads the groups without the fields that Marathon adds. @throws `dcos.*`, `http.*` */
export async function readGroups(api: DcosApi, { signal }: RunContext): Promise<MarathonTree> {
  return stripGroup(await requestGroups(api, GROUPS_PATH, signal));
}

/** The groups with the counts of their tasks. @throws `dcos.*`, `http.*` */
export function readGroupsWithCounts(api: DcosApi, { signal }: RunContext): Promise<MarathonTree> {
  return requestGroups(api, GROUPS_WITH_COUNTS_PATH, signal);
}

async function requestGroups(
  api: DcosApi,
  path: string,
  signal: AbortSignal,
): Promise<MarathonTree> {
  let value: unknown;
  try {
    value = await api.marathon(path, 'list Marathon’s groups', z.unknown(), signal);
  } catch (error) {
    if (!isClusterBackupError(error) || !hasHttpStatus(error, 403)) throw error;
    throw dcosErrors.marathonDenied({ message: error.message, cause: error });
  }
  const problem = isTooDeep(value) ? `is nested deeper than ${MAX_DEPTH} levels` : undefined;
  const parsed = problem === undefined ? treeSchema.safeParse(value) : undefined;
  if (parsed?.success === true) return parsed.data;
  throw dcosErrors.notDcos({
    message: `${api.where} was asked to list Marathon’s groups; its response ${problem ?? 'has an unknown format'}.`,
    cause: parsed?.error,
  });
}

function stripGroup({ apps, pods, groups, ...fields }: MarathonTree): MarathonTree {
  return {
    ...stripReadOnlyFields(fields),
    // Always set, so that a missing list equals an empty one.
    apps: (apps ?? []).map(stripReadOnlyFields),
    pods: (pods ?? []).map(stripReadOnlyFields),
    groups: (groups ?? []).map(stripGroup),
  };
}

function stripReadOnlyFields(object: MarathonObject): MarathonObject {
  const fields = Object.entries(object).filter(([name]) => !READ_ONLY_FIELDS.includes(name));
  return Object.fromEntries(fields) as MarathonObject;
}
