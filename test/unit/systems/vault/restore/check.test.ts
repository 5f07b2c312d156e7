import assert from 'node:assert/strict';
import type * as z from 'zod';
import type { RunContext, WholeRestoreRequest } from '../../../../../src/core/ports';
import type { VaultCluster } from '../../../../../src/systems/vault/api/cluster';
import { checkRestored } from '../../../../../src/systems/vault/restore/check';
import { surveyServers } from '../../../../../src/systems/vault/restore/survey';
import { readRecovery, runRecoveryStep } from '../../../../../src/systems/vault/unseal/recovery';
import { expectError } from '../../../../support/expectError';

const ignore = () => undefined;
const context: RunContext = {
  signal: new AbortController().signal,
  progress: ignore,
  log: { debug: ignore, info: ignore, warn: ignore, error: ignore },
  clock: { now: () => new Date() },
  askKey: () => Promise.resolve('the key'),
};
const request = { content: { facts: {}, identity: { index: 20 } } } as WholeRestoreRequest;

/** Servers that the leader `a` names. Only `untrusted` may not be contacted, and `foreign` is in another cluster. */
async function surveyed(...addresses: string[]) {
  const gotKeys: string[] = [];
  const gotTokens: string[] = [];
  const plugin = { error: '' };
  const servers = addresses.map((address) => {
    const state = {
      sealed: false,
      raft_applied_index: 10,
      cluster_id: address === 'foreign' ? 'other' : 'own',
    };
    const data = {
      capabilities: ['root'],
      config: {
        servers: addresses.map((id) => ({
          node_id: id,
          address: id,
          leader: id === 'a',
          voter: true,
        })),
      },
      nodes: addresses.map((id) => ({ api_address: id, cluster_address: `//${id}` })),
    };
    const respond = ({ path }: { path: string }, schema: z.ZodType) => {
      if (path === '/v1/sys/mounts')
        return schema.parseAsync({ data: { 'pay/': { type: 'acme' } } });
      if (path === '/v1/sys/auth') return schema.parseAsync({ data: {} });
      if (path === '/v1/pay/?help=1' && plugin.error)
        return Promise.reject(new Error(plugin.error));
      if (path === '/v1/sys/unseal') {
        gotKeys.push(address);
        state.sealed = false;
      }
      return schema.parseAsync({
        type: 'shamir',
        initialized: true,
        t: 1,
        n: 1,
        is_self: address === 'a',
        data,
        ...state,
      });
    };
    return { address, state, get: respond, send: respond };
  });
  const cluster = {
    target: {
      name: 'prod',
      title: 'Vault',
      product: { program: 'vault' },
      addresses: ['a'],
      timeouts: { apply: 0 },
    },
    leader: () => Promise.resolve(servers[0]),
    configured: () => servers.slice(0, 1),
    mayContact: (address: string) => address !== 'untrusted',
    member: (address: string) => servers.find((one) => one.address === address),
    forgetLogin: ignore,
    close: ignore,
    withToken: (token: string): unknown => gotTokens.push(token) && cluster,
  } as unknown as VaultCluster;
  const survey = await surveyServers(cluster, context.signal);
  return {
    cluster,
    gotKeys,
    gotTokens,
    plugin,
    servers,
    async untested(facts: object, token?: string) {
      const withFacts = { content: { ...request.content, facts } } as WholeRestoreRequest;
      const checks = await checkRestored(
        cluster,
        withFacts,
        { ...survey, wasForced: false },
        context,
        token,
      );
      return checks.flatMap(({ name, found }) => (found === undefined ? name : [])).join('; ');
    },
    apply(sealed: boolean, count = servers.length) {
      for (const { state } of servers.slice(0, count))
        Object.assign(state, { sealed, raft_applied_index: 21 });
    },
    check: (wasForced: boolean, more: Partial<RunContext> = {}) =>
      checkRestored(cluster, request, { ...survey, wasForced }, { ...context, ...more }),
  };
}

describe('The check after a Vault restore', () => {
  it('is not done before the snapshot is applied', async () => {
    const vault = await surveyed('a');
    await expectError(vault.check(false), 'hashicorpVault.restoreUnconfirmed');
    vault.apply(false);
    assert.equal((await vault.check(false))[0]?.found, 1);
  });

  it("fails if a plugin's mount does not work, and uses the token for the check", async () => {
    const vault = await surveyed('a');
    vault.apply(false);
    const facts = { plugins: ['acme/v1.0.0'] };
    assert.equal(await vault.untested(facts, 'earlier'), '');
    assert.deepEqual(vault.gotTokens, ['earlier']);
    assert.match(await vault.untested({ plugins: ['acme', 'db'] }), /for databases.*\(db\)$/);
    vault.plugin.error = 'unsupported operation';
    assert.match(await vault.untested(facts), /the mount pay\//);
    vault.plugin.error = 'route entry found, but backend is nil.';
    const { message, next } = await expectError(vault.untested(facts), 'core.checkAfterRestore');
    assert.match(`${message} ${next}`, /pay\/ \(plugin acme\).*vault plugin reload/);
  });

  it('names the audit devices that a request to the leader does not test', async () => {
    const [one, three] = [await surveyed('a'), await surveyed('a', 'b', 'c')];
    for (const vault of [one, three]) vault.apply(false);
    assert.match(await one.untested({ auditId: 'x' }), /^each audit device[^;]*$/);
    assert.match(await three.untested({ auditId: 'x' }), /audit devices on the standbys/);
    assert.equal(await three.untested({}), '');
  });

  it('does not unseal a leader that has sealed itself without force', async () => {
    const vault = await surveyed('a');
    vault.apply(true);
    await expectError(vault.check(false), 'hashicorpVault.restoreUnconfirmed');
    assert.deepEqual(vault.gotKeys, []);
  });

  it('names an unsealed server that has missed the snapshot', async () => {
    const vault = await surveyed('a', 'b', 'c');
    vault.apply(true, 2);
    assert.match(
      (await expectError(vault.check(true), 'core.checkAfterRestore')).message,
      /left out: c \(/,
    );
  });

  it('names servers that have removed themselves, and sends them no key', async () => {
    const vault = await surveyed('a', 'b');
    vault.apply(true);
    for (const { state } of vault.servers.slice(1))
      Object.assign(state, { removed_from_cluster: true });
    assert.match(
      (await expectError(vault.check(true), 'core.checkAfterRestore')).message,
      /b \(removed from the cluster/,
    );
    assert.deepEqual(vault.gotKeys, ['a']);
  });

  it('sends no key to an untrusted address or to another cluster', async () => {
    const vault = await surveyed('a', 'b', 'untrusted', 'foreign');
    vault.apply(true);
    assert.match(
      (await expectError(vault.check(true), 'core.checkAfterRestore')).message,
      /untrusted.*foreign/,
    );
    assert.deepEqual(vault.gotKeys, ['a', 'b']);
  });

  it('names all servers in the command that unseals later', async () => {
    const vault = await surveyed('a', 'b', 'c');
    vault.apply(true);
    const checking = vault.check(true, { askKey: () => Promise.resolve(undefined) });
    assert.match((await expectError(checking, 'hashicorpVault.restoreSealed')).next, /servers=b,c/);
  });
});

describe('Unsealing Vault', () => {
  it('only checks unsealed servers with auto-unseal', async () => {
    const { cluster, servers, gotKeys } = await surveyed('a');
    for (const { state } of servers) Object.assign(state, { recovery_seal: true });
    assert.equal((await readRecovery(cluster, context)).steps[0]?.automatic, true);
    assert.equal((await runRecoveryStep(cluster, 'unseal', {}, context)).state, 'healthy');
    assert.deepEqual(gotKeys, []);
  });

  it('says how to name further servers if there is no leader', async () => {
    const { cluster, servers } = await surveyed('a');
    for (const server of servers) server.get = () => Promise.reject(new Error('stopped'));
    await assert.rejects(runRecoveryStep(cluster, 'unseal', {}, context), {
      code: 'hashicorpVault.noLeader',
      next: /--answer servers=/,
    });
  });
});
