import { drop, objectAt, picked, textAt, type JsonObject } from '../archive/jsonValues';
import { endpointBody } from './portable';
import { mainNetwork, withNames, type ContainerNames, type Naming } from './references';

export interface ContainerReplay {
  /** Body of `POST /containers/create`. */
  body: JsonObject;
  /**
   * Bodies of `POST /networks/NAME/connect`, by the network's name, without the container: engines before API 1.44 take
   * one network at the creation.
   */
  further: ReadonlyMap<string, JsonObject>;
}

/** What creates a container again as it was. */
export function replayContainer(
  container: JsonObject,
  names: ContainerNames,
  naming: Naming,
): ContainerReplay {
  const value = withNames(container, names, naming);
  const id = (textAt(container, 'Id') ?? '').slice(0, 12);
  const config = objectAt(value, 'Config');
  const host = objectAt(value, 'HostConfig');
  drop(host, 'ContainerIDFile');
  const main = mainNetwork(value);
  const endpoints = Object.entries(objectAt(value, 'NetworkSettings', 'Networks')).map(
    ([name, endpoint]) => [name, endpointBody(endpoint, id)] as const,
  );
  const first = endpoints.filter(([name]) => name === main);
  const isOwn = ([name]: readonly [string, JsonObject]) =>
    name !== main && name !== textAt(host, 'NetworkMode') && !(main === undefined && isUsual(name));
  return {
    body: {
      ...config,
      // Left out, the image's would be taken, also where the container was made without one.
      Entrypoint: config.Entrypoint ?? [],
      HostConfig: host,
      NetworkingConfig: { EndpointsConfig: Object.fromEntries(first) },
    },
    further: new Map(
      endpoints.filter(isOwn).map(([name, endpoint]) => [name, { EndpointConfig: endpoint }]),
    ),
  };
}

/** The network of containers that name none. */
function isUsual(name: string): boolean {
  return name === 'bridge' || name === 'nat';
}

/** Ports of the engine's machine that a container publishes, as `8080/tcp`; those the engine chooses are left out. */
export function publishedPorts(value: unknown): string[] {
  const bindings = objectAt(value, 'HostConfig', 'PortBindings');
  return Object.entries(bindings).flatMap(([port, places]) =>
    (Array.isArray(places) ? places : []).flatMap((place) => {
      const number = textAt(picked(place as JsonObject, 'HostPort'), 'HostPort') ?? '';
      return number === '' || number === '0' ? [] : [`${number}/${port.split('/')[1] ?? 'tcp'}`];
    }),
  );
}

/** Whether the engine had it running. */
export function isRunning(value: unknown): boolean {
  return objectAt(value, 'State').Running === true;
}
