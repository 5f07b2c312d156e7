import type { PlanLine, ListedQuestion } from '../../../../core/model/plan';
import { applicableLines, blocker, warning } from '../../../../core/model/planLines';
import { counted, listText, truncatedListText } from '../../../../text/figures';
import { listAt, textAt, valueAt } from '../../../shared/jsonValues';
import { isCustom, VOLUMES } from '../../objects/known';
import { groupOf } from '../../objects/resource';
import type { Planning } from '../planning';
import { isRenamed } from '../rename/rename';
import { isWritten, note, omit, OUTSIDE_ANSWER, type Step } from '../step';
import { idsText } from './lines';
import { writesToDisk } from './storage';
import { defined } from '../../../../core/util/defined';
import { stringifyExact } from '../../../shared/exactJson';

const MAX_NAMED = 30;
const QUESTION: ListedQuestion = {
  answer: OUTSIDE_ANSWER,
  title: "Objects that would take over the original's resources",
  options: [
    { value: 'skip', label: 'Leave them out' },
    { value: 'takeOver', label: 'Restore them, because the original is gone' },
  ],
};

const BACKUPS = "a backup tool's repository";
const BUCKET = /"bucket(Name)?":|"(s3|gs|azure):\/\//;

/** API groups whose objects stand for resources in a cloud or another service. */
const GROUPS: [group: RegExp, operator: string][] = [
  [/\.services\.k8s\.aws$|^elbv2\.k8s\.aws$/, 'AWS controllers'],
  [/(?<!core)\.cnrm\.cloud\.google\.com$/, 'Config Connector'],
  [/(^|\.)cluster\.x-k8s\.io$/, 'Cluster API'],
  [/^(infra\.contrib\.fluxcd\.io|app\.terraform\.io)$/, 'Terraform'],
  [/^pulumi\.com$/, 'Pulumi'],
  [/^(volsync\.backube|k8up\.io|(core\.kubestash|stash\.appscode)\.com)$/, BACKUPS],
  [/^externaldns\.k8s\.io$/, 'ExternalDNS'],
];
const FINALIZERS: [finalizer: RegExp, operator: string][] = [
  [
    /^(finalizer\.managedresource|(composite|finalizer)\.apiextensions)\.crossplane\.io$/,
    'Crossplane',
  ],
  [/^serviceoperator\.azure\.com\//, 'Azure Service Operator'],
];
const OWN_CLUSTER = /^(https:\/\/kubernetes\.default\.svc.*|in-cluster)$/;

const finalizersOf = ({ wanted }: Step) =>
  listAt(wanted.metadata, 'finalizers').flatMap((one) =>
    typeof one === 'string' && one !== 'foregroundDeletion' && one !== 'orphan' ? one : [],
  );

/** Returns what would make this copy of an object change or delete a resource of the original. */
export function managerOf(step: Step): string | undefined {
  const { resource, wanted, live, isCopy } = step;
  if (isCopy !== true) return undefined;
  if (resource.id === VOLUMES.id)
    return !live && writesToDisk(step, false) ? 'shared disks' : undefined;
  if (!isCustom(resource)) return undefined;
  const group = groupOf(resource.apiVersion);
  const has = (...path: string[]) => valueAt(wanted, ...path) !== undefined;
  if (has('metadata', 'annotations', 'crossplane.io/external-name') || has('spec', 'forProvider'))
    return 'Crossplane';
  const type = `${group}/${resource.kind}`;
  switch (type) {
    case 'argoproj.io/Application': {
      const target = (key: string) => textAt(wanted, 'spec', 'destination', key);
      const isOwn = OWN_CLUSTER.test(target('server') ?? target('name') ?? '');
      return isRenamed(step) || !isOwn ? 'Argo CD' : undefined;
    }
    case 'argoproj.io/ApplicationSet':
      return isRenamed(step) ? 'Argo CD' : undefined;
    case 'kustomize.toolkit.fluxcd.io/Kustomization':
      return isRenamed(step) || has('spec', 'kubeConfig') ? 'Flux' : undefined;
    case 'helm.toolkit.fluxcd.io/HelmRelease': {
      const isElsewhere = has('spec', 'targetNamespace') || has('spec', 'storageNamespace');
      return (isRenamed(step) && isElsewhere) || has('spec', 'kubeConfig') ? 'Flux' : undefined;
    }
    case 'postgresql.cnpg.io/Cluster': {
      const archives = listAt(wanted, 'spec', 'plugins').some((one) =>
        valueAt(one, 'isWALArchiver'),
      );
      const hasArchive = archives || has('spec', 'backup', 'barmanObjectStore');
      return hasArchive ? "CloudNativePG's archive" : undefined;
    }
    case 'pgv2.percona.com/PerconaPGCluster':
    case 'postgres-operator.crunchydata.com/PostgresCluster': {
      const repositories = listAt(wanted, 'spec', 'backups', 'pgbackrest', 'repos');
      return repositories.every((one) => valueAt(one, 'volume'))
        ? undefined
        : "pgBackRest's repository";
    }
    case 'velero.io/Schedule':
      return BACKUPS;
    case 'external-secrets.io/PushSecret':
      return 'External Secrets';
  }
  return (GROUPS.find(([pattern]) => pattern.test(group)) ??
    FINALIZERS.find(([pattern]) => finalizersOf(step).some((one) => pattern.test(one))))?.[1];
}

/** Call it before the claims are planned, which then get new volumes. */
export function skipOutside(planning: Planning): void {
  if (planning.choices.answers?.[OUTSIDE_ANSWER] !== 'skip') return;
  for (const step of planning.open().filter(managerOf)) {
    omit(step, 'It would take over a resource of the original, so it is left out.', 'outside');
  }
}

/** A restore can't tell a trial copy from the successor of a lost cluster, so the user decides. */
export function outsideLines({ steps, choices }: Planning): PlanLine[] {
  const copies = steps.filter((step) => step.isCopy && isWritten(step) && step.action !== 'finish');
  const taking = copies.filter(managerOf);
  const skipped = steps.filter(({ notes }) => notes.some(({ topic }) => topic === 'outside'));
  const unknown = copies.filter((step) => !managerOf(step) && mayReachOutside(step));
  const managers = listText([...new Set(taking.flatMap((step) => managerOf(step) ?? []))]);
  const isConfirmed = choices.answers?.[OUTSIDE_ANSWER] === 'takeOver';
  const questions = [{ ...QUESTION, ...defined({ value: choices.answers?.[OUTSIDE_ANSWER] }) }];
  for (const step of taking)
    note(step, `It takes over a resource of the original (${managerOf(step) ?? ''}).`);
  return applicableLines(
    taking.length > 0 &&
      (isConfirmed ? warning : blocker)(
        'kubernetes.outside',
        `${counted(taking.length, 'object')} ${isConfirmed ? 'will' : 'would'} take over resources of the original (${managers})`,
        `${truncatedListText(
          taking.map(({ id }) => id),
          MAX_NAMED,
        )}. Changing or deleting the copy then changes or deletes these resources.${isConfirmed ? '' : ' Leave the objects out, unless the original is gone.'}`,
        { questions },
      ),
    skipped.length > 0 &&
      warning(
        'kubernetes.outside',
        `${counted(skipped.length, 'object is', 'objects are')} left out, to keep the original's resources safe`,
        `${truncatedListText(
          skipped.map(({ id }) => id),
          MAX_NAMED,
        )}. Secrets and settings of the copy may still lead to these resources.`,
        { questions },
      ),
    unknown.length > 0 &&
      warning(
        'kubernetes.mayReachOutside',
        `${counted(unknown.length, 'object')} may stand for resources outside the copy`,
        `${idsText(unknown)}. They have an operator's finalizer, a bucket, a fixed address or a DNS name. If the original uses the same resources, leave these objects out.`,
      ),
  );
}

function mayReachOutside(step: Step): boolean {
  const { resource, wanted } = step;
  if (isCustom(resource))
    return finalizersOf(step).length > 0 || BUCKET.test(stringifyExact(wanted['spec'] ?? {}));
  return (
    textAt(wanted, 'spec', 'loadBalancerIP') !== undefined ||
    textAt(wanted.metadata, 'annotations', 'external-dns.alpha.kubernetes.io/hostname') !==
      undefined
  );
}
