import { coreErrors } from '../../../core/errors';
import { parentOf } from '../../../core/incremental/parent';
import type { NodeRepository, SavedSnapshot, SaveRequest, SaveStop } from '../../../core/ports';
import { dataFilePatterns } from '../../../databases/files/dataFiles';
import type { NoticedDatabases } from '../../../databases/files/noticedDatabases';
import { lookThroughShell } from '../../../databases/files/rewrittenFiles';
import type { ServerBackup } from '../../../databases/backup/serverBackup';
import { textAt } from '../../shared/jsonValues';
import type { Gap } from '../archive/layout';
import { resticPatternsOf } from '../../shared/excludedPaths';
import type { StoredVolume } from '../archive/storedData';
import { assertMountable, excludedPathsOf } from '../data/chosenClaims';
import type { DataRun } from '../data/dataRun';
import { MOUNT } from '../data/helper/helperPod';
import { assertIsOwner, liveOwner } from '../data/helper/owner';
import { isSquashed, SquashedRoot, unreadAdvice } from '../data/helper/squashedRoot';
import { readerOf, withHelper } from '../data/helper/withHelper';
import { claimNameOf, podsUsing } from '../data/site/claimUsers';
import { kubernetesErrors } from '../errors';
import type { KubernetesObject } from '../objects/object';
import { choosePaths, type ClaimPaths } from './claimPaths';
import type { PausedReading } from './pause/pausedReading';

export interface Volume {
  id: string;
  claim: KubernetesObject;
  reading?: PausedReading;
}

interface VolumeRequest extends Volume {
  stop: SaveStop | undefined;
  /** Those with files in the claim. */
  servers: readonly ServerBackup[];
  /** As in `DataBackup`. */
  needsAll: boolean;
  noticed: NoticedDatabases;
  open: () => Promise<NodeRepository>;
}

interface SavedVolume {
  stored: StoredVolume;
  paths: ClaimPaths;
  gaps: Gap[];
  repository: NodeRepository;
  saved: SavedSnapshot;
}

/** Reads one claim in a helper. @param take is called before the helper is deleted, which may fail */
export async function saveVolume(
  run: DataRun,
  { id, claim, reading, stop, servers, needsAll, noticed, open }: VolumeRequest,
  take: (result: SavedVolume) => void,
): Promise<void> {
  const { cluster, context } = run;
  const volume = claimNameOf(claim);
  const reader = await readerOf(cluster, volume);
  const wasInUse = reader.node !== undefined;
  assertMountable(claim, wasInUse);
  const patterns = needsAll ? [] : excludedPathsOf(run.settings, volume);
  const leftOut = servers.flatMap((server) => server.leftOutOf(id));
  const dumped = servers.map(({ database }) => database).filter(({ place }) => place === id);
  await withHelper(run, reader, async (helper) => {
    const { shell, confirmedShell } = helper;
    await assertIsOwner(run, reader, helper, () => liveOwner(helper, context.signal));
    const [repository, paths] = await Promise.all([
      open(),
      choosePaths(confirmedShell, { id, patterns, dumped }, context.signal),
    ]);
    const stored = { ...volume, ...(paths.excluded.length > 0 && { excluded: paths.excluded }) };
    const own = stop && { ...stop, readsAhead: stop.readsAhead && wasInUse };
    const save = (pass: Pick<SaveRequest, 'parent' | 'stop' | 'around' | 'reread'>) =>
      noticed.save(
        { save: (_, ...rest) => repository.save(shell, ...rest) },
        confirmedShell,
        {
          ...pass,
          contents: [{ id, path: MOUNT }],
          exclude: [
            ...resticPatternsOf(MOUNT, paths.excluded),
            `${MOUNT}/lost+found`,
            ...leftOut.flatMap((record) => dataFilePatterns(record, MOUNT)),
          ],
          phase: `Reading ${id}`,
        },
        context,
      );
    const watched = own && (reading?.watch(own, stored, confirmedShell) ?? own);
    let saved = await save({ parent: parentOf([id], repository.earlier), stop: watched });
    while (watched && reading?.awaits(id)) {
      const { snapshot: parent, recent: reread, added } = saved;
      saved = await save({
        parent,
        reread,
        around: (read) => watched.begin().then(read).then(watched.end),
      });
      saved.added += added;
      await repository.discard(parent, context.signal);
    }
    if (wasInUse && !needsAll && reading?.pause.by !== 'stop')
      await noticed.lookAgain(id, lookThroughShell(confirmedShell, MOUNT, context.signal), context);
    const gaps: Gap[] = [];
    const message = saved.problems.get(id);
    if (message !== undefined) {
      // A pause is over by now, so its claim is not read again.
      if (reading === undefined && isSquashed(helper, message)) {
        await repository.discard(saved.snapshot, context.signal);
        throw new SquashedRoot(message);
      }
      const next = unreadAdvice(helper);
      const hasFiles = saved.contents.some(({ files }) => files > 0);
      if (needsAll || !hasFiles) {
        await repository.discard(saved.snapshot, context.signal);
        throw kubernetesErrors.helperFailed({ message, next });
      }
      const unread = [...(saved.unread.get(id) ?? [''])];
      for (const content of saved.contents) content.unread = unread;
      const names = unread.map((name) => name || 'others').join(', ');
      const detail = unread.length > 1 ? `${message} Not read: ${names}.` : message;
      gaps.push({ reason: 'dataFailed', resource: id, isPartial: true, detail, next });
    }
    const isInUse = (await podsUsing(cluster, volume)).some((pod) =>
      textAt(pod, 'spec', 'nodeName'),
    );
    const isStopped = stop !== undefined && reading === undefined;
    if (isStopped && isInUse) {
      await repository.discard(saved.snapshot, context.signal);
      throw coreErrors.placeInUse({ message: `A pod began to use ${id} while it was saved.` });
    }
    const use = { user: reader.user, wasInUse: !isStopped && (wasInUse || isInUse) };
    const host = run.helpers.hostOf(id);
    take({ stored: { ...stored, ...use, ...(host && { host }) }, paths, gaps, repository, saved });
  });
}
