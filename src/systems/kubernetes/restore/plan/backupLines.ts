import type { ItemSelector, RestoreChoices } from '../../../../core/model/model';
import type { PlanLine } from '../../../../core/model/plan';
import {
  applicableLines,
  blocker,
  unlessAccepted,
  warning,
} from '../../../../core/model/planLines';
import { type ClusterIdentity, readIdentity } from '../../api/identity';
import { isSameCluster } from '../../api/sameCluster';
import type { Gap } from '../../archive/layout';
import { describeGaps } from '../../archive/gaps';
import { matches } from '../../archive/selection';
import type { KubernetesClient } from '../../connection/client';
import { parsePath } from '../../objects/paths';
import type { SourceFacts } from '../sources';
import { isWritten, OUTSIDE_ANSWER, type SourceObject, type Step } from '../step';
import { idsText } from './lines';
import { writesToDisk } from './storage';
import { managerOf } from './outside';

/** A tenant can tell the cluster only by a namespace of its own that exists. */
const MAX_TRIED_NAMESPACES = 20;

/** Returns as much of the target's identity as is needed to compare it with the backup's. */
export async function readTarget(
  client: KubernetesClient,
  { header }: SourceFacts,
  sources: readonly SourceObject[],
  signal: AbortSignal,
): Promise<ClusterIdentity> {
  const homes = sources.flatMap(({ id, ref }) => [
    ref.namespace ?? [],
    parsePath(id)?.namespace ?? [],
  ]);
  let target = await readIdentity(client, 'default', signal);
  for (const home of [...new Set(homes.flat())].slice(0, MAX_TRIED_NAMESPACES)) {
    if (target.ca !== undefined || (target.uid && header.cluster.uid)) break;
    target = await readIdentity(client, home, signal);
  }
  return target;
}

interface Restore {
  steps: readonly Step[];
  choices: RestoreChoices;
  client: Pick<KubernetesClient, 'context' | 'isByChance'>;
}

/** Says if a backup is from another cluster, or lacks a part of what is selected. */
export function backupLines(
  { header, summary }: SourceFacts,
  current: ClusterIdentity,
  restore: Restore,
): PlanLine[] {
  const gaps = summary.gaps.filter((gap) => affects(gap, restore.choices.only));
  return [
    ...originLines(header.cluster, current, restore),
    ...describeGaps(gaps, header).map(({ text }) =>
      warning(
        'kubernetes.gap',
        'The backup lacks a part of what is selected',
        `${text} Restore these objects from another backup, or create them yourself.`,
        { isLack: true },
      ),
    ),
  ];
}

function originLines(
  origin: ClusterIdentity,
  current: ClusterIdentity,
  { steps, choices: { accept, answers }, client }: Restore,
) {
  const isSame = isSameCluster(origin, current);
  if (isSame === true) return [];
  const hasSameAddress = origin.server === current.server;
  const isOriginGone = hasSameAddress || answers?.[OUTSIDE_ANSWER] === 'takeOver';
  const disks = steps.filter(
    (step) => isWritten(step) && !step.live && !managerOf(step) && writesToDisk(step, false),
  );
  return applicableLines(
    client.isByChance &&
      !hasSameAddress &&
      blocker(
        'kubernetes.noContext',
        `This would restore into ${current.server}, only because ${client.context} is the current context`,
        'Set "context" for this cluster in the configuration.',
      ),
    warning(
      'kubernetes.otherCluster',
      `The backup ${isSame === false ? 'is' : 'may be'} from another cluster`,
      hasSameAddress
        ? `It was made of another cluster that had the address ${origin.server}.`
        : `It was made of ${origin.server}, and is restored into ${current.server}.`,
    ),
    disks.length > 0 &&
      !isOriginGone &&
      blocker(
        'kubernetes.sharedDisks',
        'Both clusters would use the same disks',
        `${idsText(disks)}. Each cluster could overwrite or delete the other's data. Leave these objects out, or accept this if the other cluster is gone.`,
        { acceptable: true },
      ),
  ).map((line) => unlessAccepted(line, accept));
}

/** The steps of claims say themselves what happens to their data. */
export function affects(gap: Gap, only: readonly ItemSelector[] | undefined): boolean {
  if (gap.reason === 'claimData' || gap.reason === 'notFound' || gap.isStored) return false;
  if (gap.reason === 'dataFailed') {
    const [, namespace] = gap.resource.split('/');
    return only?.some(({ name }) => name.split('/')[0] === namespace) ?? true;
  }
  const overlaps = ({ kind, name }: ItemSelector) => {
    const path = kind === 'release' ? `namespace/${name.replace(/\/.*/, '')}` : `${kind}/${name}`;
    const { namespace, resource } = parsePath(path) ?? {};
    if (resource !== undefined && !matches(gap.resource, resource)) return false;
    // Of an API that did not respond, the scope is not known.
    if (kind === 'cluster') return gap.clusterWide ?? gap.reason === 'unavailable';
    if (gap.clusterWide === true) return false;
    return (
      namespace === undefined ||
      ((gap.namespace ?? namespace) === namespace && gap.except?.includes(namespace) !== true)
    );
  };
  return only?.some(overlaps) ?? true;
}
