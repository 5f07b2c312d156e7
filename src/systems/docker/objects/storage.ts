// What the storage of a volume or folder is. Only a sure share is saved once, and only a sure own disk is lost with its node.
import { posix } from 'node:path';
import type { MountEntry } from '../../../core/util/mountTable';
import { isWithin } from '../../../core/util/posixPaths';
import { isLoopback } from '../../../host/network/loopback';
import { textAt } from '../../shared/jsonValues';
import type { Definition } from '../archive/layout';

export type Storage = { kind: 'own' | 'unknown' } | Share;

/** Storage that belongs to no node. */
interface Share {
  kind: 'share';
  /** The same on each node. It has no password. */
  key: string;
  /** For a path: the nodes that have this storage there. */
  nodes?: readonly string[];
}

/** What a node has mounted. */
export interface NodeMounts {
  /** The same for nodes that are containers of one machine. */
  bootId: string;
  entries: readonly MountEntry[];
}

const OWN: Storage = { kind: 'own' };
export const UNKNOWN_STORAGE: Storage = { kind: 'unknown' };

/** The types of file systems whose data is on the machine that has mounted them. */
const LOCAL_TYPES = /^(?:tmpfs|ramfs|ext[234]|xfs|btrfs|zfs|f2fs|bcachefs|overlay)$/;
/** The types whose source names a server. */
const NETWORK_TYPES = /^(?:nfs4?|cifs|smb3|ceph|(?:fuse\.)?glusterfs)$/;
/** The options that decide which files a source leads to. A CIFS server can give each user other files. */
const ADDRESSING_OPTIONS = /^(?:addr|ip|user|username|domain|fs|mds_namespace)=/;
/** Besides loopback, these are another machine on each node. 172.17.0.1 is the default address of Docker's bridge. */
const RELATIVE_HOSTS =
  /^(?:0\.0\.0\.0|169\.254\..*|\[?fe80:.*|172\.17\.0\.1|localhost\..*|.*\.(?:localhost|docker\.internal))$/i;

export function isSameShare(storage: Storage, other: Storage): boolean {
  return storage.kind === 'share' && other.kind === 'share' && storage.key === other.key;
}

/** Returns what a definition says about its storage. That of a path is known only to the node: see `storageAt`. */
export function declaredStorageOf({ kind, name, value }: Definition): Storage {
  if (kind !== 'volume') return UNKNOWN_STORAGE;
  const driver = textAt(value, 'Driver') ?? 'local';
  if (driver !== 'local')
    return textAt(value, 'Scope') === 'global'
      ? { kind: 'share', key: `${driver} ${name}` }
      : UNKNOWN_STORAGE;
  const [type = '', source = '', options = ''] = ['type', 'device', 'o'].map((option) =>
    textAt(value, 'Options', option),
  );
  if (/\br?bind\b/.test(options)) return UNKNOWN_STORAGE;
  if (source === '' || LOCAL_TYPES.test(type)) return OWN;
  return networkStorageOf({ type, source, options }, '/');
}

/**
 * Returns the storage at a path of a node.
 *
 * @param path has no symbolic links
 * @param mounts by node, as far as they are known
 */
export function storageAt(
  path: string,
  node: string,
  mounts: ReadonlyMap<string, NodeMounts>,
): Storage {
  const own = mounts.get(node);
  if (own === undefined) return UNKNOWN_STORAGE;
  const found = mountedStorageOf(path, own);
  const inner = own.entries.filter(({ point }) => point !== path && isWithin(point, path));
  if (found.kind === 'share') {
    const nodes = [...mounts]
      .filter(([, other]) => isSameShare(found, mountedStorageOf(path, other)))
      .map(([name]) => name);
    const isOwnFolder = nodes.length === 1 && LOCAL_TYPES.test(mountOf(path, own)?.type ?? '');
    if (!isOwnFolder) return inner.length === 0 ? { ...found, nodes } : UNKNOWN_STORAGE;
  }
  const isLocal = found.kind !== 'unknown' && inner.every(({ type }) => LOCAL_TYPES.test(type));
  return isLocal ? OWN : UNKNOWN_STORAGE;
}

/** Of the mounts at one point, the last covers the others. */
function mountOf(path: string, { entries }: NodeMounts): MountEntry | undefined {
  const above = entries.filter(({ point }) => isWithin(path, point));
  return above.sort((a, b) => a.point.length - b.point.length).at(-1);
}

function mountedStorageOf(path: string, mounts: NodeMounts): Storage {
  const mount = mountOf(path, mounts);
  if (mount === undefined) return UNKNOWN_STORAGE;
  const folder = posix.join(mount.root, posix.relative(mount.point, path));
  if (!LOCAL_TYPES.test(mount.type)) return networkStorageOf(mount, folder);
  // A machine can pass a folder to several nodes that are its containers. Copies of a running machine have one boot ID
  // too, so whole disks and subvolumes do not count.
  const isPassedIn = mount.root !== '/' && mount.point !== '/' && mount.type !== 'btrfs';
  return isPassedIn ? { kind: 'share', key: `${mounts.bootId} ${mount.device} ${folder}` } : OWN;
}

/** @param folder below the source */
function networkStorageOf(
  { type, source, options }: Pick<MountEntry, 'type' | 'source' | 'options'>,
  folder: string,
): Storage {
  // `//user:password@nas/files`, `nas:/export`, `[fd00::1]:/export`, or `:/export` with the option `addr`.
  const [, server, path = ''] =
    /^\/\/(?:[^/]*@)?([^/]*)(.*)$/.exec(source) ?? /^([^/]*):(.*)$/.exec(source) ?? [];
  if (!NETWORK_TYPES.test(type) || server === undefined) return UNKNOWN_STORAGE;
  const addressing = options.split(',').filter((option) => ADDRESSING_OPTIONS.test(option));
  const addresses = addressing.flatMap((option) => /^(?:addr|ip)=(.+)/.exec(option)?.[1] ?? []);
  const hosts = [...server.split(','), ...addresses]
    .map((host) => host.replace(/^([^:]+|\[.*\]):\d+$/, '$1'))
    .filter((host) => host !== '');
  if (hosts.length === 0 || hosts.some((host) => isLoopback(host) || RELATIVE_HOSTS.test(host)))
    return UNKNOWN_STORAGE;
  const place = `${server}:${posix.resolve('/', path, `.${folder}`)}`;
  return { kind: 'share', key: [place, ...addressing.sort()].join(' ') };
}
