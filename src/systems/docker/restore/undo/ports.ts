import type { Definition } from '../../archive/layout';
import { publishedPorts } from '../../objects/servicePorts';

/** A service with its definition after the undo, and its current one. */
interface Publisher {
  definition: Definition;
  now: Definition | undefined;
}

function portsOf(service: Definition | undefined): string[] {
  return publishedPorts(service?.value.Spec);
}

/** Puts a service that gives up a port before the service that takes it. */
export function inPortOrder<T extends Publisher>(services: readonly T[]): T[] {
  const owners = new Map(services.flatMap((one) => portsOf(one.now).map((port) => [port, one])));
  const seen = new Set<T>();
  const withOwners = (service: T | undefined): T[] => {
    if (service === undefined || seen.has(service)) return [];
    seen.add(service);
    return [
      ...portsOf(service.definition).flatMap((port) => withOwners(owners.get(port))),
      service,
    ];
  };
  return services.flatMap(withOwners);
}

/** Lists the ports that a service must give up before its turn, because it has swapped them with an earlier one. */
export function portsInTheWay<T extends Publisher>(service: T, ordered: readonly T[]) {
  const current = portsOf(service.now);
  return ordered
    .slice(0, ordered.indexOf(service))
    .flatMap((taker) =>
      portsOf(taker.definition).flatMap((port) => (current.includes(port) ? { port, taker } : [])),
    );
}
