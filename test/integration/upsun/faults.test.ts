import assert from 'node:assert/strict';
import { createUpsunAdapter } from '../../../src/systems/upsun/adapter';
import { waitFor } from '../../programs/wait';
import { type RecordingContext, UpsunFixture } from './fixture';
import { expectHosted } from '../../support/expectResult';

const CREATE = /^POST \/projects\/.*\/backup$/;
const LOOK = /^GET \/projects\/\w+\/activities\/\w+$/;

describe('Upsun: the adapter with faults of the platform', function () {
  this.timeout(120_000);
  let site: UpsunFixture;
  const start = async (options: Parameters<typeof UpsunFixture.start>[0] = {}) => {
    site = await UpsunFixture.start(options);
    return site;
  };
  afterEach(() => site.finish());

  const create = async (
    run: RecordingContext = site.context(),
    fields: Record<string, unknown> = {},
  ) =>
    expectHosted(
      site.operations.backup(
        { cluster: await site.cluster(fields), mode: 'live', on: 'staging' },
        run,
      ),
    );
  const until = (what: string, isSo: () => boolean) =>
    waitFor(what, () => Promise.resolve(isSo() || undefined), { timeoutMs: 60_000, everyMs: 10 });
  const begun = () => site.sent(CREATE).length;

  it('reports a rejected token without showing it', async () => {
    await start();
    const cluster = await site.cluster({}, 'no-such-token-at-all');
    const error = await site.refused(
      site.operations.status({ cluster }, site.context()),
      'upsun.badToken',
    );
    assert.ok(!error.message.includes('no-such-token'));
    assert.match(error.message, /Invalid API token/);
  });

  it('renews an expired access token, only once', async () => {
    await start();
    site.mockServer.faults.answers({ kind: 'tokenRunsOut' }, { line: LOOK, times: 1 });
    assert.equal((await create()).state, 'ready');
    assert.ok(tokens() >= 2, String(tokens()));
    site.mockServer.faults.clear();
    // If the platform refuses every token, the error is reported after the second.
    const before = tokens();
    site.mockServer.faults.answers({ kind: 'answer', status: 401, body: '{"error":"no"}' });
    const cluster = await site.cluster();
    const error = site.operations.status({ cluster }, site.context());
    await error.catch(() => undefined);
    assert.ok(tokens() - before <= 2, String(tokens() - before));
    await assert.rejects(error);
  });

  it('renews tokens that expire during an activity', async () => {
    // A new token must last until it is used, even on a busy machine.
    await start({ step: 2000, tokenSeconds: 3 });
    assert.equal((await create()).state, 'ready');
    assert.ok(tokens() > 2, String(tokens()));
  });

  const tokens = () =>
    site.mockServer.requests.filter(({ line }) => line.startsWith('POST /oauth2/token')).length;

  it('waits as long as a 429 asks, and then makes only one backup', async () => {
    await start();
    site.mockServer.faults.answers({ kind: 'limited', seconds: 1 }, { line: CREATE, times: 1 });
    const before = Date.now();
    assert.equal((await create()).state, 'ready');
    assert.ok(Date.now() - before >= 1000);
    assert.equal(begun(), 2);
    assert.equal(activities('environment.backup'), 1);
  });

  it('also waits for a 429 while it follows an activity', async () => {
    await start();
    site.mockServer.faults.answers({ kind: 'limited', seconds: 1 }, { line: LOOK, times: 1 });
    const asked = () => site.mockServer.requests.filter(({ line }) => LOOK.test(line)).length;
    const before = Date.now();
    assert.equal((await create()).state, 'ready');
    assert.ok(Date.now() - before >= 1000);
    assert.ok(asked() >= 2);
  });

  it('fails if a 429 asks for too long a wait', async () => {
    await start();
    site.mockServer.faults.answers({ kind: 'limited', seconds: 120 }, { line: /\/environments$/ });
    const error = await site.refused(create(), 'upsun.limited');
    assert.match(error.message, /120 seconds/);
    assert.equal(begun(), 0);
  });

  it('does not repeat a request after a 500, and fails if no activity was started', async () => {
    await start();
    site.mockServer.faults.answers(
      { kind: 'answer', status: 500, body: '{"message":"out of luck"}' },
      { line: CREATE },
    );
    const error = await site.refused(create(), 'upsun.noActivity');
    assert.match(error.message, /out of luck/);
    assert.equal(begun(), 1);
  });

  it('finds the started backup if the response was cut off', async () => {
    await start();
    site.mockServer.faults.answers({ kind: 'cut', when: 'after' }, { line: CREATE, times: 1 });
    assert.equal((await create()).state, 'ready');
    assert.equal(begun(), 1);
    assert.equal(activities('environment.backup'), 1);
  });

  it('does not repeat a request that never arrived', async () => {
    await start();
    site.mockServer.faults.answers({ kind: 'cut', when: 'before' }, { line: CREATE });
    await site.refused(create(), 'upsun.noActivity');
    assert.equal(begun(), 1);
    assert.equal(activities('environment.backup'), 0);
  });

  it('keeps following despite lost connections, errors and slow responses', async () => {
    await start({ step: 150 });
    const faults = [
      { kind: 'cut', when: 'before' },
      { kind: 'answer', status: 500, body: 'x' },
      { kind: 'html', status: 502 },
      { kind: 'slow', milliseconds: 300 },
      { kind: 'cut', when: 'after' },
    ] as const;
    for (const fault of faults) {
      site.mockServer.faults.answers(fault, { line: LOOK, times: 3 });
      assert.equal((await create()).state, 'ready', fault.kind);
    }
    assert.equal(begun(), faults.length);
  });

  it('reports a failed backup activity with its reason and log', async () => {
    await start();
    site.mockServer.faults.activities({ kind: 'fails', reason: 'error', log: 'E: no space left' });
    const before = (await site.list()).length;
    const error = await site.refused(create(), 'upsun.activityFailed');
    assert.match(error.message, /reason: error/);
    assert.match(error.message, /no space left/);
    assert.equal((await site.list()).length, before);
  });

  it('reports an activity that someone else cancelled', async () => {
    await start();
    site.mockServer.faults.activities({ kind: 'cancelled' });
    await site.refused(create(), 'upsun.activityCancelled');
  });

  it('stops waiting for an activity that makes no progress', async () => {
    await start();
    site.mockServer.faults.activities({ kind: 'stuck', percent: 40 });
    const error = await site.refused(
      create(undefined, { timeouts: { silence: 1 } }),
      'upsun.silent',
    );
    assert.match(error.message, /40%/);
  });

  it('stops waiting for an activity that can no longer be queried', async () => {
    await start();
    site.mockServer.faults.answers({ kind: 'answer', status: 500, body: 'x' }, { line: LOOK });
    await site.refused(create(undefined, { timeouts: { silence: 1 } }), 'upsun.silent');
  });

  it('completes a backup whose log is missing or never sealed', async () => {
    await start();
    for (const kind of ['missing', 'neverSeals'] as const) {
      site.mockServer.faults.logs({ kind });
      const run = site.context();
      assert.equal((await create(run)).state, 'ready');
      const lines = run.lines.filter((line) => line === 'Storing the backup');
      assert.equal(lines.length, kind === 'missing' ? 0 : 1);
    }
  });

  it('asks the platform to stop a cancelled backup, and reports that', async () => {
    await start();
    site.mockServer.hold(true);
    const stop = new AbortController();
    const making = create(site.context(stop.signal));
    making.catch(() => undefined);
    await until('it to be followed', () =>
      site.mockServer.requests.some(({ line }) => LOOK.test(line)),
    );
    stop.abort();
    const error = await site.refused(making, 'core.cancelled');
    assert.match(error.message, /request to stop/);
    assert.equal(site.sent(/^POST .*\/cancel$/).length, 1);
    site.mockServer.hold(false);
    await site.mockServer.idle();
    assert.equal(site.mockServer.project().activities.at(-1)?.state, 'cancelled');
  });

  it('says that a cancelled deletion continues on the platform', async () => {
    await start();
    const cluster = await site.cluster();
    const [one] = await site.list();
    assert.ok(one !== undefined);
    const plan = await site.operations.planHostedRemove({ cluster, ref: one }, site.context());
    site.mockServer.hold(true);
    const stop = new AbortController();
    const removing = site.operations.remove(
      { cluster, plans: [plan], backupFolder: cluster.backupFolder },
      site.context(stop.signal),
    );
    removing.catch(() => undefined);
    await until('it to be followed', () =>
      site.mockServer.requests.some(({ line }) => LOOK.test(line)),
    );
    stop.abort();
    const error = await site.refused(removing, 'core.cancelled');
    assert.match(error.message, /on the platform, which will finish it/);
    site.mockServer.hold(false);
    await site.mockServer.idle();
    assert.ok(!(await site.list()).some(({ id }) => id === one.id));
  });

  it('reports an HTML page or a wrong address as not being the API', async () => {
    await start();
    site.mockServer.faults.answers({ kind: 'html', status: 200 }, { line: /^GET/ });
    const cluster = await site.cluster();
    await site.refused(site.operations.status({ cluster }, site.context()), 'upsun.notApi');
    site.mockServer.faults.clear();
    const crossed = await site.cluster({ authAddress: site.mockServer.apiAddress });
    await site.refused(
      site.operations.status({ cluster: crossed }, site.context()),
      'upsun.notApi',
    );
  });

  it('reports a project that does not exist', async () => {
    await start();
    const cluster = await site.cluster({ project: 'nowhere' });
    await site.refused(site.operations.status({ cluster }, site.context()), 'upsun.unknown');
    await assert.rejects(
      site.operations.status({ cluster }, site.context()),
      /may have been deleted/,
    );
  });

  it('needs a token', async () => {
    await start();
    const { connected } = await site.cluster();
    const adapter = createUpsunAdapter({ ...connected, secrets: {} }, {}, { state: '' });
    await site.refused(adapter.status(site.context()), 'upsun.badConnection');
    await adapter.close();
  });

  const activities = (type: string) =>
    site.mockServer
      .project()
      .activities.filter((one) => one.type === type && one.environments.includes('staging')).length;
});
