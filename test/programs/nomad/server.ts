import { randomUUID } from 'node:crypto';
import { ensureFromCondaForge } from '../condaForge';
import {
  bodyOf,
  type Member,
  type MemberOptions,
  type Members,
  startMembers,
} from '../hashicorp/members';
import { defaultVersion } from '../hashicorp/version';
import { oneForAllTests } from '../sharing';

/** `oldest` has all kinds of objects that the tests use, but keeps the keys of variables outside the snapshot. */
export const nomadVersions = {
  beforeVariables: '1.3.14',
  oldest: '1.7.7',
  newest: '1.11.3',
} as const;
export type NomadVersion = keyof typeof nomadVersions;

/** With `tls`, clients need the certificate too. */
export interface NomadOptions extends MemberOptions {
  version?: NomadVersion;
  /** Default: true. */
  acl?: boolean;
  /** Further settings, as in Nomad's own configuration file. */
  config?: Record<string, unknown> & { server?: object };
}

export interface RunningNomad extends Members {
  /** Returns the index of the leader, or undefined if there is none. */
  readonly leader: () => Promise<number | undefined>;
  readonly waitForLeader: () => Promise<number>;
  readonly snapshot: () => Promise<Buffer>;
}

export function ensureNomad(version: NomadVersion = defaultVersion()): Promise<string> {
  return ensureFromCondaForge('nomad', `nomad=${nomadVersions[version]}`);
}

/** One server with ACLs. The test files of a process share it, so each uses names of its own. */
export const sharedNomad = oneForAllTests(() => startNomad());

/** Starts private servers without clients, and waits until they accept variables and make snapshots. */
export async function startNomad(options: NomadOptions = {}): Promise<RunningNomad> {
  const { version = defaultVersion(), acl = true } = options;
  return startMembers(
    {
      name: 'Nomad',
      program: await ensureNomad(version),
      version: nomadVersions[version],
      serverCommand: 'agent',
      probePath: '/v1/status/leader?stale',
      tlsNames: ['DNS:server.global.nomad'],
      configOf: (member, all) => serverConfig(member, all, { ...options, acl }),
    },
    options,
    async (members, all) => {
      const nomad = asNomad(members, all);
      await nomad.waitForLeader();
      if (acl) await bootstrapAcls(nomad);
      if (version !== 'beforeVariables') await waitForKeyring(nomad);
      return nomad;
    },
  );
}

function asNomad(members: Members, all: readonly Member[]): RunningNomad {
  const leader = async (): Promise<number | undefined> => {
    const known = await members
      .api('GET', '/v1/status/leader?stale', undefined, { token: '' })
      .catch(() => '');
    const index = all.findIndex(({ ports }) => known === `127.0.0.1:${ports.raft}`);
    return members.running().includes(index) ? index : undefined;
  };
  return Object.assign(members, {
    leader,
    waitForLeader: () => members.until('Nomad to have a leader', leader),
    snapshot: async () => bodyOf(await members.request('GET', '/v1/operator/snapshot'), 'Nomad'),
  });
}

async function bootstrapAcls(nomad: RunningNomad): Promise<void> {
  const secret = randomUUID();
  nomad.token = secret;
  await nomad.until('Nomad to have a management token', async () => {
    // A request that failed during an election may still have been applied, so only the token's use counts.
    const body = JSON.stringify({ BootstrapSecret: secret });
    await nomad.request('POST', '/v1/acl/bootstrap', { body, token: '' });
    return Promise.all(
      nomad
        .running()
        .map((server) => nomad.api('GET', '/v1/acl/tokens?stale', undefined, { server })),
    );
  });
}

async function waitForKeyring(nomad: RunningNomad): Promise<void> {
  const path = '/v1/var/cluster-backup-ready';
  await nomad.until('Nomad to accept a variable', async () => {
    await nomad.api('PUT', path, { Items: { ready: 'yes' } });
    return nomad.api('DELETE', path);
  });
}

function serverConfig(
  member: Member,
  all: readonly Member[],
  { acl, config }: NomadOptions,
): object {
  const { name, dataFolder, ports, tls } = member;
  const others = all.filter((one) => one !== member).map((one) => `127.0.0.1:${one.ports.gossip}`);
  return {
    name,
    data_dir: dataFolder,
    bind_addr: '127.0.0.1',
    ports: { http: ports.http, rpc: ports.raft, serf: ports.gossip },
    advertise: { http: '127.0.0.1', rpc: '127.0.0.1', serf: '127.0.0.1' },
    disable_update_check: true,
    acl: { enabled: acl },
    consul: {
      // Nomad would otherwise find a Consul of this machine.
      address: `unix://${dataFolder}/no-consul`,
      auto_advertise: false,
      server_auto_join: false,
      client_auto_join: false,
    },
    ...(tls && {
      tls: {
        http: true,
        rpc: true,
        ca_file: tls.caFile,
        cert_file: tls.certFile,
        key_file: tls.keyFile,
        verify_https_client: true,
      },
    }),
    ...config,
    server: {
      enabled: true,
      bootstrap_expect: all.length,
      num_schedulers: 1,
      ...(others.length > 0 && { server_join: { retry_join: others, retry_interval: '200ms' } }),
      ...config?.server,
    },
  };
}
