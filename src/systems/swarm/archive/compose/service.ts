import { objectAt, textAt } from '../jsonValues';
import type { Portable } from '../portable';
import { constrainedNode } from '../references';
import { writeContainer, type Sections } from './container';
import {
  any,
  bytes,
  duration,
  isKey,
  ownLabels,
  processors,
  Remainder,
  shortName,
  some,
  type Written,
  type WrittenMap,
} from './section';

function writeMode(mode: Remainder): WrittenMap | undefined {
  return (
    mode.within('Replicated', (of) => ({ replicas: of.count('Replicas') })) ??
    mode.within('Global', () => ({ mode: 'global' })) ??
    mode.within('GlobalJob', () => ({ mode: 'global-job' })) ??
    mode.within('ReplicatedJob', (job) => {
      const concurrent = job.count('MaxConcurrent');
      const total = job.count('TotalCompletions');
      if (concurrent !== total) {
        job.lose('MaxConcurrent', 'Compose has one number for it and TotalCompletions');
      }
      return { mode: 'replicated-job', replicas: total };
    })
  );
}

const updateConfig = (update: Remainder): WrittenMap => ({
  parallelism: update.count('Parallelism'),
  delay: duration(update.count('Delay')),
  failure_action: update.text('FailureAction'),
  monitor: duration(update.count('Monitor')),
  max_failure_ratio: update.number('MaxFailureRatio'),
  order: update.text('Order'),
});

const restartPolicy = (restart: Remainder): WrittenMap => ({
  condition: restart.text('Condition'),
  delay: duration(restart.count('Delay')),
  max_attempts: restart.count('MaxAttempts'),
  window: duration(restart.count('Window')),
});

const generic = (resource: Remainder): WrittenMap => ({
  discrete_resource_spec: resource.within('DiscreteResourceSpec', (spec) => ({
    kind: spec.text('Kind'),
    value: spec.count('Value') ?? 0,
  })),
});

const amounts = (of: Remainder): WrittenMap => ({
  cpus: processors(of.count('NanoCPUs')),
  memory: bytes(of.count('MemoryBytes')),
});

const resources = (of: Remainder): WrittenMap => ({
  limits: of.within('Limits', (limits) => ({ ...amounts(limits), pids: limits.count('Pids') })),
  reservations: of.within('Reservations', (reserved) => ({
    ...amounts(reserved),
    generic_resources: any(reserved.each('GenericResources', generic)),
  })),
});

function placement(of: Remainder, pinned: boolean): WrittenMap {
  const constraints = of.texts('Constraints');
  for (const constraint of constraints ?? []) {
    if (constrainedNode(constraint) !== undefined) {
      of.lose('Constraints', 'names a node by the id that it has in this cluster');
    }
  }
  // The docker command gets the platforms from the registry along with the digest, and will do so again.
  if (pinned)
    of.each('Platforms', (platform) => [platform.text('Architecture'), platform.text('OS')]);
  return {
    constraints,
    preferences: any(
      of.each('Preferences', (preference) => ({
        spread: preference.within('Spread', (spread) => spread.text('SpreadDescriptor')),
      })),
    ),
    max_replicas_per_node: of.count('MaxReplicas'),
  };
}

const port = (of: Remainder): WrittenMap =>
  some({
    target: of.count('TargetPort'),
    published: of.count('PublishedPort'),
    protocol: of.text('Protocol'),
    mode: of.text('PublishMode'),
  }) ?? {};

/** Converts a service's `deploy` section and its ports, which the engine stores with the endpoint mode. */
function writeDeploy(
  spec: Remainder,
  task: Remainder,
  labels: Written,
  pinned: boolean,
): { deploy: WrittenMap | undefined; ports: WrittenMap[] | undefined } {
  const endpoint = spec.within('EndpointSpec', (of) => ({
    mode: of.text('Mode'),
    ports: any(of.each('Ports', port)),
  }));
  const deploy = some({
    ...spec.within('Mode', writeMode),
    labels,
    endpoint_mode: endpoint?.mode,
    update_config: spec.within('UpdateConfig', updateConfig),
    rollback_config: spec.within('RollbackConfig', updateConfig),
    restart_policy: task.within('RestartPolicy', restartPolicy),
    resources: task.within('Resources', resources),
    placement: task.within('Placement', (of) => placement(of, pinned)),
  });
  return { deploy, ports: endpoint?.ports };
}

/** Returns a network's entry in the Compose file, or undefined if the network is unknown. */
type NetworkWords = (name: string) => WrittenMap | undefined;

/** The networks that every node has. Services have no aliases in them. */
const PREDEFINED = new Set(['bridge', 'host', 'none', 'default', 'nat']);

function attach(
  task: Remainder,
  service: string,
  sections: Sections,
  words: NetworkWords,
): WrittenMap {
  const attached: WrittenMap = {};
  if (!task.has('Networks')) task.lose('Networks', 'none, and deploying attaches one');
  task.each('Networks', (network) => {
    const name = network.text('Target') ?? '';
    const definition = words(name);
    if (definition === undefined) {
      network.lose('Target', 'this network is not among the definitions');
      return;
    }
    const key = sections.networks.key(name, definition);
    if (key in attached) network.lose('Target', 'attached twice');
    const aliases = network.texts('Aliases') ?? [];
    if (!PREDEFINED.has(name) && !aliases.includes(service)) {
      network.lose('Aliases', `without ${service}, which deploying adds`);
    }
    // Deploying adds the service's own name at the end.
    const more =
      aliases.at(-1) === service
        ? aliases.slice(0, -1)
        : aliases.filter((alias) => alias !== service);
    attached[key] = more.length === 0 ? null : { aliases: more };
  });
  return attached;
}

/** Converts a service of the stack, and returns it with its short name. */
export function writeService(
  portable: Portable,
  stack: string,
  sections: Sections,
  words: NetworkWords,
  losses: string[],
): [name: string, service: WrittenMap] {
  const spec = new Remainder(portable.body, losses, `service ${portable.name}`);
  const name = shortName(stack, spec.text('Name') ?? '') ?? '';
  if (!isKey(name)) spec.lose('Name', `not ${stack}_ and a name that Compose takes`);
  const container = objectAt(portable.body, 'TaskTemplate', 'ContainerSpec');
  const pinned = textAt(container, 'Image')?.includes('@') === true;
  const serviceLabels = ownLabels(spec, stack);
  const written = spec.within('TaskTemplate', (task) => {
    const inside = task.within('ContainerSpec', (of) =>
      writeContainer(of, stack, ownLabels(of, stack), sections),
    );
    if (inside === undefined) task.lose('ContainerSpec', 'none');
    const { deploy, ports } = writeDeploy(spec, task, serviceLabels, pinned);
    return some({
      ...inside,
      networks: attach(task, name, sections, words),
      ports,
      logging: task.within('LogDriver', (log) =>
        some({ driver: log.text('Name'), options: log.map('Options') }),
      ),
      deploy,
    });
  });
  spec.close();
  return [name, written ?? {}];
}
