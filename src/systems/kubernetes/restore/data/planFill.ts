import { rawToText, textToRaw } from '../../../../core/util/fileName';
import { hasCode } from '../../../../core/errors';
import type { ClaimDataChange } from '../../../../core/model/changeTypes';
import { conflictPolicyOf } from '../../../../core/model/restoreChoices';
import { unseenPlaces } from '../../../../core/model/restoreRecord';
import { lookAt } from '../../../../restic/read/inPlace/helperFiles';
import { isDataPath, pathInPlace } from '../../../../databases/files/dataFiles';
import { isAtOrBelow } from '../../../../core/util/posixPaths';
import { dumpId, volumeId } from '../../archive/storedData';
import { Refusal, uidOf } from '../../cluster/cluster';
import { StepError } from '../../cluster/waitFor';
import { isBound, isExclusive } from '../../data/chosenClaims';
import { admittedPod } from '../../data/helper/admission';
import type { HelperRequest } from '../../data/helper/helperPod';
import type { Helper } from '../../data/helper/helperPool';
import { volumeSiteOf } from '../../data/helper/volumeSite';
import { afterOtherHelpers, readerOf, withHelper } from '../../data/helper/withHelper';
import type { ClaimName } from '../../data/site/claimUsers';
import { stop } from '../../data/site/holding';
import { assertMayRecord } from '../../data/site/recordMaps';
import { usersOf, workloadOfUser } from '../../data/site/workloads';
import { DataSelection } from './dataSelection';
import { type DataPlanning, type Fill, problemText, unpackRequest } from './fill';
import { bytesOf, pathIn, planFiles } from './planFiles';
import { survey, UNTIL_BOUND, UNTIL_STOPPED } from './space';
import { isHalfFilled } from '../../objects/marks';

const isProblem = (error: unknown) =>
  error instanceof StepError ||
  error instanceof Refusal ||
  hasCode(error, /^(restic\.|kubernetes\.(helper|command|node))/);

export function block(changes: readonly ClaimDataChange[], error: unknown): void {
  if (!isProblem(error)) throw error;
  for (const change of changes)
    Object.assign(change, { action: 'cannot', code: 'dataBlocked', reason: problemText(error) });
}

/** Finds the programs that must be stopped for a claim. @throws StepError if one can't be */
export async function planStops({ cluster }: DataPlanning, claim: ClaimName) {
  await assertMayRecord(cluster, claim.namespace);
  const users = await usersOf(cluster, claim);
  for (const user of users) await stop(cluster, user);
  const stops = users.filter(workloadOfUser).map(({ name }) => name);
  return { users, ...(stops.length > 0 && { stops }) };
}

/** Completes the changes. @param bucket that of the content's repository */
export async function planFill(
  fill: Fill,
  bucket: string | undefined,
  planning: DataPlanning,
): Promise<void> {
  const open = () => fill.changes.filter(({ chosen, action }) => chosen && action === 'leave');
  for (const change of open())
    await checkChange(fill, change, planning).catch((error: unknown) => block([change], error));
  const changes = open();
  if (changes.length === 0) return;
  try {
    await planning.data.assertPresent(fill.content, planning.cluster.signal);
    await planning.data.allowBucketKeysInHelpers(fill.content, bucket, planning.cluster.signal);
    await chooseDatabases(fill, changes, planning);
    const { reason = '', ...decision } = await decide(fill, changes, planning);
    const loaded = fill.databases.map(({ content }) => ` Then ${content.id} is loaded.`);
    for (const change of changes)
      Object.assign(change, decision, { reason: reason + loaded.join('') });
  } catch (error) {
    block(changes, error);
  }
}

/** Writing a folder deletes the files of the databases in it, so they must be loaded. */
async function chooseDatabases(
  fill: Fill,
  changes: readonly ClaimDataChange[],
  { data, cluster, choices }: DataPlanning,
): Promise<void> {
  fill.databases = fill.databases.filter(({ dump }) => {
    const folder = textToRaw(pathInPlace(dump.database));
    return changes.some((change) => isAtOrBelow(folder, pathIn(fill.content, change)));
  });
  for (const { content } of fill.databases) {
    if (new DataSelection(choices).isExcepted(content.id))
      throw new StepError(`Its database is only in ${content.id}. Do not leave that out.`);
    await data.assertPresent(content, cluster.signal);
  }
}

/** Only the storage tells whether a claim has files. No mark or record does. */
async function checkChange(
  fill: Fill,
  change: ClaimDataChange,
  planning: DataPlanning,
): Promise<void> {
  const { live, object, code, action } = fill.step;
  const isWhole = change.id === fill.content.id;
  if (code === 'terminating' || code === 'storageClass' || (!live && action !== 'create'))
    throw new StepError("Its claim can't be restored.");
  if (!isBound(live) && !isWhole)
    throw new StepError(
      `Its claim ${live ? 'has no volume' : 'does not exist'}. Restore the whole volume.`,
    );
  if (live && isHalfFilled(live) && !isWhole)
    throw new StepError('Its claim is half restored. Restore the whole volume.');
  const path = rawToText(pathIn(fill.content, change));
  for (const { dump, content, server } of fill.databases) {
    const { database } = server?.database.place === dump.database.place ? server : dump;
    const instead = server ? `all of ${fill.content.id}, or ${dumpId(server)},` : content.id;
    if (isDataPath(database, pathInPlace(database), path))
      throw new StepError(`It is a file of a database. Restore ${instead} instead.`);
  }
  const bytes = await bytesOf(fill, change, planning);
  const isKept =
    live !== undefined &&
    isBound(live) &&
    conflictPolicyOf(planning.choices, change.id) !== 'replace';
  // Looking for files needs a helper pod, so it is done only if the claim's UID differs from the backup's.
  const mayBeEmpty = isKept && isWhole && uidOf(live) !== uidOf(object);
  fill.isUnseen = !isBound(live) || (mayBeEmpty && (await wasLeftUnseen(fill, planning)));
  if (!isKept || fill.isUnseen || (mayBeEmpty && (await isEmpty(fill, planning)))) {
    change.bytes = bytes;
    return;
  }
  const state = isHalfFilled(live)
    ? 'An interrupted restore has written a part of its files'
    : 'The claim exists, and its files were not compared';
  Object.assign(change, {
    action: 'conflict',
    reason: `${state}. They are kept unless you replace them.`,
  });
}

async function wasLeftUnseen(fill: Fill, { records, cluster }: DataPlanning): Promise<boolean> {
  const found = await records.find(cluster.signal, [fill.namespace]);
  return unseenPlaces(found.records).has(volumeId(fill));
}

/** Also surveys an empty claim, which saves another helper. */
async function isEmpty(fill: Fill, planning: DataPlanning): Promise<boolean> {
  const { cluster } = planning;
  try {
    const found = await inspect(fill, await readerFor(fill, planning), planning, async (helper) => {
      const state = await lookAt(helper.shell, unpackRequest(fill, 'Checking'), cluster.signal);
      if (state === 'empty') await survey(fill, helper, planning);
      return state;
    });
    return found === 'empty';
  } catch (error) {
    if (!isProblem(error)) throw error;
    return false;
  }
}

async function decide(
  fill: Fill,
  changes: readonly ClaimDataChange[],
  planning: DataPlanning,
): Promise<Partial<ClaimDataChange>> {
  const { choices, run } = planning;
  const { live } = fill.step;
  const { users, ...common } = await planStops(planning, fill);
  const reader = await readerFor(fill, planning);
  if (isBound(live)) await volumeSiteOf(run, reader);
  fill.user = reader.user;
  fill.users = users;
  if (
    !live ||
    !isBound(live) ||
    changes.some(({ id }) => conflictPolicyOf(choices, id) !== 'replace')
  ) {
    fill.space ??= UNTIL_BOUND;
    return {
      ...common,
      action: 'create',
      reason: 'It is filled before its workloads start, unless its volume has files.',
    };
  }
  if (changes[0]?.id !== fill.content.id) await planFiles(fill, changes, planning);
  fill.space = UNTIL_STOPPED;
  fill.keepsFiles = (fill.paths ?? fill.excluded ?? fill.content.unread) !== undefined;
  const { isRoot } = await afterOtherHelpers(run, fill.namespace, () =>
    admittedPod(run, { ...fill, access: 'write' }),
  );
  for (const { request } of fill.databases)
    await afterOtherHelpers(run, fill.namespace, () => admittedPod(run, request));
  await inspect(fill, reader, planning, (helper) => survey(fill, helper, planning));
  const effect = fill.paths
    ? 'It is replaced. In a folder, newer files are deleted.'
    : 'Its files are replaced, and newer ones are deleted.';
  const unread = fill.content.unread ? ' Files that the backup could not read are kept.' : '';
  const leftOut = fill.excluded ? ' Paths that the backup left out are kept.' : '';
  const owner = isRoot
    ? ''
    : " The helper may not run as root, so all files get the helper's user.";
  return {
    ...common,
    action: 'update',
    destructive: true,
    version: uidOf(live),
    reason: `${effect}${unread}${leftOut}${owner}`,
  };
}

/** The backup knows the user if no workload does, and what only a pod shows if there is none. */
async function readerFor(fill: Fill, { cluster }: DataPlanning): Promise<HelperRequest> {
  const reader = await readerOf(cluster, fill);
  const { node, imageUser, fsGroup } = fill.user ?? {};
  const saved = reader.node === undefined ? { node, imageUser, fsGroup } : {};
  const user = reader.user ? { ...saved, ...reader.user } : fill.user;
  return { ...reader, user };
}

/** Returns undefined if no second pod may mount the claim. */
async function inspect<T>(
  fill: Fill,
  reader: HelperRequest,
  { run }: DataPlanning,
  work: (helper: Helper) => Promise<T>,
): Promise<T | undefined> {
  if (reader.node !== undefined && isExclusive(fill.step.live)) return undefined;
  return afterOtherHelpers(run, fill.namespace, () => withHelper(run, reader, work));
}
