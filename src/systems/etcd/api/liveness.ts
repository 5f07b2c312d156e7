import { hasCode, throwIfCancelled } from '../../../core/errors';
import type { ListedMember, Member } from './cluster';
import { GrpcClient } from './grpc';
import { withTimeLimit } from '../../../core/util/timeLimit';

const PROBE_TIMEOUT_MS = 5000;

/** Returns undefined if it is not known. */
type IsAlive = (member: ListedMember) => boolean | undefined;

export function livenessByMetrics(own: Member, metrics: string): IsAlive {
  return ({ id }) =>
    id === own.id ||
    new RegExp(`^etcd_network_active_peers\\{.*Remote="${id.toString(16)}"\\} [1-9]`, 'm').test(
      metrics,
    );
}

/** Asks the members that did not respond at a configured address, at the addresses that they advertise. */
export async function probeLiveness(
  { best, members, failures }: { best: Member; members: Member[]; failures: Error[] },
  listed: readonly ListedMember[],
  signal: AbortSignal,
): Promise<IsAlive> {
  const responded = (id: bigint) => members.find((member) => member.id === id);
  const isComplete = members.length + failures.length >= listed.length;
  const asked = isComplete ? [] : listed.filter(({ id }) => id === best.id || !responded(id));
  const found = await Promise.all(asked.map((member) => probe(best, member, signal)));
  throwIfCancelled(signal);
  const probed = new Map(asked.map(({ id }, at) => [id, found[at]]));
  // Through a tunnel, the advertised address of a running member does not respond either.
  const isSilenceFailure = isComplete || probed.get(best.id)?.isOther === false;
  return ({ id, name }) => {
    const response = responded(id) ?? probed.get(id);
    if (response === undefined) return isSilenceFailure || name === '' ? false : undefined;
    if ('isOther' in response && response.isOther) return undefined;
    // A member that is cut off from the others responds, but has no leader.
    return response.leaderId !== 0n || best.leaderId === 0n;
  };
}

/** Sends no login. Returns undefined without a response. `isOther`: another server has that address here. */
async function probe(
  { client: { settings }, leaderId }: Member,
  { id, clientUrls }: ListedMember,
  signal: AbortSignal,
) {
  const { protocol } = new URL(settings.origin);
  for (const origin of clientUrls.filter((url) => url.startsWith(protocol) && URL.canParse(url))) {
    const client = new GrpcClient({ ...settings, origin });
    try {
      const limited = withTimeLimit(signal, PROBE_TIMEOUT_MS);
      const status = await client.call('Maintenance/Status', {}, limited);
      return { isOther: status.message(1).integer(2) !== id, leaderId: status.integer(4) };
    } catch (error) {
      if (hasCode(error, 'etcd.denied')) return { isOther: false, leaderId };
    } finally {
      client.close();
    }
  }
  return undefined;
}
