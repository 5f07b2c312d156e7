import { listAt, objectAt, textAt, valueAt, type JsonObject } from '../../shared/jsonValues';

/** Lists the ports published through the ingress network, as `8080/tcp`. */
export function publishedPorts(spec: unknown): string[] {
  return listAt(spec, 'EndpointSpec', 'Ports').flatMap((port) => {
    const number = valueAt(port, 'PublishedPort');
    if (typeof number !== 'number' || number === 0) return [];
    if (textAt(port, 'PublishMode') === 'host') return [];
    return `${number}/${textAt(port, 'Protocol') ?? 'tcp'}`;
  });
}

export function withoutPorts(spec: JsonObject, ports: readonly string[]): JsonObject {
  const Ports = listAt(spec, 'EndpointSpec', 'Ports').filter(
    (entry) =>
      !publishedPorts({ EndpointSpec: { Ports: [entry] } }).some((port) => ports.includes(port)),
  );
  return { ...spec, EndpointSpec: { ...objectAt(spec, 'EndpointSpec'), Ports } };
}
