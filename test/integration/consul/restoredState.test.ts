import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { snapOf } from '../../support/snapshots/archives';
import { encode } from '../../support/snapshots/msgpack';
import { caRoot, stateBin } from '../../support/snapshots/records';
import type { WholeAdapter } from '../../../src/core/ports';
import { isFollowUp } from '../../../src/sheets/planLineRoles';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { waitFor } from '../../programs/wait';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import {
  MASTER_TOKEN,
  adapterFor,
  closeAdapters,
  context,
  refused,
  requestOk,
  save,
  wholeRequest,
} from './support';

type Saved = Awaited<ReturnType<typeof save>>;

describe('Consul: the state after a restore', function () {
  this.timeout(180_000);
  let consul: RunningConsul;

  before(async () => {
    const config = { connect: { enabled: true } };
    consul = await startConsul({ acl: { masterToken: MASTER_TOKEN }, config });
    const { publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const pem = publicKey.export({ type: 'spki', format: 'pem' });
    for (const name of ['login-one', 'login-two']) {
      await requestOk(consul, 'PUT', '/v1/acl/auth-method', {
        Name: name,
        Type: 'jwt',
        Config: { JWTValidationPubKeys: [pem], BoundIssuer: name },
      });
      await requestOk(consul, 'PUT', '/v1/acl/role', { Name: `role-${name}` });
      await requestOk(consul, 'PUT', '/v1/acl/binding-rule', {
        AuthMethod: name,
        BindType: 'role',
        BindName: `role-${name}`,
      });
    }
    await requestOk(consul, 'PUT', '/v1/config', { Kind: 'service-defaults', Name: 'web' });
    for (const key of ['a', 'b', 'c/d'])
      await requestOk(consul, 'PUT', `/v1/kv/${key}`, Buffer.from(key));
    await requestOk(consul, 'PUT', '/v1/kv/empty', Buffer.alloc(0));
  });
  after(() => consul.stop());
  afterEach(closeAdapters);

  const adapter = () => adapterFor({ address: consul.address }, MASTER_TOKEN);
  const restore = (to: WholeAdapter, { bytes, report }: Saved) =>
    to.restore(
      { ...wholeRequest(report), stream: Readable.from([bytes]), size: bytes.length },
      context(),
    );

  it('has all login methods in the backup, also those that Consul leaves out', async () => {
    const { notes, report } = await save(adapter());
    assert.equal(report.counts['ACLAuthMethod'], 2);
    assert.equal(report.facts['missingAuthMethods'], undefined);
    assert.doesNotMatch(notes.join(), /Login methods are missing/);
  });

  it('compares methods, roles, rules, configuration entries and the values of keys', async () => {
    const own = adapter();
    const saved = await save(own);
    await restore(own, saved);
    const checks = await own.checkRestored(wholeRequest(saved.report), {}, context());
    const found = Object.fromEntries(checks.map((check) => [check.name, check.found]));
    assert.equal(found['KVS values'], 4);
    assert.equal(found['ACLAuthMethod'], saved.report.counts['ACLAuthMethod']);
    assert.equal(found['ACLRole'], 2);
    assert.equal(found['ACLBindingRule'], 2);
    assert.equal(found['ConfigEntry'], 1);
    for (const { name, expected, found: now } of checks) {
      assert.ok(now === expected || now === undefined, name);
    }
  });

  it('tests a write that goes through Raft and stores nothing', async () => {
    const { report } = await save(adapter());
    const logIndex = async () => {
      const self = await requestOk(consul, 'GET', '/v1/agent/self');
      return Number(
        (self as { Stats: { raft: Record<string, string> } }).Stats.raft['commit_index'],
      );
    };
    const before = await logIndex();
    const checks = await adapter().checkRestored(wholeRequest(report), {}, context());
    assert.deepEqual(checks.at(-1), { name: 'Test write', expected: 1, found: 1 });
    assert.ok((await logIndex()) > before);
    const { counts } = (await save(adapter())).report;
    for (const type of ['KVS', 'Tombstone']) assert.equal(counts[type], report.counts[type]);
  });

  it('names the needs, counts newer tokens, and tests no write without the permission', async () => {
    const { report } = await save(adapter());
    const codes = report.needs?.map(({ code }) => code);
    assert.deepEqual(codes, ['consul.agentTokens', 'consul.loginProviders']);
    const line = async () =>
      (await adapter().planRestore(wholeRequest(report), context())).items.find(
        ({ code }) => code === 'consul.agentTokens',
      );
    assert.equal((await line())?.severity, 'info');
    await requestOk(consul, 'PUT', '/v1/acl/policy', { Name: 'acl', Rules: 'acl = "write"' });
    const token = await requestOk(consul, 'PUT', '/v1/acl/token', { Policies: [{ Name: 'acl' }] });
    assert.match((await line())?.detail ?? '', /deletes 1 token\./);
    const { SecretID } = token as { SecretID: string };
    const checks = await adapter().checkRestored(
      wholeRequest(report),
      { token: SecretID },
      context(),
    );
    assert.deepEqual(checks.at(-1), { name: 'Test write', expected: 1, found: undefined });
  });

  it('fails the check if the root of the CA has expired', async () => {
    const { report } = await save(adapter());
    const later = { ...context(), clock: { now: () => new Date('2200-01-01') } };
    const checking = adapter().checkRestored(wholeRequest(report), {}, later);
    assert.match((await refused(checking, 'core.checkAfterRestore')).message, /expired at/);
  });

  it('detects a changed value even if the number of keys is the same', async () => {
    const before = await save(adapter());
    await requestOk(consul, 'PUT', '/v1/kv/a', Buffer.from('changed'));
    const own = adapter();
    const saved = await save(own);
    await restore(own, saved);
    // Simulates a restore that had no effect: the same keys, but one has its previous value.
    await restore(adapter(), before);
    const checks = await own.checkRestored(wholeRequest(saved.report), {}, context());
    assert.deepEqual(
      checks.filter(({ name }) => name.startsWith('KVS')),
      [
        { name: 'KVS', expected: 4, found: 4 },
        { name: 'KVS values', expected: 4, found: 3 },
      ],
    );
  });

  it('lets a node with the same name register again after its old entry is removed', async () => {
    const saved = await save(adapter());
    const rebuilt = await startConsul({ acl: { masterToken: MASTER_TOKEN } });
    try {
      const own = adapterFor({ address: rebuilt.address }, MASTER_TOKEN);
      const { items } = await own.planRestore(wholeRequest(saved.report), context());
      assert.ok(items.some(({ code }) => code === 'consul.otherServers'));
      const line = items.find(({ code }) => code === 'consul.nodeNames');
      assert.ok(line && isFollowUp(line));
      await restore(own, saved);
      await requestOk(rebuilt, 'PUT', '/v1/agent/service/register', { Name: 'fresh' });
      const names = async () =>
        Object.keys((await requestOk(rebuilt, 'GET', '/v1/catalog/services')) as object);
      // The agent can't register itself, because the catalog keeps the node ID from the backup.
      const ids = async () =>
        ((await requestOk(rebuilt, 'GET', '/v1/catalog/nodes')) as { ID: string }[]).map(
          ({ ID }) => ID,
        );
      const [old] = await ids();
      assert.ok(old !== undefined && line?.detail?.includes(`${old} in the backup`));
      const [, body = ''] = /deregister with (\{.*?\})/.exec(line?.detail ?? '') ?? [];
      await requestOk(rebuilt, 'PUT', '/v1/catalog/deregister', JSON.parse(body));
      await waitFor(
        'the agent to register itself',
        async () => {
          const [now] = await ids();
          const isItself = now !== undefined && now !== old;
          return isItself && (await names()).includes('fresh') ? true : undefined;
        },
        { timeoutMs: 120_000 },
      );
    } finally {
      await rebuilt.stop();
    }
  });

  it('refuses a configuration entry of a kind that the cluster does not know', async () => {
    assert.deepEqual((await save(adapter())).report.facts['configKinds'], ['service-defaults']);
    const value = Buffer.concat([encode('newer-kind'), encode({ Name: 'n'.repeat(2 ** 21) })]);
    const file = join(consul.folder, 'newer.snap');
    await writeFile(file, await snapOf(stateBin([{ type: 22, value }])));
    const cli = new CliWorkspace(join(consul.folder, 'newer'), { TOKEN: MASTER_TOKEN });
    await cli.configure({
      prod: { system: 'consul', address: consul.address, token: { env: 'TOKEN' } },
    });
    const { code, out, err } = await cli.run(['restore', file, '--to', 'prod', '--yes']);
    assert.equal(code, 3, out + err);
    assert.match(out, /kinds\s+newer-kind/);
    await requestOk(consul, 'GET', '/v1/config/service-defaults/web');
  });

  // This comes last, because it leaves the server without a working leader.
  it('ends with 4 if the provider of the CA can’t be reached', async () => {
    const Config = {
      Address: 'http://127.0.0.1:1',
      Token: 'expired',
      RootPKIPath: 'root',
      IntermediatePKIPath: 'leaf',
    };
    const provider = { type: 15, value: { ClusterID: MASTER_TOKEN, Provider: 'vault', Config } };
    const bytes = await snapOf(stateBin([caRoot('c6:43', true), provider]));
    const file = join(consul.folder, 'provider.snap');
    await writeFile(file, bytes);
    const cli = new CliWorkspace(join(consul.folder, 'operator'), { TOKEN: MASTER_TOKEN });
    await cli.configure({
      prod: { system: 'consul', address: consul.address, token: { env: 'TOKEN' } },
    });
    const { code, out, err } = await cli.run(['restore', file, '--to', 'prod', '--yes']);
    assert.equal(code, 4, out + err);
    assert.match(err, /ca\s+set-config/);
    const { counts } = (await save(adapter(), 'stale')).report;
    assert.equal(counts['KVS'], undefined);
  });
});
