import type { PlanLine } from '../../../../core/plan';
import { blocker, warning } from '../../../../core/planLines';
import { shellWord } from '../../../../text/escape';
import { listAt, objectAt, textAt, valueAt } from '../../../shared/jsonValues';
import type { Json, JsonObject } from '../../../shared/jsonValues';
import { NAMESPACES } from '../../cluster/survey';
import { Refusal } from '../../cluster/cluster';
import { isWritten, refuse } from '../step';
import type { Step } from '../step';
import { idsText } from './lines';
import type { Planning } from '../planning';
import { covers } from './webhookRules';
import type { Write } from './webhookRules';

const PODS = { id: 'pods', apiVersion: 'v1', kind: 'Pod', namespaced: true };

interface Webhook {
  name: string;
  /** As kubectl names it. */
  configuration: string;
  spec: Json;
}

/**
 * Refuses the steps that a webhook without a server would stop, and names each such webhook.
 *
 * @param passed the steps whose dry run succeeded
 */
export async function checkWebhooks(
  planning: Planning,
  passed: ReadonlySet<Step>,
): Promise<PlanLine[]> {
  const steps = planning.steps.filter((step) => isWritten(step) || step.code === 'webhook');
  if (steps.length === 0) return [];
  const failed = new Set(steps.flatMap(({ failedWebhook }) => failedWebhook ?? []));
  const webhooks = await readWebhooks(planning);
  const lines = [...failed]
    .filter((name) => !webhooks.some((one) => one.name === name))
    .map((name) =>
      blocker(
        'kubernetes.webhook',
        titleOf(name),
        "Ask the cluster's administrator to repair it, or leave out the blocked objects.",
      ),
    );
  for (const webhook of webhooks) {
    const { name, spec } = webhook;
    if (!failed.has(name) && !(await hasNoServer(spec, planning))) continue;
    const atRisk: Step[] = [];
    let blocks = failed.has(name);
    for (const step of steps) {
      const effect = effectOn(step, spec, await namespaceOf(step, planning), passed.has(step));
      if (effect === 'mayStop') atRisk.push(step);
      if (effect !== 'stops') continue;
      blocks = true;
      step.acceptable = false;
      if (isWritten(step)) refuse(step, 'webhook', `${titleOf(name)}.`);
    }
    if (blocks) {
      lines.push(blocker('kubernetes.webhook', titleOf(name), wayOut(webhook)));
    } else if (atRisk.length > 0) {
      const risk = `It may stop these objects or their pods: ${idsText(atRisk)}.`;
      lines.push(warning('kubernetes.webhookRisk', titleOf(name), `${risk} ${wayOut(webhook)}`));
    }
  }
  return lines;
}

const titleOf = (name: string) => `The webhook ${name} does not respond`;

/** It deletes nothing, because the configuration may be in no backup. */
function wayOut({ name, configuration }: Webhook): string {
  const patch = JSON.stringify({ webhooks: [{ name, failurePolicy: 'Ignore' }] });
  return `Start its server, or leave out the objects that it stops. If its server needs this restore, let all writes pass without the webhook, restore, and repeat the command with "Fail" once its server runs: kubectl patch ${shellWord(configuration)} -p ${shellWord(patch)}`;
}

/** Those whose failure stops a write, if the user may list them. */
async function readWebhooks(planning: Planning): Promise<Webhook[]> {
  const webhooks: Webhook[] = [];
  for (const type of ['mutatingwebhookconfigurations', 'validatingwebhookconfigurations']) {
    for (const object of (await planning.list(`${type}.admissionregistration.k8s.io`)) ?? []) {
      const configuration = `${type}/${object.metadata.name}`;
      for (const spec of listAt(object, 'webhooks')) {
        if (textAt(spec, 'failurePolicy') !== 'Ignore')
          webhooks.push({ name: textAt(spec, 'name') ?? '', configuration, spec });
      }
    }
  }
  return webhooks;
}

/** False if that is not known, as for a URL. */
async function hasNoServer(webhook: Json, planning: Planning): Promise<boolean> {
  const [namespace, name] = ['namespace', 'name'].map((key) =>
    textAt(webhook, 'clientConfig', 'service', key),
  );
  if (name === undefined) return false;
  const services = await planning.list('services', namespace);
  const service = services?.find(({ metadata }) => metadata.name === name);
  if (service === undefined) return services !== undefined;
  if (textAt(service, 'spec', 'type') === 'ExternalName') return false;
  const endpoints = (await planning.list('endpointslices.discovery.k8s.io', namespace))
    ?.filter(({ metadata }) => textAt(metadata, 'labels', 'kubernetes.io/service-name') === name)
    .flatMap((slice) => listAt(slice, 'endpoints'));
  return endpoints?.every((one) => valueAt(one, 'conditions', 'ready') === false) === true;
}

/** Returns the step's Namespace as it will be when the step is written. */
async function namespaceOf(step: Step, planning: Planning): Promise<JsonObject | undefined> {
  if (step.ref.resource === NAMESPACES.id) return step.wanted;
  if (step.ref.namespace === undefined) return undefined;
  const ref = { resource: NAMESPACES.id, name: step.ref.namespace };
  const planned = planning.stepAt(ref);
  if (planned !== undefined && isWritten(planned)) return planned.wanted;
  const found = await planning.read({ ref, resource: NAMESPACES });
  return (found instanceof Refusal ? undefined : found) ?? planned?.wanted;
}

function effectOn(
  { resource, wanted, live }: Step,
  webhook: Json,
  namespace: JsonObject | undefined,
  hasPassed: boolean,
): 'stops' | 'mayStop' | undefined {
  const isCalled = (operation: Write['operation'], other?: Partial<Write>) =>
    covers(webhook, { operation, resource, object: wanted, namespace, ...other });
  // Finishing a new object is an update, which no dry run can try.
  const stops = isCalled(live ? 'UPDATE' : 'CREATE') ? !hasPassed : isCalled('UPDATE');
  if (stops) return listAt(webhook, 'matchConditions').length > 0 ? 'mayStop' : 'stops';
  const pod = objectAt(wanted, 'spec', 'template');
  const hasPods = listAt(pod, 'spec', 'containers').length > 0;
  return hasPods && isCalled('CREATE', { resource: PODS, object: pod }) ? 'mayStop' : undefined;
}
