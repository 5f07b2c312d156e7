import type { RunContext } from '../../../core/ports';
import type { VaultCluster } from '../api/cluster';
import type { VaultFacts } from '../snapshot/facts';
import { checkPlugins } from './checkPlugins';
import { checkRequests } from './checkRequests';
import type { Survey } from './survey';

/**
 * Tests that the restored cluster does its job, with the token for the check or else the configured login. Returns what
 * was not tested.
 *
 * @throws `core.checkAfterRestore`
 */
export async function checkWorking(
  cluster: VaultCluster,
  source: VaultFacts,
  token: string | undefined,
  context: RunContext,
): Promise<string[]> {
  const given = token === undefined ? undefined : cluster.withToken(token);
  try {
    let loggedIn = (await checkRequests(cluster, source, context)) ? cluster : undefined;
    const ifLost = 'This is the token that was given for the check.';
    if (given && (await checkRequests(given, source, context, ifLost))) loggedIn = given;
    const { plugins } = source;
    if (loggedIn) return plugins ? await checkPlugins(loggedIn, plugins, context.signal) : [];
    return [
      'the data, because the configured login no longer works',
      ...(plugins ? ['the mounts of external plugins'] : []),
    ];
  } finally {
    await given?.close();
  }
}

/** A request shows only that one audit device works on the leader. Returns the rest, and warns with a way to test it. */
export function untestedSetup(
  { target }: VaultCluster,
  { auditId, plugins }: VaultFacts,
  { working, unchecked }: Survey,
  { log }: RunContext,
): string[] {
  const untested: string[] = [];
  if (auditId !== undefined) {
    untested.push('each audit device, because one that works hides the others');
    log.warn(
      `If the backup has several audit devices, some may not work. Look for "failed to create audit entry" and "failed to audit" in the leader's log.`,
    );
  }
  const parts = [auditId && 'audit devices', plugins && 'external plugins']
    .filter(Boolean)
    .join(' and ');
  if (parts !== '' && working.length + unchecked.length > 1) {
    untested.push(`the ${parts} on the standbys`);
    log.warn(
      `A standby sets up its ${parts} only when it becomes the leader, so the next failover can fail. To test that while all servers run, repeat "${target.product.program} operator step-down" until each has been the leader and served a request. Requests pause at each change. If a server never becomes the leader, check its log.`,
    );
  }
  return untested;
}
