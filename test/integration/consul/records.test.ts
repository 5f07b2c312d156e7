import assert from 'node:assert/strict';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { commandLineFor, type Json, recordAt, type RecordCommandLine } from './recordSite';
import { MASTER_TOKEN, requestOk } from './support';

const INTENTIONS = 'connect/intentions';
const GO_BACK = /go back|revert/i;

describe('Consul: objects other than keys', function () {
  this.timeout(120_000);
  let consul: RunningConsul;
  let cli: RecordCommandLine;

  const put = async (path: string, body: Json) =>
    (await requestOk(consul, 'PUT', `/v1/${path}`, body)) as Record<string, string>;
  const remove = (path: string) => requestOk(consul, 'DELETE', `/v1/${path}`);
  const createPolicy = (Name: string) =>
    put('acl/policy', { Name, Rules: `key_prefix "${Name}" { policy = "write" }` });
  const createToken = async (fields: Json) => {
    const { AccessorID, SecretID = '' } = await put('acl/token', fields);
    return { path: `acl/token/${AccessorID}`, secret: SecretID };
  };
  const mayWrite = async ({ secret }: { secret: string }, key: string) =>
    (await consul.request('PUT', `/v1/kv/${key}`, { token: secret, body: '1' })).status === 200;

  before(async () => {
    consul = await startConsul({
      acl: { masterToken: MASTER_TOKEN },
      config: { connect: { enabled: true } },
    });
  });
  after(() => consul.stop());
  beforeEach(async () => {
    cli = await commandLineFor({ address: consul.address });
  });
  afterEach(() => cli.remove());

  it('brings a gateway back in one run, with the entries that it needs', async () => {
    const Listeners = [{ Port: 8080, Protocol: 'http', Services: [{ Name: 'web' }] }];
    const entries = [
      { Kind: 'service-defaults', Name: 'web', Protocol: 'http' },
      { Kind: 'service-resolver', Name: 'web', Subsets: { v1: {} } },
      // Only a second attempt can write it, because it comes before "web" in the backup.
      { Kind: 'service-defaults', Name: 'old', Protocol: 'http' },
      { Kind: 'service-resolver', Name: 'old', Redirect: { Service: 'web', ServiceSubset: 'v1' } },
      { Kind: 'ingress-gateway', Name: 'edge', Listeners },
    ];
    const paths = entries.map(({ Kind, Name }) => `config/${Kind}/${Name}`);
    for (const entry of entries) await put('config', entry);
    const backup = await cli.backUp();
    for (const path of paths.toReversed()) await remove(path);
    const restored = await cli.restore(0, backup, ['config/']);
    for (const path of paths) assert.ok(await recordAt(consul, path), path);
    assert.doesNotMatch((await cli.follow(restored, GO_BACK)).text, /Changed after the restore/);
    for (const path of paths) assert.equal(await recordAt(consul, path), undefined, path);
    const alone = await cli.restore(1, backup, ['config/ingress-gateway/edge']);
    assert.match(alone.text, /select "config\/"/);
    await cli.restore(0, backup, ['config/']);
  });

  it('goes back to the intentions and entries that a restore has replaced', async () => {
    const intention = (SourceName: string, Action: string) => ({
      SourceName,
      DestinationName: 'db',
      Action,
      Meta: { was: Action },
    });
    const create = async (source: string) =>
      (await requestOk(consul, 'POST', `/v1/${INTENTIONS}`, intention(source, 'allow'))) as Json;
    const putResolver = (ConnectTimeout: string) =>
      put('config', { Kind: 'service-resolver', Name: 'slow', ConnectTimeout });
    const state = async () => {
      const all = (await requestOk(consul, 'GET', `/v1/${INTENTIONS}`)) as Json[];
      const entry = await recordAt(consul, 'config/service-resolver/slow');
      return [entry?.['ConnectTimeout'], ...all.map(({ SourceName, Meta }) => [SourceName, Meta])];
    };
    const [changed, deleted] = [await create('web'), await create('a "b"')];
    await putResolver('5s');
    const saved = await state();
    const backup = await cli.backUp();
    await put(`${INTENTIONS}/${String(changed['ID'])}`, intention('web', 'deny'));
    await remove(`${INTENTIONS}/${String(deleted['ID'])}`);
    await putResolver('1m30s');
    const replaced = await state();

    const restored = await cli.restore(0, backup, ['intention/', 'config/service-resolver/slow']);
    assert.deepEqual(await state(), saved);
    assert.doesNotMatch((await cli.follow(restored, GO_BACK)).text, /Changed after the restore/);
    assert.deepEqual(await state(), replaced);
  });

  it('brings a deleted token back only by its own path, and deletes it to go back', async () => {
    await createPolicy('app');
    const token = await createToken({ Policies: [{ Name: 'app' }], ExpirationTTL: '1h' });
    const local = await createToken({ Policies: [{ Name: 'app' }], Local: true });
    const expiry = async () =>
      Date.parse(String((await recordAt(consul, token.path))?.['ExpirationTime']));
    const before = await expiry();
    const backup = await cli.backUp();
    for (const { path } of [token, local]) await remove(path);

    const byFolder = await cli.restore(3, backup, ['acl/token/']);
    assert.match(byFolder.text, /revoked on purpose.*its own path/);
    assert.equal(await mayWrite(token, 'app'), false);

    const restored = await cli.restore(0, backup, [token.path, local.path], '--verbose');
    assert.match(restored.text, /secret works again/);
    assert.ok(!(byFolder.raw + restored.raw).includes(token.secret));
    assert.deepEqual([await mayWrite(token, 'app'), await mayWrite(local, 'app')], [true, true]);
    assert.equal(await expiry(), before);
    assert.equal((await recordAt(consul, local.path))?.['Local'], true);

    await cli.follow(restored, GO_BACK);
    assert.deepEqual([await mayWrite(token, 'app'), await mayWrite(local, 'app')], [false, false]);
  });

  it('links a token to its restored role and policy, and drops no link unasked', async () => {
    const policy = await createPolicy('chain');
    const role = await put('acl/role', { Name: 'chain', Policies: [{ Name: 'chain' }] });
    const token = await createToken({ Roles: [{ Name: 'chain' }] });
    // The link in the backup keeps the earlier name.
    await put(`acl/policy/${policy['ID']}`, { ...policy, Name: 'renamed' });
    const backup = await cli.backUp();
    for (const path of [token.path, `acl/role/${role['ID']}`, `acl/policy/${policy['ID']}`])
      await remove(path);

    const refused = await cli.restore(3, backup, [token.path]);
    assert.match(refused.text, /Restore that too: acl\/role\/chain/);
    assert.equal(await recordAt(consul, token.path), undefined);
    await cli.follow(refused, /cluster-backup .*--accept/);
    assert.equal((await recordAt(consul, token.path))?.['Roles'], undefined);
    await remove(token.path);

    const all = await cli.restore(0, backup, [token.path, 'acl/role/chain', 'acl/policy/renamed']);
    assert.equal(await mayWrite(token, 'chain'), true);
    await cli.follow(all, GO_BACK);
    for (const path of [token.path, 'acl/role/name/chain', 'acl/policy/name/renamed'])
      assert.equal(await recordAt(consul, path), undefined, path);
  });

  it('ends with 4 while a token lacks a restored policy, and not if nothing used it', async () => {
    const policies = [await createPolicy('used'), await createPolicy('unused')];
    const token = await createToken({ Policies: [{ Name: 'used' }] });
    const backup = await cli.backUp();
    for (const { ID } of policies) await remove(`acl/policy/${ID}`);
    const unused = await cli.restore(0, backup, ['acl/policy/unused']);
    assert.doesNotMatch(unused.text, /new ID/);
    const later = await createToken({ Policies: [{ Name: 'unused' }] });
    assert.ok((await cli.follow(unused, GO_BACK)).text.includes(`lose it: ${later.path}`));
    for (const run of ['first', 'second']) {
      const { text } = await cli.restore(4, backup, ['acl/policy/used']);
      assert.ok(text.includes(token.path), `${run}: ${text}`);
    }
    await cli.backUp();
    const relinked = await cli.restore(0, backup, ['acl/policy/used', token.path]);
    assert.equal(await mayWrite(token, 'used'), true);
    await cli.restore(0, backup, ['acl/policy/used']);
    await cli.follow(relinked, GO_BACK);
    assert.equal(await mayWrite(token, 'used'), false);
  });

  it('tells subsets without settings apart, and keeps them in a safety backup', async () => {
    const path = 'config/service-resolver/parts';
    const putSubsets = (Subsets: Json) =>
      put('config', { Kind: 'service-resolver', Name: 'parts', Subsets });
    const subsets = async () => Object.keys((await recordAt(consul, path))?.['Subsets'] ?? {});
    await putSubsets({ v1: {} });
    const backup = await cli.backUp();
    await putSubsets({ v2: {} });
    const restored = await cli.restore(0, backup, [path]);
    assert.deepEqual(await subsets(), ['v1']);
    await cli.follow(restored, GO_BACK);
    assert.deepEqual(await subsets(), ['v2']);
  });

  it('has the same objects in a safety backup as in a snapshot of that moment', async () => {
    const policy = await createPolicy('same');
    const role = await put('acl/role', { Name: 'same', Policies: [{ Name: 'same' }] });
    const token = await createToken({ Roles: [{ Name: 'same' }], ExpirationTTL: '1h' });
    const intention = { SourceName: 'same', DestinationName: 'same', Action: 'deny' };
    const { ID } = (await requestOk(consul, 'POST', `/v1/${INTENTIONS}`, intention)) as Json;
    const resolver = { Kind: 'service-resolver', Name: 'same', Subsets: { v1: {} } };
    const defaults = { Kind: 'service-defaults', Name: 'same' };
    for (const entry of [resolver, defaults]) await put('config', entry);
    const backup = await cli.backUp();

    const Description = 'changed';
    await put(`acl/policy/${policy['ID']}`, { ...policy, Description });
    await put(`acl/role/${role['ID']}`, { ...role, Description });
    await put(token.path, { Roles: [{ Name: 'same' }], Description });
    await put(`${INTENTIONS}/${String(ID)}`, { ...intention, Description });
    await put('config', { ...resolver, ConnectTimeout: '1m30s' });
    await put('config', { ...defaults, Protocol: 'http' });
    const snapshot = await cli.backUp();
    const paths = [
      ...['acl/policy', 'acl/role', 'intention/same'].map((folder) => `${folder}/same`),
      ...[resolver, defaults].map(({ Kind }) => `config/${Kind}/same`),
      token.path,
    ];
    const { text } = await cli.restore(0, backup, paths);
    const [, safety = ''] = /restore (\w+) --go-back/.exec(text) ?? [];
    await cli.expectExit(0, ['diff', safety, snapshot]);
    const { raw } = await cli.expectExit(1, ['diff', safety, backup]);
    for (const path of paths) assert.ok(raw.includes(`~ ${path}`), path);
  });

  it("finds the management token of the servers' configuration unchanged", async () => {
    const self = await recordAt(consul, 'acl/token/self');
    await cli.restore(0, await cli.backUp(), [`acl/token/${String(self?.['AccessorID'])}`]);
  });

  it('refuses a token that Consul would not take as it was', async () => {
    const replaced = await createToken({});
    const expiring = await createToken({ ExpirationTTL: '1m' });
    const backup = await cli.backUp();
    for (const { path } of [replaced, expiring]) await remove(path);
    const other = await createToken({ AccessorID: replaced.path.split('/')[2] });
    const { text } = await cli.restore(3, backup, [replaced.path, expiring.path]);
    assert.match(text, /Another token has its accessor/);
    assert.match(text, /has expired/);
    assert.ok(![replaced, other].some(({ secret }) => text.includes(secret)));
  });

  it('writes no single object unasked if a variable names another namespace', async () => {
    await put('kv/scoped', { version: 1 });
    const backup = await cli.backUp();
    await put('kv/scoped', { version: 2 });
    const restore = ['restore', backup, '--only', 'kv/scoped', '--yes'];
    const undo = ['undo', backup, 'now', '--only', 'kv/scoped', '--yes'];
    const env = { CONSUL_NAMESPACE: 'team', CONSUL_PARTITION: 'default' };
    for (const args of [restore, undo])
      assert.match((await cli.expectExit(3, args, env)).text, /not use CONSUL_NAMESPACE=team /);
    assert.doesNotMatch((await cli.expectExit(0, ['backup', 'prod'], env)).text, /NAMESPACE/);
    assert.deepEqual(await recordAt(consul, 'kv/scoped?raw'), { version: 2 });
    const accepted = await cli.expectExit(
      0,
      [...restore, '--accept', 'consul.ignoredVariables'],
      env,
    );
    assert.deepEqual(await recordAt(consul, 'kv/scoped?raw'), { version: 1 });
    await cli.follow(accepted, GO_BACK, env);
    assert.deepEqual(await recordAt(consul, 'kv/scoped?raw'), { version: 2 });
  });
});
