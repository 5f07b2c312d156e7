import { drop, objectAt, picked, textAt, type JsonObject } from '../archive/jsonValues';
import { endpointBody } from './portable';
import { mainNetwork, withNames, type ContainerNames, type Naming } from './references';

export interface ContainerReplay {
  /** Body of `POST /containers/create`. */
  body: JsonObject;
  /**
   * Bodies for `POST /networks/NAME/connect` by network name, without the container's ID. Engines before API 1.44
   * accept only one network at creation.
   */
  further: ReadonlyMap<string, JsonObject>;
}

/** Builds the requests that recreate a container. */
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
      // If omitted, the image's entrypoint is used, even if the container was created without one.
      Entrypoint: config.Entrypoint ?? [],
      HostConfig: host,
      NetworkingConfig: { EndpointsConfig: Object.fromEntries(first) },
    },
    further: new Map(
      endpoints.filter(isOwn).map(([name, endpoint]) => [name, { EndpointConfig: endpoint }]),
    ),
  };
}

/** Whether it is the network of containers that specify none. */
function isUsual(name: string): boolean {
  return name === 'bridge' || name === 'nat';
}

/** Lists the host ports that a container publishes, as `8080/tcp`. Ports that the engine chooses are left out. */
export function publishedPorts(value: unknown): string[] {
  const bindings = objectAt(value, 'HostConfig', 'PortBindings');
  return Object.entries(bindings).flatMap(([port, places]) =>
    (Array.isArray(places) ? places : []).flatMap((place) => {
      const number = textAt(picked(place as JsonObject, 'HostPort'), 'HostPort') ?? '';
      return number === '' || number === '0' ? [] : [`${number}/${port.split('/')[1] ?? 'tcp'}`];
    }),
  );
}

export function isRunning(value: unknown): boolean {
  return objectAt(value, 'State').Running === true;
}
