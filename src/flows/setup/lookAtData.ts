// Asks a new cluster about its data, and proposes to protect all of it.
import { relayOfferText } from '../../core/config/permissions';
import type { SecretLookup } from '../../core/config/secrets';
import { LARGE_DATA_BYTES } from '../../core/incremental/advice';
import type { ListEdit, SurveyedFolder } from '../../core/ports';
import { tryParse } from '../../core/util/catchErrors';
import type { NewCluster } from './addingCaller';
import type { SetupCaller } from './caller';
import { type NewEntry, readProposed } from './proposal';
import { survey } from './survey';

export function withEntry(cluster: NewCluster, changes: Partial<NewEntry>): NewCluster {
  return { ...cluster, entry: { ...cluster.entry, ...changes } };
}

export function statusOf({ tested }: NewCluster) {
  return 'status' in tested ? tested.status : undefined;
}

/** Names the nodes that only a relay reaches. Undefined if there is nothing to decide. */
export function relayedNodesText(cluster: NewCluster): string | undefined {
  return relayOfferText(cluster.system, cluster.entry.connection.fields, statusOf(cluster));
}

/** Counts the volumes whose data only an incremental backup contains, as Kubernetes' claims. */
export function claimCount(cluster: NewCluster): number {
  if (cluster.system.capabilities.databases?.needsIncremental !== true) return 0;
  return statusOf(cluster)?.existing?.filter((id) => id.startsWith('volume/')).length ?? 0;
}

export function isLarge({ seen }: NewCluster): boolean {
  return (seen.bytes ?? 0) >= LARGE_DATA_BYTES;
}

/** @param usesRelay a relay has root access to each node, so it needs an accepted summary */
export async function lookAtData(
  caller: SetupCaller,
  before: NewCluster,
  { usesRelay }: { usesRelay: boolean },
): Promise<NewCluster> {
  if ('error' in before.tested) return before;
  const cluster = { ...before, seen: { usedRelay: usesRelay && before.entry.relay === true } };
  const folders = await ask(caller, 'surveyFolders', withEntry(cluster, { folderEdits: [] }));
  const isNew = ({ path }: SurveyedFolder) =>
    !before.seen.folders?.some((old) => old.path === path);
  // A script decides on no folder, and is told which are left.
  const proposed = caller.dialog.canAsk ? (folders?.filter(isNew) ?? []) : [];
  const edits = await includeUndecided(caller, cluster, proposed);
  const folderEdits = [...(cluster.entry.folderEdits ?? []), ...edits];
  const withFolders = { ...cluster, seen: { ...cluster.seen, folders } };
  return lookAtContents(caller, withEntry(withFolders, { folderEdits }));
}

/** The size and the databases depend on the folders that are included. */
export async function lookAtContents(caller: SetupCaller, before: NewCluster): Promise<NewCluster> {
  const bytes = await ask(caller, 'measureData', before);
  const databases = await ask(caller, 'listDatabases', before);
  const measured = { ...before, seen: { ...before.seen, bytes, databases } };
  const hasClaims = claimCount(measured) > 0;
  const needsRestic = caller.dialog.canAsk && (hasClaims || isLarge(measured));
  const lacksRestic = needsRestic && (await caller.machine.call('proposeRestic', {})) !== undefined;
  const { policy } = await readProposed(caller, measured);
  const { incremental, rehearsesWeekly } = measured.entry;
  // Large data is also complete in one file, so it is no reason for a download.
  const wantsIncremental = needsRestic && (hasClaims || !lacksRestic);
  const wantsRehearsal = Boolean(databases?.length) && policy?.rehearse === undefined;
  return withEntry(
    { ...measured, seen: { ...measured.seen, lacksRestic } },
    {
      incremental: incremental ?? (wantsIncremental || undefined),
      rehearsesWeekly: rehearsesWeekly ?? (wantsRehearsal || undefined),
    },
  );
}

/** A folder that can't be included stays undecided, which its row says. */
async function includeUndecided(
  caller: SetupCaller,
  cluster: NewCluster,
  surveyed: readonly SurveyedFolder[],
): Promise<ListEdit[]> {
  const { folders } = cluster.system.capabilities;
  const config = await readProposed(caller, cluster);
  const undecided = surveyed.filter(({ state }) => state === 'undecided');
  return undecided.flatMap(
    ({ path }) => tryParse(() => folders?.edits(config, { include: [path], exclude: [] })) ?? [],
  );
}

async function ask<M extends Parameters<typeof survey>[1]>(
  caller: SetupCaller,
  method: M,
  cluster: NewCluster,
) {
  const { entry, seen, system } = cluster;
  const relay = seen.usedRelay ? entry.relay : undefined;
  const config = await readProposed(caller, withEntry(cluster, { relay, incremental: false }));
  const storedOrPrompt: SecretLookup = async (need) =>
    entry.connection.secrets[need.field] ?? caller.secrets.storedOrPrompt(need);
  return survey(
    { ...caller, secrets: { ...caller.secrets, storedOrPrompt } },
    method,
    config,
    system,
  );
}
