import { objectAt, textAt } from '../../../shared/jsonValues';
import type { PortableDefinition } from '../../objects/portable';
import { constrainedNode } from '../../objects/references';
import { writeContainer, type Sections } from './container';
import {
  nonEmptyList,
  formatComposeBytes,
  formatGoDuration,
  isComposeKey,
  userLabels,
  formatCpus,
  UnconvertedFields,
  shortName,
  compactMap,
  type ComposeValue,
  type ComposeMap,
} from './document';

function writeMode(mode: UnconvertedFields): ComposeMap | undefined {
  return (
    mode.nested('Replicated', (fields) => ({ replicas: fields.count('Replicas') })) ??
    mode.nested('Global', () => ({ mode: 'global' })) ??
    mode.nested('GlobalJob', () => ({ mode: 'global-job' })) ??
    mode.nested('ReplicatedJob', (job) => {
      const concurrent = job.count('MaxConcurrent');
      const total = job.count('TotalCompletions');
      if (concurrent !== total) {
        job.recordLoss('MaxConcurrent', 'Compose has one number for it and TotalCompletions');
      }
      return { mode: 'replicated-job', replicas: total };
    })
  );
}

const writeUpdateConfig = (update: UnconvertedFields): ComposeMap => ({
  parallelism: update.count('Parallelism'),
  delay: formatGoDuration(update.count('Delay')),
  failure_action: update.text('FailureAction'),
  monitor: formatGoDuration(update.count('Monitor')),
  max_failure_ratio: update.number('MaxFailureRatio'),
  order: update.text('Order'),
});

const writeRestartPolicy = (restart: UnconvertedFields): ComposeMap => ({
  condition: restart.text('Condition'),
  delay: formatGoDuration(restart.count('Delay')),
  max_attempts: restart.count('MaxAttempts'),
  window: formatGoDuration(restart.count('Window')),
});

const writeGenericResource = (resource: UnconvertedFields): ComposeMap => ({
  discrete_resource_spec: resource.nested('DiscreteResourceSpec', (spec) => ({
    kind: spec.text('Kind'),
    value: spec.count('Value') ?? 0,
  })),
});

const writeAmounts = (fields: UnconvertedFields): ComposeMap => ({
  cpus: formatCpus(fields.count('NanoCPUs')),
  memory: formatComposeBytes(fields.count('MemoryBytes')),
});

const writeResources = (fields: UnconvertedFields): ComposeMap => ({
  limits: fields.nested('Limits', (limits) => ({
    ...writeAmounts(limits),
    pids: limits.count('Pids'),
  })),
  reservations: fields.nested('Reservations', (reserved) => ({
    ...writeAmounts(reserved),
    generic_resources: nonEmptyList(reserved.each('GenericResources', writeGenericResource)),
  })),
});

function writePlacement(fields: UnconvertedFields, pinned: boolean): ComposeMap {
  const constraints = fields.texts('Constraints');
  for (const constraint of constraints ?? []) {
    if (constrainedNode(constraint) !== undefined) {
      fields.recordLoss('Constraints', 'names a node by the id that it has in this cluster');
    }
  }
  // The docker command gets the platforms from the registry along with the digest, and will do so again.
  if (pinned)
    fields.each('Platforms', (platform) => [platform.text('Architecture'), platform.text('OS')]);
  return {
    constraints,
    preferences: nonEmptyList(
      fields.each('Preferences', (preference) => ({
        spread: preference.nested('Spread', (spread) => spread.text('SpreadDescriptor')),
      })),
    ),
    max_replicas_per_node: fields.count('MaxReplicas'),
  };
}

const writePort = (fields: UnconvertedFields): ComposeMap =>
  compactMap({
    target: fields.count('TargetPort'),
    published: fields.count('PublishedPort'),
    protocol: fields.text('Protocol'),
    mode: fields.text('PublishMode'),
  }) ?? {};

/** Converts a service's `deploy` section and its ports, which the engine stores with the endpoint mode. */
function writeDeploy(
  spec: UnconvertedFields,
  task: UnconvertedFields,
  labels: ComposeValue,
  pinned: boolean,
): { deploy: ComposeMap | undefined; ports: ComposeMap[] | undefined } {
  const endpoint = spec.nested('EndpointSpec', (fields) => ({
    mode: fields.text('Mode'),
    ports: nonEmptyList(fields.each('Ports', writePort)),
  }));
  const deploy = compactMap({
    ...spec.nested('Mode', writeMode),
    labels,
    endpoint_mode: endpoint?.mode,
    update_config: spec.nested('UpdateConfig', writeUpdateConfig),
    rollback_config: spec.nested('RollbackConfig', writeUpdateConfig),
    restart_policy: task.nested('RestartPolicy', writeRestartPolicy),
    resources: task.nested('Resources', writeResources),
    placement: task.nested('Placement', (fields) => writePlacement(fields, pinned)),
  });
  return { deploy, ports: endpoint?.ports };
}

/** Returns a network's entry in the Compose file, or undefined if the network is unknown. */
type NetworkLookup = (name: string) => ComposeMap | undefined;

/** The networks that every node has. Services have no aliases in them. */
const PREDEFINED_NETWORKS = new Set(['bridge', 'host', 'none', 'default', 'nat']);

function writeNetworks(
  task: UnconvertedFields,
  service: string,
  sections: Sections,
  lookUpNetwork: NetworkLookup,
): ComposeMap {
  const attached: ComposeMap = {};
  if (!task.has('Networks')) task.recordLoss('Networks', 'none, and deploying attaches one');
  task.each('Networks', (network) => {
    const name = network.text('Target') ?? '';
    const definition = lookUpNetwork(name);
    if (definition === undefined) {
      network.recordLoss('Target', 'this network is not among the definitions');
      return;
    }
    const key = sections.networks.key(name, definition);
    if (key in attached) network.recordLoss('Target', 'attached twice');
    const aliases = network.texts('Aliases') ?? [];
    if (!PREDEFINED_NETWORKS.has(name) && !aliases.includes(service)) {
      network.recordLoss('Aliases', `without ${service}, which deploying adds`);
    }
    // Deploying adds the service's own name at the end.
    const extraAliases =
      aliases.at(-1) === service
        ? aliases.slice(0, -1)
        : aliases.filter((alias) => alias !== service);
    attached[key] = extraAliases.length === 0 ? null : { aliases: extraAliases };
  });
  return attached;
}

/** Converts a service of the stack, and returns it with its short name. */
export function writeService(
  portable: PortableDefinition,
  stack: string,
  sections: Sections,
  lookUpNetwork: NetworkLookup,
  losses: string[],
): [name: string, service: ComposeMap] {
  const spec = new UnconvertedFields(portable.body, losses, `service ${portable.name}`);
  const name = shortName(stack, spec.text('Name') ?? '') ?? '';
  if (!isComposeKey(name)) spec.recordLoss('Name', `not ${stack}_ and a name that Compose takes`);
  const container = objectAt(portable.body, 'TaskTemplate', 'ContainerSpec');
  const pinned = textAt(container, 'Image')?.includes('@') === true;
  const serviceLabels = userLabels(spec, stack);
  const written = spec.nested('TaskTemplate', (task) => {
    const inside = task.nested('ContainerSpec', (fields) =>
      writeContainer(fields, stack, userLabels(fields, stack), sections),
    );
    if (inside === undefined) task.recordLoss('ContainerSpec', 'none');
    const { deploy, ports } = writeDeploy(spec, task, serviceLabels, pinned);
    return compactMap({
      ...inside,
      networks: writeNetworks(task, name, sections, lookUpNetwork),
      ports,
      logging: task.nested('LogDriver', (log) =>
        compactMap({ driver: log.text('Name'), options: log.map('Options') }),
      ),
      deploy,
    });
  });
  spec.close();
  return [name, written ?? {}];
}
