import { badPageError } from './meta';
import type { Bucket, Page } from './pageScanner';

const MAX_DEPTH = 64;

/** Follows the tree through the summaries of its pages, and verifies it. */
export class PageTree<Entry extends { key: string }> {
  readonly #used = new Set<number>();

  constructor(private readonly pages: ReadonlyMap<number, Page<Entry>>) {}

  get usedPages(): number {
    return this.#used.size;
  }

  /** Returns a bucket's entries in order. Each bucket can be read once. @throws `snapshot.badPage` */
  read(root: Bucket<Entry>['root']): (Entry | Bucket<Entry>)[] {
    const found: (Entry | Bucket<Entry>)[] = [];
    const visit = (id: number, page: Page<Entry>, lowest: string, depth: number): void => {
      if (depth > MAX_DEPTH) throw badPageError(id, 'is too deep in the tree');
      for (const item of 'entries' in page ? page.entries : page.children) {
        if (item.key < lowest || item.key <= (found.at(-1)?.key ?? ''))
          throw badPageError(id, 'has keys in the wrong order');
        if ('entries' in page) found.push(item as Entry);
        else if ('page' in item) visit(item.page, this.#use(item.page), item.key, depth + 1);
      }
    };
    if (typeof root === 'number') visit(root, this.#use(root), '', 0);
    else visit(0, root, '', 0);
    return found;
  }

  #use(id: number): Page<Entry> {
    const page = this.pages.get(id);
    if (page === undefined) throw badPageError(id, 'is missing or damaged');
    for (let one = id; one < id + page.span; one++) {
      if (this.#used.has(one)) throw badPageError(one, 'is in the tree twice');
      this.#used.add(one);
    }
    return page;
  }
}
