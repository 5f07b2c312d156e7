import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { type AddressInfo, connect } from 'node:net';
import { join } from 'node:path';
import { pipeline, Readable } from 'node:stream';
import { createServer } from 'node:tls';
import { makeAuthority } from '../../programs/authority';
import { ensureConsul } from '../../programs/consul/binary';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { noLog } from '../../programs/log';
import { run } from '../../programs/processes';
import { startProxy, type TestProxy } from '../../support/httpProxy';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import {
  adapterFor,
  closeAdapters,
  context,
  refused,
  requestOk,
  save,
  wholeRequest,
} from './support';

const NAME = 'https://consul.example.test:8501';
const VIA_NAME = 'a CONNECT consul.example.test:8501';
const IP = 'https://192.0.2.7:8501';
const VIA_IP = 'a CONNECT 192.0.2.7:8501';

/**
 * An address, variables besides `HTTPS_PROXY=http://{a}`, and what the proxies `a` and `b` see. HTTP_PROXY alone is not
 * compared for https://: a Consul built with Go 1.15 or older uses it, and newer ones do not.
 */
const CASES: [string, Record<string, string>, string][] = [
  [NAME, {}, VIA_NAME],
  ['https://consul.example.test', {}, 'a CONNECT consul.example.test:443'],
  ['http://consul.example.test:8500', {}, 'direct'],
  ['consul.example.test:8500', { HTTP_PROXY: '{b}' }, 'b GET http://consul.example.test:8500'],
  [NAME, { https_proxy: '{b}' }, VIA_NAME],
  [NAME, { HTTPS_PROXY: '', https_proxy: '{a}' }, VIA_NAME],
  [NAME, { HTTPS_PROXY: 'ann:p%40ss@{a}' }, `${VIA_NAME} ann:p@ss`],
  ['https://localhost:8501', {}, 'direct'],
  ['https://127.0.0.2:8501', {}, 'direct'],
  ['https://[::1]:8501', {}, 'direct'],
  [NAME, { NO_PROXY: '*' }, 'direct'],
  [NAME, { NO_PROXY: 'other.test, EXAMPLE.test' }, 'direct'],
  [NAME, { NO_PROXY: 'other.test example.test' }, VIA_NAME],
  [NAME, { NO_PROXY: 'ample.test' }, VIA_NAME],
  [NAME, { NO_PROXY: '.example.test' }, 'direct'],
  [NAME, { NO_PROXY: '*.example.test' }, 'direct'],
  [NAME, { NO_PROXY: '.consul.example.test' }, VIA_NAME],
  [NAME, { NO_PROXY: 'example.test:8501' }, 'direct'],
  [NAME, { NO_PROXY: 'example.test:443' }, VIA_NAME],
  [NAME, { no_proxy: 'example.test' }, 'direct'],
  [NAME, { NO_PROXY: 'other.test', no_proxy: 'example.test' }, VIA_NAME],
  [IP, { NO_PROXY: '192.0.2.7' }, 'direct'],
  [IP, { NO_PROXY: '192.0.2.7:8500' }, VIA_IP],
  [IP, { NO_PROXY: '192.0.2.0/24' }, 'direct'],
  [IP, { NO_PROXY: '192.0.2.8/29' }, VIA_IP],
  ['https://[2001:db8::7]:8501', {}, 'a CONNECT [2001:db8::7]:8501'],
  ['https://[2001:db8::7]:8501', { NO_PROXY: '2001:db8::/32' }, 'direct'],
];

describe('Consul behind a proxy', function () {
  this.timeout(180_000);
  let proxy: TestProxy;
  beforeEach(async () => (proxy = await startProxy()));
  afterEach(async () => {
    await closeAdapters();
    await proxy.close();
  });
  const behindProxy = (connection: Record<string, unknown>) =>
    adapterFor(connection, undefined, { HTTPS_PROXY: proxy.host, HTTP_PROXY: proxy.host });

  it('is reached through the same proxy as with Consul’s own tool', async () => {
    const environments = CASES.map(([CONSUL_HTTP_ADDR, env]) => ({
      CONSUL_HTTP_ADDR,
      HTTPS_PROXY: 'http://{a}',
      ...env,
    }));
    const inNamespace = ['--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh'];
    const observer = [
      process.execPath,
      join(__dirname, 'observeProxyUse.js'),
      await ensureConsul(),
    ];
    const input = JSON.stringify(environments);
    const seen: unknown = JSON.parse(
      await run('unshare', [...inNamespace, ...observer], { input }),
    );
    const expected = CASES.map(([, , way]) => way);
    assert.deepEqual(seen, { consul: expected, adapter: expected });
  });

  it('is not asked for a unix socket', async () => {
    const adapter = behindProxy({ address: `unix://${join(__dirname, 'none.sock')}` });
    const error = await refused(adapter.status(context()), 'http.unreachable');
    assert.match(error.message, /the socket does not exist/);
    assert.deepEqual(proxy.requests, []);
  });

  for (const [status, code] of [
    [401, 'http.proxyRefused'],
    [403, 'http.proxyRefused'],
    [500, 'http.unreachable'],
  ] as const) {
    it(`does not take the proxy’s error page with status ${status} for a lost leader`, async () => {
      proxy.refusal = status;
      const adapter = behindProxy({ address: 'http://consul.example.test:8500' });
      for (const attempt of [
        () => adapter.status(context()),
        () => adapter.backup({ mode: 'consistent' }, context()),
        () => adapter.backup({ mode: 'stale' }, context()),
      ]) {
        const { message, next } = await refused(attempt(), code);
        assert.match(message, /proxy http:\/\/127\.0\.0\.1:\d+/);
        assert.match(next, /HTTP_PROXY.*NO_PROXY/);
      }
    });
  }

  describe('with its own CA and client certificates', () => {
    let consul: RunningConsul;
    let connection: Record<string, unknown>;
    before(async () => {
      consul = await startConsul({ tls: true });
      assert.ok(consul.tls);
      const { caFile, certFile: clientCert, keyFile: clientKey, serverName } = consul.tls;
      const address = consul.address.replace('127.0.0.1', serverName);
      connection = { address, caFile, clientCert, clientKey };
    });
    after(() => consul.stop());

    it('is backed up and restored through a tunnel', async () => {
      const adapter = behindProxy(connection);
      await requestOk(consul, 'PUT', '/v1/kv/a', 1);
      const { bytes, report } = await save(adapter);
      await requestOk(consul, 'PUT', '/v1/kv/a', 2);
      const upload = { stream: Readable.from([bytes]), size: bytes.length };
      await adapter.restore({ ...wholeRequest(report), ...upload }, context());
      assert.equal(await requestOk(consul, 'GET', '/v1/kv/a?raw'), 1);
      const { host } = new URL(String(connection['address']));
      assert.deepEqual(new Set(proxy.requests), new Set([`CONNECT ${host}`]));
    });

    it('is backed up by the command line through a proxy that has TLS itself', async () => {
      assert.ok(consul.tls);
      // Consul's client certificates are valid for a server on 127.0.0.1, too.
      const { caFile, certFile, keyFile } = consul.tls;
      const identity = { cert: await readFile(certFile), key: await readFile(keyFile) };
      const front = createServer(identity, (client) => {
        const onward = connect(Number(new URL(`http://${proxy.host}`).port), '127.0.0.1');
        pipeline(client, onward, client, () => undefined);
      });
      await once(front.listen(0, '127.0.0.1').unref(), 'listening');
      const HTTPS_PROXY = `https://127.0.0.1:${(front.address() as AddressInfo).port}`;
      const cli = new CliWorkspace(join(consul.folder, 'cli'), {
        HTTPS_PROXY,
        NO_PROXY: '',
        no_proxy: '',
      });
      await cli.configure({ prod: { system: 'consul', ...connection } });
      const untrusted = await cli.run(['backup', 'prod']);
      assert.ok(
        untrusted.err.includes(`The proxy ${HTTPS_PROXY} has a certificate`),
        untrusted.err,
      );
      const trusted = await cli.run(['backup', 'prod'], { NODE_EXTRA_CA_CERTS: caFile });
      assert.equal(trusted.code, 0, trusted.err);
      front.close();
    });

    it('trusts a CA of the system, also after a damaged one, unless the cluster has its own', async () => {
      assert.ok(consul.tls);
      const cli = new CliWorkspace(join(consul.folder, 'system'), {
        HTTPS_PROXY: proxy.host,
        NO_PROXY: '',
        no_proxy: '',
      });
      await cli.configure({ prod: { system: 'consul', ...connection, caFile: undefined } });
      assert.match((await cli.run(['backup', 'prod'])).err, /not signed by a trusted CA/);

      const SSL_CERT_FILE = join(cli.folder, 'bundle.pem');
      const damaged = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n';
      await writeFile(SSL_CERT_FILE, damaged + (await readFile(consul.tls.caFile, 'utf8')));
      const trusted = await cli.run(['backup', 'prod'], { SSL_CERT_FILE });
      assert.equal(trusted.code, 0, trusted.err);

      const { caFile } = await makeAuthority(cli.folder, [], noLog);
      await cli.configure({ prod: { system: 'consul', ...connection, caFile } });
      assert.match(
        (await cli.run(['backup', 'prod'], { SSL_CERT_FILE })).err,
        /not signed by a trusted CA/,
      );
    });

    for (const [title, change, code] of [
      ['an unknown CA', { caFile: undefined }, 'http.tlsUntrusted'],
      ['a certificate for another name', { tlsServerName: 'other.test' }, 'http.tlsName'],
      [
        'a missing client certificate',
        { clientCert: undefined, clientKey: undefined },
        'http.tlsClientCertificate',
      ],
    ] as const) {
      it(`reports ${title} in the tunnel, and names the proxy`, async () => {
        const error = await refused(
          behindProxy({ ...connection, ...change }).status(context()),
          code,
        );
        assert.ok(error.message.includes(`proxy http://${proxy.host}`), error.message);
        assert.match(error.next, /NO_PROXY/);
      });
    }
  });
});
