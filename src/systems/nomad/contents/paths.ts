import { textToShown, textToShownPart } from '../../../core/util/fileName';

/**
 * Returns a path such as `job/NAMESPACE/ID`. Nomad treats the name of a variable as a path, so its slashes make
 * folders. In all other names, as in the ID of a periodic job's run, a slash is escaped.
 */
export function objectPath(kind: string, ...names: string[]): string {
  if (kind !== 'variable') return [kind, ...names.map((name) => textToShownPart(name))].join('/');
  const namespace = names.slice(0, 1).map((name) => textToShownPart(name));
  const path = names.slice(1).map((name) => textToShown(name));
  return [kind, ...namespace, ...path].join('/');
}
