import assert from 'node:assert/strict';
import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { ResolvedCluster } from '../../../src/runtime/cluster/resolvedCluster';
import { createOperations } from '../../../src/runtime/operations';
import type { HostedBackup } from '../../../src/core/model/model';
import { createUcpAdapter } from '../../../src/systems/ucp/adapter';
import { UcpConnections } from '../../../src/systems/ucp/api/connections';
import { describeRestored } from '../../../src/systems/ucp/restore/describeRestored';
import { waitFor } from '../../programs/wait';
import { startUcpApi, type UcpApiServer } from '../../mocks/ucp/apiServer';
import { context, expectError } from '../swarm/support/adapterFixture';
import { HostedFixture } from './hostedFixture';
import { startProxy } from '../../support/httpProxy';
import { expectHosted } from '../../support/expectResult';

const BACKUPS = /\/api\/ucp\/backups$/;
const ONE = /^GET \/api\/ucp\/backup\//;
const CREATE = /^POST \/api\/ucp\/backup$/;

describe('UCP: the backup client for the HTTP API', function () {
  this.timeout(300_000);
  let site: HostedFixture;
  let server: UcpApiServer;
  let folder: string;

  beforeEach(async () => {
    site = await HostedFixture.make();
    folder = join(site.folder, 'backups');
    await mkdir(folder);
    server = await startUcpApi({ folder: join(site.folder, 'server') });
  });
  afterEach(async () => {
    assert.deepEqual(server.schemaViolations, []);
    await server.close();
    await site.remove();
  });

  const entry = (more: Record<string, unknown> = {}) => ({
    host: `unix://${site.folder}/no-engine.sock`,
    apiAddress: server.address,
    apiUser: server.admin.user,
    apiPassword: { secret: 'password' },
    apiCaFile: server.caFile,
    apiFolder: folder,
    ...more,
  });
  const cluster = (more: Record<string, unknown> = {}, password = server.admin.password) =>
    site.cluster(entry(more), { password, phrase: 'long enough for it' });
  const create = async (of?: ResolvedCluster, run = context(), label?: string) =>
    expectHosted(
      site.operations.backup({ cluster: of ?? (await cluster()), mode: 'api', label }, run),
    );
  const until = (what: string, isSo: () => boolean) =>
    waitFor(what, () => Promise.resolve(isSo() || undefined), { timeoutMs: 60_000, everyMs: 20 });
  const list = async (of?: ResolvedCluster): Promise<HostedBackup[]> =>
    (await site.operations.listHosted({ cluster: of ?? (await cluster()) }, context())).backups;

  it('lists the users and teams after a restore, or says why they are not known', async () => {
    const reported = async (password?: string) => {
      const { connected } = await cluster({}, password);
      const ucp = new UcpConnections(connected, {}, site.folder);
      return Object.fromEntries(await describeRestored(ucp, context()).finally(() => ucp.close()));
    };
    const { Running, ...accounts } = await reported();
    assert.match(Running ?? '', /^Not known\. .*no-engine\.sock/);
    assert.deepEqual(accounts, {
      Users: 'admin, viewer',
      Organizations: 'shop',
      Teams: 'shop/operations',
    });
    assert.match(
      (await reported('a newer password'))['Users and teams'] ?? '',
      /^Not known\. .*"admin"/,
    );
    const body = JSON.stringify({ accounts: [{ name: 'a' }], nextPageStart: 'b' });
    server.injectFault({ kind: 'answer', status: 200, body }, { line: /filter=users/ });
    assert.equal((await reported())['Users'], 'At least 1');
  });

  it('uses the proxy of the environment, and names it if it refuses', async () => {
    const proxy = await startProxy();
    try {
      proxy.refusal = 403;
      const operations = createOperations({ ...site.options, env: { HTTPS_PROXY: proxy.host } });
      const behind = await cluster({ apiAddress: server.address.replace('127.0.0.1', 'ucp.test') });
      await assert.rejects(operations.listHosted({ cluster: behind }, context()), /proxy/);
      assert.match(proxy.requests.join('\n'), /^CONNECT ucp\.test:\d+$/m);
    } finally {
      await proxy.close();
    }
  });

  it('makes a backup, follows it until it finishes, and lists it without token or password', async () => {
    const made = await create(undefined, undefined, 'nightly');
    assert.equal(made.state, 'ready');
    assert.match(made.name, /^prod-\d{8}T\d{6}Z-nightly\.tar$/);
    assert.deepEqual(await readdir(folder), [made.name]);
    assert.equal(made.encrypted, false);
    assert.match(made.facts.find(([name]) => name === 'Note')?.[1] ?? '', /unencrypted/);
    const [listed, ...more] = await list();
    assert.deepEqual(more, []);
    assert.equal(listed?.id, made.id);
    assert.equal(listed.where, `manager1:${folder}`);
    assert.ok(listed.created !== undefined && listed.finished !== undefined);
    assert.match(String(listed.fetch), /not in the configuration|Could not connect/);
    const sent = server.requests.find(({ line }) => CREATE.test(line))?.body ?? '';
    assert.deepEqual(JSON.parse(sent), {
      fileName: made.name,
      hostPath: folder,
      includeLogs: true,
      noPassphrase: true,
    });
    assert.ok(!JSON.stringify([made, listed]).includes(server.admin.password));
  });

  it('sends the passphrase of an encrypted cluster', async () => {
    const encryption = { passphrase: { secret: 'phrase' } };
    const made = await create(await cluster({ encryption }));
    assert.equal(made.encrypted, true);
    assert.ok(!made.facts.some(([name]) => name === 'Note'));
    const sent = server.requests.find(({ line }) => CREATE.test(line))?.body ?? '';
    assert.equal((JSON.parse(sent) as { passphrase: string }).passphrase, 'long enough for it');
    assert.ok(!JSON.stringify(made).includes('long enough'));
  });

  it('sends no request for a cluster that is encrypted for public keys', async () => {
    const of = await cluster();
    const encryption = { kind: 'openpgp' as const, publicKeys: [] };
    const error = await expectError(create({ ...of, encryption }), 'ucp.onlyPassphrase');
    assert.match(error.next, /mode "container"/);
    assert.ok(!server.requests.some(({ line }) => CREATE.test(line)));
  });

  it('reports why the product refused a request, without the passphrase', async () => {
    const encryption = { passphrase: { secret: 'phrase' } };
    const of = await site.cluster(entry({ encryptedBy: 'product', encryption }), {
      password: server.admin.password,
      phrase: 'too short',
    });
    const error = await expectError(create(of), 'ucp.apiRefused');
    assert.match(error.message, /at least 12 characters/);
    assert.ok(!error.message.includes('too short'));
  });

  it('never reuses an existing file name', async () => {
    const now = new Date('2026-11-21T12:00:00Z');
    const run = () => ({ ...context(), clock: { now: () => now } });
    const first = await create(undefined, run());
    const second = await create(undefined, run());
    assert.deepEqual(
      [first.name, second.name],
      ['prod-20261121T120000Z.tar', 'prod-20261121T120000Z-2.tar'],
    );
    assert.equal((await readdir(folder)).length, 2);
    assert.deepEqual(
      (await list()).map(({ name }) => name),
      [second.name, first.name],
    );
  });

  it('lists backups newest first, and marks unfinished ones', async () => {
    await create();
    server.hold(true);
    const running = create();
    running.catch(() => undefined);
    await until('it to be begun', () => server.backups.length === 2);
    const [newest] = await list();
    assert.equal(newest?.state, 'inProgress');
    assert.equal(newest.stateText, 'IN_PROGRESS');
    assert.equal(newest.finished, undefined);
    assert.equal(newest.fetch, 'It is not finished.');
    server.hold(false);
    await running;
  });

  it('names a backup that is already running, and starts no other', async () => {
    server.hold(true);
    const running = create();
    running.catch(() => undefined);
    await until('it to be begun', () => server.backups.length === 1);
    // Uses another backup folder, so that our own lock does not block the backup.
    const other = await HostedFixture.make();
    try {
      const of = await other.cluster(entry(), { password: server.admin.password });
      const again = expectHosted(other.operations.backup({ cluster: of, mode: 'api' }, context()));
      const error = await expectError(again, 'ucp.busy');
      assert.ok(error.message.includes(server.backups[0]?.fileName ?? '?'), error.message);
    } finally {
      await other.remove();
    }
    assert.equal(server.backups.length, 1);
    server.hold(false);
    await running;
  });

  it('reports the reason of a failed backup', async () => {
    server.injectBackupFault({ kind: 'fails', shortError: 'no space left on device' });
    const error = await expectError(create(), 'ucp.hostedFailed');
    assert.match(error.message, /no space left on device/);
    const [failed] = await list();
    assert.equal(failed?.state, 'failed');
    assert.equal(failed.error, 'no space left on device');
    assert.notEqual(failed.fetch, true);
  });

  it('fails without apiFolder before it sends any request', async () => {
    await expectError(create(await cluster({ apiFolder: undefined })), 'ucp.noFolder');
    assert.deepEqual(server.requests, []);
  });

  it('logs in again, only once, if the token expires', async () => {
    server.injectFault({ kind: 'tokenRunsOut' }, { line: ONE, times: 1 });
    assert.equal((await create()).state, 'ready');
    const logins = server.requests.filter(({ line }) => line === 'POST /auth/login').length;
    assert.equal(logins, 2);
    server.injectFault({ kind: 'tokenRunsOut' }, { line: BACKUPS });
    const before = server.requests.length;
    await expectError(list(), 'ucp.apiDenied');
    const asked = server.requests.slice(before).map(({ line }) => line);
    assert.equal(asked.filter((line) => line === 'POST /auth/login').length, 2);
  });

  it('keeps following a backup despite lost connections, errors and HTML pages', async () => {
    server.hold(true);
    const running = create();
    running.catch(() => undefined);
    const looks = () => server.requests.filter(({ line }) => ONE.test(line)).length;
    await until('it to be looked at', () => looks() > 0);
    for (const fault of [
      { kind: 'cut', when: 'before' },
      { kind: 'answer', status: 500, body: 'out of order' },
      { kind: 'html', status: 200 },
      { kind: 'answer', status: 503 },
    ] as const) {
      const before = looks();
      server.injectFault(fault, { line: ONE });
      await until('a look that fails', () => looks() > before);
    }
    server.injectFault(undefined);
    server.hold(false);
    assert.equal((await running).state, 'ready');
  });

  it('finds the backup if the response to its start request was lost', async () => {
    server.injectFault({ kind: 'cut', when: 'after' }, { line: CREATE, times: 1 });
    assert.equal((await create()).state, 'ready');
    assert.equal(server.backups.length, 1);
    server.injectFault({ kind: 'cut', when: 'before' }, { line: CREATE, times: 1 });
    await expectError(create(), 'http.reset');
    assert.equal(server.backups.length, 1);
  });

  it('gives up after the configured time without a response or a status change', async () => {
    server.injectBackupFault({ kind: 'stuck' });
    const impatient = { timeouts: { silence: 1 } };
    const stuck = await expectError(create(await cluster(impatient)), 'ucp.hostedSilent');
    assert.match(stuck.message, /IN_PROGRESS/);
    server.backups.length = 0;
    server.injectFault({ kind: 'answer', status: 500, body: 'out of order' }, { line: ONE });
    const silent = await expectError(create(await cluster(impatient)), 'ucp.hostedSilent');
    assert.match(silent.message, /out of order/);
  });

  it('waits for a rate limit, and gives up if the wait is too long', async () => {
    const limit = (seconds: string) =>
      ({ kind: 'answer', status: 429, headers: { 'retry-after': seconds } }) as const;
    server.injectFault(limit('1'), { line: CREATE, times: 1 });
    const began = Date.now();
    assert.equal((await create()).state, 'ready');
    assert.ok(Date.now() - began >= 1000);
    server.injectFault(limit('0'), { line: BACKUPS, times: 2 });
    assert.equal((await list()).length, 1);
    server.injectFault(limit('3600'), { line: BACKUPS });
    await expectError(list(), 'ucp.apiLimited');
  });

  it('tests the login, unless the backup is made by the container', async () => {
    const test = async ({ connected }: ResolvedCluster, mode?: string) => {
      const adapter = createUcpAdapter(connected, {}, { state: site.folder });
      try {
        await adapter.testAccess?.(mode, context());
      } finally {
        await adapter.close();
      }
    };
    const viewer = await cluster({ apiUser: server.user.user }, server.user.password);
    await expectError(test(viewer), 'ucp.apiDenied');
    await expectError(test(await cluster({}, 'not the password')), 'ucp.apiLogin');
    await test(viewer, 'container');
    await test(await cluster());
  });

  it('distinguishes denied users, wrong passwords, HTML pages and server errors', async () => {
    const wrong = await expectError(list(await cluster({}, 'not the password')), 'ucp.apiLogin');
    assert.ok(!wrong.message.includes('not the password'));
    const viewer = await cluster({ apiUser: server.user.user }, server.user.password);
    assert.match((await expectError(list(viewer), 'ucp.apiDenied')).message, /viewer/);
    server.injectFault({ kind: 'html', status: 200 }, { line: BACKUPS });
    assert.match((await expectError(list(), 'ucp.notUcp')).message, /a page of HTML/);
    server.injectFault({ kind: 'html', status: 500 }, { line: BACKUPS });
    const failed = await expectError(list(), 'ucp.apiFailed');
    assert.match(failed.message, /a page of HTML/);
    assert.ok(!failed.message.includes('<'));
    server.injectFault({ kind: 'answer', status: 200, body: '{"id":1}' }, { line: BACKUPS });
    await expectError(list(), 'ucp.notUcp');
    server.injectFault({ kind: 'html', status: 200 }, { line: /login/ });
    await expectError(list(), 'ucp.notUcp');
    server.injectFault({ kind: 'slow', milliseconds: 300 });
    assert.deepEqual(await list(), []);
    server.injectFault({ kind: 'slow', milliseconds: 5000 }, { line: BACKUPS });
    await expectError(list(await cluster({ timeouts: { headers: 0.5 } })), 'http.timeout');
  });

  it('verifies the certificate of the API, whatever the settings of the engine are', async () => {
    const other = await cluster({ apiCaFile: server.otherCaFile });
    await expectError(list(other), 'http.tlsUntrusted');
    await expectError(list(await cluster({ apiCaFile: undefined })), 'http.tlsUntrusted');
    assert.deepEqual(server.requests, []);
  });

  it('uses the certificate, CA and address of a client bundle', async () => {
    const bundle = await site.cluster({ clientBundle: server.bundle, apiFolder: folder });
    assert.equal((await create(bundle)).state, 'ready');
    assert.ok(!server.requests.some(({ line }) => line.includes('login')));
    await expectError(
      list(await site.cluster({ host: 'unix:///no-engine.sock', apiAddress: server.address })),
      'ucp.apiConnection',
    );
    await expectError(list(await site.cluster({ host: 'unix:///nowhere' })), 'ucp.apiConnection');
  });

  it('reports that version 3.2 is required if the product is older', async () => {
    const older = await startUcpApi({ folder: join(site.folder, 'older'), version: '3.1.9' });
    try {
      const of = await cluster({ apiAddress: older.address, apiCaFile: older.caFile });
      const error = await expectError(list(of), 'ucp.apiTooOld');
      assert.match(error.next, /3\.2 or newer/);
    } finally {
      await older.close();
    }
  });

  it('can be cancelled, says that the product continues, and releases the lock', async () => {
    server.hold(true);
    const abort = new AbortController();
    const running = create(undefined, context(abort.signal));
    running.catch(() => undefined);
    const looks = () => server.requests.filter(({ line }) => ONE.test(line)).length;
    await until('it to be looked at', () => looks() > 0);
    abort.abort();
    const error = await expectError(running, 'core.cancelled');
    assert.match(error.message, /started.* UCP will finish/);
    server.hold(false);
    await server.idle();
    assert.equal((await list())[0]?.state, 'ready');
    assert.equal((await create()).state, 'ready');
  });

  it('uses the API only in mode api, not in mode container', async () => {
    const of = await cluster();
    await assert.rejects(site.operations.backup({ cluster: of, mode: 'container' }, context()));
    assert.deepEqual(server.requests, []);
    const { backup } = await site.operations.backup({ cluster: of, mode: 'api' }, context());
    assert.equal(backup, undefined);
    assert.equal((await list()).length, 1);
  });
});
