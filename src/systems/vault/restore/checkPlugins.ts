import * as z from 'zod';
import { coreErrors, messageOf, throwIfCancelled, unlessCancelled } from '../../../core/errors';
import { truncatedListText } from '../../../text/figures';
import type { VaultClient } from '../api/client';
import type { VaultCluster } from '../api/cluster';
import { listMounts, urlOf } from '../api/kv';
import { ifDenied } from '../api/sys';

const MOUNT_TABLES = [
  ['sys/mounts', ''],
  ['sys/auth', 'auth/'],
] as const;

/**
 * Tests the mounts of external plugins on the leader: Vault unseals even if their programs do not start. Returns what
 * was not tested.
 *
 * @param plugins as in the catalog: `name` or `name/version`
 * @throws `core.checkAfterRestore`
 */
export async function checkPlugins(
  cluster: VaultCluster,
  plugins: readonly string[],
  signal: AbortSignal,
): Promise<string[]> {
  const leader = await cluster.leader(signal);
  const names = new Set(plugins.map((plugin) => plugin.replace(/\/v\d[^/]*$/, '')));
  const unmounted = new Set(names);
  const untested: string[] = [];
  const broken: string[] = [];
  for (const [table, prefix] of MOUNT_TABLES) {
    const mounts = await listMounts(leader, table, signal)
      .catch(ifDenied)
      .catch(unlessCancelled((message) => message));
    if (!Array.isArray(mounts)) {
      untested.push(
        `the mounts of external plugins in ${table} (${mounts ?? 'the token may not read that path'})`,
      );
      unmounted.clear();
      continue;
    }
    for (const [path, { type }] of mounts.filter(([, mount]) => names.has(mount.type))) {
      unmounted.delete(type);
      const mount = `${prefix}${path} (plugin ${type})`;
      const state = await probeMount(leader, prefix + path, signal);
      if (state === 'broken') broken.push(mount);
      if (state === 'unknown') untested.push(`the mount ${mount}, which returned no help text`);
    }
  }
  if (broken.length > 0) {
    const {
      title,
      product: { program },
    } = cluster.target;
    throw coreErrors.checkAfterRestore({
      message: `${title} has the snapshot, but these mounts do not work, because their plugins did not start: ${truncatedListText(broken, 20)}.`,
      next: `If a server has no "plugin_directory", set it, then restart and unseal the server. Put the plugin's file from the time of the backup into that folder on each server. To use another file, run "${program} plugin register -sha256=SUM TYPE NAME", with any -version, -command and -args that it had. In both cases, then run "${program} plugin reload -plugin=NAME". You do not have to restore again.`,
    });
  }
  if (unmounted.size > 0)
    untested.push(
      `the external plugins for databases, or without a mount outside namespaces (${truncatedListText([...unmounted], 20)})`,
    );
  return untested;
}

/** A request for help reaches the plugin, changes nothing, and is allowed for each token. */
async function probeMount(leader: VaultClient, path: string, signal: AbortSignal) {
  try {
    await leader.get(
      { path: `${urlOf(path)}?help=1`, purpose: `describe ${path}`, signal },
      z.unknown(),
    );
    return 'working';
  } catch (error) {
    throwIfCancelled(signal);
    return /backend is nil|checksums did not match/.test(messageOf(error)) ? 'broken' : 'unknown';
  }
}
