import { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { relatedFiles } from '../../../../core/operations/replace/relatedFiles';
import { hasPath } from '../../../../core/model/changeGuards';
import type { PlannedChange } from '../../../../core/model/plan';
import type { ItemisedRequest, WithShell } from '../../../../core/ports';
import { destructiveChanges, isActiveChange } from '../../../../core/model/restoreChoices';
import { isWorthComparingAhead } from '../../../../restic/read/inPlace/comparedFiles';
import type { DataRun } from '../../data/dataRun';
import { startHelper } from '../../data/helper/startHelper';
import { afterOtherHelpers, readerOf } from '../../data/helper/withHelper';
import type { ClaimName } from '../../data/site/claimUsers';
import { volumeId } from '../../archive/storedData';
import type { Helper } from '../../data/helper/helperPool';
import { type DataWriting, type Fill, replacesData, unpackRequest } from './fill';
import { pathIn } from './planFiles';

function targetOf(change: PlannedChange): ClaimName {
  const path = hasPath(change) ? change.path : change.id;
  const [, namespace = '', claim = ''] = path.split('/');
  return { namespace, claim };
}

/** Reads what will replace existing data. It is the first step of a confirmed restore. */
export async function verifyData(
  run: DataRun,
  {
    content: { incremental, facts },
    changes,
    data,
  }: ItemisedRequest & { changes: readonly PlannedChange[] },
): Promise<void> {
  const { context } = run;
  const volumes = changes.filter((one) => one.kind === 'volume' && isActiveChange(one));
  run.helpers.keepFor(volumes.map(targetOf).map(volumeId));
  // Each entry of `facts['loads']` is the ID of a volume, a space, and the ID of a dump that is loaded into that
  // volume. Replacing files of such a volume may load the dump, so the dump is verified too.
  const loads = [facts['loads']].flat();
  const loadsDump = (changeId: string, dumpId: string) => {
    // `volume/NAMESPACE/CLAIM`, without the path of a file in the claim.
    const volume = changeId.split('/', 3).join('/');
    return loads.includes(`${volume} ${dumpId}`);
  };
  for (const content of incremental?.contents ?? []) {
    const own = destructiveChanges(changes).filter(
      ({ id }) => `${id}/`.startsWith(`${content.id}/`) || loadsDump(id, content.id),
    );
    const [first] = own;
    if (first === undefined || data === undefined) continue;
    context.progress({ phase: `Verifying ${content.id}` });
    if (content.id.startsWith('dump/')) {
      await finished(Readable.from(data.dump(content, context.signal)).resume());
      continue;
    }
    const paths =
      first.id === content.id
        ? undefined
        : own.flatMap((one) => relatedFiles(pathIn(content, one)));
    const bucket = incremental?.repositories.find(({ name }) => name === content.repository);
    await data.assertPresent(content, context.signal);
    await data.allowBucketKeysInHelpers(content, bucket?.address, context.signal);
    await data.assertReadable(
      shellNextTo(run, targetOf(first)),
      unpackRequest({ content, paths }, 'Verifying'),
      context,
    );
  }
}

type Probing = Pick<DataWriting, 'run' | 'data'>;

/** No file is deleted by a helper that has not shown that it opens the repository. */
export async function probeWriter(
  fill: Fill,
  { job, shell }: Helper,
  { run, data }: Probing,
): Promise<void> {
  if (!fill.changes.some(replacesData) || fill.probedHelper === job) return;
  await data.assertReachable(shell, unpackRequest(fill, 'Checking'), run.context);
  fill.probedHelper = job;
}

/** Probes the running writers and compares their claims, so that the stop is shorter. */
export async function prepareWriters(fills: readonly Fill[], probing: Probing): Promise<void> {
  const { run, data } = probing;
  for (const fill of fills) {
    const helper = run.helpers.peek(volumeId(fill));
    if (helper?.access !== 'write' || (await helper.whyEnded())) continue;
    await probeWriter(fill, helper, probing);
    if (fill.changes.some(replacesData) && isWorthComparingAhead(fill.content))
      await data.compareAhead(helper.shell, unpackRequest(fill, 'Comparing'), run.context);
  }
}

function shellNextTo(run: DataRun, claim: ClaimName): WithShell {
  return async (work) => {
    const request = { ...(await readerOf(run.cluster, claim)), isUnmounted: true };
    const helper = await afterOtherHelpers(run, claim.namespace, () => startHelper(run, request));
    await work(helper.shell).finally(() => helper.stop());
  };
}
