import { type RawName, type TextName, textToRaw } from '../../../core/util/fileName';
import type { SavedEntry } from './packedEntries';

/** Finds the names of files by the paths that restic reports. It stores a path only if that spells the name differently. */
export class ReportedNames {
  private readonly plain = new Set<RawName>();
  private readonly others = new Map<TextName, RawName[]>();

  /** @param top the path of the place */
  constructor(private readonly top: string) {}

  get size(): number {
    return this.plain.size + this.others.size;
  }

  add({ name, path }: SavedEntry): void {
    if (path === `${this.top}/${name}`) this.plain.add(name);
    else this.others.set(path, [...(this.others.get(path) ?? []), name]);
  }

  all(): RawName[] {
    return [...this.plain, ...this.others.values()].flat();
  }

  at(path: TextName): RawName[] {
    const name = textToRaw(path.slice(this.top.length + 1));
    return this.plain.has(name) ? [name] : (this.others.get(path) ?? []);
  }
}
