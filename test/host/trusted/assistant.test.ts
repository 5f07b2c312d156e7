import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import * as vscode from 'vscode';
import { secretNeeds } from '../../../src/core/config/secretNeeds';
import type { Manifest } from '../../../src/core/model/model';
import { type ToolName, tools } from '../../../src/ids';
import { invokeTool } from '../../../src/vscode/assistant/invokeTool';
import type { Services } from '../../../src/vscode/services';
import { editorUi } from '../../../src/vscode/ui/ui';
import { startDcosMock } from '../../mocks/dcos/server';
import { SHOP } from '../../mocks/upsun/sample';
import { startUpsunMock } from '../../mocks/upsun/server';
import { type RunningConsul, startConsul } from '../../programs/consul/server';
import { httpRequest } from '../../programs/http';
import { askTool } from '../../support/editor/askTool';
import {
  activatedServices,
  configure,
  scriptedUi,
  unconfigure,
  workspaceFolder,
  activityLogOf,
} from '../../support/editor/hostServices';
import { DAILY_POLICY, daysAgo, inThePast } from '../../support/history/pastCluster';

/** Each value contains it, and no path does. */
const MARKER = 'Zq9marker';

describe('The assistant’s tools @repeatable', function () {
  this.timeout(120_000);
  const ui = scriptedUi({});
  let services: Services;
  let consul: RunningConsul;
  let dcos: Awaited<ReturnType<typeof startDcosMock>>;
  let upsun: Awaited<ReturnType<typeof startUpsunMock>>;
  let backupFolder: string;
  let backups: Manifest[];
  let stateBefore: unknown;

  /** Returns the parts of a result by their paths, like `matches.items.0.path`. */
  async function ask(name: ToolName, input: object) {
    const text = await askTool(name, input);
    assert.ok(!text.includes(MARKER), text);
    const at = (value: unknown, [key, ...rest]: string[]): unknown => {
      if (key === undefined || value === undefined) return value;
      if (key === '*') return (value as unknown[]).map((one) => at(one, rest));
      return at((value as Record<string, unknown>)[key], rest);
    };
    return (path: string) => at(JSON.parse(text), path.split('.'));
  }

  const put = (key: string, body: string) => consul.request('PUT', `/v1/kv/${key}`, { body });

  async function readState() {
    const { headers, body } = await httpRequest(`${consul.address}/v1/kv/?recurse`);
    const entries = await readdir(backupFolder, { recursive: true, withFileTypes: true });
    const files = entries
      // Each health check records its answer.
      .filter((one) => one.isFile() && !one.name.startsWith('.schedule.json.status'))
      .map((one) => join(one.parentPath, one.name));
    const digest = async (file: string) =>
      `${file} ${createHash('sha256')
        .update(await readFile(file))
        .digest('hex')}`;
    return {
      index: headers['x-consul-index'],
      keys: body.toString(),
      files: await Promise.all(files.sort().map(digest)),
      activities: (await activityLogOf(services).list()).length,
      onPlatforms: [dcos.backups.length, upsun.project(SHOP).activities.length],
    };
  }

  before(async () => {
    services = await activatedServices();
    [consul, dcos, upsun] = await Promise.all([
      startConsul(),
      startDcosMock({ tryOut: true }),
      startUpsunMock({ step: 10 }),
    ]);
    backupFolder = join(workspaceFolder(), 'vault');
    const prod = { system: 'consul', address: consul.address, policy: DAILY_POLICY };
    backups = await inThePast({ name: 'prod', backupFolder }, prod, async (past) => {
      await put('app/host', `${MARKER} db1.internal`);
      await put('app/retired', MARKER);
      await put('app/password', `${MARKER} hunter2`);
      await put('app/url', `postgres://app:hunter2@db1.internal/${MARKER}`);
      const first = await past.backUp(daysAgo(5), { label: 'before-upgrade' });
      await put('app/host', `${MARKER} db2.internal`);
      await put('app/password', `${MARKER} hunter3`);
      await consul.request('DELETE', '/v1/kv/app/retired');
      return [first, await past.backUp(daysAgo(3), { label: `token ${MARKER}` })];
    });
    await put('app/new', MARKER);
    await inThePast(
      { name: 'locked', backupFolder, env: { PASSPHRASE: 'a passphrase that is not stored' } },
      { ...prod, encryption: { passphrase: { env: 'PASSPHRASE' } } },
      (past) => past.backUp(daysAgo(1)),
    );
    const { user, password } = dcos.admin;
    const { apiAddress, authAddress } = upsun;
    await configure(services, {
      backupFolder,
      clusters: {
        prod,
        locked: {
          system: 'consul',
          address: consul.address,
          encryption: { passphrase: { secret: 'absent' } },
        },
        mesos: {
          system: 'dcos',
          address: dcos.address,
          user,
          password: { secret: 'assistant-dcos' },
        },
        shop: {
          system: 'upsun',
          project: SHOP,
          apiAddress,
          authAddress,
          token: { secret: 'assistant-upsun' },
        },
        broken: { system: 'consul', address: consul.address, token: MARKER },
      },
    });
    for (const { config, definition } of services.store.entries) {
      const value = { mesos: password, shop: upsun.apiToken }[config.name];
      for (const need of secretNeeds(config, definition)) {
        if (value && 'secret' in need.reference)
          await services.machines.local.secrets.store(need, value, () => undefined);
      }
    }
    services.ui = ui;
    stateBefore = await readState();
  });
  afterEach(async () => {
    assert.deepEqual(await readState(), stateBefore);
    assert.deepEqual(ui.asked, []);
  });
  after(async () => {
    services.ui = editorUi;
    await unconfigure(services);
    await Promise.all([consul.stop(), dcos.close(), upsun.stop()]);
  });

  it('are listed by the editor', () => {
    const listed = vscode.lm.tools.map(({ name }) => name);
    assert.deepEqual(
      Object.values(tools).filter((name) => !listed.includes(name)),
      [],
    );
  });

  it('give each verdict with its button, and name a cluster that has an error', async () => {
    const result = await ask(tools.verdicts, {});
    assert.deepEqual(result('clusters.items.*.cluster'), ['prod', 'locked', 'mesos', 'shop']);
    assert.deepEqual(result('clusters.items.*.verdict'), [
      'atRisk',
      'restorable',
      'restorable',
      'restorable',
    ]);
    assert.equal(result('clusters.items.0.restoreFrom.id'), backups[1]?.id);
    assert.equal(result('clusters.items.0.reasons.0.code'), 'overdue');
    assert.match(String(result('clusters.items.0.reasons.0.button')), /^Back Up/);
    assert.equal(result('configurationErrors.items.0.cluster'), 'broken');
  });

  it('list backups by time, and say when the list is cut', async () => {
    const cut = await ask(tools.backups, { cluster: 'prod', limit: 1 });
    assert.deepEqual(cut('backups.items.*.id'), [backups[1]?.id]);
    assert.match(String(cut('backups.cut')), /1 more.*"offset" to 1/);
    const old = await ask(tools.backups, { cluster: 'prod', until: '100 hours ago' });
    assert.deepEqual(old('backups.items.*.label'), ['before-upgrade']);
    const time = new Date(String(old('backups.items.0.time'))).toISOString();
    assert.equal(time.slice(0, 19), backups[0]?.created.slice(0, 19));
  });

  it('find a deleted key, and name the backups that are locked or on a platform @once', async () => {
    const result = await ask(tools.search, { text: 'RETIRED' });
    assert.deepEqual(result('matches.items.*.path'), ['kv/app/retired']);
    assert.equal(result('matches.items.0.inNewestBackup'), false);
    assert.equal(result('matches.items.0.periods.items.0.last.id'), backups[0]?.id);
    const notSearched = JSON.stringify(result('notSearched'));
    assert.match(notSearched, /"locked"[^}]*Enter Secrets/);
    assert.match(notSearched, /"shop"[^}]*on the platform/);
  });

  it('search values, and answer a right guess of a secret like a wrong one', async () => {
    const search = (text: string) => ask(tools.search, { cluster: 'prod', in: 'values', text });
    assert.deepEqual((await search('db1.internal'))('matches.items.*.path'), ['kv/app/host']);
    const right = await search('hunter2');
    const wrong = await search('hunter9');
    assert.equal(right('matches.total'), 0);
    assert.deepEqual(right('notSearched'), wrong('notSearched'));
    assert.match(JSON.stringify(right('notSearched')), /may contain a secret/);
  });

  it('tell when a key has changed', async () => {
    const result = await ask(tools.history, { cluster: 'prod', path: 'kv/app/password' });
    assert.deepEqual(result('versions.items.*.change'), ['changed', 'present']);
    assert.equal(result('versions.items.0.previousBackup.id'), backups[0]?.id);
  });

  it('compare two backups, and a backup with the cluster', async () => {
    const of = { cluster: 'prod', below: 'kv/' };
    const two = await ask(tools.compare, { ...of, before: '100 hours ago', after: 'newest' });
    assert.deepEqual(two('differences.items'), [
      { change: 'changed', path: 'kv/app/host' },
      { change: 'changed', path: 'kv/app/password' },
      { change: 'removed', path: 'kv/app/retired' },
    ]);
    const live = await ask(tools.compare, { ...of, before: 'newest' });
    assert.deepEqual(live('differences.items'), [{ change: 'added', path: 'kv/app/new' }]);
    const mistyped = await ask(tools.compare, { ...of, before: 'newest', below: 'app/' });
    assert.match(String(mistyped('note')), /there are others.*"kv\/"/);
  });

  it('plan the restore of a cluster, and of single keys', async () => {
    const of = { cluster: 'prod', backup: 'before-upgrade' };
    const whole = await ask(tools.restorePlan, of);
    assert.equal(whole('possible'), true);
    assert.deepEqual(whole('objects.items.0'), { effect: 'deleted', path: 'kv/app/new' });
    const keys = await ask(tools.restorePlan, { ...of, only: ['kv/app/'], conflict: 'replace' });
    assert.deepEqual(keys('objects.items.*.action'), ['update', 'update', 'create']);
    assert.deepEqual(keys('objects.items.*.path'), [
      'kv/app/host',
      'kv/app/password',
      'kv/app/retired',
    ]);
  });

  for (const cluster of ['mesos', 'shop']) {
    it(`list the backups on the platform of ${cluster}, and plan their restore`, async () => {
      const list = await ask(tools.backups, { cluster });
      assert.equal(list('backups.items.0.storedIn'), 'platform');
      const plan = await ask(tools.restorePlan, { cluster, backup: '1 hour ago' });
      assert.match(String(plan('restores')), /on the platform/);
      assert.ok((plan('findings.items.*.severity') as string[]).includes('warning'));
    });
  }

  it('say what to do after an error', async () => {
    for (const [name, input, expected] of [
      [tools.backups, {}, /several clusters.*prod, locked/],
      [tools.backups, { cluster: 'prod', limit: 0 }, /limit: .*call the tool again/],
      [tools.backups, { cluster: 'prod', from: 'soon' }, /from: .*Write it like/],
      [
        tools.history,
        { cluster: 'prod', path: 'app/host' },
        /exact path with clusterBackup_search/,
      ],
      [tools.compare, { cluster: 'prod', before: 'nothing' }, /No backup has the ID.*listBackups/],
      [tools.compare, { cluster: 'prod', before: 'newest', after: '100 hours ago' }, /Swap/],
      [tools.compare, { cluster: 'shop', before: 'newest' }, /on the platform.*backup folder/],
      [tools.restorePlan, { cluster: 'locked' }, /Enter Secrets.*Never ask for the secret/],
    ] as const) {
      await assert.rejects(askTool(name, input), expected);
    }
  });

  it('stop when they are cancelled @once', async () => {
    const source = new vscode.CancellationTokenSource();
    const input = { cluster: 'prod', text: 'db1', in: 'values' };
    // The editor would reject by itself, whatever the tool does.
    const searching = invokeTool(services, tools.search, input, source.token);
    source.cancel();
    await assert.rejects(searching, vscode.CancellationError);
  });
});
