import assert from 'node:assert/strict';
import { generateKeyPairSync, sign } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gunzipSync, gzipSync } from 'node:zlib';
import type { RestorePlan } from '../../../src/core/model/plan';
import { withRecords } from '../../../src/systems/consul/snapshot/withRecords';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { startFaultProxy } from '../../support/faultProxy';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { MASTER_TOKEN, refused, requestOk } from './support';

const NAMES = ['m1', 'm2', 'm3'];
const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });

describe('Consul: login methods, which old versions leave out of their snapshots', function () {
  this.timeout(180_000);
  let consul: RunningConsul;
  let original: unknown[];
  let loginToken: string;

  const putMethod = (Name: string, path = '', Description = 'für Tests') =>
    requestOk(consul, 'PUT', `/v1/acl/auth-method${path}`, {
      Name,
      Type: 'jwt',
      Description,
      MaxTokenTTL: '1h30m',
      Config: {
        JWTValidationPubKeys: [publicKey.export({ type: 'spki', format: 'pem' })],
        ClaimMappings: { sub: 'user' },
        ClockSkewLeeway: 5_000_000_000,
      },
    });
  const methodsOf = (from: RunningConsul) =>
    Promise.all(NAMES.map((name) => requestOk(from, 'GET', `/v1/acl/auth-method/${name}`)));
  const logIn = async (to: RunningConsul, AuthMethod: string) => {
    const signed = [
      { alg: 'RS256' },
      { sub: 'me', nbf: 1, exp: Math.round(Date.now() / 1000) + 600 },
    ]
      .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
      .join('.');
    const BearerToken = `${signed}.${sign('sha256', Buffer.from(signed), privateKey).toString('base64url')}`;
    const body = JSON.stringify({ AuthMethod, BearerToken });
    const reply = await to.request('POST', '/v1/acl/login', { body, token: '' });
    assert.equal(reply.status, 200, reply.body.toString());
    return (JSON.parse(reply.body.toString()) as { SecretID: string }).SecretID;
  };
  const assertLoginsWork = async (at: RunningConsul) => {
    assert.deepEqual(await methodsOf(at), original);
    for (const name of NAMES) await logIn(at, name);
    const self = await at.request('GET', '/v1/acl/token/self', { token: loginToken });
    assert.equal(self.status, 200);
  };
  const workspace = async (name: string, address = consul.address, TOKEN = MASTER_TOKEN) => {
    const PATH = `${dirname(consul.program)}:${process.env['PATH'] ?? ''}`;
    const cli = new CliWorkspace(join(consul.folder, name), { TOKEN, PATH });
    await cli.configure({ prod: { system: 'consul', address, token: { env: 'TOKEN' } } });
    return cli;
  };
  const expectExit = async (cli: CliWorkspace, exit: number, ...args: string[]) => {
    const { code, out, err } = await cli.run(args);
    assert.equal(code, exit, out + err);
    return out + err;
  };
  const saveWithConsul = async (name: string) => {
    const file = join(consul.folder, name);
    await writeFile(file, (await consul.request('GET', '/v1/snapshot')).body);
    return file;
  };

  before(async () => {
    consul = await startConsul({ acl: { masterToken: MASTER_TOKEN } });
    await requestOk(consul, 'PUT', '/v1/acl/role', { Name: 'user' });
    for (const AuthMethod of NAMES) {
      await putMethod(AuthMethod);
      const rule = { AuthMethod, BindType: 'role', BindName: 'user' };
      await requestOk(consul, 'PUT', '/v1/acl/binding-rule', rule);
    }
    await putMethod('without-rule');
    original = await methodsOf(consul);
    loginToken = await logIn(consul, 'm3');
  });
  after(() => consul.stop());

  it('are in a backup, which is restorable, can be rehearsed, and brings them to new servers', async () => {
    const cli = await workspace('new-servers');
    await expectExit(cli, 0, 'backup', 'prod');
    assert.match(await expectExit(cli, 0, 'status'), /^Restorable/);
    assert.doesNotMatch(await expectExit(cli, 0, 'verify', 'prod', '--restore'), /anyway/);
    const rebuilt = await startConsul({ acl: { masterToken: MASTER_TOKEN } });
    try {
      await expectExit(
        await workspace('new-servers', rebuilt.address),
        0,
        'restore',
        'prod',
        '--yes',
      );
      await assertLoginsWork(rebuilt);
      await rebuilt.stopServer(0);
      await rebuilt.startServer(0);
      await rebuilt.waitForLeader();
      assert.deepEqual(await methodsOf(rebuilt), original);
    } finally {
      await rebuilt.stop();
    }
  });

  it('survive the restore of a snapshot that lacks them, which also deletes the token in use', async () => {
    const file = await saveWithConsul('own.snap');
    await putMethod('newer');
    const Policies = [{ Name: 'global-management' }];
    const token = await requestOk(consul, 'PUT', '/v1/acl/token', { Policies });
    const cli = await workspace('kept', consul.address, (token as { SecretID: string }).SecretID);
    const restore = ['restore', file, '--to', 'prod'];
    const { plan } = (await cli.json([...restore, '--dry-run'])) as { plan: RestorePlan };
    assert.deepEqual(
      plan.differingPaths?.removed.filter((path) => path.startsWith('acl/method/')),
      ['acl/method/newer'],
    );
    assert.doesNotMatch(
      await expectExit(cli, 4, ...restore, '--yes'),
      /acl\/method\/m\d|are missing/,
    );
    await assertLoginsWork(consul);
    await requestOk(consul, 'GET', '/v1/acl/auth-method/without-rule');
  });

  it('have their newest settings again after going back', async () => {
    const cli = await workspace('back');
    const file = await saveWithConsul('earlier.snap');
    await expectExit(cli, 0, 'backup', 'prod');
    await putMethod('m2', '/m2', 'changed');
    const changed = await methodsOf(consul);
    const { safetyBackup } = (await cli.json(['restore', 'prod', '--yes'])) as {
      safetyBackup: string;
    };
    await assertLoginsWork(consul);
    await expectExit(cli, 0, 'restore', safetyBackup, '--yes');
    assert.deepEqual(await methodsOf(consul), changed);
    await expectExit(cli, 0, 'restore', file, '--to', 'prod', '--yes');
  });

  it('stop a restore if they can’t be read', async () => {
    const file = await saveWithConsul('unread.snap');
    const before = await methodsOf(consul);
    const proxy = await startFaultProxy(consul.address);
    try {
      const when = (_: string, path: string) => path.startsWith('/v1/acl/auth-method/m3');
      proxy.inject({ kind: 'answer', status: 403, body: 'Permission denied' }, { when });
      const cli = await workspace('unread', proxy.address);
      const output = await expectExit(cli, 3, 'restore', file, '--to', 'prod', '--yes');
      assert.match(output, /--accept consul\.methodsUnread/);
      assert.deepEqual(await methodsOf(consul), before);
      assert.match(await expectExit(cli, 4, 'backup', 'prod'), /could not be\s+added/);
    } finally {
      await proxy.close();
    }
  });

  it('are not added to a damaged snapshot', async () => {
    const tar = gunzipSync((await consul.request('GET', '/v1/snapshot')).body);
    tar.write('X', tar.indexOf('für Tests'));
    const damaged = withRecords(Readable.from([gzipSync(tar)]), Buffer.of(27, 0x80));
    await refused(buffer(damaged), 'snapshot.badChecksum');
  });
});
