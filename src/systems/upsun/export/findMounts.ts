import { posix } from 'node:path';
import { textToShown } from '../../../core/util/fileName';
import { messageOf } from '../../../core/errors';
import { isWithin } from '../../../core/util/posixPaths';
import type { Ask, Container } from './containers';
import type { Mount, Places } from './places';
import { inodesScript } from './placeScripts';

/** A mount as the deployment describes it. */
interface Declared extends Pick<Mount, 'id' | 'name' | 'inner'> {
  container: Container;
  source: string | undefined;
  /** The vendor's documents disagree on whether a worker shares its app's storage, so only `service` counts. */
  store: string;
  sourcePath: string;
  /** What its container reports, by the path in the mount. */
  inodes: Map<string, string>;
}

const TOP = '.';
const relative = (path: string) => posix.resolve('/', path).slice(1);
const mountId = ({ name }: Container, path: string) => `mount/${name}/${textToShown(path)}`;
const isTemporary = ({ source }: Declared) => source === 'tmp' || source === 'temporary';

/** Adds the mounts of all containers. Two count as one only if both the deployment and their containers say so. */
export async function findMounts(
  found: Places,
  containers: readonly Container[],
  ask: Ask,
): Promise<void> {
  const declared = containers.flatMap(declaredMounts);
  found.excluded.push(...declared.filter(isTemporary).map(({ id }) => id));
  const lasting = declared.filter((mount) => !isTemporary(mount));
  for (const container of containers) await readInodes(container, lasting, ask);
  const distinct = lasting.filter(
    (mount, at) => !lasting.slice(0, at).some((earlier) => showsAllOf(earlier, mount)),
  );
  const lack = (id: string, detail: string) =>
    found.lacking.push({ id, cause: 'notExported', detail });
  for (const mount of distinct) {
    const { id, name, inner, source, container } = mount;
    if (container.host === undefined) {
      found.unreached.push({ id, problem: messageOf(container.error) });
      continue;
    }
    const nested = nestedIn(mount, distinct);
    const keptFolders = foldersInUse(mount, lasting);
    found.places.push({
      id,
      type: 'mount',
      name,
      host: container.host,
      inner,
      nested,
      keptFolders,
    });
    if (source !== 'storage' && source !== 'service' && container.instances > 1)
      lack(id, 'only the first instance is read');
  }
  const seen = containers.flatMap((container) =>
    container.mountPoints.map((path) => mountId(container, path)),
  );
  for (const id of new Set(seen))
    if (!declared.some((mount) => mount.id === id)) lack(id, 'the deployment does not list it');
}

function declaredMounts(container: Container): Declared[] {
  const paths = new Set([...Object.keys(container.mounts).map(relative), ...container.mountPoints]);
  return Object.entries(container.mounts).map(([path, { source, service, source_path }]) => {
    const name = relative(path);
    return {
      id: mountId(container, name),
      name,
      inner: pathsBelow(name, [...paths]),
      container,
      source,
      store: JSON.stringify([source, service ?? container.name]),
      sourcePath: relative(source_path ?? path),
      inodes: new Map(),
    };
  });
}

/** Returns those of the paths that are in a folder, relative to it. */
function pathsBelow(folder: string, paths: readonly string[]): string[] {
  const prefix = folder === '' ? '' : `${folder}/`;
  return paths
    .filter((path) => path !== folder && path.startsWith(prefix))
    .map((path) => path.slice(prefix.length));
}

/** The sources and mount points of other mounts that would be in this one, if their store were the same. */
function foldersInUse(mount: Declared, all: readonly Declared[]): string[] {
  const used = all
    .filter((other) => other !== mount && other.source === mount.source)
    .flatMap(({ sourcePath, inner }) => [
      sourcePath,
      ...inner.map((path) => posix.join(sourcePath, path)),
    ]);
  return pathsBelow(mount.sourcePath, [...new Set(used)]);
}

/** A folder has the same inode in all containers, also over NFS. */
async function readInodes(container: Container, all: readonly Declared[], ask: Ask): Promise<void> {
  const mayContain = (outer: Declared, inner: Declared) =>
    outer !== inner && (outer.sourcePath === '' || isWithin(inner.sourcePath, outer.sourcePath));
  const folders = all
    .filter((mount) => mount.container === container)
    .filter((mount) => all.some((other) => mayContain(mount, other) || mayContain(other, mount)))
    .flatMap((mount) => [TOP, ...foldersInUse(mount, all)].map((path) => ({ mount, path })));
  const { host, name } = container;
  if (host === undefined || folders.length === 0) return;
  const script = inodesScript(folders.map(({ mount, path }) => posix.join(mount.name, path)));
  const inodes = (await ask({ host, script, purpose: `read the mounts of ${name}` })).split('\n');
  for (const [at, { mount, path }] of folders.entries())
    if (inodes[at]) mount.inodes.set(path, inodes[at]);
}

function showsAllOf(mount: Declared, other: Declared): boolean {
  return (
    mount.store === other.store &&
    mount.sourcePath === other.sourcePath &&
    mount.inodes.has(TOP) &&
    mount.inodes.get(TOP) === other.inodes.get(TOP) &&
    mount.inner.every((path) => other.inner.includes(path))
  );
}

function nestedIn(mount: Declared, all: readonly Declared[]): Mount['nested'] {
  return all.flatMap(({ id, sourcePath, store, inodes }) => {
    const [path] = pathsBelow(mount.sourcePath, [sourcePath]);
    if (path === undefined || mount.inner.some((inner) => isWithin(path, inner))) return [];
    const inode = inodes.get(TOP);
    const isSame = inode === undefined ? store === mount.store : inode === mount.inodes.get(path);
    return isSame ? { id, path } : [];
  });
}
