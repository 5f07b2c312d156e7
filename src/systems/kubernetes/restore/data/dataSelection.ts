import {
  type ItemSelector,
  parseSelector,
  type RestoreChoices,
} from '../../../../core/model/model';
import { selectorPath } from '../../../../core/model/restoreChoices';
import { isWithin } from '../../../../core/util/posixPaths';
import { CLAIMS } from '../../objects/known';

/** Which volumes, files and dumps the user has named. */
export class DataSelection {
  readonly #named: string[];
  readonly #excepted: string[];

  constructor({ only = [], except = [] }: RestoreChoices) {
    this.#named = only.map(selectorPath);
    this.#excepted = except.flatMap((text) => parseSelector(text) ?? []).map(selectorPath);
  }

  /** The claims that the named volumes and files need. */
  get claims(): ItemSelector[] {
    return this.#named.flatMap((path) => {
      const [kind, namespace = '', claim = ''] = path.split('/');
      return kind === 'volume'
        ? { kind: 'namespace', name: `${namespace}/${CLAIMS}/${claim}` }
        : [];
    });
  }

  isNamed(id: string): boolean {
    return this.#named.some((path) => isWithin(id, path));
  }

  isExcepted(id: string): boolean {
    return this.#excepted.some((path) => isWithin(id, path));
  }

  /** Returns the ID of a dump if all of it is named, and else those of its named databases. */
  partsOf(dump: string, databases: readonly string[] = []): string[] {
    if (this.isNamed(dump)) return [dump];
    return databases.map((name) => `${dump}/${name}`).filter((id) => this.#named.includes(id));
  }

  /** A claim brings all its data, unless it is only there for single files. */
  pathsIn(volume: string, isClaimChosen: boolean): string[] {
    if (isClaimChosen || this.isNamed(volume)) return [volume];
    return [...new Set(this.#named.filter((path) => isWithin(path, volume)))];
  }
}
