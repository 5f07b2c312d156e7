import type { ClusterStatus } from '../../core/model/model';
import { succeeds, tryParse } from '../../core/util/catchErrors';
import type { SetupCaller } from './caller';
import { type Draft, resolveDraft } from './draft';

const TEST_TIMEOUT_MS = 5000;

/**
 * If the address is that of one of several servers, adds those others that allow a backup with the same settings.
 * Backups then go on when one server is lost. Any other address may be a load balancer, and stays as it is.
 */
export async function withOtherServers(
  { dialog, machine, secrets }: SetupCaller,
  draft: Draft,
  status: ClusterStatus,
): Promise<Draft> {
  const { address } = draft.fields;
  if (typeof address !== 'string') return draft;
  const others = otherAddresses(address, status);
  const takesList = draft.system.schema.partial().safeParse({ address: [address] }).success;
  if (others.length === 0 || !takesList) return draft;
  const withAddresses = (list: string[]) => ({
    ...draft,
    fields: { ...draft.fields, address: list },
  });
  const allowsBackup = async (other: string, cancelled: AbortSignal) => {
    const cluster = await resolveDraft(withAddresses([other]), secrets.stored);
    const signal = AbortSignal.any([cancelled, AbortSignal.timeout(TEST_TIMEOUT_MS)]);
    await machine.call('status', { cluster, testAccess: true }, { signal });
  };
  const results = await dialog.skippable(() =>
    dialog.wait('Testing the other servers…', (signal) =>
      Promise.all(others.map((other) => succeeds(allowsBackup(other, signal)))),
    ),
  );
  const working = others.filter((_, at) => results?.[at]);
  return working.length === 0 ? draft : withAddresses([address, ...working]);
}

/** Servers report their Raft addresses, so the scheme, the port and the path are taken from the known address. */
function otherAddresses(address: string, { servers }: ClusterStatus): string[] {
  const known = tryParse(() => new URL(address).hostname);
  const hosts = new Set(servers.flatMap((server) => server.address?.replace(/:\d+$/, '') ?? []));
  if (known === undefined || !hosts.delete(known)) return [];
  return [...hosts].map((host) => address.replace(`//${known}`, `//${host}`));
}
