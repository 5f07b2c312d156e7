import assert from 'node:assert/strict';
import { createUpsunAdapter } from '../../../src/systems/upsun/adapter';
import { expectError } from '../../support/expectError';
import { startProxy, type TestProxy } from '../../support/httpProxy';
import { UpsunFixture } from './fixture';

describe('Upsun behind a proxy', function () {
  this.timeout(60_000);
  let proxy: TestProxy;
  let site: UpsunFixture;
  before(async () => (site = await UpsunFixture.start()));
  after(() => site.finish());
  beforeEach(async () => (proxy = await startProxy()));
  afterEach(() => proxy.close());

  async function readStatus() {
    const { connected } = await site.cluster({
      apiAddress: site.mockServer.apiAddress.replace('127.0.0.1', 'api.test'),
      authAddress: site.mockServer.authAddress.replace('127.0.0.1', 'auth.test'),
    });
    // Upsun's own tool reads the lower case.
    const env = { http_proxy: proxy.host, HTTP_PROXY: 'socks5://unused' };
    const adapter = createUpsunAdapter(connected, env, { state: '' });
    return adapter.status(site.context()).finally(() => adapter.close());
  }

  it('gets its access token and its project through the proxy', async () => {
    await readStatus();
    assert.match(proxy.requests[0] ?? '', /^POST http:\/\/auth\.test:\d+\/.*oauth2\/token$/);
    assert.match(proxy.requests[1] ?? '', /^GET http:\/\/api\.test:\d+\//);
  });

  it('does not blame the API token if the proxy requires a login', async () => {
    proxy.refusal = 407;
    const { next } = await expectError(readStatus(), 'http.proxyRefused');
    assert.match(next, /http_proxy, or add auth\.test to NO_PROXY/);
  });
});
