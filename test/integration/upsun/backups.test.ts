import assert from 'node:assert/strict';
import { utcMinuteText } from '../../../src/systems/upsun/timeText';
import { waitFor } from '../../programs/wait';
import { makeBackup, makeEnvironment, platformTimestamp } from '../../mocks/upsun/factories';
import { countingProxy } from './countingProxy';
import { UpsunFixture } from './fixture';
import { expectHosted } from '../../support/expectResult';

describe('Upsun: the adapter for backups on the platform', function () {
  this.timeout(120_000);
  let site: UpsunFixture;
  beforeEach(async () => (site = await UpsunFixture.start()));
  afterEach(() => site.finish());

  const until = (what: string, isSo: () => boolean) =>
    waitFor(what, () => Promise.resolve(isSo() || undefined), { timeoutMs: 60_000, everyMs: 10 });

  it('lists the backups of all environments, newest first, with all details', async () => {
    const cluster = await site.cluster();
    const { backups, warnings } = await site.operations.listHosted({ cluster }, site.context());
    assert.deepEqual(warnings, []);
    const there = site.mockServer.project().backups;
    assert.deepEqual(
      backups.map(({ id }) => id),
      [...there]
        .sort((a, b) => Date.parse(b.created_at) - Date.parse(a.created_at))
        .map(({ id }) => id),
    );
    for (const row of backups) {
      const told = site.mockServer.backup(row.id);
      assert.equal(row.group, told.environment);
      assert.equal(row.automated, told.automated);
      assert.equal(row.restore === true, told.restorable);
      const facts = new Map(row.facts);
      assert.equal(facts.get('Commit'), told.commit_id);
      assert.equal(facts.get('Mode'), told.safe ? 'consistent' : 'live');
      const { expires_at: expires } = told;
      assert.equal(facts.get('Expires'), expires === null ? undefined : utcMinuteText(expires));
    }
    assert.ok(backups.some(({ group }) => group === 'feature/checkout'));
    assert.ok(site.sent(/environments\/feature%2Fcheckout\/backups$/).length > 0);
  });

  it('queries many environments a few at a time', async () => {
    const state = site.mockServer.project();
    const { id: project } = state.project;
    for (let n = 0; n < 40; n++) {
      state.environments.push(makeEnvironment({ id: `pr-${n}`, project }));
      state.backups.push(makeBackup({ environment: `pr-${n}` }));
    }
    site.mockServer.faults.answers({ kind: 'slow', milliseconds: 15 }, { line: /\/backups$/ });
    const proxy = await countingProxy(site.mockServer.apiAddress, /\/backups$/);
    try {
      for (const parallel of [1, 4, 12]) {
        proxy.reset();
        const cluster = await site.cluster({ apiAddress: proxy.address, parallel });
        const rows = await site.list(cluster);
        assert.deepEqual(rows.map(({ id }) => id).sort(), state.backups.map(({ id }) => id).sort());
        assert.ok(proxy.maxConcurrent() <= parallel, `${proxy.maxConcurrent()} of ${parallel}`);
        if (parallel > 1) assert.ok(proxy.maxConcurrent() > 1, 'they were asked one after another');
      }
    } finally {
      await proxy.close();
    }
  });

  it('lists the other environments if one fails, and fails if all fail', async () => {
    const failing = { kind: 'answer', status: 500, body: '{"message":"no luck"}' } as const;
    site.mockServer.faults.answers(failing, { line: /environments\/staging\/backups$/ });
    const cluster = await site.cluster();
    const { backups, warnings } = await site.operations.listHosted({ cluster }, site.context());
    assert.equal(warnings.length, 1);
    assert.match(warnings[0] ?? '', /staging.*no luck/);
    assert.ok(backups.length > 0 && !backups.some(({ group }) => group === 'staging'));
    site.mockServer.faults.answers(failing, { line: /\/backups$/ });
    await site.refused(site.operations.listHosted({ cluster }, site.context()), 'upsun.apiFailed');
  });

  it('lists only the configured environments, and warns about one that does not exist', async () => {
    const cluster = await site.cluster({ environments: ['feature/checkout', 'gone'] });
    const { backups, warnings } = await site.operations.listHosted({ cluster }, site.context());
    assert.deepEqual([...new Set(backups.map(({ group }) => group))], ['feature/checkout']);
    assert.match(warnings.join(), /environment "gone", which does not exist/);
  });

  for (const [mode, safe] of [
    ['consistent', true],
    ['live', false],
  ] as const) {
    it(`makes a backup in mode ${mode}, and follows it with progress and log`, async () => {
      const run = site.context();
      const cluster = await site.cluster();
      const made = await expectHosted(
        site.operations.backup({ cluster, mode, on: 'feature/checkout' }, run),
      );
      assert.equal(made.state, 'ready');
      assert.equal(made.group, 'feature/checkout');
      assert.equal(made.restore, true);
      assert.equal(site.mockServer.backup(made.id).safe, safe);
      assert.deepEqual(
        site.sent(/^POST \/projects/).map(({ body }) => body),
        [{ safe }],
      );
      // Each line appears once, although the log was missing at first and ended before its seal.
      const log = run.lines.filter((line) => /backup of feature|Storing|Done/.test(line));
      assert.deepEqual(log, [
        `Creating a ${mode} backup of feature/checkout`,
        'Storing the backup',
        'Done',
      ]);
      assert.ok(run.updates.some(({ unit, total }) => unit === 'percent' && total === 100));
      assert.ok((await site.list()).some(({ id }) => id === made.id));
      const asked = site.sent(/\/log/).map(({ line }) => line);
      assert.ok(asked.length > 1);
      assert.ok(
        asked.every((line) => !line.includes('count=')),
        asked.join(),
      );
    });
  }

  it('backs up the main environment in the first mode by default, and ignores a label', async () => {
    const run = site.context();
    const made = await expectHosted(
      site.operations.backup({ cluster: await site.cluster(), label: 'nightly' }, run),
    );
    assert.equal(made.group, 'main');
    assert.equal(site.mockServer.backup(made.id).safe, true);
    assert.ok(run.lines.some((line) => /label "nightly" is left out/.test(line)));
  });

  it('lists a backup that is in progress', async () => {
    site.mockServer.hold(true);
    const cluster = await site.cluster();
    const making = expectHosted(site.operations.backup({ cluster, mode: 'live' }, site.context()));
    making.catch(() => undefined);
    await until('it to be begun', () => site.sent(/^POST \/projects/).length === 1);
    const { activities } = site.mockServer.project();
    await until('its activity', () => activities.some(({ state }) => state === 'pending'));
    const [newest] = await site.list();
    assert.equal(newest?.state, 'inProgress');
    assert.equal(newest.group, 'main');
    assert.equal(newest.restore, 'It is not finished.');
    site.mockServer.hold(false);
    assert.equal((await making).id, newest.id);
  });

  it('names in the plan the backup that the new one will replace', async () => {
    const { settings } = site.mockServer.project();
    settings.data_retention = {
      production: { max_backups: 20, default_config: { manual_count: 2, schedule: [] } },
    };
    const cluster = await site.cluster();
    const plan = () =>
      site.operations.planBackup({ cluster, mode: 'consistent', on: 'main' }, site.context());
    const [oldest] = site.mockServer
      .project()
      .backups.filter(({ environment, automated }) => environment === 'main' && !automated)
      .sort((a, b) => Date.parse(a.created_at) - Date.parse(b.created_at));
    const line = (await plan()).items.find(({ code }) => code === 'upsun.evicts');
    assert.equal(line?.severity, 'warning');
    assert.equal(line.destructive, true);
    assert.ok(line.title.includes(`the backup of ${utcMinuteText(oldest?.created_at ?? '?')}`));
    await expectHosted(
      site.operations.backup({ cluster, mode: 'live', on: 'main' }, site.context()),
    );
    assert.ok(!(await site.list()).some(({ id }) => id === oldest?.id));
  });

  it('shows in the plan the pause, an unknown limit and the possible environments', async () => {
    const cluster = await site.cluster();
    const plan = await site.operations.planBackup({ cluster, mode: 'consistent' }, site.context());
    assert.equal(plan.on, 'main');
    assert.deepEqual(
      plan.candidates?.map(({ name }) => name),
      site.mockServer.project().environments.map(({ id }) => id),
    );
    const codes = plan.items.map(({ severity, code }) => `${severity} ${code}`);
    assert.deepEqual(codes, [
      'warning upsun.paused',
      'warning upsun.limitUnknown',
      'info upsun.staysThere',
    ]);
    assert.match(plan.items[0]?.title ?? '', /15 to 30 seconds/);
    assert.match(plan.items[2]?.detail ?? '', /deleted with the environment/);
    const live = await site.operations.planBackup({ cluster, mode: 'live' }, site.context());
    assert.ok(!live.items.some(({ code }) => code === 'upsun.paused'));
  });

  it('offers to activate an inactive environment, and does so first if the user agrees', async () => {
    const cluster = await site.cluster();
    const on = 'feature/old-idea';
    const plan = await site.operations.planBackup({ cluster, mode: 'live', on }, site.context());
    const line = plan.items.find(({ severity }) => severity === 'blocker');
    assert.equal(line?.code, 'upsun.inactive');
    assert.equal(line.questions?.[0]?.answer, 'activate');
    assert.deepEqual(
      line.questions[0].options?.map(({ value }) => value),
      ['yes'],
    );
    const create = (answers?: Record<string, string>) =>
      expectHosted(site.operations.backup({ cluster, mode: 'live', on, answers }, site.context()));
    await site.refused(create(), 'upsun.inactive');
    assert.deepEqual(site.sent(/^POST \/projects/), []);
    const answers = { activate: 'yes' };
    const agreed = await site.operations.planBackup(
      { cluster, mode: 'live', on, answers },
      site.context(),
    );
    assert.ok(!agreed.items.some(({ severity }) => severity === 'blocker'));
    assert.equal((await create(answers)).group, on);
    assert.deepEqual(
      site.sent(/^POST \/projects/).map(({ line: asked }) => asked.split('/').at(-1)),
      ['activate', 'backup'],
    );
    assert.equal(site.mockServer.environment(on).status, 'active');
  });

  it('offers to resume a paused environment, and does so first if the user agrees', async () => {
    const cluster = await site.cluster();
    const on = 'feature/checkout';
    const environment = site.mockServer.environment(on);
    environment.status = 'paused';
    const plan = await site.operations.planBackup({ cluster, mode: 'live', on }, site.context());
    const line = plan.items.find(({ severity }) => severity === 'blocker');
    assert.equal(line?.questions?.[0]?.action, `Resume ${on} first`);
    const answers = { resume: 'yes' };
    const made = await expectHosted(
      site.operations.backup({ cluster, mode: 'live', on, answers }, site.context()),
    );
    assert.equal(made.group, on);
    assert.equal(environment.status, 'active');
  });

  it('waits while another activity runs, and warns about that in the plan', async () => {
    const main = site.mockServer.environment('main');
    main.is_dirty = true;
    const cluster = await site.cluster();
    const plan = await site.operations.planBackup({ cluster, mode: 'live' }, site.context());
    assert.ok(
      plan.items.some(({ code, severity }) => code === 'upsun.waits' && severity === 'warning'),
    );
    const run = site.context();
    const making = expectHosted(site.operations.backup({ cluster, mode: 'live' }, run));
    making.catch(() => undefined);
    await until('it to wait', () =>
      run.updates.some(({ phase }) => /Waiting for another activity/.test(phase)),
    );
    assert.deepEqual(site.sent(/^POST \/projects/), []);
    // Failures while waiting may be temporary too.
    const line = /^GET \/projects\/\w+\/environments\/main$/;
    const asked = () => site.sent(line).length;
    const before = asked();
    // More failures than a single request retries.
    site.mockServer.faults.answers({ kind: 'answer', status: 500, body: 'x' }, { line, times: 4 });
    await until('it to go on waiting', () => asked() > before + 4);
    main.is_dirty = false;
    assert.equal((await making).state, 'ready');
  });

  it('reports a missing role if the platform offers no backup action', async () => {
    // The environment is active but has no backup link, as for a user without the role.
    site.mockServer.environment('main').status = 'active';
    const proxy = await countingProxy(site.mockServer.apiAddress, /./, (text) =>
      text.replaceAll('"#backup"', '"#other"'),
    );
    try {
      const cluster = await site.cluster({ apiAddress: proxy.address });
      const plan = await site.operations.planBackup({ cluster, mode: 'live' }, site.context());
      const line = plan.items.find(({ severity }) => severity === 'blocker');
      assert.equal(line?.code, 'upsun.notOffered');
      // The environment is read again before the error is reported.
      assert.ok(site.sent(/^GET \/projects\/\w+\/environments\/main$/).length >= 1);
      const create = expectHosted(
        site.operations.backup({ cluster, mode: 'live' }, site.context()),
      );
      await site.refused(create, 'upsun.notOffered');
      const test = async (of: typeof cluster) =>
        site.operations.status({ cluster: of, testAccess: true }, site.context());
      await site.refused(test(cluster), 'upsun.notOffered');
      assert.equal((await test(await site.cluster())).health, 'healthy');
      assert.deepEqual(site.sent(/^POST \/projects/), []);
    } finally {
      await proxy.close();
    }
  });

  it('refuses an environment that does not exist', async () => {
    const cluster = await site.cluster();
    const run = site.context();
    const plan = site.operations.planBackup({ cluster, mode: 'live', on: 'nowhere' }, run);
    const error = await site.refused(plan, 'upsun.unknownEnvironment');
    assert.match(error.message, /feature\/checkout/);
  });

  it('deletes a backup, and warns first if it is the last restorable one', async () => {
    const cluster = await site.cluster();
    const { backups } = site.mockServer.project();
    const one = backups.find(({ environment }) => environment === 'feature/checkout');
    assert.ok(one !== undefined);
    const ref = { id: one.id, group: one.environment };
    const plan = await site.operations.planHostedRemove({ cluster, ref }, site.context());
    assert.deepEqual(
      plan.items.map(({ code }) => code),
      ['upsun.removed', 'upsun.lastRestorable'],
    );
    await site.operations.remove(
      { cluster, plans: [plan], backupFolder: cluster.backupFolder },
      site.context(),
    );
    assert.ok(!(await site.list()).some(({ id }) => id === one.id));
    const again = site.operations.planHostedRemove({ cluster, ref }, site.context());
    await site.refused(again, 'upsun.unknownBackup');
    // Without an environment in the reference, the backup is searched for.
    const automated = backups.find((backup) => backup.automated);
    const found = await site.operations.planHostedRemove(
      { cluster, ref: { id: automated?.id ?? '' } },
      site.context(),
    );
    assert.equal(found.backup.group, automated?.environment);
    assert.ok(found.items.some(({ code }) => code === 'upsun.automated'));
    assert.ok(!found.items.some(({ code }) => code === 'upsun.lastRestorable'));
  });

  it('deletes nothing if the backup became the last restorable one after the plan', async () => {
    const cluster = await site.cluster();
    const state = site.mockServer.project();
    const added = makeBackup({ environment: 'staging', created_at: platformTimestamp() });
    state.backups.push(added);
    const ref = { id: added.id, group: 'staging' };
    const plan = await site.operations.planHostedRemove({ cluster, ref }, site.context());
    for (const other of state.backups.filter((b) => b.environment === 'staging' && b !== added)) {
      other.restorable = false;
    }
    await site.refused(
      site.operations.remove(
        { cluster, plans: [plan], backupFolder: cluster.backupFolder },
        site.context(),
      ),
      'core.planChanged',
    );
    assert.ok(state.backups.includes(added));
  });
});
