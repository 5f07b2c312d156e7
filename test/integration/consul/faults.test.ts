import assert from 'node:assert/strict';
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import { compareVersions } from '../../../src/core/util/versions';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { waitFor } from '../../programs/wait';
import { type FaultProxy, startFaultProxy } from '../../support/faultProxy';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { outputSchemas } from '../cli/support/outputSchemas';
import {
  MASTER_TOKEN,
  adapterFor,
  closeAdapters,
  context,
  requestOk,
  refused,
  save,
  uploadRequest,
  wholeRequest,
} from './support';

const isSave = (method: string, path: string) =>
  method === 'GET' && path.startsWith('/v1/snapshot');
const isRestore = (method: string, path: string) =>
  method === 'PUT' && path.startsWith('/v1/snapshot');

describe('Consul: over a faulty connection', function () {
  this.timeout(120_000);
  let consul: RunningConsul;
  let proxy: FaultProxy;
  let snapshot: Buffer;

  before(async () => {
    consul = await startConsul({ acl: { masterToken: MASTER_TOKEN } });
    for (const name of ['a', 'b', 'c']) {
      await requestOk(consul, 'PUT', `/v1/kv/${name}`, randomBytes(400_000));
    }
    proxy = await startFaultProxy(consul.address);
    snapshot = (await save(adapter())).bytes;
  });
  after(async () => {
    await proxy.close();
    await consul.stop();
  });
  afterEach(async () => {
    proxy.inject(undefined);
    await closeAdapters();
  });
  const adapter = (more = {}) => adapterFor({ address: proxy.address, ...more }, MASTER_TOKEN);
  const sent = (rule: typeof isSave) => proxy.requests.filter((r) => rule(r.method, r.path)).length;

  it('backs up and restores when there is no fault', async () => {
    assert.ok(snapshot.length > 1_000_000);
    const before = sent(isRestore);
    await adapter().restore(uploadRequest(Readable.from([snapshot]), snapshot.length), context());
    assert.equal(sent(isRestore) - before, 1);
  });

  it('names Consul’s time limits if a long transfer is cut off', async () => {
    let seconds = 0;
    const slow = { ...context(), clock: { now: () => new Date(1000 * (seconds += 30)) } };
    const limits = /after 30 seconds.* http_config\.read_timeout and http_config\.write_timeout/;
    proxy.inject({ kind: 'cut', after: snapshot.length >> 1 }, { when: isSave });
    const { stream } = await adapter().backup({ mode: 'consistent' }, slow);
    assert.match((await refused(stream.toArray(), 'http.cut')).next, limits);
    assert.doesNotMatch((await refused(save(adapter()), 'http.cut')).next, /http_config/);
    proxy.inject({ kind: 'answer', status: 500, body: 'i/o timeout' }, { when: isRestore });
    const sending = adapter().restore(uploadRequest(Readable.from(['x']), 1), slow);
    assert.match((await refused(sending, 'consul.restoreUnconfirmed')).next, limits);
  });

  it('fails the check if the cluster accepts no write', async () => {
    const { report } = await save(adapter());
    const when = (_: string, path: string) => path.startsWith('/v1/txn');
    proxy.inject({ kind: 'answer', status: 500, body: 'no space left on device' }, { when });
    const checking = adapter().checkRestored(wholeRequest(report), {}, context());
    const { message } = await refused(checking, 'core.checkAfterRestore');
    assert.match(message, /accepts no writes.*no space left/);
  });

  it('understands the responses of a mock of Consul Enterprise 1.15', async () => {
    const { report } = await save(adapter());
    const answer = (route: string, status: number, body: string) =>
      proxy.inject({ kind: 'answer', status, body }, { when: (_, path) => path.startsWith(route) });
    const Config = { Datacenter: 'dc1', Version: '1.15.0+ent' };
    await consul.waitForHealth(true);
    answer('/v1/agent/self', 200, JSON.stringify({ Config }));
    assert.equal((await adapter().status(context())).version, `${consul.version}+ent`);
    answer('/v1/acl/token/self', 404, 'Supplied token does not exist');
    const checking = adapter().checkRestored(wholeRequest(report), {}, context());
    await refused(checking, 'consul.restoreUnchecked');
  });

  it('is at risk if login methods may be missing, and Consul does not list them', async () => {
    const cli = new CliWorkspace(join(consul.folder, 'login-methods'), { TOKEN: MASTER_TOKEN });
    await cli.configure({
      prod: { system: 'consul', address: proxy.address, token: { env: 'TOKEN' } },
    });
    const backUpIfListFails = async (status: number, body: string) => {
      const when = (_: string, path: string) => path.startsWith('/v1/acl/auth-methods');
      proxy.inject({ kind: 'answer', status, body }, { when });
      const { code, out } = await cli.run(['backup', 'prod', '--json']);
      const { gaps = [] } = outputSchemas.create.parse(JSON.parse(out)).backup.manifest;
      return { code, causes: gaps.map(({ cause }) => cause), text: gaps[0]?.text ?? '' };
    };
    const green = { code: 0, causes: [], text: '' };
    assert.deepEqual(await backUpIfListFails(403, 'Permission denied'), green);

    const { publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const Config = { JWTValidationPubKeys: [publicKey.export({ type: 'spki', format: 'pem' })] };
    const names = ['m1', 'm2'];
    for (const Name of names)
      await requestOk(consul, 'PUT', '/v1/acl/auth-method', { Name, Type: 'jwt', Config });
    try {
      assert.deepEqual(await backUpIfListFails(401, 'ACL support disabled'), green);
      const savesAll = compareVersions(consul.version, '1.9.5') >= 0;
      for (const [status, body] of [
        [403, 'Permission denied'],
        [500, 'out of memory'],
      ] as const) {
        const { code, causes, text } = await backUpIfListFails(status, body);
        assert.deepEqual([code, causes], savesAll ? [0, []] : [4, ['omittedObjects']]);
        assert.equal(text.includes(body), !savesAll, text);
      }
      const { out } = await cli.run(['status', '--json']);
      assert.equal(out.includes('"restorable"'), savesAll, out);
    } finally {
      for (const name of names) await requestOk(consul, 'DELETE', `/v1/acl/auth-method/${name}`);
    }
  });

  it('fails if the response is cut off', async () => {
    proxy.inject({ kind: 'cut', after: snapshot.length >> 1 }, { when: isSave });
    const error = await refused(save(adapter()), 'http.cut');
    assert.match(error.message, /after \d+ bytes/);
    proxy.inject({ kind: 'cut', after: 0 }, { when: isSave });
    await refused(save(adapter()), 'http.cut');
  });

  it('fails if the response stalls', async () => {
    proxy.inject({ kind: 'stall', after: snapshot.length >> 1 }, { when: isSave });
    const error = await refused(save(adapter({ timeouts: { idle: 1 } })), 'http.stalled');
    assert.match(error.message, /almost no data .*\b1 second .*\d+ bytes/);
  });

  it('can be cancelled while the response stalls', async () => {
    proxy.inject({ kind: 'stall', after: snapshot.length >> 1 }, { when: isSave });
    const stop = new AbortController();
    const source = await adapter().backup({ mode: 'consistent' }, context(stop.signal));
    setTimeout(() => stop.abort(), 100);
    await refused(source.stream.toArray(), 'core.cancelled');
  });

  it('times out if the snapshot never starts', async () => {
    proxy.inject({ kind: 'silent' }, { when: isSave });
    await refused(
      adapter({ timeouts: { prepare: 1 } }).backup({ mode: 'consistent' }, context()),
      'http.timeout',
    );
  });

  it('reports a server error with its message', async () => {
    proxy.inject(
      { kind: 'answer', status: 500, body: 'Raft error when taking snapshot: boom' },
      { when: isSave },
    );
    const error = await refused(save(adapter()), 'consul.serverError');
    assert.match(error.message, /status 500: Raft error when taking snapshot: boom/);
  });

  it('retries after a rate limit, and gives up if the limit persists', async () => {
    const busy = {
      kind: 'answer',
      status: 429,
      body: 'try again',
      headers: { 'retry-after': '0' },
    } as const;
    proxy.inject(busy, { when: isSave, times: 2 });
    await save(adapter());
    proxy.inject(busy, { when: isSave });
    await refused(save(adapter()), 'consul.rateLimited');
  });

  it('recognises the leader’s rate limit, which has status 503', async () => {
    const body =
      'rate limit exceeded for operation that can only be performed by the leader, try again later';
    proxy.inject({ kind: 'answer', status: 503, body }, { when: isSave });
    await refused(save(adapter()), 'consul.rateLimited');
  });

  it('retries if a new leader is not ready yet', async () => {
    const busy = {
      kind: 'answer',
      status: 500,
      body: 'Not ready to serve consistent reads',
    } as const;
    proxy.inject(busy, { when: isSave, times: 1 });
    await save(adapter());
    proxy.inject(busy, { when: isSave });
    await refused(save(adapter()), 'consul.noLeader');
  });

  it('refuses a consistent backup without a leader, and adds notes to a stale backup', async () => {
    proxy.inject(
      { kind: 'headers', headers: { 'x-consul-knownleader': 'false' } },
      { when: isSave },
    );
    await refused(save(adapter()), 'consul.noLeader');
    proxy.inject(
      {
        kind: 'headers',
        headers: { 'x-consul-knownleader': 'false', 'x-consul-lastcontact': '4000' },
      },
      { when: isSave },
    );
    const { notes, incomplete } = await save(adapter(), 'stale');
    assert.match(notes.join(), /last contact with a leader: 4 seconds before/);
    assert.deepEqual(incomplete, []);
  });

  it('saves old data as an incomplete backup, but not on a schedule', async () => {
    const reportAge = (ms: string) =>
      proxy.inject({ kind: 'headers', headers: { 'x-consul-lastcontact': ms } }, { when: isSave });
    reportAge('10800000');
    assert.deepEqual((await save(adapter(), 'stale')).incomplete, [
      'any writes of the last 3 hours',
    ]);
    reportAge('9223372036854');
    assert.deepEqual((await save(adapter(), 'stale')).incomplete, ['any recent writes']);
    reportAge('300001');
    await refused(save(adapter(), 'stale', { isScheduled: true }), 'consul.staleTooOld');
  });

  it('marks a backup without a leader as incomplete if an earlier backup has newer data', async () => {
    const at = new CliWorkspace(join(consul.folder, 'operator'), { TOKEN: MASTER_TOKEN });
    const backUp = async (address: string, ...options: string[]) => {
      await at.configure({ prod: { system: 'consul', address, token: { env: 'TOKEN' } } });
      return at.run(['backup', 'prod', '--mode', 'stale', ...options]);
    };
    const when = (_: string, path: string) => path.startsWith('/v1/status/leader');
    proxy.inject({ kind: 'answer', status: 200, body: '""' }, { when });
    const ahead = await startConsul();
    try {
      assert.equal((await backUp(proxy.address)).code, 0);
      const { index = 0 } = (await save(adapter(), 'stale')).report.identity;
      for (let write = 0; write < index + 20; write++)
        await requestOk(ahead, 'PUT', '/v1/kv/a', write);
      assert.equal((await backUp(ahead.address, '--new-cluster')).code, 0);
    } finally {
      await ahead.stop();
    }
    const { code, err } = await backUp(proxy.address);
    assert.equal(code, 4);
    assert.match(err, /writes that an earlier backup contains/);
  });

  it('prefers an address with a leader to an earlier address without', async () => {
    const when = (_: string, path: string) => path.startsWith('/v1/status/leader');
    proxy.inject({ kind: 'answer', status: 200, body: '""' }, { when });
    const both = adapterFor({ address: [proxy.address, consul.address] }, 'mistyped');
    const { message } = await refused(save(both), 'consul.tokenUnknown');
    assert.ok(message.includes(consul.address), message);
  });

  it('reports a datacenter that no server can reach', async () => {
    proxy.inject({ kind: 'answer', status: 500, body: 'No path to datacenter' }, { when: isSave });
    await refused(save(adapter({ datacenter: 'dc1' })), 'consul.wrongDatacenter');
  });

  it('reports a response that is not from Consul, and a redirect', async () => {
    proxy.inject({ kind: 'answer', status: 200, body: '<html>Sign in</html>' });
    const error = await refused(adapter().status(context()), 'consul.notConsul');
    assert.doesNotMatch(error.message, /html/);
    proxy.inject({ kind: 'answer', status: 404, body: '<html>Not here</html>' });
    await refused(adapter().status(context()), 'consul.notConsul');
    proxy.inject({
      kind: 'answer',
      status: 301,
      headers: { location: 'https://elsewhere.example/' },
    });
    await refused(adapter().status(context()), 'http.redirected');
  });

  it('repeats a status request after a connection reset', async () => {
    proxy.inject({ kind: 'reset' }, { times: 1 });
    assert.equal((await adapter().status(context())).site?.name, 'dc1');
  });

  describe('a restore is never sent twice', () => {
    let before: number;
    beforeEach(() => (before = sent(isRestore)));
    afterEach(() => assert.equal(sent(isRestore) - before, 1));
    const restore = (more = {}, run = context()) =>
      adapter(more).restore(uploadRequest(Readable.from([snapshot]), snapshot.length), run);

    it('when the server is busy', async () => {
      proxy.inject({ kind: 'answer', status: 429, body: 'try again' }, { when: isRestore });
      await refused(restore(), 'consul.rateLimited');
    });

    it('when a proxy refuses its size', async () => {
      proxy.inject(
        { kind: 'answer', status: 413, body: '<html>Too large</html>' },
        { when: isRestore },
      );
      const error = await refused(restore(), 'consul.tooLargeForProxy');
      assert.match(error.next, /client_max_body_size/);
    });

    it('when the leader fails', async () => {
      proxy.inject(
        { kind: 'answer', status: 500, body: 'timed out waiting to re-run leader actions' },
        { when: isRestore },
      );
      const error = await refused(restore(), 'consul.restoreUnconfirmed');
      assert.match(error.next, /Before you try again/);
    });

    it('when the connection is reset during the upload', async () => {
      proxy.inject({ kind: 'reset' }, { when: isRestore });
      const slow = async function* () {
        for (let at = 0; at < snapshot.length; at += 100_000) {
          yield snapshot.subarray(at, at + 100_000);
          await delay(10);
        }
      };
      await refused(
        adapter().restore(
          uploadRequest(Readable.from(slow(), { objectMode: false }), snapshot.length),
          context(),
        ),
        'consul.restoreNotSent',
      );
    });

    it('when there is no response', async () => {
      proxy.inject({ kind: 'silent' }, { when: isRestore });
      const error = await refused(restore({ timeouts: { apply: 1 } }), 'consul.restoreUnconfirmed');
      assert.match(error.message, /may or may not have been applied/);
    });

    it('when the user cancels while the leader applies it', async () => {
      proxy.inject({ kind: 'silent' }, { when: isRestore });
      const stop = new AbortController();
      const run = context(stop.signal);
      const restoring = refused(restore({}, run), 'consul.restoreUnconfirmed');
      // Waits until the upload is complete. Cancelling earlier would replace nothing.
      await waitFor(
        'it to be sent whole',
        () =>
          (run.phases.at(-1) === 'Waiting for the leader to apply the snapshot' &&
            sent(isRestore) > before) ||
          undefined,
        { timeoutMs: 60_000, everyMs: 20 },
      );
      stop.abort();
      const error = await restoring;
      assert.match(error.message, /was cancelled/);
    });
  });

  it('replaces nothing if a restore is cancelled during the upload', async () => {
    const { report } = await save(adapter());
    await requestOk(consul, 'PUT', '/v1/kv/newer', Buffer.from('since'));
    const stop = new AbortController();
    const slow = async function* () {
      yield snapshot.subarray(0, 500_000);
      stop.abort();
      await delay(50);
      yield snapshot.subarray(500_000);
    };
    const body = Readable.from(slow(), { objectMode: false });
    await refused(
      adapter().restore(uploadRequest(body, snapshot.length), context(stop.signal)),
      'core.cancelled',
    );
    await delay(200);
    assert.equal((await consul.request('GET', '/v1/kv/newer')).status, 200);
    await requestOk(consul, 'DELETE', '/v1/kv/newer');
    assert.ok(report.totalSize > 0);
  });

  it('ends a running download when the adapter is closed', async () => {
    proxy.inject({ kind: 'stall', after: 1000 }, { when: isSave });
    const closing = adapter();
    const source = await closing.backup({ mode: 'consistent' }, context());
    setTimeout(() => void closing.close(), 100);
    await assert.rejects(source.stream.toArray());
  });
});
