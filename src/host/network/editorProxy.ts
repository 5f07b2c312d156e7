import type { Environment } from '../../core/util/environment';

/** Set if the variables have the values of the editor's settings, so that messages name those. */
export const FROM_EDITOR = 'CLUSTER_BACKUP_EDITOR_PROXY';

/**
 * Returns all variables about proxies as the editor's settings change them, so that restic and rclone follow these too.
 * As in VS Code, its proxy comes before that of the environment. The exceptions of both apply.
 */
export function proxyVariablesFor(
  { proxy, noProxy }: { proxy: string; noProxy: readonly string[] },
  env: Environment,
): Environment {
  const inBothSpellings = (
    name: string,
    change: (current: string | undefined) => string | undefined,
  ) => {
    const [lower, upper] = [env[name], env[name.toUpperCase()]];
    return {
      [name]: change(lower || upper) ?? lower,
      [name.toUpperCase()]: change(upper || lower) ?? upper,
    };
  };
  const address = proxy.trim() || undefined;
  // For VS Code, .example.com covers example.com too.
  const exceptions = noProxy.map((entry) => entry.trim().replace(/^\./, '')).join(',');
  return {
    ...inBothSpellings('https_proxy', () => address),
    ...inBothSpellings('http_proxy', () => address),
    ...inBothSpellings('no_proxy', (current) =>
      exceptions === '' ? undefined : [current, exceptions].filter(Boolean).join(','),
    ),
    [FROM_EDITOR]: address && '1',
  };
}
