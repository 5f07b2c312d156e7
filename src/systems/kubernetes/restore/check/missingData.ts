import type { RestoreChoices } from '../../../../core/model/model';
import type { Gap } from '../../archive/layout';
import { volumeId } from '../../archive/storedData';
import { CLAIMS } from '../../objects/known';
import { parsePath } from '../../objects/paths';
import { OUTSIDE_ANSWER, type Step } from '../step';
import { volumeOfClaim, VOLUMES_ANSWER } from '../resources/volumes';
import type { PlannedChange } from '../../../../core/model/plan';
import { type Cluster, orRefusal, uidOf } from '../../cluster/cluster';
import { textAt } from '../../../shared/jsonValues';
import { FILLED_FROM } from '../../objects/marks';

/**
 * Returns a sentence for each new claim that lacks data which the backup should have had, by ID. Data that the user
 * has left out, or has asked to be empty, is not missed.
 */
export function missingData(
  steps: readonly Step[],
  gaps: readonly Gap[],
  { answers = {} }: RestoreChoices,
): Map<string, string> {
  const missing = new Map<string, string>();
  for (const { id, ref, action, object, wanted, needs, code } of steps) {
    if (ref.resource !== CLAIMS || action !== 'create' || !volumeOfClaim(object)) continue;
    const { namespace = '' } = parsePath(id) ?? {};
    // A claim whose pause has failed has a gap, but all of its files.
    const gap = gaps
      .filter(({ isStored }) => !isStored)
      .find((one) =>
        one.reason === 'claimData'
          ? one.namespace === namespace && one.name === ref.name
          : one.resource === volumeId({ namespace, claim: ref.name }),
      );
    if (gap === undefined) continue;
    const isNew = volumeOfClaim(wanted) === undefined;
    const mayBeGone = needs.some(({ notes }) =>
      notes.some(({ topic }) => topic === 'oldVolume' || topic === 'lostNode'),
    );
    const advice = 'Restore its volume from another backup.';
    if (gap.isPartial) {
      if (isNew) missing.set(id, `It lacks the files that the backup could not read. ${advice}`);
    } else if (isNew && answers[VOLUMES_ANSWER] !== 'new' && code !== 'volumeTaken') {
      missing.set(id, `It is empty, because the backup lacks its data. ${advice}`);
    } else if (mayBeGone && answers[OUTSIDE_ANSWER] !== 'takeOver') {
      missing.set(id, 'The backup lacks its data, and its disk may be gone. Check its files.');
    }
  }
  return missing;
}

/**
 * Returns a sentence for each volume whose files are kept, although its claim was made again and never got the backup's
 * data, by ID. That happens if an application is deployed before the restore.
 */
export function foreignData(
  fills: readonly { step: Step; changes: readonly PlannedChange[] }[],
  { conflict, conflicts = {} }: RestoreChoices,
): [string, string][] {
  return fills.flatMap(({ step: { object, live }, changes }) => {
    const isSame =
      live === undefined ||
      [uidOf(live), textAt(live.metadata, 'annotations', FILLED_FROM)].includes(uidOf(object)) ||
      volumeOfClaim(live)?.name === volumeOfClaim(object)?.name;
    return changes
      .filter(
        ({ id, chosen, action }) => chosen && action === 'conflict' && !(conflicts[id] ?? conflict),
      )
      .flatMap(({ id }): [string, string][] => (isSame ? [] : [[id, FOREIGN_TEXT]]));
  });
}

const FOREIGN_TEXT =
  "The backup's data is not back, because the claim was made again, and has other files. To replace them, add --conflict replace. To keep them, add --conflict skip.";

/** Lets a later restore tell the backup's data from that of a new installation. */
export async function noteFilled(cluster: Cluster, claim: Step): Promise<void> {
  const uid = uidOf(claim.object);
  if (claim.live && uidOf(claim.live) === uid) return;
  await orRefusal(cluster.patch(claim, { metadata: { annotations: { [FILLED_FROM]: uid } } }));
}
