import assert from 'node:assert/strict';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { waitFor } from '../../programs/wait';
import { commandLineFor, type Json, recordAt, type RecordCommandLine } from './recordSite';
import { MASTER_TOKEN, requestOk } from './support';

const ENTRY = 'config/service-defaults/web';
const ACCEPT = ['--accept', 'consul.primary'];
const NAMES_PRIMARY = /in the primary datacenter "dc1"/;
/** The policy in docs/consul.md. */
const Rules = `acl = "write" operator = "write" agent_prefix "" { policy = "read" } key_prefix "" { policy = "write" }
  node_prefix "" { policy = "read" } session_prefix "" { policy = "read" } query_prefix "" { policy = "read" }
  service_prefix "" { policy = "write" intentions = "write" }`;

const waitForCopyOf = (what: string, probe: () => Promise<unknown>) =>
  waitFor(`the copy of ${what}`, probe, { timeoutMs: 60_000 });

describe('Consul: a secondary datacenter', function () {
  this.timeout(180_000);
  const running: RunningConsul[] = [];
  const commandLines: RecordCommandLine[] = [];
  let primary: RunningConsul;
  let secondary: RunningConsul;
  let cli: RecordCommandLine;
  let token: string;

  const put = async (path: string, body: Json, consul = primary) =>
    (await requestOk(consul, 'PUT', `/v1/${path}`, body)) as Record<string, string>;
  const protocolIn = async (consul: RunningConsul) => (await recordAt(consul, ENTRY))?.['Protocol'];
  const waitForCopy = (Protocol: string) =>
    waitForCopyOf('the entry', async () => (await protocolIn(secondary)) === Protocol || undefined);
  const setProtocol = async (Protocol: string) => {
    await put('config', { Kind: 'service-defaults', Name: 'web', Protocol });
    await waitForCopy(Protocol);
  };
  const commandLineAt = async (connection: Json) => {
    commandLines.push(await commandLineFor(connection, token));
    return commandLines.at(-1) as RecordCommandLine;
  };

  async function startDatacenter(datacenter: string, acl: Json = {}): Promise<RunningConsul> {
    const self = running[0] && (await recordAt(running[0], 'agent/self'));
    const wanPort = (self?.['DebugConfig'] as Json | undefined)?.['SerfPortWAN'];
    const tokens = { master: MASTER_TOKEN, agent: MASTER_TOKEN, replication: MASTER_TOKEN };
    const consul = await startConsul({
      datacenter,
      acl: { masterToken: MASTER_TOKEN },
      config: {
        primary_datacenter: 'dc1',
        connect: { enabled: true },
        acl: { enabled: true, default_policy: 'deny', tokens, ...acl },
        ...(self && { retry_join_wan: [`127.0.0.1:${String(wanPort)}`] }),
      },
    });
    running.push(consul);
    return consul;
  }

  before(async () => {
    primary = await startDatacenter('dc1');
    await put('acl/policy', { Name: 'backup', Rules });
    token = (await put('acl/token', { Policies: [{ Name: 'backup' }] }))['SecretID'] ?? '';
    secondary = await startDatacenter('dc2');
    // The indexes of the two datacenters must differ.
    for (let key = 0; key < 50; key++) await put(`kv/app/${key}`, {}, secondary);
  });
  beforeEach(async () => {
    cli = await commandLineAt({ address: secondary.address });
  });
  after(async () => {
    for (const commandLine of commandLines) await commandLine.remove();
    await Promise.all(running.map((consul) => consul.stop()));
  });

  it('restores in the primary only if the user agrees, and goes back there', async () => {
    const policy = await put('acl/policy', { Name: 'app', Description: 'old' });
    const description = async (consul: RunningConsul) =>
      (await recordAt(consul, `acl/policy/${policy['ID']}`))?.['Description'];
    await waitForCopyOf('the policy', () => description(secondary));
    await setProtocol('http');
    const backup = await cli.backUp();
    await put(`acl/policy/${policy['ID']}`, { ...policy, Description: 'new' });
    await setProtocol('grpc');
    const state = async () => [await description(primary), await protocolIn(primary)];

    const refused = await cli.restore(3, backup, ['acl/policy/app', ENTRY]);
    assert.match(refused.text, NAMES_PRIMARY);
    assert.deepEqual(await state(), ['new', 'grpc']);
    const restored = await cli.follow(refused, /cluster-backup .*--accept/);
    assert.deepEqual(await state(), ['old', 'http']);
    await cli.follow(restored, /go back|revert/i);
    assert.deepEqual(await state(), ['new', 'grpc']);

    await put('kv/app/0', { changed: true }, secondary);
    assert.doesNotMatch((await cli.restore(0, backup, ['kv/app/0'])).text, /primary/);
  });

  it('undoes in the primary only if the user agrees, and undoes that undo', async () => {
    await setProtocol('http');
    const backup = await cli.backUp();
    await setProtocol('grpc');
    const ends = { SourceName: 'web', DestinationName: 'db', Action: 'deny' };
    await requestOk(primary, 'POST', '/v1/connect/intentions', ends);
    const intentions = async (consul: RunningConsul) =>
      (await recordAt(consul, 'connect/intentions'))?.['length'];
    await waitForCopyOf(
      'the intention',
      async () => (await intentions(secondary)) === 1 || undefined,
    );

    const undo = ['undo', backup, 'now', '--only', 'config/', '--only', 'intention/', '--yes'];
    assert.match((await cli.expectExit(3, undo)).text, NAMES_PRIMARY);
    const undone = await cli.expectExit(0, [...undo, ...ACCEPT]);
    assert.deepEqual([await protocolIn(primary), await intentions(primary)], ['http', 0]);
    await cli.follow(undone, /Undo this undo/);
    assert.deepEqual([await protocolIn(primary), await intentions(primary)], ['grpc', 1]);
  });

  it('is known through an agent of the primary, which itself needs no agreement', async () => {
    await setProtocol('http');
    const remote = await commandLineAt({ address: primary.address, datacenter: 'dc2' });
    const own = await commandLineAt({ address: primary.address });
    const backups = [await remote.backUp(), await own.backUp()] as const;
    await setProtocol('grpc');
    assert.match((await remote.restore(3, backups[0], [ENTRY])).text, NAMES_PRIMARY);
    assert.doesNotMatch((await own.restore(0, backups[1], [ENTRY])).text, /primary/);
  });

  it('ends a whole restore with 0, and says what stays as it is in the primary', async () => {
    await setProtocol('http');
    const backup = await cli.backUp();
    await setProtocol('grpc');
    await put('kv/app/new', {}, secondary);
    const { text } = await cli.restore(0, backup, []);
    assert.match(text, /objects of the primary datacenter "dc1" are not restored/);
    assert.doesNotMatch(text, /token in use may stop working/);
    assert.equal(await recordAt(secondary, 'kv/app/new'), undefined);
    assert.equal(await protocolIn(primary), 'grpc');

    assert.match(text, /restart this datacenter's servers/);
    await secondary.stopServer(0);
    await secondary.startServer(0);
    await waitForCopy('grpc');
  });

  it('with token replication, restores a local token itself and a global one in the primary', async () => {
    const global = await put('acl/token', {});
    const third = await startDatacenter('dc3', { enable_token_replication: true });
    const globalPath = `acl/token/${global['AccessorID']}`;
    await waitForCopyOf('the policy', () => recordAt(third, 'acl/policy/name/backup'));
    await waitForCopyOf('the token', () => recordAt(third, globalPath));
    const local = await put('acl/token', { Local: true, Policies: [{ Name: 'backup' }] }, third);
    const localPath = `acl/token/${local['AccessorID']}`;
    const own = await commandLineAt({ address: third.address });
    const backup = await own.backUp();
    for (const path of [localPath, globalPath]) await requestOk(third, 'DELETE', `/v1/${path}`);

    await own.restore(0, backup, [localPath]);
    assert.equal((await recordAt(third, localPath))?.['SecretID'], local['SecretID']);
    assert.equal(await recordAt(primary, localPath), undefined);
    assert.match((await own.restore(3, backup, [globalPath])).text, NAMES_PRIMARY);
    await own.restore(0, backup, [globalPath], ...ACCEPT);
    assert.equal((await recordAt(primary, globalPath))?.['SecretID'], global['SecretID']);
    await own.restore(0, backup, []);
  });
});
