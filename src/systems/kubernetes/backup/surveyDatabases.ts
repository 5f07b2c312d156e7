import type { ListedDatabase, RunContext } from '../../../core/ports';
import {
  databaseQuestions,
  MAX_READ_BYTES,
  type DatabaseQuestions,
} from '../../../databases/ask/currentTables';
import { expectedEntry } from '../../../databases/backup/databaseInventory';
import type { ServerBackup } from '../../../databases/backup/serverBackup';
import { namedNamespaces, passes, selectionOf } from '../archive/selection';
import { dumpId, volumeId } from '../archive/storedData';
import { currentSelection } from '../cluster/survey';
import type { KubernetesConnections } from '../connections';
import { wantsData } from '../data/chosenClaims';
import { DataRun } from '../data/dataRun';
import { dumpsOf } from '../data/dumps';
import { claimNameOf } from '../data/site/claimUsers';
import { CLAIM_RESOURCE } from '../objects/known';
import type { KubernetesObject } from '../objects/object';
import { hasEnded, PODS } from '../objects/pods';
import { findDatabases } from './findDatabases';
import { isStoppedClaim } from './pause/pause';

/** Finds the servers that a backup would find, and the user's own dumps. */
export async function surveyDatabases(
  connections: KubernetesConnections,
  _: unknown,
  context: RunContext,
): Promise<ListedDatabase[]> {
  const run = await DataRun.open(connections, context);
  const { cluster, settings } = run;
  const selection = await currentSelection(
    cluster.client,
    selectionOf(settings, []),
    context.signal,
  );
  const isSelected = ({ metadata }: KubernetesObject) =>
    passes(selection.namespaces, metadata.namespace ?? '');
  const isWanted = (claim: KubernetesObject) => isSelected(claim) && wantsData(settings, claim);
  const hasDumps = (pod: KubernetesObject) =>
    isSelected(pod) && !hasEnded(pod) && dumpsOf(pod).length > 0;
  const claims: KubernetesObject[] = [];
  const pods: KubernetesObject[] = [];
  for (const namespace of namedNamespaces(selection) ?? [undefined]) {
    claims.push(...(await cluster.list(CLAIM_RESOURCE, namespace, isWanted)));
    pods.push(...(await cluster.list(PODS, namespace, hasDumps)));
  }
  const annotated = new Map(pods.flatMap((pod) => dumpsOf(pod)).map((one) => [dumpId(one), one]));
  const { servers, unasked } = await findDatabases(run, claims.map(claimNameOf), [
    ...annotated.values(),
  ]);
  const stopped = claims
    .map(claimNameOf)
    .filter((claim) => isStoppedClaim(settings, claim))
    .map(volumeId);
  const isLockedOrStopped = ({ type, database }: ServerBackup) =>
    (settings.pause && type.hasLock === true) || stopped.includes(database.place);
  return [
    ...servers.map(({ owner, backup }) => ({
      ...expectedEntry(backup, isLockedOrStopped(backup)),
      owner: ownerOf(owner),
    })),
    ...unasked.map(({ title, places: [id = ''], problem }) => ({
      id,
      title,
      state: 'live',
      problem,
    })),
    ...[...annotated].map(([id, dump]) => ({
      id,
      title: 'Own dump',
      owner: ownerOf(dump),
      state: 'ownDump',
    })),
  ];
}

function ownerOf({ namespace, workload }: { namespace: string; workload: string }): string {
  return `${namespace}/${workload}`;
}

export function kubernetesDatabaseQuestions(connections: KubernetesConnections): DatabaseQuestions {
  return databaseQuestions(async (saved, _, context) => {
    const claims = Object.values(saved).map(({ place }) => {
      const [, namespace = '', claim = ''] = place.split('/');
      return { namespace, claim };
    });
    return findDatabases(await DataRun.open(connections, context), claims, [], MAX_READ_BYTES);
  });
}
