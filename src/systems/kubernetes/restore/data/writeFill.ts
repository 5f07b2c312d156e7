import { hasCode } from '../../../../core/errors';
import type { ChangeResult } from '../../../../core/model/model';
import type { PlaceAccess, PlaceWrite } from '../../../../core/ports';
import { conflictPolicyOf } from '../../../../core/model/restoreChoices';
import { defined } from '../../../../core/util/defined';
import { lookAt } from '../../../../restic/read/inPlace/helperFiles';
import { textAt } from '../../../shared/jsonValues';
import { type Cluster, uidOf } from '../../cluster/cluster';
import { StepError } from '../../cluster/waitFor';
import { type DataRun, deleteJob } from '../../data/dataRun';
import type { Helper } from '../../data/helper/helperPool';
import { assertSetsOwners } from '../../data/helper/squashedRoot';
import { afterOtherHelpers, withHelper } from '../../data/helper/withHelper';
import { claimsOf, HELPER_LABEL, JOBS, PODS } from '../../objects/pods';
import { type ClaimName, podsUsing } from '../../data/site/claimUsers';
import { volumeId } from '../../archive/storedData';
import { checkMounts, runLoads } from './databaseLoad';
import {
  type DatabaseLoad,
  type DataWriting,
  type Fill,
  replacesData,
  unpackRequest,
} from './fill';
import type { Placement } from './placement';
import { assertIsSavedOwner, savedOwners } from './savedOwners';
import { assertFits, UNTIL_BOUND } from './space';
import { probeWriter } from './verifyData';
import { FILLING, isHalfFilled } from '../../objects/marks';

/** A claim was bound to a volume whose files the plan could not see. */
export class UnplannedFilesError extends StepError {}

export async function withWriter<T>(
  run: DataRun,
  fill: Fill,
  placement: Placement,
  work: (helper: Helper) => Promise<T>,
): Promise<T> {
  const { warning, ...where } = await placement.of(fill);
  return afterOtherHelpers(run, fill.namespace, () =>
    withHelper(run, { ...fill, access: 'write', ...where }, (helper) => {
      placement.note(fill, helper.node);
      return work({ ...defined({ warning }), ...helper });
    }),
  );
}

/** @param later the fills that follow */
export async function writeFill(
  writing: DataWriting,
  fill: Fill,
  later: readonly Fill[],
  placement: Placement,
): Promise<Omit<ChangeResult, 'id'>> {
  const { cluster } = writing.run;
  const { step, paths } = fill;
  if (fill.changes.some(replacesData)) await checkMounts(writing, fill.databases);
  const { write, uid, isRoot, node, warning } = await withWriter(
    writing.run,
    fill,
    placement,
    async (helper) => ({ ...helper, write: await writeFiles(helper, writing, fill, later) }),
  );
  if (write === undefined) {
    const kept =
      'Its volume already has files, which were kept. For those of the backup, restore it again with --conflict replace.';
    const volumeOf = (claim: unknown) => textAt(claim, 'spec', 'volumeName');
    const isOwn = volumeOf(await cluster.get(step)) === volumeOf(step.object);
    return { result: 'left', ...(isOwn ? { warning: kept } : { problem: kept }) };
  }
  if (!isRoot && [...(await savedOwners(fill, writing)).uids].some((one) => one !== uid))
    fill.newOwner = uid;
  const loaded = await runLoads(writing, fill.databases, { node });
  const claim = paths === undefined ? await cluster.get(step) : undefined;
  if (claim && isHalfFilled(claim))
    await cluster.patch(step, { metadata: { annotations: { [FILLING]: null } } });
  await write.complete();
  const owner = isRoot
    ? ''
    : `The helper may not run as root, so the files belong to the user ${uid}.`;
  const message = `${loaded.message ?? ''} ${owner}`.trim();
  return {
    result: 'done',
    ...(message !== '' && { message }),
    ...defined({ warning, problem: loaded.problem }),
  };
}

/** Loads dumps into a claim that keeps its other files. */
export async function writeReloads(
  writing: DataWriting,
  claim: ClaimName,
  reloads: readonly DatabaseLoad[],
): Promise<Omit<ChangeResult, 'id'>> {
  const { cluster } = writing.run;
  await deleteOtherWriters(cluster, claim, 'none');
  const writes: PlaceWrite[] = [];
  const beforeWriting = async () => {
    const write = await writing.replacement.begin(volumeId(claim), {
      look: () => Promise.resolve('hasData'),
      runningUsers: () => runningUsers(cluster, claim),
    });
    writes.push(write);
  };
  const loaded = await runLoads(writing, reloads, { beforeWriting });
  await writes.at(-1)?.complete();
  return { result: 'done', ...loaded };
}

async function runningUsers(cluster: Cluster, claim: ClaimName): Promise<string[]> {
  return (await podsUsing(cluster, claim)).map(({ metadata }) => `Pod ${metadata.name}`);
}

/** @returns undefined if the claim keeps its files */
async function writeFiles(
  helper: Helper,
  writing: DataWriting,
  fill: Fill,
  later: readonly Fill[],
): Promise<PlaceWrite | undefined> {
  const { shell, isRoot, job } = helper;
  const { run, choices, data, replacement } = writing;
  const { cluster, context } = run;
  const { step } = fill;
  const request = { ...unpackRequest(fill, 'Writing'), keepsTop: !isRoot };
  const claim = await cluster.get(step);
  if (claim === undefined || (step.live && uidOf(claim) !== uidOf(step.live)))
    throw new StepError('its claim was deleted after the plan was made');
  await deleteOtherWriters(cluster, fill, job);
  await assertSetsOwners(helper, context.signal);
  await assertIsSavedOwner(fill, helper, writing);
  await probeWriter(fill, helper, writing);
  let found: unknown;
  const access: PlaceAccess = {
    look: async () => (found = await lookAt(shell, request, context.signal)),
    runningUsers: () => runningUsers(cluster, fill),
  };
  const write = await replacement.begin(volumeId(fill), access).catch((error: unknown) => {
    if (!hasCode(error, 'core.placeHasFiles') || found !== 'hasData' || !fill.isUnseen) throw error;
  });
  if (!write) {
    if (conflictPolicyOf(choices, fill.content.id) === 'replace')
      throw new UnplannedFilesError(
        'Its volume has files that no safety backup contains, so they were kept. It is bound now, so the same restore replaces them if you run it again.',
      );
    return undefined;
  }
  // The claim is already marked as unfinished, so no workload starts on the empty volume if this check fails.
  if (fill.space === UNTIL_BOUND) await assertFits(fill, later, helper, writing);
  await data.unpack(shell, request, context);
  return write;
}

/** The helper of a restore that was killed on another machine can go on writing until its deadline. */
async function deleteOtherWriters(
  cluster: Cluster,
  { namespace, claim }: ClaimName,
  own: string,
): Promise<void> {
  const pods = await cluster.list(
    PODS,
    namespace,
    (pod) => claimsOf(pod).includes(claim),
    `${HELPER_LABEL}=write,job-name!=${own}`,
  );
  for (const name of pods.flatMap(({ metadata }) => textAt(metadata, 'labels', 'job-name') ?? []))
    await deleteJob(cluster, { resource: JOBS, ref: { resource: JOBS.id, namespace, name } });
}
