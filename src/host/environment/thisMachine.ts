import { execFileSync } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { hostname, networkInterfaces, userInfo } from 'node:os';
import type { MachineIdentity } from '../../core/model/machineIdentity';
import { defined } from '../../core/util/defined';
import { tryParse } from '../../core/util/catchErrors';

/** Docker and Podman name a container's host after its ID. */
const CONTAINER_HOST = /^[0-9a-f]{12}$/;

/** Bridges and tunnels come and go. */
const NETWORK_CARD = /^(eth|en|em|wl|bond|Ethernet|Wi-Fi)/;

let computerName: string | undefined;

export function thisMachine(): MachineIdentity {
  const user = tryParse(() => userInfo().username) ?? 'unknown';
  const given = givenName();
  const host = given ?? (process.platform === 'darwin' ? nameOfMac() : hostname());
  const name = `${user}@${host}`.replace(/^[.@-]|[^\p{L}\p{N}_.@-]/gu, '_');
  // machine-id(5) asks programs to publish only a keyed hash.
  const machineId = tryParse(() => readFileSync('/etc/machine-id', 'utf8').trim()) ?? '';
  // Containers can share their host's network cards, and a chosen name stands for a machine of its own.
  const hardware = given === undefined ? hardwareOf(tryParse(networkInterfaces) ?? {}) : undefined;
  return {
    name: name.slice(0, 200),
    id: keyedHash(machineId).slice(0, 8),
    ...defined({ hardware }),
  };
}

/**
 * A clone has all files of its original, but needs other network cards to run next to it. Returns undefined if the
 * addresses do not tell: Docker derives them from the IP address, and QEMU and VirtualBox give each guest its own
 * network with 10.0.2.15.
 */
export function hardwareOf(interfaces: ReturnType<typeof networkInterfaces>): string | undefined {
  const cards = Object.entries(interfaces)
    .filter(([name]) => NETWORK_CARD.test(name))
    .map(([, addresses = []]) => addresses)
    .filter((addresses) => addresses.every(({ address }) => address !== '10.0.2.15'));
  const macs = cards.flat().flatMap(({ mac }) => (/^(02:42|00:00:00):/.test(mac) ? [] : mac));
  return macs.length === 0 ? undefined : keyedHash([...new Set(macs)].sort().join()).slice(0, 16);
}

function keyedHash(text: string): string {
  return createHmac('sha256', 'cluster-backup').update(text).digest('hex');
}

/** A container or pod gets a new host name whenever it is replaced. */
function givenName(): string | undefined {
  const { CLUSTER_BACKUP_MACHINE: chosen, KUBERNETES_SERVICE_HOST: podApi } = process.env;
  if (chosen) return chosen;
  return podApi || CONTAINER_HOST.test(hostname()) ? 'container' : undefined;
}

/** A Mac takes its host name from the network that it is in. */
function nameOfMac(): string {
  const options = { encoding: 'utf8', stdio: 'pipe', timeout: 5000 } as const;
  computerName ??= tryParse(() =>
    execFileSync('/usr/sbin/scutil', ['--get', 'ComputerName'], options).trim(),
  );
  return computerName || hostname();
}
