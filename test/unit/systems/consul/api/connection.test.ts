import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type ConsulTarget,
  type Environment,
  loadHttpSettings,
  resolveTarget,
  resolveTargets,
  targetWarnings,
} from '../../../../../src/systems/consul/api/connection';
import { consul } from '../../../../../src/systems/consul/definition';
import { isClusterBackupError } from '../../../../../src/core/errors';
import { consulCluster } from '../../shared/context';

type Expected = Partial<Omit<ConsulTarget, 'address'>> & { address?: string };

const there = 'https://there.example:8501';
const rows: [string, Record<string, unknown>, Record<string, string>, Environment, Expected][] = [
  [
    'defaults to the local agent without TLS',
    {},
    {},
    {},
    { address: '127.0.0.1:8500', tls: false },
  ],
  [
    'takes all settings from the environment',
    {},
    {},
    {
      CONSUL_HTTP_ADDR: there,
      CONSUL_HTTP_TOKEN: 'envtoken',
      CONSUL_HTTP_AUTH: 'user:pass',
      CONSUL_CACERT: '/ca.pem',
      CONSUL_CAPATH: '/ca',
      CONSUL_CLIENT_CERT: '/c.pem',
      CONSUL_CLIENT_KEY: '/k.pem',
      CONSUL_TLS_SERVER_NAME: 'server.dc1.consul:8300',
      CONSUL_HTTP_SSL_VERIFY: 'false',
    },
    {
      address: 'there.example:8501',
      tls: true,
      token: 'envtoken',
      auth: 'user:pass',
      caFile: '/ca.pem',
      caPath: '/ca',
      clientCert: '/c.pem',
      clientKey: '/k.pem',
      tlsServerName: 'server.dc1.consul',
      insecureSkipVerify: true,
    },
  ],
  [
    'prefers the configuration to the environment',
    {
      address: there,
      caFile: '/own-ca.pem',
      clientCert: '/own.pem',
      clientKey: '/own-key.pem',
      tlsServerName: 'own.name',
      insecureSkipVerify: false,
    },
    { token: 'owntoken', httpAuth: 'own:auth' },
    {
      CONSUL_HTTP_ADDR: there,
      CONSUL_HTTP_TOKEN: 'envtoken',
      CONSUL_HTTP_TOKEN_FILE: '/token',
      CONSUL_HTTP_AUTH: 'user:pass',
      CONSUL_CACERT: '/ca.pem',
      CONSUL_CAPATH: '/ca',
      CONSUL_CLIENT_CERT: '/c.pem',
      CONSUL_CLIENT_KEY: '/k.pem',
      CONSUL_TLS_SERVER_NAME: 'other.name',
      CONSUL_HTTP_SSL_VERIFY: 'false',
    },
    {
      token: 'owntoken',
      tokenFile: undefined,
      auth: 'own:auth',
      caFile: '/own-ca.pem',
      caPath: undefined,
      clientCert: '/own.pem',
      clientKey: '/own-key.pem',
      tlsServerName: 'own.name',
      insecureSkipVerify: false,
    },
  ],
  [
    'sends the token of the environment to the address of the environment',
    { address: there },
    {},
    { CONSUL_HTTP_ADDR: 'https://THERE.example:8501/', CONSUL_HTTP_TOKEN: 'envtoken' },
    { token: 'envtoken' },
  ],
  [
    'sends the token of the environment to no other address',
    { address: 'https://elsewhere.example:8501' },
    {},
    {
      CONSUL_HTTP_ADDR: there,
      CONSUL_HTTP_TOKEN: 'envtoken',
      CONSUL_HTTP_TOKEN_FILE: '/token',
      CONSUL_HTTP_AUTH: 'user:pass',
      CONSUL_HTTP_SSL_VERIFY: 'false',
      CONSUL_CACERT: '/ca.pem',
      CONSUL_CLIENT_CERT: '/c.pem',
      CONSUL_CLIENT_KEY: '/k.pem',
      CONSUL_TLS_SERVER_NAME: 'other.name',
    },
    {
      token: undefined,
      tokenFile: undefined,
      auth: undefined,
      insecureSkipVerify: false,
      caFile: undefined,
      clientCert: undefined,
      tlsServerName: undefined,
    },
  ],
  [
    'does not send that token over HTTP if the environment uses TLS',
    { address: 'http://there.example:8501' },
    {},
    { CONSUL_HTTP_ADDR: there, CONSUL_HTTP_TOKEN: 'envtoken' },
    { token: undefined, tls: false },
  ],
  [
    'does not send that token to a remote address if CONSUL_HTTP_ADDR is not set',
    { address: 'https://elsewhere.example' },
    {},
    { CONSUL_HTTP_TOKEN: 'envtoken', CONSUL_CACERT: '/ca.pem', CONSUL_HTTP_SSL_VERIFY: '0' },
    { token: undefined, caFile: '/ca.pem', insecureSkipVerify: false },
  ],
  [
    'sends that token to the configured address of the local agent',
    { address: 'http://127.0.0.1:8500' },
    {},
    { CONSUL_HTTP_TOKEN: 'envtoken' },
    { token: 'envtoken' },
  ],
  [
    'takes both a token and a token file from the environment',
    {},
    {},
    { CONSUL_HTTP_TOKEN: 'envtoken', CONSUL_HTTP_TOKEN_FILE: '/token' },
    { token: 'envtoken', tokenFile: '/token' },
  ],
  ['uses TLS if CONSUL_HTTP_SSL is set', {}, {}, { CONSUL_HTTP_SSL: 'true' }, { tls: true }],
  [
    'uses TLS with CONSUL_HTTP_SSL despite http:// in the environment',
    {},
    {},
    { CONSUL_HTTP_ADDR: 'http://there.example:8500', CONSUL_HTTP_SSL: '1' },
    { tls: true },
  ],
  [
    'uses no TLS with http:// in the configuration, despite CONSUL_HTTP_SSL',
    { address: 'http://there.example:8500' },
    {},
    { CONSUL_HTTP_ADDR: 'there.example:8500', CONSUL_HTTP_SSL: '1' },
    { tls: false },
  ],
  [
    'ignores values that Go does not accept as booleans',
    {},
    {},
    { CONSUL_HTTP_SSL: 'yes', CONSUL_HTTP_SSL_VERIFY: 'no' },
    { tls: false, insecureSkipVerify: false },
  ],
  ['ignores empty variables', {}, {}, { CONSUL_HTTP_ADDR: '' }, { address: '127.0.0.1:8500' }],
  [
    'uses neither TLS nor the token of the environment for a socket',
    { address: 'unix:///run/consul.sock' },
    {},
    { CONSUL_HTTP_TOKEN: 'envtoken', CONSUL_HTTP_SSL: '1' },
    { tls: false, token: undefined },
  ],
];

describe('a Consul connection from the configuration and the environment', () => {
  for (const [title, connection, secrets, env, expected] of rows) {
    it(title, () => {
      const target = resolveTarget(consulCluster(connection, secrets), env);
      const { address, ...plain } = target;
      const seen = { ...plain, address: address.host } as Record<string, unknown>;
      for (const [field, value] of Object.entries(expected)) {
        assert.deepEqual(seen[field], value, field);
      }
    });
  }

  it('requires a client certificate and its key together', () => {
    for (const entry of [{ clientCert: '/c.pem' }, { clientKey: '/k.pem' }]) {
      assert.throws(
        () => resolveTarget(consulCluster(entry), { CONSUL_CLIENT_KEY: '/env-key.pem' }),
        (error) => isClusterBackupError(error) && error.code === 'consul.badConnection',
      );
    }
  });

  it('warns if the environment turns off certificate verification', () => {
    const target = resolveTarget(consulCluster({}), {
      CONSUL_HTTP_ADDR: there,
      CONSUL_HTTP_SSL_VERIFY: 'false',
    });
    assert.match(targetWarnings(target).join(), /not verified/);
  });
});

describe('loading the settings of a connection', () => {
  let folder: string;
  beforeEach(async () => (folder = await mkdtemp(join(tmpdir(), 'connection-'))));
  afterEach(() => rm(folder, { recursive: true }));

  it('prefers a token file to the token, unless the file is empty', async () => {
    const file = join(folder, 'token');
    await writeFile(file, ' from-the-file \n');
    const target = resolveTarget(consulCluster({ tokenFile: file }, { token: 'given' }), {});
    assert.equal((await loadHttpSettings(target, {})).headers['x-consul-token'], 'from-the-file');
    await writeFile(file, '\n');
    assert.equal((await loadHttpSettings(target, {})).headers['x-consul-token'], 'given');
  });

  it('names a file that cannot be read', async () => {
    const file = join(folder, 'none.pem');
    const target = resolveTarget(consulCluster({ address: there, caFile: file }), {});
    await assert.rejects(
      loadHttpSettings(target, {}),
      (error) =>
        isClusterBackupError(error) &&
        error.code === 'consul.badConnection' &&
        error.message.includes(file) &&
        error.message.includes('ENOENT'),
    );
  });

  it('reads all certificates of a CA folder, and refuses a folder without any', async () => {
    const target = resolveTarget(consulCluster({ address: there, caPath: folder }), {});
    await assert.rejects(loadHttpSettings(target, {}), /no certificate/);
    for (const name of ['a.pem', 'b.crt']) {
      const pem = `-----BEGIN CERTIFICATE-----\n${name}\n-----END CERTIFICATE-----\n`;
      await writeFile(join(folder, name), pem);
    }
    await writeFile(join(folder, 'README'), 'nothing');
    assert.equal((await loadHttpSettings(target, {})).tls?.ca?.length, 2);
  });

  it('sends user and password as HTTP basic authentication', async () => {
    const target = resolveTarget(consulCluster({}, { httpAuth: 'user:pass:word' }), {});
    const { authorization = '' } = (await loadHttpSettings(target, {})).headers;
    const pair = Buffer.from(authorization.replace('Basic ', ''), 'base64').toString();
    assert.equal(pair, 'user:pass:word');
  });
});

describe('the protection of a Consul token', () => {
  const binding = (connection: Record<string, unknown>) =>
    consul.secretBinding(consulCluster(connection).connection);

  it('binds it in the same way for different spellings of one address', () => {
    assert.equal(binding({ address: 'https://There.example:443/' }), 'https://there.example');
    assert.equal(binding({ address: 'https://there.example' }), 'https://there.example');
  });

  it('sends neither a stored token nor that of the environment to an added address', () => {
    const address = [there, 'https://added.example'];
    assert.equal(binding({ address: [there] }), binding({ address: there }));
    assert.notEqual(binding({ address }), binding({ address: there }));
    const env = { CONSUL_HTTP_ADDR: there, CONSUL_HTTP_TOKEN: 'envtoken' };
    const tokens = resolveTargets(consulCluster({ address }), env).map(({ token }) => token);
    assert.deepEqual(tokens, [undefined, undefined]);
  });

  it('requires a scheme for each address of a list', () => {
    assert.throws(() => binding({ address: [there, 'added.example:8501'] }), /start each address/);
  });

  it('binds it to host, scheme, port, prefix and certificate verification', () => {
    const all = [
      {},
      { address: 'https://there.example' },
      { address: 'http://there.example' },
      { address: 'https://there.example:8501' },
      { address: 'https://there.example/a' },
      { address: 'https://other.example' },
      { address: 'https://there.example', insecureSkipVerify: true },
      { address: 'unix:///run/consul.sock' },
    ].map(binding);
    assert.equal(new Set(all).size, all.length);
  });

  it('warns about an unencrypted connection only if it leads to another machine', () => {
    const token = { token: 't' };
    const warn = (address: string) =>
      consul.warnings(consulCluster({ address }, token).connection).length;
    assert.equal(warn('http://there.example:8500'), 1);
    assert.equal(warn('there.example:8500'), 1);
    assert.equal(warn('https://there.example:8501'), 0);
    assert.equal(warn('http://127.0.0.1:8500'), 0);
    assert.equal(warn('unix:///run/consul.sock'), 0);
    assert.equal(
      consul.warnings(consulCluster({ address: there, insecureSkipVerify: true }).connection)
        .length,
      1,
    );
  });
});
