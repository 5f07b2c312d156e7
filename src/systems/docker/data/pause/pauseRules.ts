import * as z from 'zod';
import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { portOf } from '../../engine/host';
import type { EngineTarget } from '../../engine/target';
import type { Definition } from '../../archive/layout';
import type { RunningContainer } from './containers';
import { findOwnContainerIds } from '../../cluster/ownContainer';
import { matchesName } from '../../objects/namePattern';

/** Describes the containers that are never paused, because the backup depends on them. */
export interface PauseRules {
  /** IDs or ID prefixes of the container that this program runs in. */
  ownContainerIds: readonly string[];
  /** Paths of engines' sockets. */
  sockets: readonly string[];
  /** The ports that the backup connects to, and what each is for. */
  ports: ReadonlyMap<number, string>;
  /** Ports that the swarm publishes for a service, by its name. */
  published: ReadonlyMap<string, readonly number[]>;
  /** `neverPause` of the configuration. */
  names: readonly string[];
}

const DEFAULT_SOCKETS = ['/var/run/docker.sock', '/run/docker.sock'];

const serviceSchema = z.looseObject({
  Endpoint: z
    .looseObject({
      Ports: z.array(z.looseObject({ PublishedPort: z.number().nullish() })).nullish(),
    })
    .nullish(),
});

/**
 * @param targets the connections to the engines
 * @param backupFolder the path of the backup folder
 * @param definitions of the cluster, including its services
 */
export async function buildPauseRules(
  targets: readonly EngineTarget[],
  backupFolder: string | undefined,
  definitions: readonly Definition[],
  names: readonly string[],
): Promise<PauseRules> {
  const ports = new Map<number, string>();
  const sockets = [...DEFAULT_SOCKETS];
  for (const { host, tls } of targets) {
    if (host.kind === 'socket') sockets.push(host.path);
    else if (host.kind !== 'relay')
      ports.set(
        host.kind === 'ssh' ? (host.port ?? 22) : portOf(host, tls !== undefined),
        'an engine',
      );
  }
  const backupFolderPort =
    backupFolder === undefined ? undefined : await findMountPort(backupFolder);
  if (backupFolderPort !== undefined) ports.set(backupFolderPort, 'the backup folder');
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
  return { ownContainerIds: await findOwnContainerIds(), sockets, ports, published, names };
}

/** Returns why a container is never paused, as a sentence, or undefined if it may be paused. */
export function findPauseExclusion(
  { id, name, service, folders, ports }: RunningContainer,
  rules: PauseRules,
): string | undefined {
  if (rules.ownContainerIds.some((own) => id.startsWith(own))) {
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

const DEFAULT_MOUNT_PORTS: Readonly<Record<string, number>> = {
  nfs: 2049,
  nfs4: 2049,
  cifs: 445,
  smb3: 445,
  'fuse.sshfs': 22,
};

/**
 * Returns the port of the server that a folder is mounted from, or undefined for a local folder.
 *
 * @param mounts the content of `/proc/self/mounts`, which exists only on Linux
 */
export async function findMountPort(
  folder: string,
  mounts = readFile('/proc/self/mounts', 'utf8').catch(() => ''),
): Promise<number | undefined> {
  const path = resolve(folder);
  let longest = '';
  let port: number | undefined;
  for (const line of (await mounts).split('\n')) {
    const [, at = '', type = '', options = ''] = line.split(' ').map(unescapeMountField);
    const isAbove = path === at || path.startsWith(at.endsWith('/') ? at : `${at}/`);
    // Of two mounts at the same path, the later one is visible.
    if (at === '' || !isAbove || at.length < longest.length) continue;
    longest = at;
    const portOption = /(?:^|,)port=([1-9]\d*)/.exec(options)?.[1];
    port =
      type in DEFAULT_MOUNT_PORTS ? Number(portOption ?? DEFAULT_MOUNT_PORTS[type]) : undefined;
  }
  return port;
}

/** Spaces and similar characters are written as three octal digits (getmntent(3)). */
function unescapeMountField(field: string): string {
  return field.replace(/\\([0-7]{3})/g, (_, digits: string) =>
    String.fromCharCode(parseInt(digits, 8)),
  );
}
