import * as z from 'zod';
import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { portOf } from '../../shared/docker/engine/host';
import type { EngineTarget } from '../../shared/docker/engine/target';
import type { Definition } from '../archive/layout';
import { matchesName } from '../leftOut';
import type { RunningContainer } from './containers';
import { ownContainerIds } from './ownContainer';

/** Which containers are never paused, because a backup could not go on without them. */
export interface PauseRules {
  /** Ids of this program's own container, or their beginnings. */
  own: readonly string[];
  /** Paths of engines' sockets. */
  sockets: readonly string[];
  /** Ports that something is reached through, and what. */
  ports: ReadonlyMap<number, string>;
  /** Ports that the swarm publishes for a service, by its name. */
  published: ReadonlyMap<string, readonly number[]>;
  /** `neverPause` of the configuration. */
  names: readonly string[];
}

const SOCKETS = ['/var/run/docker.sock', '/run/docker.sock'];

const serviceSchema = z.looseObject({
  Endpoint: z
    .looseObject({
      Ports: z.array(z.looseObject({ PublishedPort: z.number().nullish() })).nullish(),
    })
    .nullish(),
});

/**
 * @param targets how the engines are reached
 * @param vault folder of the vault
 * @param definitions of the cluster: its services among them
 */
export async function pauseRules(
  targets: readonly EngineTarget[],
  vault: string | undefined,
  definitions: readonly Definition[],
  names: readonly string[],
): Promise<PauseRules> {
  const ports = new Map<number, string>();
  const sockets = [...SOCKETS];
  for (const { host, tls } of targets) {
    if (host.kind === 'socket') sockets.push(host.path);
    else
      ports.set(
        host.kind === 'ssh' ? (host.port ?? 22) : portOf(host, tls !== undefined),
        'an engine',
      );
  }
  const ofVault = vault === undefined ? undefined : await mountPort(vault);
  if (ofVault !== undefined) ports.set(ofVault, 'the vault');
  const published = new Map(
    definitions
      .filter(({ kind }) => kind === 'service')
      .map(({ name, value }) => [
        name,
        (serviceSchema.parse(value).Endpoint?.Ports ?? []).flatMap(
          (one) => one.PublishedPort ?? [],
        ),
      ]),
  );
  return { own: await ownContainerIds(), sockets, ports, published, names };
}

/** Why a container is never paused, as a sentence; undefined for one that may be. */
export function whyNeverPaused(
  { id, name, service, folders, ports }: RunningContainer,
  rules: PauseRules,
): string | undefined {
  if (rules.own.some((own) => id.startsWith(own))) {
    return `Container ${name} is never paused: this program runs in it.`;
  }
  const isAbove = (folder: string, socket: string) =>
    folder === socket || socket.startsWith(folder.endsWith('/') ? folder : `${folder}/`);
  if (folders.some((folder) => rules.sockets.some((socket) => isAbove(folder, socket)))) {
    return `Container ${name} is never paused: it can reach the engine’s socket.`;
  }
  const open = [...ports, ...(rules.published.get(service ?? '') ?? [])];
  const port = open.find((one) => rules.ports.has(one));
  if (port !== undefined) {
    return `Container ${name} is never paused: it publishes port ${port}, and ${rules.ports.get(port) ?? ''} is reached through that port.`;
  }
  const isNamed = rules.names.some((pattern) =>
    [name, service].some((one) => one !== undefined && matchesName(pattern, one)),
  );
  return isNamed ? `Container ${name} is never paused: \`neverPause\` names it.` : undefined;
}

const PORTS: Readonly<Record<string, number>> = {
  nfs: 2049,
  nfs4: 2049,
  cifs: 445,
  smb3: 445,
  'fuse.sshfs': 22,
};

/**
 * The port of the server that a folder is mounted from; undefined for a folder of this machine.
 *
 * @param mounts what `/proc/self/mounts` says; it does not exist on other systems than Linux
 */
export async function mountPort(
  folder: string,
  mounts = readFile('/proc/self/mounts', 'utf8').catch(() => ''),
): Promise<number | undefined> {
  const path = resolve(folder);
  let longest = '';
  let port: number | undefined;
  for (const line of (await mounts).split('\n')) {
    const [, at = '', type = '', options = ''] = line.split(' ').map(unescaped);
    const isAbove = path === at || path.startsWith(at.endsWith('/') ? at : `${at}/`);
    // Of two at the same place, the later one is seen.
    if (at === '' || !isAbove || at.length < longest.length) continue;
    longest = at;
    const given = /(?:^|,)port=([1-9]\d*)/.exec(options)?.[1];
    port = type in PORTS ? Number(given ?? PORTS[type]) : undefined;
  }
  return port;
}

/** Blanks and the like are written as three octal digits (getmntent(3)). */
function unescaped(field: string): string {
  return field.replace(/\\([0-7]{3})/g, (_, digits: string) =>
    String.fromCharCode(parseInt(digits, 8)),
  );
}
