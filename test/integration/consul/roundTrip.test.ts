import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { waitFor } from '../../programs/wait';
import {
  MASTER_TOKEN,
  adapterFor,
  closeAdapters,
  context,
  requestOk,
  refused,
  save,
  wholeRequest,
} from './support';

const KEYS = new Map<string, Buffer>([
  ['plain', Buffer.from('value')],
  ['empty', Buffer.alloc(0)],
  ['binary', Buffer.from(Array.from({ length: 256 }, (_, byte) => byte))],
  ['a/b/ünïcode ☂ key', Buffer.from('日本語 🗾')],
  ['large', Buffer.alloc(300_000, 'x')],
]);
const keyPath = (key: string) => `/v1/kv/${key.split('/').map(encodeURIComponent).join('/')}`;

describe('Consul: backup and restore of a cluster with all record types @repeatable', function () {
  this.timeout(120_000);
  let consul: RunningConsul;
  let operator: string;

  before(async () => {
    consul = await startConsul({
      acl: { masterToken: MASTER_TOKEN },
      config: { connect: { enabled: true } },
    });
    for (const [key, value] of KEYS) await requestOk(consul, 'PUT', keyPath(key), value);
    for (const id of ['web-1', 'web-2']) {
      await requestOk(consul, 'PUT', '/v1/agent/service/register', {
        Name: 'web',
        ID: id,
        Check: { Name: `alive ${id}`, TTL: '60s', Status: 'passing' },
      });
    }
    await requestOk(consul, 'PUT', '/v1/catalog/register', {
      Node: 'external',
      Address: '192.0.2.1',
      NodeMeta: { 'external-node': 'true' },
      Service: { Service: 'mail', Port: 25 },
    });
    await requestOk(consul, 'PUT', '/v1/session/create', { Name: 'held', Behavior: 'release' });
    const policy = await requestOk(consul, 'PUT', '/v1/acl/policy', {
      Name: 'operators',
      Rules: 'acl = "write" operator = "read" agent_prefix "" { policy = "read" }',
    });
    const made = await requestOk(consul, 'PUT', '/v1/acl/token', {
      Policies: [{ ID: (policy as { ID: string }).ID }],
    });
    operator = (made as { SecretID: string }).SecretID;
    await requestOk(consul, 'POST', '/v1/query', { Name: 'find-web', Service: { Service: 'web' } });
  });
  after(() => consul.stop());
  afterEach(closeAdapters);

  it('reports the status of the cluster', async () => {
    const adapter = adapterFor({ address: consul.address }, MASTER_TOKEN);
    // A new leader takes about two seconds to check its servers.
    const status = await waitFor(
      'the servers to be looked at',
      async () => {
        const seen = await adapter.status(context());
        return seen.quorum === undefined ? undefined : seen;
      },
      { timeoutMs: 20_000 },
    );
    assert.equal(status.version, consul.version);
    assert.equal(status.site?.name, 'dc1');
    assert.equal(status.health, 'healthy');
    assert.deepEqual(status.quorum, { needed: 1, alive: 1, total: 1 });
    assert.equal(status.servers[0]?.leader, true);
    assert.deepEqual(status.warnings, []);
  });

  it('counts the same records in the cluster as in the snapshot', async () => {
    const adapter = adapterFor({ address: consul.address }, MASTER_TOKEN);
    const { report, version, notes } = await save(adapter);
    const inventory = await adapter.inventory(context());
    assert.equal(version, consul.version);
    assert.deepEqual(notes, []);
    assert.equal(inventory.counts['KVS'], KEYS.size);
    assert.equal(inventory.counts['Service'], 4);
    const names = ['KVS', 'Node', 'Service', 'ServiceName', 'Check', 'Session', 'PreparedQuery'];
    for (const name of [...names, 'ACLToken', 'ACLPolicy']) {
      assert.equal(inventory.counts[name], report.counts[name], name);
    }
    assert.ok((inventory.index ?? 0) >= (report.identity.index ?? Infinity));
  });

  it('restores everything byte for byte', async () => {
    const adapter = adapterFor({ address: consul.address }, MASTER_TOKEN);
    const { bytes, report } = await save(adapter);
    for (const key of KEYS.keys()) await requestOk(consul, 'DELETE', keyPath(key));
    await requestOk(consul, 'PUT', '/v1/kv/newer', Buffer.from('since'));
    await requestOk(consul, 'PUT', '/v1/agent/service/deregister/web-1');
    const queries = (await requestOk(consul, 'GET', '/v1/query')) as { ID: string }[];
    await requestOk(consul, 'DELETE', `/v1/query/${queries[0]?.ID ?? ''}`);

    const telling = context();
    const stream = Readable.from([bytes.subarray(0, 999), bytes.subarray(999)]);
    await adapter.restore({ ...wholeRequest(report), stream, size: bytes.length }, telling);
    const [first, ...later] = telling.phases;
    assert.equal(first, 'Sending to the cluster');
    // The phase is missing if the response arrives with the last byte.
    assert.ok(later.every((phase) => phase === 'Waiting for the leader to apply the snapshot'));
    const checks = await adapter.checkRestored(wholeRequest(report), {}, telling);
    for (const name of ['KVS', 'PreparedQuery', 'ACLPolicy']) {
      const check = checks.find((c) => c.name === name);
      assert.ok(check, name);
      assert.equal(check.found, check.expected, name);
    }
    for (const check of checks)
      assert.ok([check.expected, undefined].includes(check.found), check.name);
    for (const [key, value] of KEYS) {
      const reply = await consul.request('GET', `${keyPath(key)}?raw`);
      assert.ok(reply.body.equals(value), key);
    }
    assert.equal((await consul.request('GET', '/v1/kv/newer')).status, 404);
    const sessions = (await requestOk(consul, 'GET', '/v1/session/list')) as { Name: string }[];
    assert.deepEqual(
      sessions.map(({ Name }) => Name),
      ['held'],
    );
  });

  it('detects a cluster whose counts differ from the snapshot', async () => {
    const adapter = adapterFor({ address: consul.address }, MASTER_TOKEN);
    const { report } = await save(adapter);
    const more = { ...report, counts: { ...report.counts, KVS: 99 } };
    const checks = await adapter.checkRestored(wholeRequest(more), {}, context());
    assert.deepEqual(
      checks.find(({ name }) => name === 'KVS'),
      { name: 'KVS', expected: 99, found: KEYS.size },
    );
  });

  it('plans a restore into the same cluster without warnings', async () => {
    const adapter = adapterFor({ address: consul.address }, MASTER_TOKEN);
    const { report } = await save(adapter);
    const { items } = await adapter.planRestore(wholeRequest(report), context());
    const codes = items.map(({ code, severity }) => `${code} ${severity}`);
    assert.deepEqual(codes, [
      'consul.health info',
      'consul.version info',
      'consul.tokensStay info',
      'consul.ca info',
      'consul.agentTokens info',
      'consul.agentSettings info',
    ]);
  });

  it('warns in the plan that another cluster has other tokens and another CA', async () => {
    const { report } = await save(adapterFor({ address: consul.address }, MASTER_TOKEN));
    const token = 'aaaaaaaa-2222-3333-4444-555555555555';
    const other = await startConsul({
      acl: { masterToken: token },
      config: { connect: { enabled: true } },
    });
    try {
      const adapter = adapterFor({ address: other.address }, token);
      const { items } = await adapter.planRestore(wholeRequest(report), context());
      const by = new Map(items.map((item) => [item.code, item]));
      assert.equal(by.get('consul.tokensReturn')?.severity, 'warning');
      assert.equal(by.get('consul.ca')?.severity, 'warning');
    } finally {
      await other.stop();
    }
  });

  describe('with fewer permissions', () => {
    it('backs up with only acl = "write", and does not count what the token cannot fully read', async () => {
      const adapter = adapterFor({ address: consul.address }, operator);
      const { report } = await save(adapter);
      const { counts } = await adapter.inventory(context());
      assert.equal(counts['KVS'], undefined);
      assert.equal(counts['Service'], undefined);
      assert.equal(counts['ACLToken'], report.counts['ACLToken']);
    });

    it('names the missing permission', async () => {
      const anonymous = adapterFor({ address: consul.address });
      const error = await refused(
        anonymous.backup({ mode: 'consistent' }, context()),
        'consul.denied',
      );
      assert.match(`${error.message} ${error.next}`, /acl = "write"/);
      const status = await anonymous.status(context());
      assert.equal(status.site?.name, 'dc1');
      assert.match(status.warnings.join(), /agent = "read" and operator = "read"/);
      assert.deepEqual((await anonymous.inventory(context())).counts, {});
    });

    it('reports an unknown token', async () => {
      const adapter = adapterFor(
        { address: consul.address },
        '99999999-2222-3333-4444-555555555555',
      );
      await refused(adapter.backup({ mode: 'consistent' }, context()), 'consul.tokenUnknown');
      assert.match((await adapter.status(context())).warnings.join(), /does not know this token/);
    });

    it('refuses a restore without the permission, and changes nothing', async () => {
      const { bytes, report } = await save(adapterFor({ address: consul.address }, MASTER_TOKEN));
      const anonymous = adapterFor({ address: consul.address });
      await refused(
        anonymous.restore(
          { ...wholeRequest(report), stream: Readable.from([bytes]), size: bytes.length },
          context(),
        ),
        'consul.denied',
      );
      const checks = await adapterFor({ address: consul.address }, MASTER_TOKEN).checkRestored(
        wholeRequest(report),
        {},
        context(),
      );
      assert.equal(checks.find(({ name }) => name === 'KVS')?.found, KEYS.size);
    });

    it('explains that the restore deleted the token, and checks with another token', async () => {
      const own = adapterFor({ address: consul.address }, MASTER_TOKEN);
      const { bytes, report } = await save(own);
      const made = await requestOk(consul, 'PUT', '/v1/acl/token', {
        Policies: [{ ID: '00000000-0000-0000-0000-000000000001' }],
      });
      const newer = adapterFor(
        { address: consul.address },
        (made as { SecretID: string }).SecretID,
      );
      const { items } = await newer.planRestore(wholeRequest(report), context());
      assert.ok(items.some(({ code }) => code === 'consul.tokensReturn'));
      await newer.restore(
        { ...wholeRequest(report), stream: Readable.from([bytes]), size: bytes.length },
        context(),
      );
      const unchecked = await newer.checkRestored(wholeRequest(report), {}, context());
      assert.ok(unchecked.length > 0 && unchecked.every(({ found }) => found === undefined));
      const error = await refused(
        newer.checkRestored(wholeRequest(report), { token: 'mistyped' }, context()),
        'consul.restoreUnchecked',
      );
      assert.match(error.next, /The restore is complete/);
      // Not "refused", which would mean that nothing was changed.
      assert.equal(error.category, 'failed');
      const checks = await newer.checkRestored(
        wholeRequest(report),
        { token: MASTER_TOKEN },
        context(),
      );
      assert.equal(checks.find(({ name }) => name === 'KVS')?.found, KEYS.size);
    });
  });

  describe('refuses', () => {
    it('another datacenter', async () => {
      const adapter = adapterFor({ address: consul.address, datacenter: 'dc9' }, MASTER_TOKEN);
      const error = await refused(
        adapter.backup({ mode: 'stale' }, context()),
        'consul.wrongDatacenter',
      );
      assert.match(error.message, /"dc9".*"dc1"/);
      await refused(adapter.status(context()), 'consul.wrongDatacenter');
    });

    it('an unknown mode', async () => {
      const adapter = adapterFor({ address: consul.address }, MASTER_TOKEN);
      await refused(adapter.backup({ mode: 'other' }, context()), 'core.unsupported');
    });

    it('a file that is not a valid snapshot, and replaces nothing', async () => {
      const adapter = adapterFor({ address: consul.address }, MASTER_TOKEN);
      const { report, bytes } = await save(adapter);
      const error = await refused(
        adapter.restore(
          {
            ...wholeRequest(report),
            stream: Readable.from([Buffer.from('hello')]),
            size: undefined,
          },
          context(),
        ),
        'consul.restoreRejected',
      );
      assert.match(error.message, /failed to decompress/);
      const damaged = Buffer.from(bytes);
      damaged.writeUInt8(damaged.readUInt8(damaged.length - 40) ^ 1, damaged.length - 40);
      await refused(
        adapter.restore(
          { ...wholeRequest(report), stream: Readable.from([damaged]), size: damaged.length },
          context(),
        ),
        'consul.restoreRejected',
      );
      const checks = await adapter.checkRestored(wholeRequest(report), {}, context());
      assert.equal(checks.find(({ name }) => name === 'KVS')?.found, KEYS.size);
    });

    it('a snapshot whose source fails during the upload, and replaces nothing', async () => {
      const adapter = adapterFor({ address: consul.address }, MASTER_TOKEN);
      const { report, bytes } = await save(adapter);
      await requestOk(consul, 'PUT', '/v1/kv/newer', Buffer.from('since'));
      async function* failing() {
        await Promise.resolve();
        yield bytes.subarray(0, bytes.length - 10);
        throw new Error('the disk is gone');
      }
      for (const size of [undefined, bytes.length]) {
        const body = Readable.from(failing(), { objectMode: false });
        await assert.rejects(
          adapter.restore({ ...wholeRequest(report), stream: body, size }, context()),
          /the disk is gone/,
        );
      }
      assert.equal((await consul.request('GET', '/v1/kv/newer')).status, 200);
      await requestOk(consul, 'DELETE', '/v1/kv/newer');
      assert.ok(report.totalSize > 0);
    });
  });
});
