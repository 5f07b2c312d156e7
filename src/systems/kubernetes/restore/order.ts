import { CLAIMS, CRDS, isCustom, VOLUMES } from '../objects/known';
import type { Step } from './step';

const admission = (...names: string[]) =>
  names.map((name) => `${name}.admissionregistration.k8s.io`);

/** Each stage has what the later ones need. */
const STAGES = [
  [CRDS, 'namespaces'],
  ['serviceaccounts', 'roles.rbac.authorization.k8s.io', 'clusterroles.rbac.authorization.k8s.io'],
  ['other'],
  [VOLUMES.id],
  [CLAIMS],
  ['services'],
  // The server could assign an address that another Service needs, so those that keep theirs come first.
  ['services with new addresses'],
  // A controller manager that starts deletes Endpoints without a Service.
  ['endpoints'],
  // Pods without a controller may be older than a quota, and nothing would create them again.
  ['pods'],
  // A quota removes no pods, so it comes before all that makes them.
  ['resourcequotas'],
  // An operator finds its Secrets and claims instead of making new ones. If it is restored too, it starts later.
  ['custom'],
  ['replicasets.apps', 'controllerrevisions.apps'],
  [
    'deployments.apps',
    'statefulsets.apps',
    'daemonsets.apps',
    'replicationcontrollers',
    'jobs.batch',
    'cronjobs.batch',
  ],
  ['horizontalpodautoscalers.autoscaling'],
  [
    'apiservices.apiregistration.k8s.io',
    ...admission('validatingadmissionpolicybindings', 'mutatingadmissionpolicybindings'),
    ...admission('validatingwebhookconfigurations', 'mutatingwebhookconfigurations'),
  ],
];

function stageOf({ resource, notes }: Step): number {
  const find = (name: string) => STAGES.findIndex((stage) => stage.includes(name));
  if (notes.some(({ topic }) => topic === 'address')) return find('services with new addresses');
  return find(resource.id) < 0 ? find(isCustom(resource) ? 'custom' : 'other') : find(resource.id);
}

export const CLAIMS_STAGE = STAGES.findIndex((stage) => stage.includes(CLAIMS));

/** The steps of a stage may be written at once. */
export function inStages(steps: readonly Step[]): Step[][] {
  const stages = STAGES.map((): Step[] => []);
  for (const step of steps) stages[stageOf(step)]?.push(step);
  return stages;
}

/** Such an object can refuse every later write while its server is not running, so all others are finished first. */
export function interceptsWrites(step: Step): boolean {
  return stageOf(step) === STAGES.length - 1;
}
