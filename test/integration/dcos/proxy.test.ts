import assert from 'node:assert/strict';
import { startProxy, type TestProxy } from '../../support/httpProxy';
import { DcosFixture, PASSWORD } from './fixture';

describe('DC/OS behind a proxy', function () {
  this.timeout(60_000);
  let proxy: TestProxy;
  let site: DcosFixture;
  before(async () => {
    proxy = await startProxy();
    site = await DcosFixture.make({}, { HTTP_PROXY: proxy.host });
  });
  after(() => Promise.all([site.remove(), proxy.close()]));

  const cluster = () => {
    const address = site.server.address.replace('127.0.0.1', 'dcos.test');
    return site.cluster({ address, user: site.server.admin.user, password: PASSWORD });
  };

  it('logs in and lists its backups through the proxy of the operation’s environment', async () => {
    site.server.addBackup('good-day');
    assert.equal((await site.list(await cluster())).backups.length, 1);
    assert.match(
      proxy.requests.join('\n'),
      /^POST http:\/\/dcos\.test:\d+\/acs\/api\/v1\/auth\/login$/m,
    );
  });
});
