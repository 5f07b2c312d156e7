import assert from 'node:assert/strict';
import { createReadStream } from 'node:fs';
import { consul as definition } from '../../../src/systems/consul/definition';
import type { BackupFile, RestoreChoices } from '../../../src/core/model/model';
import { toErrorInfo } from '../../../src/core/errors';
import { isItemised, type SnapshotReport } from '../../../src/core/ports';
import { createConsulAdapter } from '../../../src/systems/consul/adapter';
import type { TrialSubject } from '../../support/results/trialSite';
import { changeAfterPlanTrial, lostResponseTrial } from '../../support/results/trials';
import { coreContext } from '../../unit/core/mocks';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import type { OperationsClient } from '../../../src/servers/workers/operationsClient';
import {
  clusterAt,
  createTestFolders,
  operationsIn,
  type TestFolders,
} from '../operations/support';
import { expectStored } from '../../support/expectResult';
import { itemisedPlan } from '../../support/itemisedPlan';

const INTENTION = { SourceName: 'web', DestinationName: 'db', Action: 'deny' };
const EMPTY_SETTINGS = { local_request_timeout_ms: 0, tracing: false, prefix: '', tags: [] };
const MANAGEMENT = 'f0f0f0f0-0000-4000-8000-000000000001';

describe('Single objects of a Consul backup', function () {
  this.timeout(120_000);
  let consul: RunningConsul;
  let place: TestFolders;
  let client: OperationsClient;
  let backup: BackupFile;
  const put = (path: string, body: string) => consul.request('PUT', path, { body });
  const putProxyDefaults = (Config: object) =>
    put('/v1/config', JSON.stringify({ Kind: 'proxy-defaults', Name: 'global', Config }));
  const value = async (key: string): Promise<string | undefined> => {
    const reply = await fetch(`${consul.address}/v1/kv/${key}?raw`, {
      headers: { 'x-consul-token': MANAGEMENT },
    });
    return reply.status === 404 ? undefined : reply.text();
  };
  const cluster = () =>
    clusterAt(place, consul.address, { token: { secret: 't' } }, { token: MANAGEMENT });
  const source = () =>
    ({ kind: 'backup', backupFolder: place.backupFolder, id: backup.manifest.id }) as const;
  const plan = async (choices: RestoreChoices) =>
    client.call('planRestore', {
      source: source(),
      cluster: await cluster(),
      safetyBackup: true,
      choices,
    });
  const restore = async (planned: Awaited<ReturnType<typeof plan>>) =>
    client.call('restore', { source: source(), cluster: await cluster(), plan: planned });
  const only = (...paths: string[]): RestoreChoices => ({
    only: paths.map((path) => ({
      kind: path.slice(0, path.indexOf('/')),
      name: path.slice(path.indexOf('/') + 1),
    })),
  });

  before(async () => {
    consul = await startConsul({ acl: { masterToken: MANAGEMENT } });
    place = await createTestFolders();
    client = operationsIn(place);
    await put('/v1/kv/app/a?flags=18446744073709551615', 'one');
    await put('/v1/kv/app/b', 'two');
    await put('/v1/kv/other', 'three');
    await put(
      '/v1/config',
      JSON.stringify({ Kind: 'service-defaults', Name: 'web', Protocol: 'http' }),
    );
    await putProxyDefaults(EMPTY_SETTINGS);
    await put('/v1/acl/policy', JSON.stringify({ Name: 'ops', Rules: 'operator = "read"' }));
    await consul.request('POST', '/v1/connect/intentions', { body: JSON.stringify(INTENTION) });
    backup = await expectStored(
      client.call('backup', { cluster: await cluster(), origin: { kind: 'manual' } }),
    );
  });
  after(async () => {
    await client.dispose();
    await place.remove();
    await consul.stop();
  });

  for (const name of Object.keys(EMPTY_SETTINGS)) {
    it(`get the empty value of ${name} back, and then match`, async () => {
      const choices = only('config/proxy-defaults/global');
      await putProxyDefaults({ ...EMPTY_SETTINGS, [name]: undefined });
      const planned = await plan(choices);
      assert.deepEqual(planned.changes?.[0]?.differences, ['Config']);
      await restore(planned);
      const { body } = await consul.request('GET', '/v1/config/proxy-defaults/global');
      assert.deepEqual((JSON.parse(String(body)) as { Config: object }).Config, EMPTY_SETTINGS);
      assert.equal((await plan(choices)).changes?.[0]?.action, 'leave');
    });
  }

  it('are restored without changing identical or other objects', async () => {
    await put('/v1/kv/app/a', 'changed');
    await consul.request('DELETE', '/v1/kv/app/b');
    await put('/v1/kv/app/new', 'new');
    await put('/v1/kv/other', 'changed');
    const planned = await plan(only('kv/app/'));
    assert.deepEqual(
      planned.changes?.map(({ id, action }) => `${id} ${action}`),
      ['kv/app/a update', 'kv/app/b create'],
    );
    assert.deepEqual(planned.changes[0]?.differences, [
      'value: 7 bytes now, 3 in the backup',
      'flags',
    ]);
    const { changes, safetyBackup } = await restore(planned);
    assert.deepEqual(
      changes?.map(({ result }) => result),
      ['done', 'done'],
    );
    assert.ok(safetyBackup, 'what was replaced is kept');
    const now = await Promise.all(['app/a', 'app/b', 'app/new', 'other'].map(value));
    assert.deepEqual(now, ['one', 'two', 'new', 'changed']);
    const { body } = await consul.request('GET', '/v1/kv/app/a');
    assert.match(String(body), /"Flags": ?18446744073709551615\b/);
    const again = await plan(only('kv/app/a'));
    assert.deepEqual(
      again.changes?.map(({ action }) => action),
      ['leave'],
    );
    assert.equal(again.possible, false);
  });

  it('are not restored if the cluster changed after the plan', async () => {
    await put('/v1/kv/app/a', 'later');
    const planned = await plan(only('kv/app/a'));
    await put(
      '/v1/config',
      JSON.stringify({ Kind: 'service-defaults', Name: 'web', Protocol: 'tcp' }),
    );
    await consul.request('DELETE', '/v1/kv/app/a');
    const failure = toErrorInfo(await restore(planned).catch((error: unknown) => error));
    assert.equal(failure.code, 'core.planChanged');
    assert.equal(await value('app/a'), undefined);
  });

  it('are not restored over a newer value than the plan compared', async () => {
    await put('/v1/kv/app/a', 'planned');
    const planned = await plan(only('kv/app/a'));
    await put('/v1/kv/app/a', 'newer');
    await assert.rejects(restore(planned), { code: 'core.planChanged' });
    assert.equal(await value('app/a'), 'newer');
  });

  const trialKeys: TrialSubject = {
    definition,
    address: () => consul.address,
    fields: (address) => ({ address, token: { env: 'TOKEN' } }),
    secrets: () => ({ TOKEN: MANAGEMENT }),
    pathOf: (name) => `kv/${name}`,
    write: (name, word) => put(`/v1/kv/${name}`, word),
    read: value,
  };
  changeAfterPlanTrial(trialKeys);
  lostResponseTrial(trialKeys);

  /** Restores one object that another client changes between the plan and the restore. */
  const isLeftAlone = async (id: string, write: () => Promise<unknown>) => {
    const { connected } = await cluster();
    const adapter = createConsulAdapter(connected, {});
    assert.ok(isItemised(adapter, only(id)));
    const run = coreContext();
    const request = { content: {} as SnapshotReport, choices: only(id), payloads: {} };
    const open = () => Promise.resolve(createReadStream(backup.path));
    const { apply } = await itemisedPlan(adapter, { ...request, open }, run);
    await write();
    const results = await apply();
    await adapter.close();
    assert.equal(results[0]?.result, 'left');
    assert.match(results[0].difference ?? '', /was changed after the plan/);
  };

  it('are not overwritten if someone writes them at the same moment', async () => {
    await put('/v1/kv/app/a', 'before the plan');
    await isLeftAlone('kv/app/a', () => put('/v1/kv/app/a', 'after the plan'));
    assert.equal(await value('app/a'), 'after the plan');
    const { body } = await consul.request('GET', '/v1/acl/policy/name/ops');
    const { ID } = JSON.parse(body.toString()) as { ID: string };
    const policy = (Rules: string) =>
      put(`/v1/acl/policy/${ID}`, JSON.stringify({ ID, Name: 'ops', Rules }));
    await policy('operator = "write"');
    await isLeftAlone('acl/policy/ops', () => policy('operator = "deny"'));
    await policy('operator = "read"');
  });

  it('fail with the missing permission, and a hidden key is not treated as deleted', async () => {
    const Rules = 'key_prefix "other" { policy = "write" } key "app/b" { policy = "read" }';
    await put('/v1/acl/policy', JSON.stringify({ Name: 'narrow', Rules }));
    const made = await put('/v1/acl/token', JSON.stringify({ Policies: [{ Name: 'narrow' }] }));
    const { SecretID } = JSON.parse(String(made.body)) as { SecretID: string };
    const { connected } = await cluster();
    const narrow = { ...connected, secrets: { token: SecretID } };
    const adapter = createConsulAdapter(narrow, {});
    assert.ok(isItemised(adapter, only('kv/app/a')));
    const open = () => Promise.resolve(createReadStream(backup.path));
    const choices = only('kv/app/a');
    const request = { content: {} as SnapshotReport, choices, payloads: {}, open };
    const planning = itemisedPlan(adapter, request, coreContext());
    await assert.rejects(planning, { code: 'consul.denied' });
    await put('/v1/kv/app/b', 'changed');
    const readOnly = itemisedPlan(
      adapter,
      { ...request, choices: only('kv/app/b') },
      coreContext(),
    );
    await assert.rejects(readOnly, { code: 'consul.denied', message: /write the key "app\/b"/ });
    await put('/v1/kv/app/b', 'two');
    await adapter.close();
  });

  it('include configuration entries and ACL policies', async () => {
    const { body: policies } = await consul.request('GET', '/v1/acl/policy/name/ops');
    const { ID } = JSON.parse(String(policies)) as { ID: string };
    await consul.request('DELETE', `/v1/acl/policy/${ID}`);
    const planned = await plan(only('config/service-defaults/web', 'acl/policy/ops'));
    assert.deepEqual(planned.changes?.map(({ id, action }) => `${id} ${action}`).sort(), [
      'acl/policy/ops create',
      'config/service-defaults/web update',
    ]);
    await restore(planned);
    const { body: entry } = await consul.request('GET', '/v1/config/service-defaults/web');
    assert.equal((JSON.parse(String(entry)) as { Protocol: string }).Protocol, 'http');
    const { body: policy } = await consul.request('GET', '/v1/acl/policy/name/ops');
    assert.match(String(policy), /operator = \\"read\\"/);
    const same = await plan(only('config/service-defaults/web', 'acl/policy/ops'));
    assert.deepEqual(
      same.changes?.map(({ action }) => action),
      ['leave', 'leave'],
    );
  });

  it('are restored with unusual names and large values', async () => {
    const odd = 'odd//ü %2F/x/';
    const txn = (verb: object) => put('/v1/txn', JSON.stringify([{ KV: { Key: odd, ...verb } }]));
    await txn({ Verb: 'set', Value: Buffer.alloc(380_000).toString('base64') });
    await put('/v1/kv/large', 'x'.repeat(450_000));
    backup = await expectStored(
      client.call('backup', {
        cluster: await cluster(),
        origin: { kind: 'manual' },
      }),
    );
    await txn({ Verb: 'delete' });
    await put('/v1/kv/large', 'y');
    const planned = await plan(only('kv/odd//', 'kv/large'));
    const { changes } = await restore(planned);
    assert.deepEqual(
      changes?.map(({ result, message }) => `${result} ${message ?? ''}`),
      ['done ', 'done '],
    );
    assert.equal((await value('large'))?.length, 450_000);
    const { status, body } = await txn({ Verb: 'get' });
    assert.equal(status, 200, String(body));
  });

  it('name Consul’s own limit if a value is too large for it', async () => {
    const small = await startConsul({ config: { limits: { kv_max_value_size: 1000 } } });
    try {
      const target = await clusterAt(place, small.address);
      const common = { source: source(), cluster: target };
      const choices = only('kv/large');
      const planned = await client.call('planRestore', { ...common, safetyBackup: false, choices });
      const outcome = await client.call('restore', { ...common, plan: planned }).catch(toErrorInfo);
      assert.match(
        JSON.stringify(outcome),
        /max size: \d+ bytes.*Raise `limits\.kv_max_value_size`/,
      );
    } finally {
      await small.stop();
    }
  });

  it('are marked in the plan if they cannot be restored on their own', async () => {
    const planned = await plan(only('node/'));
    assert.equal(planned.changes?.[0]?.action, 'cannot');
    assert.equal(planned.possible, false);
  });

  it('include an intention, whether it was changed or deleted', async () => {
    const intentions = async () => {
      const { body } = await consul.request('GET', '/v1/connect/intentions');
      return JSON.parse(body.toString()) as ({ ID: string } & typeof INTENTION)[];
    };
    const [{ ID } = { ID: '' }] = await intentions();
    await put(`/v1/connect/intentions/${ID}`, JSON.stringify({ ...INTENTION, Action: 'allow' }));
    const wanted = only('intention/web/db');
    const changed = await plan(wanted);
    assert.deepEqual(changed.changes?.[0]?.differences, ['Action']);
    await isLeftAlone('intention/web/db', () =>
      put(`/v1/connect/intentions/${ID}`, JSON.stringify({ ...INTENTION, Description: 'mine' })),
    );
    await put(`/v1/connect/intentions/${ID}`, JSON.stringify({ ...INTENTION, Action: 'allow' }));
    await restore(await plan(wanted));
    assert.deepEqual(
      (await intentions()).map(({ Action }) => Action),
      ['deny'],
    );
    await consul.request('DELETE', `/v1/connect/intentions/${ID}`);
    await restore(await plan(wanted));
    assert.deepEqual(
      (await intentions()).map(({ Action }) => Action),
      ['deny'],
    );
    assert.equal((await plan(wanted)).changes?.[0]?.action, 'leave');
  });
});
