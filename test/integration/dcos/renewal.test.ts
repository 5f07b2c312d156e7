import assert from 'node:assert/strict';
import type { ResolvedCluster } from '../../../src/runtime/cluster/resolvedCluster';
import { expectError } from '../../support/expectError';
import { CREATE, DcosFixture, LOGIN, POLL, RESTORE } from './fixture';

describe('DC/OS: a token that expires while an operation is followed', function () {
  this.timeout(120_000);
  let site: DcosFixture;
  let id: string;

  const count = (line: RegExp) => site.requestsMatching(line).length;

  beforeEach(async () => {
    site = await DcosFixture.make();
    id = site.server.addBackup('good-day');
  });
  afterEach(() => site.remove());

  for (const [name, line, begin] of [
    ['create', CREATE, (of: ResolvedCluster) => site.create('made-now', of)],
    ['restore', RESTORE, (of: ResolvedCluster) => site.restore(id, of)],
  ] as const) {
    it(`${name}: fails if the token cannot be renewed, and says that the service continues`, async () => {
      const { server } = site;
      server.settings.backup = server.settings.restore = { looks: 30, milliseconds: 0 };
      const token = await server.token(server.admin.user);
      const of = await site.cluster({ token: { secret: 'token' } }, { token });
      server.injectFault({ kind: 'tokensRunOut' }, { line: POLL, times: 1, after: 2 });
      const error = await expectError(begin(of), 'dcos.tokenExpired');
      assert.match(error.message, /no longer .*followed.* DC\/OS will finish/);
      assert.match(error.next, /dcos auth login.*list the backups to see its status/);
      assert.equal(count(line), 1);
      assert.ok(!(await site.traces()).includes(token));
    });
  }

  it('is renewed as often as needed', async () => {
    const { server } = site;
    server.revokeTokens();
    server.settings.tokenSeconds = 2;
    server.settings.backup = { looks: 3, milliseconds: 5000 };
    const logins = count(LOGIN);
    assert.equal((await site.create('made-now')).state, 'ready');
    assert.ok(count(LOGIN) - logins >= 2);
    assert.equal(count(CREATE), 1);
  });
});
