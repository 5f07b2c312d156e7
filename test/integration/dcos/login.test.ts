import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ResolvedCluster } from '../../../src/runtime/cluster/resolvedCluster';
import { expectError } from '../../support/expectError';
import { DcosFixture, LIST, LOGIN, PASSWORD } from './fixture';

describe('DC/OS: the login', function () {
  this.timeout(120_000);
  let site: DcosFixture;

  before(async () => {
    site = await DcosFixture.make({ tls: true });
  });
  after(() => site.remove());
  beforeEach(() => {
    site.server.addBackup('good-day');
  });
  afterEach(async () => {
    assert.deepEqual(site.server.schemaViolations, []);
    site.server.injectFault(undefined);
    site.server.settings.tokenSeconds = 5 * 24 * 3600;
    await site.clear();
  });

  const cluster = (
    fields: Record<string, unknown>,
    secrets: Record<string, string> = {},
  ): Promise<ResolvedCluster> => site.cluster({ caFile: site.server.caFile, ...fields }, secrets);
  const byPassword = (password = site.server.admin.password) =>
    cluster({ user: site.server.admin.user, password: PASSWORD }, { password });
  const byToken = (token: string) => cluster({ token: { secret: 'token' } }, { token });
  const logins = () => site.requestsMatching(LOGIN).length;
  const lists = async (of: ResolvedCluster) =>
    assert.equal((await site.list(of)).backups.length, 1);

  it('works with user and password, and is reused for later requests', async () => {
    site.server.revokeTokens();
    const of = await byPassword();
    await lists(of);
    const before = logins();
    await lists(of);
    await lists(of);
    assert.equal(logins(), before);
    assert.ok(site.requestsMatching(LIST).every(({ auth }) => auth === 'token'));
  });

  it('works with a service account whose key is a secret or a file', async () => {
    const { id, privateKey } = site.server.service;
    await lists(
      await cluster({ serviceAccount: id, privateKey: { secret: 'key' } }, { key: privateKey }),
    );
    const privateKeyFile = join(site.folder, 'service.pem');
    await writeFile(privateKeyFile, privateKey);
    await lists(await cluster({ serviceAccount: id, privateKeyFile }));
    assert.ok(logins() > 0);
    const of = await cluster(
      { serviceAccount: 'nobody', privateKey: { secret: 'key' } },
      { key: privateKey },
    );
    const error = await expectError(site.list(of), 'dcos.badLogin');
    assert.match(
      error.message,
      /"nobody".*status 401: Unauthorized; The credentials are not known/,
    );
    assert.match(error.next, /clock/);
  });

  it('is not needed with a configured token, whose expiry is reported', async () => {
    const { server } = site;
    const { user } = server.admin;
    const token = await server.token(user, 3600);
    await lists(await byToken(token));
    assert.equal(logins(), 0);
    const old = await expectError(
      site.list(await byToken(await server.token(user, -60))),
      'dcos.tokenExpired',
    );
    assert.match(old.message, /expired on \d{4}-\d\d-\d\dT/);
    assert.match(old.next, /dcos config show core\.dcos_acs_token/);
    server.revokeTokens();
    const revoked = await expectError(site.list(await byToken(token)), 'dcos.tokenExpired');
    assert.match(revoked.message, /`token` .*configuration .*not logged in/);
    const none = await expectError(
      site.list(await byToken('not-a-token-at-all')),
      'dcos.tokenExpired',
    );
    assert.ok(!none.message.includes('not-a-token-at-all'));
    assert.equal(logins(), 0);
  });

  it('is renewed before the token expires', async () => {
    site.server.revokeTokens();
    // The lifetime is within the renewal margin, so the token is replaced before each request.
    site.server.settings.tokenSeconds = 30;
    const of = await byPassword();
    await site.list(of);
    const before = logins();
    await site.list(of);
    assert.ok(logins() > before);
    // No request was refused, so the renewal was not triggered by a 401.
    assert.ok(site.requestsMatching(LIST).length <= 4, String(site.requestsMatching(LIST).length));
  });

  it('is repeated only once after a 401', async () => {
    const of = await byPassword();
    await lists(of);
    const before = logins();
    site.server.injectFault({ kind: 'tokensRunOut' }, { line: LIST });
    const asked = site.requestsMatching(LIST).length;
    await expectError(site.list(of), 'dcos.denied');
    assert.equal(logins(), before + 1);
    assert.equal(site.requestsMatching(LIST).length, asked + 2);
  });

  it('is retried after a temporary failure', async () => {
    site.server.revokeTokens();
    site.server.injectFault({ kind: 'html', status: 503 }, { line: LOGIN, times: 2 });
    await lists(await byPassword());
    site.server.revokeTokens();
    site.server.injectFault({ kind: 'html', status: 500 }, { line: LOGIN });
    await expectError(site.list(await byPassword()), 'dcos.failed');
    site.server.injectFault(undefined);
    site.server.injectFault({ kind: 'html', status: 200 }, { line: LOGIN });
    await expectError(site.list(await byPassword()), 'dcos.notDcos');
  });

  it('fails with the reason, without showing the password', async () => {
    const error = await expectError(site.list(await byPassword('not that one')), 'dcos.badLogin');
    assert.match(error.message, /"bootstrapuser"/);
    assert.ok(!error.message.includes('not that one'));
    const both = await cluster(
      { user: 'me', password: PASSWORD, token: { secret: 'token' } },
      { password: 'x', token: 'y' },
    );
    await expectError(site.list(both), 'dcos.badConnection');
  });

  it('is not attempted if the certificate is not signed by the CA', async () => {
    const { admin, otherCaFile } = site.server;
    const fields = { user: admin.user, password: PASSWORD };
    const secrets = { password: admin.password };
    await expectError(
      site.list(await cluster({ ...fields, caFile: otherCaFile }, secrets)),
      'http.tlsUntrusted',
    );
    await expectError(
      site.list(await cluster({ ...fields, caFile: undefined }, secrets)),
      'http.tlsUntrusted',
    );
    await expectError(
      site.list(await cluster({ ...fields, caFile: join(site.folder, 'none') }, secrets)),
      'http.badCaFile',
    );
    assert.deepEqual(site.server.requests, []);
  });

  it('leaves no secret in the activity log, log, state or errors', async () => {
    const { server } = site;
    server.revokeTokens();
    const of = await byPassword();
    await site.create('nightly', of);
    server.injectFault({ kind: 'tokensRunOut' }, { line: LIST });
    await expectError(site.list(of), 'dcos.denied');
    server.injectFault(undefined);
    const token = await server.token(server.admin.user, 3600);
    const echo = {
      kind: 'answer',
      status: 500,
      body: `{"errors":["bad token ${token}"]}`,
    } as const;
    server.injectFault(echo, { line: LIST });
    const echoed = await expectError(site.list(await byToken(token)), 'dcos.failed');
    assert.match(echoed.message, /bad token •••/);
    const secrets = [server.admin.password, token, 'eyJ'];
    for (const request of server.requests) {
      for (const secret of secrets) assert.ok(!request.path.includes(secret), request.path);
    }
    const traces = (await site.traces()).replaceAll(echoed.message, '');
    assert.match(traces, /nightly/);
    for (const secret of secrets) {
      const at = traces.indexOf(secret);
      assert.equal(at, -1, traces.slice(Math.max(0, at - 200), at));
    }
  });
});

describe('DC/OS: the open edition', function () {
  this.timeout(180_000);
  let site: DcosFixture;
  before(async () => {
    site = await DcosFixture.make({ variant: 'open', version: '1.13.5' });
  });
  after(() => site.remove());

  it('is recognised, and blocks the operations of the backup service', async () => {
    for (const ask of [() => site.list(), () => site.create('nightly'), () => site.plan('any')]) {
      const error = await expectError(ask(), 'dcos.openEdition');
      assert.match(error.message, /open edition of DC\/OS 1\.13\.5/);
      assert.match(error.next, /export/i);
    }
    const cluster = await site.cluster();
    const plan = await site.operations.planBackup({ cluster, mode: 'service' }, site.context());
    assert.deepEqual(
      plan.items.filter(({ severity }) => severity === 'blocker').map(({ code }) => code),
      ['dcos.openEdition'],
    );
    const { warnings } = await site.operations.status({ cluster }, site.context());
    assert.match(warnings.join(), /open edition/);
  });
});
