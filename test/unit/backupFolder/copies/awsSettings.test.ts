import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readAwsSettings } from '../../../../src/backupFolder/copies/s3/awsSettings';
import { expectError } from '../../../support/expectError';

const CONFIG = `
[default]
region = eu-west-1

[profile minio]
endpoint_url = https://minio.test
region = home
s3 =
  addressing_style = virtual
ca_bundle = /nowhere.pem

[profile sections]
services = own

[services own]
s3 =
  endpoint_url = http://own.test

[profile broken]
services = missing
`;

describe('AWS settings', () => {
  const environment = { ...process.env };
  let folder: string;

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'aws-settings-'));
    await writeFile(join(folder, 'config'), CONFIG);
    await writeFile(
      join(folder, 'credentials'),
      '[minio]\naws_access_key_id = M\naws_secret_access_key = S\n',
    );
    for (const name of Object.keys(process.env))
      if (/^AWS_|_proxy$/i.test(name)) Reflect.deleteProperty(process.env, name);
    Object.assign(process.env, {
      AWS_CONFIG_FILE: join(folder, 'config'),
      AWS_SHARED_CREDENTIALS_FILE: join(folder, 'credentials'),
      AWS_EC2_METADATA_DISABLED: 'true',
    });
  });
  afterEach(async () => {
    for (const name of Object.keys(process.env)) Reflect.deleteProperty(process.env, name);
    Object.assign(process.env, environment);
    await rm(folder, { recursive: true });
  });

  const cases: [string, Parameters<typeof readAwsSettings>[0], Record<string, string>, object][] = [
    ['Amazon', {}, {}, { region: 'eu-west-1', forcePathStyle: false }],
    ['AWS_DEFAULT_REGION', {}, { AWS_DEFAULT_REGION: 'eu-2' }, { region: 'eu-2' }],
    ['an empty region', {}, { AWS_REGION: '' }, { region: 'eu-west-1' }],
    ['an empty endpoint', {}, { AWS_ENDPOINT_URL_S3: '' }, { endpoint: undefined }],
    [
      'an endpoint in the environment',
      {},
      { AWS_ENDPOINT_URL: 'http://a.test', AWS_ENDPOINT_URL_S3: 'http://b.test\n' },
      { endpoint: 'http://b.test', forcePathStyle: true },
    ],
    [
      'an endpoint in the address',
      { endpoint: 'http://c.test', 'path-style': 'false' },
      { AWS_ENDPOINT_URL: 'http://a.test' },
      { endpoint: 'http://c.test', forcePathStyle: false },
    ],
    [
      'a profile in the address',
      { profile: 'minio' },
      {},
      { endpoint: 'https://minio.test', region: 'home', forcePathStyle: false },
    ],
    [
      'a services section',
      {},
      { AWS_PROFILE: 'sections' },
      { endpoint: 'http://own.test', region: 'us-east-1', forcePathStyle: true },
    ],
    [
      'an endpoint that is to be ignored',
      {},
      { AWS_PROFILE: 'sections', AWS_IGNORE_CONFIGURED_ENDPOINT_URLS: 'true' },
      { endpoint: undefined },
    ],
  ];
  for (const [title, options, env, expected] of cases) {
    it(`are read: ${title}`, async () => {
      Object.assign(process.env, env);
      if (options.profile === 'minio')
        await writeFile(join(folder, 'config'), CONFIG.replace(/ca_bundle.*/, ''));
      const client = (await readAwsSettings(options)).client as Record<string, unknown>;
      for (const [name, value] of Object.entries(expected)) assert.equal(client[name], value, name);
    });
  }

  it('never fall back to Amazon if the settings of another service cannot be read', async () => {
    await expectError(readAwsSettings({ profile: 'mino' }), 'copies.badAddress');
    await expectError(readAwsSettings({ profile: 'broken' }), 'copies.badAddress');
    const { message } = await expectError(
      readAwsSettings({ profile: 'minio' }),
      'copies.badAddress',
    );
    assert.match(message, /nowhere\.pem/);
  });

  it('take keys from the environment before AWS_PROFILE, and from the profile of an address before both', async () => {
    const keyOf = async (options: object) => {
      const { credentials } = (await readAwsSettings(options)).client;
      const found = typeof credentials === 'function' ? await credentials() : credentials;
      return [found?.accessKeyId, found?.secretAccessKey];
    };
    await writeFile(join(folder, 'config'), '');
    process.env['AWS_PROFILE'] = 'minio';
    assert.deepEqual(await keyOf({}), ['M', 'S']);
    Object.assign(process.env, { AWS_ACCESS_KEY_ID: 'E\n', AWS_SECRET_ACCESS_KEY: 'F\r\n' });
    assert.deepEqual(await keyOf({}), ['E', 'F']);
    assert.deepEqual(await keyOf({ profile: 'minio' }), ['M', 'S']);
  });

  it('follow the proxy of the environment, and its exceptions', async () => {
    const used = async (endpoint: string, env: Record<string, string>) => {
      Object.assign(
        process.env,
        { https_proxy: '', HTTPS_PROXY: 'p.test:3128', NO_PROXY: '' },
        env,
      );
      return (await readAwsSettings({ endpoint })).proxy;
    };
    assert.equal(await used('https://s3.test', {}), 'p.test:3128');
    assert.equal(await used('http://s3.test', {}), undefined);
    assert.equal(await used('https://s3.test', { https_proxy: 'http://q.test' }), 'q.test');
    for (const address of ['https://127.0.0.1:9000', 'https://localhost', 'https://[::1]:9000'])
      assert.equal(await used(address, {}), undefined, address);
    for (const NO_PROXY of ['*', 'a,s3.test', '.test', '.s3.test', '*.test', 'test', 's3.test:443'])
      assert.equal(await used('https://s3.test', { NO_PROXY }), undefined, NO_PROXY);
    for (const NO_PROXY of ['3.test', 's3.test:9000', 'other.test', '10.0.0.0/8'])
      assert.equal(await used('https://s3.test', { NO_PROXY }), 'p.test:3128', NO_PROXY);
    assert.equal(await used('https://10.1.2.3', { NO_PROXY: '10.0.0.0/8' }), undefined);
    assert.equal(await used('https://11.1.2.3', { NO_PROXY: '10.0.0.0/8' }), 'p.test:3128');
    const socks = used('https://s3.test', { HTTPS_PROXY: 'socks5://p.test' });
    assert.match((await expectError(socks, 'copies.badAddress')).message, /HTTPS_PROXY/i);
  });
});
