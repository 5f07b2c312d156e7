import { objectAt, textAt } from '../../../shared/jsonValues';

/** A port of the machine that a container publishes. */
export interface PublishedPort {
  /** Empty for all addresses. */
  address: string;
  port: number;
  protocol: string;
}

/** Lists the ports that a container asks for. Ports that the engine chooses, also from a range, are left out. */
export function publishedPorts(value: unknown): PublishedPort[] {
  const bindings = objectAt(value, 'HostConfig', 'PortBindings');
  return Object.entries(bindings).flatMap(([inside, hostBindings]) =>
    (Array.isArray(hostBindings) ? hostBindings : []).flatMap((binding) => {
      const port = Number(textAt(binding, 'HostPort'));
      const address = textAt(binding, 'HostIp') ?? '';
      return port > 0 ? [{ address, port, protocol: inside.split('/')[1] ?? 'tcp' }] : [];
    }),
  );
}

/** Whether two containers can't publish these ports at the same time. */
export function portsCollide(a: PublishedPort, b: PublishedPort): boolean {
  if (a.port !== b.port || a.protocol !== b.protocol) return false;
  return includesAddress(a.address, b.address) || includesAddress(b.address, a.address);
}

function includesAddress(address: string, other: string): boolean {
  const wildcard = other.includes(':') ? '::' : '0.0.0.0';
  return address === '' || address === other || address === wildcard;
}

/** Returns the machine's port if an engine's error says that it is in use. */
export function takenPortIn(message: string): string | undefined {
  if (!/address already in use|port is already allocated/.test(message)) return undefined;
  return / (?:[\d.]*|\[[\da-f:]+\]|::):(\d+)\b/.exec(message)?.[1];
}
