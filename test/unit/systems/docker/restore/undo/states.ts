import type { Definition } from '../../../../../../src/systems/docker/archive/layout';
import type { PlanInput } from '../../../../../../src/systems/docker/changes/model';
import { SwarmState } from '../../../../../../src/systems/docker/restore/undo/swarmState';
import { definitionsOf } from '../../../../../support/swarm/definitions';
import { sourceWith, targetWith } from '../../../../../support/swarm/restoring';

export function config(Name: string, data: string, Labels = {}): Definition[] {
  const Data = Buffer.from(data).toString('base64');
  return definitionsOf({ configs: [{ ID: `${Name}-id`, Spec: { Name, Data, Labels } }] });
}

interface ServiceSettings {
  configs?: string[];
  port?: number;
  container?: object;
  task?: object;
  mode?: object;
}

export function service(Name: string, settings: ServiceSettings = {}): Definition[] {
  const { configs = [], port, container, task, mode = { Replicated: { Replicas: 1 } } } = settings;
  const Configs = configs.map((ConfigName, index) => ({
    ConfigName,
    ConfigID: `${ConfigName}-id`,
    File: { Name: `file${index}` },
  }));
  const Spec = {
    Name,
    Mode: mode,
    TaskTemplate: { ContainerSpec: { Image: 'app:1', Configs, ...container }, ...task },
    EndpointSpec: { Ports: port === undefined ? [] : [{ TargetPort: 80, PublishedPort: port }] },
  };
  return definitionsOf({ services: [{ ID: `${Name}-id`, Version: { Index: 1 }, Spec }] });
}

export const state = (...lists: Definition[][]): SwarmState => new SwarmState(lists.flat());

/** Returns what a restore of `from` into `now` is planned with. */
export function inputOf(
  from: SwarmState,
  now: SwarmState,
  more: Partial<PlanInput> = {},
): PlanInput {
  return {
    source: { ...sourceWith({}), definitions: from.definitions, names: from.names },
    target: targetWith({}, { definitions: now.definitions, names: now.names }),
    facts: { images: new Map(), contents: new Map() },
    choices: {},
    payloads: {},
    ...more,
  };
}
