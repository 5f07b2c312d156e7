import { CLAIMS, CRDS, isCustom, VOLUMES } from '../objects/known';
import { wantedClaims } from '../data/site/claimUsers';
import type { Provider, Step } from './step';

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
export const WORKLOADS_STAGE = STAGES.findIndex((stage) => stage.includes('deployments.apps'));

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

/** A chain of providers is short. Those that need each other end in the last round. */
const LAST_ROUND = 6;
const PODS_STAGE = STAGES.findIndex((stage) => stage.includes('pods'));

/**
 * Puts each step into the first round after those of its providers. The applications' claims get their data in one
 * round, and nothing that could create or use a claim comes earlier, apart from the providers' own namespaces.
 */
export function inRounds(steps: readonly Step[]): { rounds: Step[][]; dataRound: number } {
  const providers = steps.flatMap(({ awaits = [] }) => awaits.map(({ provider }) => provider));
  const early = providerNamespaces(providers);
  const stages = inStages(steps);
  const numbers = new Map<Step, number>();
  const latestOf = (some: readonly Step[]) =>
    some.reduce((latest, one) => Math.max(latest, numbers.get(one) ?? 0), 0);
  const ofProviders = new Set([...new Set(providers)].flatMap((one) => one.steps));
  const filled = steps.filter((step) => step.isFilled && !ofProviders.has(step));
  for (let hasChanged = providers.length > 0; hasChanged;) {
    hasChanged = false;
    const dataRound = latestOf(filled);
    const ofNamespace = new Map<string | undefined, number>();
    for (const [at, stage] of stages.entries()) {
      for (const step of stage) {
        const { ref, needs, awaits = [], isFilled, wanted } = step;
        const isApplication = ref.namespace !== undefined && !early.has(ref.namespace);
        const usesData = isFilled === true || wantedClaims(wanted).length > 0;
        const follows = at >= PODS_STAGE && isApplication;
        const earliest = Math.max(
          latestOf(needs),
          ...awaits.map(({ provider }) => latestOf(provider.steps) + 1),
          follows || (usesData && !ofProviders.has(step)) ? dataRound : 0,
          follows ? (ofNamespace.get(ref.namespace) ?? 0) : 0,
        );
        const round = Math.min(earliest, LAST_ROUND);
        hasChanged ||= round !== latestOf([step]);
        numbers.set(step, round);
      }
      for (const step of stage) {
        const { namespace } = step.ref;
        ofNamespace.set(namespace, Math.max(ofNamespace.get(namespace) ?? 0, latestOf([step])));
      }
    }
  }
  const rounds = Array.from({ length: latestOf(steps) + 1 }, (_, round) =>
    steps.filter((step) => latestOf([step]) === round),
  );
  return { rounds, dataRound: latestOf(filled) };
}

/** A provider may need anything in its namespace, and the network and DNS in kube-system. */
export function providerNamespaces(providers: readonly Provider[]): Set<string | undefined> {
  const steps = [...new Set(providers)].flatMap((one) => one.steps);
  return new Set(['kube-system', ...steps.map(({ ref }) => ref.namespace)]);
}
