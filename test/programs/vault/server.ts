import { readFile } from 'node:fs/promises';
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

/** The only older version of conda-forge, 1.1, has no Raft storage. */
export const vaultVersions = { oldest: '1.19.0', newest: '2.0.1' } as const;
export type VaultVersion = keyof typeof vaultVersions;

export interface VaultOptions extends MemberOptions {
  version?: VaultVersion;
  /** A script that runs instead of the program. */
  program?: string;
  /** The number of unseal keys, or of recovery keys with `transit`. Default: 1. */
  shares?: number;
  /** Default: all shares. */
  threshold?: number;
  /** Unseals automatically with a key of another Vault. The key is created if it is missing. */
  transit?: { vault: RunningVault; key: string };
  /** Default: `raft`. */
  storage?: 'raft' | 'file';
  /** With false, the servers only listen. */
  initialize?: boolean;
  /** Further settings of the listener, such as `http_read_timeout`. */
  listener?: Record<string, unknown>;
  /** Further settings, as in Vault's own configuration file. */
  config?: Record<string, unknown>;
}

export interface SealStatus {
  type: string;
  initialized: boolean;
  sealed: boolean;
  t: number;
  n: number;
  progress: number;
  cluster_id?: string;
  cluster_name?: string;
}

export interface RunningVault extends Members {
  /** The unseal or recovery keys, in Base64. Assign the source's after a restore from another cluster. */
  keys: string[];
  readonly sealStatus: (server?: number) => Promise<SealStatus>;
  /** Unseals one server. Without `server`, unseals all that run, and waits for a leader. */
  readonly unseal: (options?: { keys?: readonly string[]; server?: number }) => Promise<void>;
  /** Returns the index of the active server, or undefined if there is none. */
  readonly leader: () => Promise<number | undefined>;
  readonly waitForLeader: () => Promise<number>;
  readonly snapshot: () => Promise<Buffer>;
}

export function ensureVault(version: VaultVersion = defaultVersion()): Promise<string> {
  return ensureFromCondaForge('vault', `vault=${vaultVersions[version]}`);
}

/** One server with one unseal key. The test files of a process share it, so each uses mounts of its own. */
export const sharedVault = oneForAllTests(() => startVault());

/** Starts private servers, and waits until all are unsealed and vote. The first one is active. */
export async function startVault(options: VaultOptions = {}): Promise<RunningVault> {
  const { version = defaultVersion() } = options;
  const seal = options.transit && { seal: { transit: await transitSeal(options.transit) } };
  return startMembers(
    {
      name: 'Vault',
      program: options.program ?? (await ensureVault(version)),
      version: vaultVersions[version],
      serverCommand: 'server',
      probePath: '/v1/sys/seal-status',
      tlsNames: [],
      configOf: (member) => ({ ...seal, ...serverConfig(member, options) }),
    },
    options,
    async (members) => {
      const vault = asVault(members);
      if (options.initialize === false) return vault;
      await initialize(vault, options);
      if (vault.addresses.length > 1) await joinOthers(vault);
      return vault;
    },
  );
}

function asVault(members: Members): RunningVault {
  const sealStatus = (server = 0) =>
    members.api<SealStatus>('GET', '/v1/sys/seal-status', undefined, { server });
  const leader = async (): Promise<number | undefined> => {
    for (const server of members.running()) {
      const { status } = await members.request('GET', '/v1/sys/health', { server });
      if (status === 200) return server;
    }
    return undefined;
  };
  const waitForLeader = () => members.until('Vault to have an active server', leader);
  const unsealOne = async (server: number, keys: readonly string[]): Promise<void> => {
    const { type, t: threshold } = await sealStatus(server);
    for (const key of type === 'shamir' ? keys.slice(0, threshold) : []) {
      await members.api('PUT', '/v1/sys/unseal', { key }, { server });
    }
    await members.until(
      'Vault to unseal',
      async () => !(await sealStatus(server)).sealed || undefined,
    );
  };
  const unseal: RunningVault['unseal'] = async ({ keys = vault.keys, server } = {}) => {
    if (server !== undefined) return unsealOne(server, keys);
    await Promise.all(members.running().map((index) => unsealOne(index, keys)));
    await waitForLeader();
  };
  const snapshot = async (): Promise<Buffer> => {
    const server = await waitForLeader();
    return bodyOf(
      await members.request('GET', '/v1/sys/storage/raft/snapshot', { server }),
      'Vault',
    );
  };
  const vault: RunningVault = Object.assign(members, {
    keys: [],
    sealStatus,
    unseal,
    leader,
    waitForLeader,
    snapshot,
  });
  return vault;
}

async function initialize(
  vault: RunningVault,
  { transit, shares = 1, threshold = shares }: VaultOptions,
): Promise<void> {
  const kind = transit ? 'recovery' : 'secret';
  const made = await vault.api<{
    root_token: string;
    keys_base64: string[];
    recovery_keys_base64: string[];
  }>('PUT', '/v1/sys/init', { [`${kind}_shares`]: shares, [`${kind}_threshold`]: threshold });
  vault.token = made.root_token;
  vault.keys = transit ? made.recovery_keys_base64 : made.keys_base64;
  await vault.unseal({ server: 0 });
  await vault.waitForLeader();
}

async function joinOthers(vault: RunningVault): Promise<void> {
  const raft = '/v1/sys/storage/raft';
  await vault.api('POST', `${raft}/autopilot/configuration`, { server_stabilization_time: '1s' });
  const leader = {
    leader_api_addr: vault.address,
    ...(vault.tls && {
      leader_ca_cert: await readFile(vault.tls.caFile, 'utf8'),
      leader_client_cert: await readFile(vault.tls.certFile, 'utf8'),
      leader_client_key: await readFile(vault.tls.keyFile, 'utf8'),
    }),
  };
  for (const server of vault.running().slice(1))
    await vault.api('POST', `${raft}/join`, leader, { server });
  await vault.unseal();
  await vault.until('all servers of Vault to vote', async () => {
    const { data } = await vault.api<{ data: { config: { servers: { voter: boolean }[] } } }>(
      'GET',
      `${raft}/configuration`,
    );
    return (
      data.config.servers.filter(({ voter }) => voter).length === vault.addresses.length ||
      undefined
    );
  });
}

async function transitSeal({ vault, key }: { vault: RunningVault; key: string }): Promise<object> {
  const mount = 'auto-unseal';
  // This fails if the mount exists. Any other failure shows in the next request.
  await vault.request('POST', `/v1/sys/mounts/${mount}`, { body: '{"type":"transit"}' });
  await vault.api('POST', `/v1/${mount}/keys/${key}`, {});
  return {
    address: vault.address,
    token: vault.token,
    mount_path: mount,
    key_name: key,
    disable_renewal: 'true',
    ...(vault.tls && { tls_ca_cert: vault.tls.caFile }),
  };
}

function serverConfig(
  { name, address, dataFolder, ports, tls }: Member,
  options: VaultOptions,
): object {
  const raft = {
    path: dataFolder,
    node_id: name,
    performance_multiplier: '1',
    autopilot_reconcile_interval: '500ms',
    autopilot_update_interval: '500ms',
  };
  return {
    disable_mlock: true,
    api_addr: address,
    cluster_addr: `https://127.0.0.1:${ports.raft}`,
    storage: options.storage === 'file' ? { file: { path: dataFolder } } : { raft },
    listener: {
      tcp: {
        address: `127.0.0.1:${ports.http}`,
        cluster_address: `127.0.0.1:${ports.raft}`,
        ...(tls
          ? {
              tls_cert_file: tls.certFile,
              tls_key_file: tls.keyFile,
              tls_client_ca_file: tls.caFile,
            }
          : { tls_disable: true }),
        ...options.listener,
      },
    },
    ...options.config,
  };
}
