import assert from 'node:assert/strict';
import type { CopyDefect } from '../../../../src/core/operations/copy/copyTypes';
import type { PolicyBackup } from '../../../../src/core/backups/policyBackup';
import { HOUR, MockAgentWorld, failure, madeAt } from './mockAgent';

const MINUTE = 60_000;
const NAS = '/nas';
const OLD = madeAt('2026-11-11', { copies: [NAS] });
const NEW = madeAt('2026-11-12', { copies: [NAS] });

describe('runs at a location that has the newest backup', () => {
  let world: MockAgentWorld;
  let runs: number;
  let defects: CopyDefect[];
  let error: Error | undefined;

  beforeEach(() => {
    world = new MockAgentWorld('2026-11-22T09:30:00Z');
    world.add('prod', { copies: [{ to: NAS }] }, [OLD, NEW]);
    [runs, defects, error] = [0, [], undefined];
    world.work.copy = (_cluster, to, _signal, _progress, onReport) => {
      runs += 1;
      if (error !== undefined) return Promise.reject(error);
      onReport?.({ to, copied: [], removed: [], defects });
      return Promise.resolve(true);
    };
  });
  afterEach(() => world.halt());

  const kinds = () => world.notices.map(({ kind }) => kind);
  const cronEachMinute = async (minutes: number) => {
    for (let minute = 0; minute < minutes; minute++) {
      await world.once();
      await world.ended;
      await world.clock.advance(MINUTE);
    }
  };
  const setOld = (more: Partial<PolicyBackup>) =>
    world.backups.set('prod', [{ ...OLD, ...more }, NEW]);

  it('are made at each start of the agent, and once a day', async () => {
    await world.start();
    world.halt();
    await world.ended;
    await world.start();
    await world.clock.advance(23 * HOUR);
    assert.equal(runs, 2);
    await world.clock.advance(26 * HOUR);
    assert.equal(runs, 4);
  });

  it('are made within an hour if that copy is gone, and the verdict is at risk until it is back', async () => {
    let look = () => Promise.resolve(false);
    world.work.isCopyGone = (_cluster, _to, id) => (id === NEW.id ? look() : assert.fail(id));
    const state = () => [runs > 1, world.state().verdict.state, kinds()];
    await world.start();
    await world.clock.advance(2 * HOUR);
    look = () => Promise.reject(failure('copies.unreachable'));
    await world.clock.advance(2 * HOUR);
    assert.deepEqual(state(), [false, 'restorable', []]);

    look = () => Promise.resolve(true);
    error = failure('copies.denied');
    await world.clock.advance(HOUR + MINUTE);
    assert.deepEqual(state(), [true, 'atRisk', ['copyFailed']]);
    assert.match(world.notices[0]?.text ?? '', /is no longer at \/nas/);

    look = () => Promise.resolve(false);
    error = undefined;
    await world.clock.advance(HOUR);
    assert.deepEqual(state(), [true, 'restorable', ['copyFailed', 'recovered']]);
  });

  it('are made once an hour under cron, and when the clock was set back', async () => {
    await cronEachMinute(121);
    assert.equal(runs, 3);
    await world.clock.jump(-24 * HOUR);
    await cronEachMinute(2);
    assert.equal(runs, 4);
  });

  it('are made once for each pin or damage, even if they cannot put it right', async () => {
    const outdated = { outdatedCopies: [NAS] };
    const counts: number[] = [];
    for (const change of [{}, { ...outdated, pinned: true }, outdated, {}, outdated]) {
      setOld(change);
      await cronEachMinute(3);
      counts.push(runs);
    }
    assert.deepEqual(counts, [1, 2, 3, 3, 4]);
  });

  it('are repeated under cron after a failure, less often after three, until one succeeds', async () => {
    error = failure('copies.unreachable');
    await cronEachMinute(17);
    assert.deepEqual([runs, kinds()], [3, ['copyFailed']]);
    assert.equal(world.state().openProblems?.[0]?.kind, 'copyFailed');
    error = undefined;
    await cronEachMinute(5);
    assert.deepEqual([runs, kinds()], [4, ['copyFailed', 'recovered']]);
  });

  it('report copies that were made again once, and leave no problem open', async () => {
    defects = [{ id: OLD.id, cause: 'missing', repaired: true }];
    await cronEachMinute(1);
    defects = [];
    await cronEachMinute(61);
    assert.deepEqual([runs, kinds(), world.state().openProblems], [2, ['copyLost'], []]);
    assert.match(world.notices[0]?.text ?? '', /1 copy at \/nas has disappeared: .* made again/);
  });

  it('report each deleted copy once, and recover when none is left', async () => {
    const deleted = (id: string) => ({ id, cause: 'deleted', repaired: false }) as const;
    for (defects of [['a'], ['a'], ['a', 'b'], ['b'], []].map((ids) => ids.map(deleted))) {
      await cronEachMinute(1);
      assert.equal(world.state().openProblems?.length, Math.min(defects.length, 1));
      await world.clock.advance(HOUR);
    }
    assert.deepEqual(
      world.notices.map(({ kind, backupId }) => `${kind} ${backupId}`),
      ['copyLost a', 'copyLost b', 'recovered undefined'],
    );
  });

  it('do not recover from the loss of a copy that only one run reports', async () => {
    defects = [{ id: 'a', cause: 'missing', repaired: false, noSource: true }];
    await cronEachMinute(1);
    assert.equal(world.state().openProblems?.length, 1);
    defects = [];
    await cronEachMinute(61);
    assert.deepEqual([runs, kinds(), world.state().openProblems], [2, ['copyLost'], []]);
  });

  it('report what a run by hand has found, unless that is known', async () => {
    defects = [{ id: 'a', cause: 'missing', repaired: false }];
    await cronEachMinute(1);
    const left = ['a', 'b'].map((id) => ({
      to: NAS,
      defects: [{ id, cause: 'missing', repaired: true } as const],
    }));
    world.work.takeCopyDefects = () => Promise.resolve(left.splice(0));
    await cronEachMinute(2);
    assert.deepEqual(
      world.notices.map(({ kind, backupId }) => `${kind} ${backupId}`),
      ['copyLost a', 'copyLost b'],
    );
  });

  it('start at once for a copy that a verification by hand has missed', async () => {
    await cronEachMinute(1);
    const left = [{ to: NAS, defects: [{ id: 'a', cause: 'missing', repaired: false } as const] }];
    world.work.takeCopyDefects = () => Promise.resolve(left.splice(0));
    defects = [{ id: 'a', cause: 'missing', repaired: true }];
    await cronEachMinute(3);
    assert.deepEqual([runs, kinds()], [2, ['copyLost']]);
    assert.match(world.notices[0]?.text ?? '', /It was made again/);
  });
});
