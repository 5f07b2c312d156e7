import type { ClusterStatus } from '../../core/model/model';
import { succeeds, tryParse } from '../../core/util/catchErrors';
import type { SetupCaller } from './caller';
import { type Draft, resolveDraft } from './draft';

const TEST_TIMEOUT_MS = 5000;

/**
 * If the address is that of one of several servers, adds those others that allow a backup with the same settings.
 * Backups then go on when one server is lost. Any other address may be a load balancer, and stays as it is.
 *
 * @returns also the status with these addresses, whose warnings can differ
 */
export async function withOtherServers(
  { dialog, machine, secrets }: SetupCaller,
  draft: Draft,
  status: ClusterStatus,
): Promise<{ draft: Draft; status: ClusterStatus }> {
  const unchanged = { draft, status };
  const { address } = draft.fields;
  if (typeof address !== 'string') return unchanged;
  const others = otherAddresses(address, status);
  const takesList = draft.system.schema.partial().safeParse({ address: [address] }).success;
  if (others.length === 0 || !takesList) return unchanged;
  const withAddresses = (list: string[]) => ({
    ...draft,
    fields: { ...draft.fields, address: list },
  });
  const statusAt = async (list: string[], cancelled: AbortSignal) => {
    const cluster = await resolveDraft(withAddresses(list), secrets.stored);
    const signal = AbortSignal.any([cancelled, AbortSignal.timeout(TEST_TIMEOUT_MS)]);
    return machine.call('status', { cluster, testAccess: true }, { signal });
  };
  const addWorking = async (signal: AbortSignal) => {
    const results = await Promise.all(others.map((other) => succeeds(statusAt([other], signal))));
    const list = [address, ...others.filter((_, at) => results[at])];
    if (list.length === 1) return unchanged;
    return { draft: withAddresses(list), status: await statusAt(list, signal).catch(() => status) };
  };
  const added = await dialog.skippable(() => dialog.wait('Testing the other servers…', addWorking));
  return added ?? unchanged;
}

/** Servers report their Raft addresses, so the scheme, the port and the path are taken from the known address. */
function otherAddresses(address: string, { servers }: ClusterStatus): string[] {
  const known = tryParse(() => new URL(address).hostname);
  const hosts = new Set(servers.flatMap((server) => server.address?.replace(/:\d+$/, '') ?? []));
  if (known === undefined || !hosts.delete(known)) return [];
  return [...hosts].map((host) => address.replace(`//${known}`, `//${host}`));
}
