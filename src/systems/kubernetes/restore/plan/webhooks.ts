import type { PlanLine } from '../../../../core/model/plan';
import { info, warning } from '../../../../core/model/planLines';
import { shellWord } from '../../../../text/escape';
import { type Json, type JsonObject, listAt, textAt, valueAt } from '../../../shared/jsonValues';
import { awaitProvider, isWritten, refuse, type Step } from '../step';
import { idsText } from './lines';
import type { Planning } from '../planning';
import { serverOf } from './providers';
import { covers, coversPodsOf, namespaceOf, type Write } from './webhookRules';
import { CLAIMS } from '../../objects/known';

interface Webhook {
  name: string;
  /** As kubectl names it. */
  configuration: string;
  spec: Json;
}

type Effect = 'stops' | 'stopsPods' | 'mayStop';

/**
 * Deals with each webhook that does not respond. The objects that it guards wait for its server if this restore brings
 * that back, and are refused otherwise.
 *
 * @param passed the steps whose dry run succeeded
 */
export async function checkWebhooks(
  planning: Planning,
  passed: ReadonlySet<Step>,
): Promise<PlanLine[]> {
  const steps = planning.steps.filter(isWritten);
  if (steps.length === 0) return [];
  const failed = new Set(steps.flatMap(({ failedWebhook }) => failedWebhook ?? []));
  const webhooks = await readWebhooks(planning);
  const lines: PlanLine[] = [];
  for (const name of [...failed].filter((own) => !webhooks.some((one) => one.name === own))) {
    const stopped = steps.filter(({ failedWebhook }) => failedWebhook === name);
    lines.push(refuseAll(stopped, name, "Ask the cluster's administrator to repair it."));
  }
  for (const webhook of webhooks) {
    const { name, spec } = webhook;
    if (!failed.has(name) && !(await hasNoServer(spec, planning))) continue;
    const effects = new Map<Step, Effect>();
    for (const step of steps) {
      const effect = effectOn(step, spec, await namespaceOf(step, planning), passed.has(step));
      if (effect !== undefined) effects.set(step, effect);
    }
    if (effects.size > 0) lines.push(await holdBack(webhook, effects, planning));
  }
  return lines;
}

async function holdBack(
  webhook: Webhook,
  effects: ReadonlyMap<Step, Effect>,
  planning: Planning,
): Promise<PlanLine> {
  const { name, spec } = webhook;
  const server = await serverOf(`the webhook ${name}`, valueAt(spec, 'clientConfig'), planning);
  const isStopped = (step: Step) => (effects.get(step) ?? 'mayStop') !== 'mayStop';
  if (server !== undefined && !server.steps.some(isStopped)) {
    server.advice = wayOut(webhook);
    const held = [...effects.keys()].filter((step) => !server.steps.includes(step));
    for (const step of held)
      awaitProvider(step, server, effects.get(step) === 'stops' ? 'needed' : undefined);
    // It may also guard the helpers of claims, and the record of the restore.
    for (const claim of planning.open(CLAIMS))
      if (claim.isFilled && !server.steps.includes(claim)) awaitProvider(claim, server);
    return info(
      'kubernetes.webhookFirst',
      `The webhook ${name} is restored first`,
      `These objects wait until it responds: ${idsText(held)}.`,
    );
  }
  const stopped = [...effects.keys()].filter((step) => effects.get(step) === 'stops');
  if (stopped.length > 0) return refuseAll(stopped, name, wayOut(webhook));
  const risk = `It may stop these objects or their pods: ${idsText([...effects.keys()])}.`;
  return warning('kubernetes.webhookRisk', titleOf(name), `${risk} ${wayOut(webhook)}`);
}

function refuseAll(steps: readonly Step[], name: string, advice: string): PlanLine {
  for (const step of steps) {
    step.acceptable = false;
    refuse(step, 'webhook', `${titleOf(name)}.`);
  }
  return warning('kubernetes.webhook', titleOf(name), `It blocks ${idsText(steps)}. ${advice}`);
}

const titleOf = (name: string) => `The webhook ${name} does not respond`;

/** It deletes nothing, because the configuration may be in no backup. */
function wayOut({ name, configuration }: Webhook): string {
  const patch = JSON.stringify({ webhooks: [{ name, failurePolicy: 'Ignore' }] });
  return `Start its server, and restore again. If its server needs this restore, let all writes pass without the webhook, restore, and repeat the command with "Fail" once its server runs: kubectl patch ${shellWord(configuration)} -p ${shellWord(patch)}`;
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

function effectOn(
  step: Step,
  webhook: Json,
  namespace: JsonObject | undefined,
  hasPassed: boolean,
): Effect | undefined {
  const { resource, wanted, live, failedWebhook } = step;
  if (failedWebhook === textAt(webhook, 'name')) return 'stops';
  const isCalled = (operation: Write['operation']) =>
    covers(webhook, { operation, resource, object: wanted, namespace });
  const isCertain = listAt(webhook, 'matchConditions').length === 0;
  // Finishing a new object is an update, which no dry run can try.
  const stops = isCalled(live ? 'UPDATE' : 'CREATE') ? !hasPassed : isCalled('UPDATE');
  if (stops) return isCertain ? 'stops' : 'mayStop';
  if (!coversPodsOf(webhook, step, namespace)) return undefined;
  return isCertain ? 'stopsPods' : 'mayStop';
}
