import assert from 'node:assert/strict';
import { dirname, join } from 'node:path';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { CliWorkspace } from '../cli/support/cliWorkspace';
import { MASTER_TOKEN, requestOk } from './support';

describe('Consul: locks after a whole restore', function () {
  this.timeout(180_000);
  let consul: RunningConsul;
  before(async () => {
    consul = await startConsul({ acl: { masterToken: MASTER_TOKEN } });
    await consul.waitForOwnNode();
  });
  after(() => consul.stop());

  const lock = async (key: string, fields: object = {}) => {
    const made = await requestOk(consul, 'PUT', '/v1/session/create', {
      LockDelay: '1ms',
      ...fields,
    });
    const { ID } = made as { ID: string };
    assert.equal(
      await requestOk(consul, 'PUT', `/v1/kv/${key}?acquire=${ID}&flags=7`, Buffer.from(key)),
      true,
    );
    return ID;
  };
  const read = async (key: string, from = consul) => {
    const { status, body } = await from.request('GET', `/v1/kv/${key}`);
    if (status === 404) return undefined;
    const [{ Session, Value, Flags }] = JSON.parse(body.toString()) as [
      { Session?: string; Value: string; Flags: number },
    ];
    assert.deepEqual([Buffer.from(Value, 'base64').toString(), Flags], [key, 7]);
    return Session ?? 'free';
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
    return (out + err).replace(/\s+/g, ' ');
  };
  const destroy = (session: string) => requestOk(consul, 'PUT', `/v1/session/destroy/${session}`);

  it('are released if they were given up, and kept if they are still held', async () => {
    const held = await lock('held');
    const released = await lock('released');
    const ended = [
      await lock('ended'),
      await lock('slow', { TTL: '24h' }),
      await lock('ephemeral', { Behavior: 'delete' }),
    ];
    const cli = await workspace('same');
    await expectExit(cli, 0, 'backup', 'prod');
    for (const session of ended) await destroy(session);
    await requestOk(consul, 'PUT', `/v1/kv/released?release=${released}`);

    const output = await expectExit(cli, 0, 'restore', 'prod', '--yes');
    assert.match(output, /released again: ended, ephemeral, released,? (and )?slow/);
    const keys = ['held', 'released', 'ended', 'slow', 'ephemeral'];
    assert.deepEqual(await Promise.all(keys.map((key) => read(key))), [
      held,
      'free',
      'free',
      'free',
      undefined,
    ]);
    const sessions = (await requestOk(consul, 'GET', '/v1/session/list')) as { ID: string }[];
    assert.deepEqual(sessions.map(({ ID }) => ID).sort(), [held, released].sort());
    await destroy(held);
  });

  it('are released with a token that may only read sessions', async () => {
    const Rules = `acl = "write"
      operator = "write"
      key_prefix "" { policy = "write" }
      agent_prefix "" { policy = "read" }
      session_prefix "" { policy = "read" }`;
    await requestOk(consul, 'PUT', '/v1/acl/policy', { Name: 'backup', Rules });
    const token = await requestOk(consul, 'PUT', '/v1/acl/token', {
      Policies: [{ Name: 'backup' }],
    });
    const session = await lock('limited');
    const cli = await workspace(
      'limited',
      consul.address,
      (token as { SecretID: string }).SecretID,
    );
    await expectExit(cli, 0, 'backup', 'prod');
    await destroy(session);
    await expectExit(cli, 0, 'restore', 'prod', '--yes');
    assert.equal(await read('limited'), 'free');
  });

  it('are kept on new servers, where the restore ends with 4 and says how to release them', async () => {
    const node = { Node: 'app', Address: '192.0.2.1' };
    await requestOk(consul, 'PUT', '/v1/catalog/register', node);
    const session = await lock('leader', { Node: 'app', Checks: [], NodeChecks: [] });
    const cli = await workspace('new');
    await expectExit(cli, 0, 'backup', 'prod');
    await expectExit(cli, 0, 'verify', 'prod', '--restore');
    const rebuilt = await startConsul({ acl: { masterToken: MASTER_TOKEN } });
    try {
      await requestOk(rebuilt, 'PUT', '/v1/catalog/register', node);
      const output = await expectExit(
        await workspace('new', rebuilt.address),
        4,
        'restore',
        'prod',
        '--yes',
      );
      assert.equal(await read('leader', rebuilt), session);
      const [, path = ''] =
        /Do not repeat.*PUT (\/v1\/session\/destroy\/[\w-]+)/.exec(output) ?? [];
      await requestOk(rebuilt, 'PUT', path);
      assert.equal(await read('leader', rebuilt), 'free');
    } finally {
      await rebuilt.stop();
    }
  });
});
