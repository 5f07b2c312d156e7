/**
 * Converts a link to a path at the configured API address. Links may name another host (that of a region, with the API
 * under `/api`), but the access token must not be sent anywhere else.
 *
 * @param href the platform's link, absolute or relative
 * @param prefix the path prefix of the configured address; removed if the link has it too
 */
export function linkToApiPath(href: string, prefix: string): string {
  const { pathname, search } = new URL(href, 'https://link.invalid');
  const path = pathname + search;
  for (const before of [prefix, '/api']) {
    if (before !== '' && path.startsWith(`${before}/`)) return path.slice(before.length);
  }
  return path;
}

/** Removes the query. A log's link inherits the query of the list that it came from, and is refused with it. */
export function withoutQuery(path: string): string {
  return path.replace(/[?#].*$/, '');
}

/** Builds a path from encoded IDs. IDs may contain slashes, because environments are named after branches. */
export function encodePath(...parts: readonly string[]): string {
  return parts.map((part) => `/${encodeURIComponent(part)}`).join('');
}
