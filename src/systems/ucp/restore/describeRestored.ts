import { messageOf } from '../../../core/errors';
import type { RunContext } from '../../../core/ports';
import { countText, truncatedListText } from '../../../text/figures';
import type { ListedNames } from '../api/apiSchemas';
import type { UcpConnections } from '../api/connections';
import { withApi } from '../api/ucpApi';
import { productName } from '../archive/layout';
import { readManagers } from '../managers';

type Facts = [name: string, value: string][];

const TIMEOUT_MS = 30_000;
const RUNNING = 'Running';
const ACCOUNTS = 'Users and teams';

/** Asks a restored UCP what it has. The restore is complete by then, so a failure is only reported. */
export async function describeRestored(ucp: UcpConnections, context: RunContext): Promise<Facts> {
  const timeout = AbortSignal.timeout(TIMEOUT_MS);
  const signal = AbortSignal.any([context.signal, timeout]);
  const notKnown = (name: string, error: unknown): Facts => [
    [name, `Not known. ${timeout.aborted ? 'UCP did not respond in time.' : messageOf(error)}`],
  ];
  const facts = await Promise.all([
    managerFacts(ucp, { ...context, signal }).catch((error: unknown) => notKnown(RUNNING, error)),
    accountFacts(ucp, signal).catch((error: unknown) => notKnown(ACCOUNTS, error)),
  ]);
  return facts.flat();
}

async function managerFacts(ucp: UcpConnections, context: RunContext): Promise<Facts> {
  const { managers } = await readManagers(ucp, context);
  const running = managers.flatMap(({ name, controller }) =>
    controller?.running
      ? `${productName(controller.version)} ${controller.version ?? 'of an unknown version'} on ${name}`
      : [],
  );
  return [[RUNNING, running.join(', ') || 'On none of the configured engines']];
}

async function accountFacts(ucp: UcpConnections, signal: AbortSignal): Promise<Facts> {
  const { apiAddress, clientBundle } = ucp.connection;
  if ((apiAddress ?? clientBundle) === undefined)
    return [
      [
        ACCOUNTS,
        'Not known, because no login for UCP is configured. Check them in its web interface.',
      ],
    ];
  return withApi(ucp, async (api) => {
    const users = await api.accounts('users', signal);
    const organizations = await api.accounts('orgs', signal);
    const teams: ListedNames = { names: [], hasMore: organizations.hasMore };
    for (const organization of organizations.names) {
      const { names, hasMore } = await api.teams(organization, signal);
      teams.names.push(...names.map((name) => `${organization}/${name}`));
      teams.hasMore ||= hasMore;
    }
    return [
      ['Users', namesText(users)],
      ['Organizations', namesText(organizations)],
      ['Teams', namesText(teams)],
    ];
  });
}

function namesText({ names, hasMore }: ListedNames): string {
  return hasMore ? `At least ${countText(names.length)}` : truncatedListText(names) || 'None';
}
