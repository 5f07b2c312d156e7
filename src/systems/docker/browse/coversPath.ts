import { shownToText } from '../../../core/util/fileName';
import type { BackupScope, ItemSelector } from '../../../core/model/model';
import type { PartialBackup } from '../../../core/ports';
import { PER_NODE_KINDS } from '../archive/layout';
import { coversFolderPath, FOLDERS_PREFIX } from '../objects/folders/coverage';

/** See `covers`. The paths are those of `SwarmWalker`. */
export function coversPath(backup: PartialBackup, path: string): boolean {
  const { parts, only, incomplete } = backup;
  const id = shownToText(path);
  const isLost = (lost: string) =>
    isInFolder(id, lost) || (isFolder(id) && lost.startsWith(id)) || isOnLostNode(id, lost);
  const isInScope = id.startsWith(FOLDERS_PREFIX)
    ? coversFolderPath(backup, id)
    : only.length === 0 || only.some((selector) => isChosen(id, selector));
  return hasPartsFor(parts, id) && isInScope && !incomplete.some(isLost);
}

/** A file takes reading its whole volume. A dump exists only in backups. */
export function liveScopeOf(path: string): { scope: BackupScope; isSlow: boolean } | undefined {
  const id = shownToText(path);
  if (hasPartsFor(['definitions'], id)) return { scope: { parts: ['definitions'] }, isSlow: false };
  const [kind, ...names] = id.split('/');
  if (kind !== 'volume' && kind !== 'folder') return undefined;
  const only = [{ kind, name: (kind === 'volume' ? names.slice(0, 2) : names).join('/') }];
  return { scope: { parts: ['volumes'], only }, isSlow: true };
}

function hasPartsFor(parts: readonly string[], id: string): boolean {
  const [kind, ...names] = id.split('/');
  if (id === '') return ['definitions', 'volumes', 'dumps'].every((part) => parts.includes(part));
  if (kind === 'dump') return parts.includes('dumps');
  if (kind === 'folder') return parts.includes('volumes');
  if (kind !== 'volume') return parts.includes('definitions');
  // `volume/node1/data` is the volume's definition, which both parts contain.
  const isDefinition = names.length === 2 && !isFolder(id);
  return parts.includes('volumes') || (isDefinition && parts.includes('definitions'));
}

/** The objects of a stack, and those that a service needs, are not known by their names. */
function isChosen(id: string, { kind, name }: ItemSelector): boolean {
  const [first, node = ''] = id.split('/');
  if (first === 'dump') return kind === 'service' && isInFolder(id, `dump/${name}`);
  return [`${kind}/${name}`, `${kind}/${node}/${name}`].some(
    (chosen) => id === chosen || id.startsWith(`${chosen}/`),
  );
}

/** A volume that could not be read still has its definition. A dump or a mounted file has nothing else. */
function isInFolder(id: string, folder: string): boolean {
  return id.startsWith(`${folder}/`) || (id === folder && /^(dump|folder)\//.test(id));
}

/** The objects of a single engine are unknown if it did not respond. */
function isOnLostNode(id: string, lost: string): boolean {
  if (!lost.startsWith('node/')) return false;
  return [...PER_NODE_KINDS].some((kind) => {
    const folder = `${kind}/${lost.slice('node/'.length)}/`;
    return id.startsWith(folder) || (isFolder(id) && folder.startsWith(id));
  });
}

function isFolder(id: string): boolean {
  return id === '' || id.endsWith('/');
}
