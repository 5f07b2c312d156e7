import { hasCode } from '../../../../core/errors';
import { shortagesOf } from '../../../../core/operations/replace/shortages';
import type { Unknown } from '../../../../core/ports';
import {
  diskOf,
  mostGrowth,
  mostInodes,
  unknownBecause,
} from '../../../../restic/read/inPlace/helperFiles';
import { bytesText, counted } from '../../../../text/figures';
import { StepError } from '../../cluster/waitFor';
import { MOUNT } from '../../data/helper/helperPod';
import type { Helper } from '../../data/helper/helperPool';
import { volumeId } from '../../archive/storedData';
import { type DataPlanning, type Fill, unpackRequest } from './fill';
import { assertNoForeignFolder } from './foreignFolders';
import { assertIsSavedOwner } from './savedOwners';

type Surveying = Pick<DataPlanning, 'data' | 'run' | 'choices'>;

const NO_SPACE_CODE = 'core.noSpace';

export const UNTIL_BOUND: Unknown = {
  because: 'the claim has no volume yet. The restore checks it before it writes a file',
};
export const UNTIL_STOPPED: Unknown = {
  because:
    'only one pod may mount the claim. The restore checks it after the stop, before it writes anything',
};

export class NoSpaceError extends StepError {}

/** Sets the space of a fill. @throws StepError if something is in the way of its files */
export async function survey(fill: Fill, helper: Helper, { data, run }: Surveying): Promise<void> {
  const request = unpackRequest(fill, 'Checking');
  await assertIsSavedOwner(fill, helper, { data, run });
  await assertNoForeignFolder(helper, request, run.context.signal);
  const { space, obstacle } = await data
    .survey(helper.shell, request, run.context)
    .catch((error: unknown) => {
      if (!hasCode(error, 'restic.failed')) throw error;
      return { space: unknownBecause(error), obstacle: undefined };
    });
  if (obstacle !== undefined) throw new StepError(obstacle);
  fill.space = space;
}

/**
 * Checks a claim that the plan could not mount.
 *
 * @param others are still to be written, and may share its disk
 * @throws NoSpaceError, and as `survey`
 */
export async function assertFits(
  fill: Fill,
  others: readonly Fill[],
  helper: Helper,
  surveying: Surveying,
): Promise<void> {
  const { run, choices } = surveying;
  const { content } = fill;
  // A loaded database takes at least about as much space as its dump. One that is replaced frees its own.
  const loaded = fill.space === UNTIL_BOUND ? fill.databases : [];
  const added = loaded.reduce((sum, one) => sum + one.content.bytes, 0);
  const withLoads = (own: Fill['space']) =>
    own && 'growth' in own ? { ...own, growth: own.growth + added } : own;
  const shortageWith = (own: Fill['space']) =>
    shortagesOf(
      [...others, { ...fill, space: withLoads(own) }].map((one) => ({
        id: volumeId(one),
        isReplaced: true,
        space: one.space,
      })),
    ).find(({ ids }) => ids.includes(volumeId(fill)));
  if (fill.space === UNTIL_BOUND) {
    // Most new volumes are large enough without listing the backup.
    const disk = await diskOf(helper.shell, MOUNT, run.context.signal).catch(() => undefined);
    const most = { growth: mostGrowth(content), inodeGrowth: mostInodes(content) };
    if (disk && !shortageWith({ ...disk, ...most })) return;
  }
  await survey(fill, helper, surveying);
  const shortage = shortageWith(fill.space);
  if (shortage === undefined || choices.accept?.includes(NO_SPACE_CODE)) return;
  const text = shortage.unit === 'bytes' ? bytesText : (count: number) => counted(count, 'inode');
  throw new NoSpaceError(
    `The restore needs more space: ${text(shortage.growth)}, with ${text(shortage.free)} free. Enlarge the volume. If its disk compresses files or grows, add --accept ${NO_SPACE_CODE}.`,
  );
}
