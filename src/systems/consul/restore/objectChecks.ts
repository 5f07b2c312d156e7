// The checks before single objects are written. A restore of single objects and an undo both use them.
import type { RestoreChoices } from '../../../core/model/model';
import type { PlanLine } from '../../../core/model/plan';
import { blocker } from '../../../core/model/planLines';
import type { SnapshotReport } from '../../../core/ports';
import type { ConsulClient } from '../api/client';
import { enterpriseLines } from '../records/enterprise';
import { permissionFor } from '../records/permissions';
import { readStatus } from '../status';
import { firstRefused, isAllowed } from '../testAccess';
import { otherClusterItems } from './restorePlan';

export const DENIED_CODE = 'consul.denied';

/** The names of keys, and the JSON of other objects. */
interface WrittenObjects {
  keys: readonly string[];
  records: readonly Readonly<Record<string, unknown>>[];
}

/**
 * Returns the lines of a plan that writes or deletes these objects. Changes nothing.
 *
 * @param backups the backups that the plan is made from
 */
export async function objectPlanLines(
  client: ConsulClient,
  objects: WrittenObjects,
  backups: readonly SnapshotReport[],
  { accept }: Pick<RestoreChoices, 'accept'>,
  signal: AbortSignal,
): Promise<PlanLine[]> {
  const writesAny = objects.keys.length + objects.records.length > 0;
  return [
    ...(await deniedLines(client, objects, signal)),
    ...(writesAny ? await enterpriseLines(client, accept, signal) : []),
    ...(await otherClusterLines(client, backups, signal)),
  ];
}

async function otherClusterLines(
  client: ConsulClient,
  backups: readonly SnapshotReport[],
  signal: AbortSignal,
): Promise<PlanLine[]> {
  if (backups.every(({ servers }) => servers === undefined)) return [];
  const status = await readStatus(client, signal);
  const lines = backups.flatMap((backup) => otherClusterItems(backup, status));
  return [...new Map(lines.map((line) => [line.title, line])).values()];
}

/** Asked beforehand, because Consul hides a key or an intention that the token may not read, instead of refusing. */
async function deniedLines(
  client: ConsulClient,
  { keys, records }: WrittenObjects,
  signal: AbortSignal,
): Promise<PlanLine[]> {
  const prefix = { Resource: 'key', Segment: commonFolder(keys), Access: 'write-prefix' };
  const mayWriteAll = keys.length === 0 || (await isAllowed(client, prefix, signal));
  const needed = [
    ...(mayWriteAll ? [] : keys.map(keyPermission)),
    ...records.flatMap((record) => permissionFor(record) ?? []),
  ];
  const asked = needed.map(({ Resource, Segment }) => ({ Resource, Segment, Access: 'write' }));
  const refused = needed[await firstRefused(client, asked, signal)];
  if (refused === undefined) return [];
  const { subject, rule } = refused;
  const next = `Use a token whose policy has ${rule}.`;
  return [blocker(DENIED_CODE, `The token may not write ${subject}`, next)];
}

function keyPermission(key: string) {
  const rule = 'key = "write" for the selected keys';
  return { Resource: 'key', Segment: key, subject: `the key "${key}"`, rule };
}

function commonFolder(keys: readonly string[]): string {
  let folder = keys[0] ?? '';
  for (const key of keys) {
    while (!key.startsWith(folder)) folder = folder.replace(/[^/]*\/?$/, '');
  }
  return folder;
}
