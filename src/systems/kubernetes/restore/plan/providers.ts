import { type JsonObject, listAt, objectAt, textAt, valueAt } from '../../../shared/jsonValues';
import { wantedClaims } from '../../data/site/claimUsers';
import { CLAIMS, CRDS, CLASSES } from '../../objects/known';
import { podSpecOf } from '../../objects/pods';
import { providerNamespaces } from '../order';
import type { Planning } from '../planning';
import { awaitProvider, isWritten, type Provider, type SourceObject, type Step } from '../step';
import { coversPodsOf, namespaceOf } from './webhookRules';
import { settingsReadBy } from '../../objects/settings';

const RBAC = '.rbac.authorization.k8s.io';
const MUTATING = 'mutatingwebhookconfigurations.admissionregistration.k8s.io';
const WORKLOADS = ['deployments.apps', 'statefulsets.apps', 'daemonsets.apps', 'pods'];
const CSI_FOLDER = /\/plugins_registry\/?$/;
const CNI_FOLDER = /\/cni\/net\.d\/?$/;

const workloadsOf = (planning: Planning) => WORKLOADS.flatMap((one) => planning.open(one));

/** Returns the server of a webhook, if this restore may bring it back. */
export async function serverOf(
  title: string,
  clientConfig: unknown,
  planning: Planning,
): Promise<Provider | undefined> {
  const [namespace, name] = ['namespace', 'name'].map((key) =>
    textAt(clientConfig, 'service', key),
  );
  if (name === undefined) return undefined;
  const planned = planning.stepAt({ resource: 'services', namespace, name });
  const service =
    planned?.wanted ??
    (await planning.list('services', namespace))?.find(({ metadata }) => metadata.name === name);
  const selector = Object.entries(objectAt(service, 'spec', 'selector'));
  const isSelected = ({ ref, wanted }: Step) => {
    const pod = valueAt(wanted, 'spec', 'template') ?? wanted;
    const has = ([key, value]: [string, unknown]) =>
      textAt(pod, 'metadata', 'labels', key) === value;
    return ref.namespace === namespace && selector.length > 0 && selector.every(has);
  };
  const workloads = workloadsOf(planning).filter(isSelected);
  const steps = [...workloads, ...(planned ? [planned] : [])];
  steps.push(...workloads.flatMap((one) => usedBy(one, planning)));
  const isBack = workloads.length > 0 && steps.some(isWritten);
  return isBack ? { title, steps: [...new Set(steps)], workloads } : undefined;
}

/** The steps without which the pods of a workload don't start. */
function usedBy({ ref: { namespace }, wanted, needs }: Step, planning: Planning): Step[] {
  const stepAt = (resource: string, name: string | undefined) =>
    (name === undefined ? undefined : planning.stepAt({ resource, namespace, name })) ?? [];
  const settings = settingsReadBy(wanted).filter(({ isOptional }) => !isOptional);
  const spec = podSpecOf(wanted);
  return [
    needs,
    wantedClaims(wanted).flatMap((name) => stepAt(CLAIMS, name)),
    settings.flatMap(({ resource, name }) => stepAt(resource, name)),
    stepAt('serviceaccounts', textAt(spec, 'serviceAccountName')),
  ].flat();
}

/** Returns the API version in which a CRD stores its objects, if only a webhook can convert others to that. */
export function convertedVersionOf({ ref, object }: SourceObject): string | undefined {
  if (ref.resource !== CRDS || textAt(object, 'spec', 'conversion', 'strategy') !== 'Webhook')
    return undefined;
  const version = listAt(object, 'spec', 'versions').find(
    (one) => valueAt(one, 'storage') === true,
  );
  return [textAt(object, 'spec', 'group'), textAt(version, 'name')].join('/');
}

/** Call it before the dry run, which fails for these objects. */
export async function awaitConversions(planning: Planning): Promise<void> {
  for (const crd of planning.open(CRDS)) {
    const stored = convertedVersionOf(crd);
    if (stored === undefined) continue;
    const config = valueAt(crd.wanted, 'spec', 'conversion', 'webhook', 'clientConfig');
    const server = await serverOf(`the conversion webhook of ${crd.ref.name}`, config, planning);
    for (const step of planning.open(crd.ref.name).filter(isWritten))
      if (server && step.resource.apiVersion !== stored) awaitProvider(step, server, 'needed');
  }
}

/** A pod gets its sidecars when it is created, so the webhook that adds them must be in force before. */
export async function awaitInjectors(planning: Planning): Promise<void> {
  const found = [];
  for (const step of planning.open(MUTATING).filter(({ action }) => action === 'create')) {
    for (const webhook of listAt(step.wanted, 'webhooks')) {
      const title = `the webhook ${textAt(webhook, 'name') ?? ''}`;
      const server = await serverOf(title, valueAt(webhook, 'clientConfig'), planning);
      if (server) found.push({ step, webhook, server });
    }
  }
  const early = providerNamespaces(found.map(({ server }) => server));
  const others = planning.steps.filter((one) => isWritten(one) && !early.has(one.ref.namespace));
  for (const { step, webhook, server } of found) {
    const inForce = { title: server.title, steps: [step], workloads: [] };
    for (const other of others) {
      if (!coversPodsOf(webhook, other, await namespaceOf(other, planning))) continue;
      awaitProvider(step, server);
      awaitProvider(other, inForce);
    }
  }
}

/** The helper that fills a claim needs a network, a volume and a driver that mounts it. */
export async function awaitDrivers(planning: Planning): Promise<void> {
  const claims = planning.open(CLAIMS).filter(({ isFilled }) => isFilled);
  const candidates = workloadsOf(planning).filter(isWritten);
  if (claims.length === 0 || candidates.length === 0) return;
  const accounts = await provisioningAccounts(planning);
  const mounts = ({ wanted }: Step, folder: RegExp) =>
    listAt(podSpecOf(wanted), 'volumes').some((one) =>
      folder.test(textAt(one, 'hostPath', 'path') ?? ''),
    );
  const provisions = ({ ref, wanted }: Step) =>
    accounts.has(accountId(ref.namespace, textAt(podSpecOf(wanted), 'serviceAccountName')));
  const providersOf = (title: string, workloads: Step[]): Provider[] => {
    const steps = workloads.flatMap((one) => [one, ...usedBy(one, planning)]);
    return workloads.length === 0 ? [] : [{ title, isDriver: true, steps, workloads }];
  };
  const drivers = candidates.filter((one) => mounts(one, CSI_FOLDER) || provisions(one));
  const network = providersOf(
    'the network driver',
    candidates.filter((one) => mounts(one, CNI_FOLDER) && !hasClaims(one)),
  );
  // One with a claim, such as an NFS server, builds on the others.
  const storage = [false, true].flatMap((is) =>
    providersOf(
      'the storage driver',
      drivers.filter((one) => hasClaims(one) === is),
    ),
  );
  for (const claim of claims) {
    const name = textAt(claim.wanted, 'spec', 'storageClassName') ?? '';
    // Any other class may have a driver that runs already.
    const isNewClass = planning.stepAt({ resource: CLASSES, name })?.action === 'create';
    const isNew = claim.action === 'create' && !textAt(claim.wanted, 'spec', 'volumeName');
    const isNeeded = isNew && isNewClass && storage.length === 1;
    const others = storage.filter(({ steps }) => !steps.includes(claim));
    // A webhook with a claim may need this driver.
    if (others.length < storage.length && claim.awaits)
      claim.awaits = claim.awaits.filter(({ provider }) => !provider.workloads.some(hasClaims));
    for (const one of network) awaitProvider(claim, one);
    for (const one of others) awaitProvider(claim, one, isNeeded ? 'needed' : undefined);
  }
}

const hasClaims = ({ wanted }: Step) => wantedClaims(wanted).length > 0;

const accountId = (namespace = '', name = 'default') => `${namespace}/${name}`;

/** A provisioner is known by its right to create volumes. A right to everything does not count. */
async function provisioningAccounts(planning: Planning): Promise<Set<string>> {
  const all = async (resource: string): Promise<JsonObject[]> => [
    ...planning.open(resource).map(({ wanted }) => wanted),
    ...((await planning.list(resource)) ?? []),
  ];
  const createsVolumes = (rule: unknown) =>
    listAt(rule, 'resources').includes('persistentvolumes') &&
    listAt(rule, 'verbs').some((verb) => verb === 'create' || verb === '*');
  const roles = (await all(`clusterroles${RBAC}`))
    .filter((role) => listAt(role, 'rules').some(createsVolumes))
    .map((role) => textAt(role, 'metadata', 'name'));
  return new Set(
    (await all(`clusterrolebindings${RBAC}`))
      .filter((binding) => roles.includes(textAt(binding, 'roleRef', 'name')))
      .flatMap((binding) => listAt(binding, 'subjects'))
      .filter((subject) => textAt(subject, 'kind') === 'ServiceAccount')
      .map((subject) => accountId(textAt(subject, 'namespace'), textAt(subject, 'name'))),
  );
}
