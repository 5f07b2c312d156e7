import { parentFolders, parentName, type RawName } from '../../../../../core/util/fileName';

/**
 * The entries of an existing folder while the backup's content is written over it. What is not written is newer, and is
 * deleted. Names are relative.
 */
export class ExistingEntries {
  /** Whether each entry is a folder. Parents come first. */
  private readonly unwritten = new Map<RawName, boolean>();
  private readonly kept = new Set<RawName>();
  private readonly aboveKept = new Set<RawName>();
  /** Whether there is more than folders and kept entries. */
  hasFiles = false;

  /** @param nested paths that stay unless they are written */
  constructor(private readonly nested: readonly RawName[]) {}

  add(name: RawName, isFolder: boolean, isKept: boolean): void {
    if (name === '' || this.isKept(name)) return;
    if (isKept) {
      this.kept.add(name);
      for (const folder of parentFolders(name)) this.aboveKept.add(folder);
      return;
    }
    this.unwritten.set(name, isFolder);
    this.hasFiles ||= !isFolder;
  }

  /** Whether an entry exists and is kept, or lies in such a folder. */
  isKept(name: RawName): boolean {
    return this.kept.size > 0 && [name, ...parentFolders(name)].some((one) => this.kept.has(one));
  }

  /** Whether deleting a folder would delete something that must stay. `''` is the folder itself. */
  protects(folder: RawName): boolean {
    const isBelow = (name: RawName) => folder === '' || name.startsWith(`${folder}/`);
    if (folder === '' ? this.kept.size > 0 : this.aboveKept.has(folder)) return true;
    return this.nested.some((name) => isBelow(name) && this.unwritten.has(name));
  }

  /** Notes that an entry is written. @returns whether one of another kind has to be deleted first */
  replace(name: RawName, isFolder: boolean): boolean {
    const wasFolder = this.unwritten.get(name);
    this.unwritten.delete(name);
    return wasFolder !== undefined && wasFolder !== isFolder;
  }

  /** Lists the outermost entries to delete. @param isWrittenFolder whether the content has this folder */
  newer(isWrittenFolder: (name: RawName) => boolean): RawName[] {
    const nested = new Set(this.nested);
    const above = new Set([...this.aboveKept, ...this.nested.flatMap(parentFolders)]);
    const entered = new Set<RawName>();
    const names: RawName[] = [];
    for (const [name, isFolder] of this.unwritten) {
      const parent = parentName(name);
      if (nested.has(name) || !(isWrittenFolder(parent) || entered.has(parent))) continue;
      if (isFolder && above.has(name)) entered.add(name);
      else names.push(name);
    }
    return names;
  }
}
