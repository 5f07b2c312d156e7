import { posix } from 'node:path';
import type { ComposeVolume } from './composeYaml';
import { interpolate, type Variables } from './variables';

/** A path that only the user's shell or another machine can resolve: `~/x`, `oci://…`, `git@…`, `C:\…`. */
const FOREIGN_PATH = /^(~|git@|[a-z][a-z+]*:\/\/|[a-z]:[\\/])/i;

/** What the paths in a Compose file are resolved with. */
export interface Base {
  folder: string;
  variables: Variables;
}

/** A bind mount in a Compose file. `source` is undefined if only the user's shell can resolve it. */
export interface DeclaredMount {
  source: string | undefined;
  target: string;
  readOnly: boolean;
}

export function pathOf(template: string, { folder, variables }: Base): string | undefined {
  return resolved(interpolate(template, variables), folder);
}

function resolved(path: string | undefined, folder: string): string | undefined {
  return path === undefined || FOREIGN_PATH.test(path) ? undefined : posix.resolve(folder, path);
}

/** Reads an entry of a service's `volumes`. Undefined if it is no bind mount. */
export function declaredMountOf(volume: ComposeVolume, base: Base): DeclaredMount | undefined {
  if (typeof volume !== 'string') {
    const { type, source, target, read_only } = volume;
    if (type !== 'bind' || source === undefined) return undefined;
    return { source: pathOf(source, base), target, readOnly: read_only === true };
  }
  // A colon in `${NAME:-default}` separates nothing.
  const text = interpolate(volume, base.variables);
  if (text === undefined) return { source: undefined, target: volume, readOnly: false };
  const [source = '', target, options = ''] = text.split(':');
  if (target === undefined || !/^[./~]/.test(source)) return undefined;
  return {
    source: resolved(source, base.folder),
    target,
    readOnly: options.split(',').includes('ro'),
  };
}
