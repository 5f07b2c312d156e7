import assert from 'node:assert/strict';
import { appendFile, mkdtemp, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { coreErrors } from '../../../../src/core/errors';
import { recordActivity } from '../../../../src/core/operations/activity';
import { openActivityFolder } from '../../../../src/host/state/activityFolder';
import { coreContext } from '../../core/mocks';

describe('the activity log', () => {
  let folder: string;
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'activities-'));
  });
  afterEach(() => rm(folder, { recursive: true }));

  it('stops growing at its limit, says so, and still records the result', async () => {
    const activities = openActivityFolder({ folder, clock: { now: () => new Date() } });
    const activity = await activities.start({ kind: 'backup', cluster: 'prod', by: 'me' });
    for (let i = 0; i < 1000; i++) activity.log('info', 'x'.repeat(25_000));
    await activity.finish({ state: 'done' });
    assert.ok((await stat(join(folder, `${activity.id}.jsonl`))).size < 16 * 1024 ** 2);
    assert.match((await activities.log(activity.id)).slice(-200), /15 MiB.*\n.*ended: done$/);
  });

  it('stores the fix of an error', async () => {
    const activities = openActivityFolder({ folder, clock: { now: () => new Date() } });
    const activity = { kind: 'backup', cluster: 'prod', by: 'me' } as const;
    const fail = () => Promise.reject(coreErrors.needsEncryption({ message: 'Not encrypted.' }));
    await assert.rejects(recordActivity(activities, activity, [], coreContext(), fail));
    const [listed] = await activities.list();
    assert.equal(listed?.error?.fix, 'encrypt');
  });

  it('lists only the activities since a time', async () => {
    let time = 0;
    const activities = openActivityFolder({ folder, clock: { now: () => new Date(time) } });
    for (time of [1000, 2000, 3000]) {
      const activity = await activities.start({ kind: 'backup', cluster: `c${time}`, by: 'me' });
      await activity.finish({ state: 'done' });
    }
    assert.deepEqual(
      (await activities.list(10, 2000)).map(({ cluster }) => cluster),
      ['c3000', 'c2000'],
    );
  });

  it('lists and shows an activity whose log has become very long', async () => {
    const activities = openActivityFolder({ folder, clock: { now: () => new Date() } });
    const activity = await activities.start({ kind: 'backup', cluster: 'prod', by: 'me' });
    const line = { event: 'log', at: '2026-01-01T00:00:00.000Z', level: 'info', message: 'x' };
    const block = `${JSON.stringify({ ...line, message: 'x'.repeat(1000) })}\n`.repeat(1000);
    for (let i = 0; i < 20; i++) await appendFile(join(folder, `${activity.id}.jsonl`), block);
    await activity.finish({
      state: 'failed',
      error: { code: 'a.b', category: 'failed', message: 'Full.', next: '' },
    });

    const [listed] = await activities.list();
    assert.deepEqual(
      [listed?.cluster, listed?.state, listed?.error?.code],
      ['prod', 'failed', 'a.b'],
    );
    const log = await activities.log(activity.id);
    assert.ok(log.length < 17_000_000);
    assert.match(
      log,
      /^\S+ started: backup of prod[^]*\n… \S+ MB of the log left out …\n[^]*ended: failed/,
    );
  });
});
