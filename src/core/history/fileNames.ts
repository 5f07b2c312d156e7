import type { ContentsEntry } from '../ports';

/** What Windows does not allow in a name: some characters, a final dot or space, and the names of devices. */
const INVALID_ON_WINDOWS = /[<>:"|?*\\]|[. ]$|^(?=(?:con|prn|aux|nul|com\d|lpt\d)(?:\.|$))./gi;

/** The entries of a volume that have no content, only facts such as the target of a link. */
export const SPECIAL_KINDS: ReadonlySet<string> = new Set([
  'symlink',
  'character',
  'block',
  'fifo',
]);

/**
 * Names the entries of a folder as files, so that they can be copied to any disk without replacing each other.
 *
 * @param folder the path of the folder, with its final `/`
 */
export function fileNamesOf(
  folder: string,
  entries: readonly ContentsEntry[],
): Map<string, ContentsEntry> {
  const named = new Map<string, ContentsEntry>();
  /** By the name as a disk compares it that ignores case. */
  const taken = new Map<string, ContentsEntry>();
  const claim = (name: string, entry: ContentsEntry): boolean => {
    const key = comparable(name);
    if (taken.has(key)) return false;
    taken.set(key, entry);
    named.set(name, entry);
    return true;
  };
  const folders = entries.filter(isFolder);
  // An empty object with the folder's own path only marks the folder.
  const files = entries.filter((one) => !isFolder(one) && (one.path !== folder || one.size !== 0));
  // All plain names are given out first, so that an added suffix never displaces one.
  const left = [...folders, ...files].filter((entry) => !claim(plainName(folder, entry), entry));
  for (const entry of left) {
    const name = plainName(folder, entry);
    const isLikeFolder = !isFolder(entry) && taken.get(comparable(name))?.kind === 'folder';
    const base = isLikeFolder ? `${name}.${entry.kind}` : name;
    let number = 1;
    while (!claim(number === 1 ? base : `${base}~${number}`, entry)) number++;
  }
  return named;
}

function plainName(folder: string, entry: ContentsEntry): string {
  const part = entry.path.slice(folder.length, isFolder(entry) ? -1 : undefined);
  const name = part.replace(INVALID_ON_WINDOWS, percentEncode) || '%2F';
  // An editor would take its settings and tasks from a `.vscode` at the top.
  const visible = folder === '' ? name.replace(/^\./, percentEncode) : name;
  return SPECIAL_KINDS.has(entry.kind) ? `${visible}.${entry.kind}` : visible;
}

function isFolder({ kind }: ContentsEntry): boolean {
  return kind === 'folder';
}

function comparable(name: string): string {
  return name.normalize().toLowerCase();
}

function percentEncode(character: string): string {
  return `%${character.charCodeAt(0).toString(16).toUpperCase()}`;
}
