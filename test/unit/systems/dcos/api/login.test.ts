import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { resolveDcosTarget } from '../../../../../src/systems/dcos/api/connections';
import { dcosConnectionSchema } from '../../../../../src/systems/dcos/definition';
import { tokenExpiryOf, signLoginToken } from '../../../../../src/systems/dcos/api/login';
import { isClusterBackupError } from '../../../../../src/core/errors';
import { jwtPart, verifyJwt } from '../../../../mocks/dcos/jwt';

const address = 'https://dcos.example.com/';
const secret = (name: string) => ({ secret: name });

describe('DC/OS: the login settings', () => {
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const pem = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
  let folder: string;
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cb-dcos-'));
  });
  after(() => rm(folder, { recursive: true, force: true }));

  const resolve = (entry: Record<string, unknown>, secrets: Record<string, string> = {}) =>
    resolveDcosTarget(
      { name: 'prod', system: 'dcos', connection: undefined, secrets },
      dcosConnectionSchema.parse({ address, ...entry }),
      {},
    );
  const bad = async (
    entry: Record<string, unknown>,
    words: RegExp,
    secrets: Record<string, string> = {},
  ) => {
    await assert.rejects(resolve(entry, secrets), (error: unknown) => {
      assert.ok(isClusterBackupError(error));
      assert.equal(error.code, 'dcos.badConnection');
      assert.match(error.message, words);
      for (const value of Object.values(secrets)) {
        if (value !== '') assert.ok(!error.message.includes(value));
      }
      return true;
    });
  };

  it('must use exactly one of three methods, or the error says what is extra or missing', async () => {
    await bad({}, /no way to log in.*exactly one/);
    await bad(
      { user: 'me', password: secret('p'), token: secret('t') },
      /2 ways to log in: `user` with `password`, `token`/,
      { password: 'secret-password', token: 'secret-token' },
    );
    await bad(
      { user: 'me', password: secret('p'), serviceAccount: 's', token: secret('t') },
      /3 ways/,
    );
    await bad({ user: 'me' }, /`user`, but no `password`/);
    await bad({ user: 'me', password: secret('p') }, /`user`, but no `password`/, { password: '' });
    await bad({ password: secret('p') }, /`password`, but no `user`/);
    await bad({ serviceAccount: 's' }, /no `privateKey` or `privateKeyFile`/);
    await bad({ privateKeyFile: '/x.pem' }, /private key, but no `serviceAccount`/);
    await bad({ serviceAccount: 's', privateKey: secret('k'), privateKeyFile: '/x.pem' }, /both/, {
      privateKey: pem,
    });
    await bad({ token: secret('t') }, /empty `token`/, { token: '' });
  });

  it('use a password, a private key or a token', async () => {
    assert.deepEqual(
      (await resolve({ user: 'me', password: secret('p') }, { password: 'pw' })).login,
      { kind: 'password', uid: 'me', password: 'pw' },
    );
    assert.deepEqual((await resolve({ token: secret('t') }, { token: ' tok\n' })).login, {
      kind: 'token',
      token: 'tok',
    });
    const file = join(folder, 'key.pem');
    await writeFile(file, privateKey.export({ type: 'pkcs1', format: 'pem' }));
    for (const [entry, secrets] of [
      [{ privateKey: secret('k') }, { privateKey: pem }],
      [{ privateKeyFile: file }, {}],
    ] as const) {
      const { login } = await resolve({ serviceAccount: 's', ...entry }, secrets);
      assert.equal(login.kind, 'serviceAccount');
    }
  });

  it('report what is wrong with a private key, without showing its content', async () => {
    const key = (text: string) =>
      [{ serviceAccount: 's', privateKey: secret('k') }, { privateKey: text }] as const;
    const [entry] = key('');
    await bad(entry, /no usable private key/, { privateKey: 'not a key at all' });
    const locked = privateKey
      .export({ type: 'pkcs8', format: 'pem', cipher: 'aes-256-cbc', passphrase: 'x' })
      .toString();
    await bad(entry, /protected with a passphrase/, { privateKey: locked });
    const ec = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey;
    const other = ec.export({ type: 'pkcs8', format: 'pem' }).toString();
    await bad(entry, /RSA/, { privateKey: other });
    await bad(
      { serviceAccount: 's', privateKeyFile: join(folder, 'none.pem') },
      /none\.pem can't be read \(ENOENT\)/,
    );
  });

  it('identify a service account with an RS256 JWT that expires in 5 minutes', () => {
    const now = Date.now();
    for (const type of ['pkcs8', 'pkcs1'] as const) {
      const token = signLoginToken(
        'backup',
        String(privateKey.export({ type, format: 'pem' })),
        now,
      );
      assert.deepEqual(jwtPart(token, 0), { alg: 'RS256', typ: 'JWT' });
      const payload = verifyJwt(token, publicKey);
      assert.deepEqual(payload, { uid: 'backup', exp: Math.floor(now / 1000) + 300 });
      assert.equal(tokenExpiryOf(token), (Math.floor(now / 1000) + 300) * 1000);
    }
    assert.equal(tokenExpiryOf('not a jwt'), undefined);
  });

  it('separate the origin of an address from its path', async () => {
    const { http } = await resolve(
      { address: 'https://proxy.example.com/dcos/', token: secret('t') },
      { token: 'tok' },
    );
    assert.equal(http.origin, 'https://proxy.example.com');
    assert.equal(http.pathPrefix, '/dcos');
    assert.equal(http.tls?.rejectUnauthorized, true);
  });
});
