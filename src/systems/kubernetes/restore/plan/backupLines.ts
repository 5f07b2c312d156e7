import type { ItemSelector } from '../../../../core/model';
import type { PlanLine } from '../../../../core/plan';
import { applicableLines, warning } from '../../../../core/planLines';
import { isSameCluster, readIdentity } from '../../api/identity';
import type { ClusterIdentity } from '../../api/identity';
import type { Gap } from '../../archive/layout';
import { describeGaps } from '../../archive/gaps';
import { matches } from '../../archive/selection';
import type { KubernetesClient } from '../../connection/client';
import { parsePath } from '../../objects/paths';
import type { SourceFacts } from '../sources';
import { isWritten } from '../step';
import type { Step } from '../step';
import { idsText, VOLUMES_QUESTION } from './lines';
import { namesDisk } from './storage';

/** Says if a backup is from another cluster, or lacks a part of what is selected. */
export async function backupLines(
  client: KubernetesClient,
  { header, summary }: SourceFacts,
  { steps, only }: { steps: readonly Step[]; only?: readonly ItemSelector[] | undefined },
  signal: AbortSignal,
): Promise<PlanLine[]> {
  const namespaced = steps.filter(({ ref }) => ref.namespace !== undefined);
  const home = (namespaced.find(({ live }) => live) ?? namespaced[0])?.ref.namespace;
  const current = await readIdentity(client, home ?? 'default', signal);
  const gaps = summary.gaps.filter((gap) => affects(gap, only));
  return [
    ...originLines(header.cluster, current, steps),
    ...describeGaps(gaps, header).map(({ text }) =>
      warning(
        'kubernetes.gap',
        'The backup lacks a part of what is selected',
        `${text} Restore these objects from another backup, or create them yourself.`,
      ),
    ),
  ];
}

function originLines(origin: ClusterIdentity, current: ClusterIdentity, steps: readonly Step[]) {
  const isSame = isSameCluster(origin, current);
  if (isSame === true) return [];
  const disks = steps.filter((step) => isWritten(step) && !step.live && namesDisk(step, false));
  return applicableLines(
    warning(
      'kubernetes.otherCluster',
      `The backup ${isSame === false ? 'is' : 'may be'} from another cluster`,
      origin.server === current.server
        ? `It was made of an earlier cluster at ${origin.server}.`
        : `It was made of ${origin.server}, and is restored into ${current.server}.`,
    ),
    disks.length > 0 &&
      warning(
        'kubernetes.sharedDisks',
        'Both clusters would use the same disks',
        `${idsText(disks)}. Each cluster could overwrite or delete the other's data. If the other cluster still runs, give the claims new volumes, or leave these objects out.`,
        { questions: [VOLUMES_QUESTION] },
      ),
  );
}

/** The steps of claims say themselves what happens to their data. */
export function affects(gap: Gap, only: readonly ItemSelector[] | undefined): boolean {
  if (gap.reason === 'claimData' || gap.reason === 'notFound') return false;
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
