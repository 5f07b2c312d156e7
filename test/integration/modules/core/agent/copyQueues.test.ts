import assert from 'node:assert/strict';
import {
  MockAgentWorld,
  HOUR,
  HOURLY,
  failure,
  madeAt,
} from '../../../../unit/core/agent/mockAgent';

const MINUTE = 60_000;

const BUCKET = 's3://box?region=eu-1';
const DISK = '/mnt/usb';
const COPIED = { manualCount: 5, copies: [{ to: BUCKET }] };
const TO_BOTH = { ...HOURLY, copies: [{ to: BUCKET }, { to: DISK }] };

describe('the agent’s copies', () => {
  let world: MockAgentWorld;
  beforeEach(() => (world = new MockAgentWorld('2026-11-22T09:30:00Z')));
  afterEach(async () => {
    world.halt();
    await world.clock.advance(10 * MINUTE);
    await world.ended;
  });

  const copies = (to = '') =>
    world.story.filter((line) => line.includes(`copy `) && line.endsWith(to));
  const kinds = () => world.notices.map(({ kind }) => kind);
  const problems = () =>
    world.state().copies?.map(({ to, problem }) => [to, problem?.code] as const);

  it('are compared at the start, if the backup folder has a backup', async () => {
    world.add('a', COPIED, [madeAt('2026-11-12')]);
    world.add('b', COPIED, [{ ...madeAt('2026-11-12'), copies: [BUCKET] }]);
    world.add('c', HOURLY, [madeAt('2026-11-12')]);
    world.add('d', COPIED, [{ ...madeAt('2026-11-12'), hosted: true }]);
    await world.start();
    await world.clock.advance(10 * MINUTE);
    assert.deepEqual(copies(), [`09:30:00 copy a to ${BUCKET}`, `09:30:00 copy b to ${BUCKET}`]);
  });

  it('are retried with growing delays after a failure, which is reported once', async () => {
    world.add('a', COPIED, [madeAt('2026-11-12')]);
    world.fails.copy.push(failure('copies.denied'), failure('copies.denied'));
    await world.start();
    assert.deepEqual(kinds(), ['copyFailed']);
    assert.match(
      world.notices[0]?.text ?? '',
      /of "a" to s3:\/\/box failed: .* The agent will try again/,
    );
    await world.clock.advance(10 * MINUTE);
    assert.equal(copies().length, 3, copies().join());
    assert.deepEqual(kinds(), ['copyFailed', 'recovered']);
  });

  it('recover only after a run has succeeded, not if someone else made them or their location was removed', async () => {
    world.add('a', COPIED, [madeAt('2026-11-12')]);
    world.add('b', COPIED, [madeAt('2026-11-12')]);
    world.locations.set(BUCKET, () => Promise.reject(failure('copies.denied')));
    await world.start();
    assert.deepEqual(kinds(), ['copyFailed', 'copyFailed']);
    world.backups.set('a', [{ ...madeAt('2026-11-12'), copies: [BUCKET] }]);
    world.clusters[1] = { key: 'vault/b', name: 'b', policy: { manualCount: 5 } };
    await world.clock.advance(HOUR);
    assert.deepEqual(kinds(), ['copyFailed', 'copyFailed']);
    assert.deepEqual(problems(), [[BUCKET, 'copies.denied']]);
    assert.deepEqual(world.state('b').openProblems, []);
    world.locations.clear();
    await world.clock.advance(HOUR);
    assert.deepEqual(kinds(), ['copyFailed', 'copyFailed', 'recovered']);
    assert.match(
      world.notices[2]?.text ?? '',
      /"a" to s3:\/\/box works again\. Verdict: Restorable/,
    );
    assert.deepEqual(problems(), [[BUCKET, undefined]]);
  });

  it('to a location that does not respond delay no other location, no backup and no other cluster', async () => {
    world.add('a', TO_BOTH);
    world.add('b', { ...HOURLY, copies: [{ to: DISK }] });
    // The copy never ends, even when cancelled.
    world.locations.set(BUCKET, () => new Promise(() => undefined));
    await world.start();
    await world.clock.advance(5 * HOUR + 5 * MINUTE);
    assert.deepEqual([world.made('a').length, world.made('b').length], [6, 6]);
    assert.equal(copies(`a to ${DISK}`).length, 6);
    assert.equal(copies(`b to ${DISK}`).length, 6);
    assert.ok(world.of('a').every((backup) => backup.copies?.includes(DISK)));
    assert.equal(copies(BUCKET).length, 1, 'no second one starts while one hangs');
    assert.deepEqual(problems(), [
      [BUCKET, 'agent.runSilent'],
      [DISK, undefined],
    ]);
  });

  it('that are refused increase the retry delay only for their own location', async () => {
    world.add('a', TO_BOTH);
    world.locations.set(BUCKET, () => Promise.reject(failure('copies.unreachable')));
    await world.start();
    await world.clock.advance(10 * HOUR + 5 * MINUTE);
    const { length } = copies(BUCKET);
    assert.ok(length > 10 && length < 20, `${length} attempts`);
    // Each backup is copied as soon as it is made.
    const times = (lines: string[]) => lines.map((line) => line.slice(0, 5));
    const made = world.story.filter((line) => line.endsWith('made a'));
    assert.deepEqual(times(copies(DISK)), times(made));
  });

  for (const [minutes, expected] of [
    [5, []],
    [90, ['verdictWorse', 'recovered']],
  ] as const) {
    it(`to a new location are reported as missing only after an hour: ${minutes} minutes`, async () => {
      world.add('a', COPIED, [madeAt('2026-11-12', { copies: [BUCKET] })]);
      await world.start();
      const copy = world.work.copy.bind(world.work);
      world.work.copy = async (...args) => {
        const [, , signal, reportProgress] = args;
        for (let minute = 0; minute < minutes; minute++) {
          await world.clock.wait(MINUTE, signal);
          reportProgress?.();
          world.agent.wake();
        }
        return copy(...args);
      };
      for (const cluster of world.clusters) cluster.policy = { ...COPIED, copies: TO_BOTH.copies };
      world.agent.wake();
      await world.clock.advance(2 * HOUR);
      assert.deepEqual(kinds(), expected);
      assert.ok(world.of()[0]?.copies?.includes(DISK));
    });
  }

  it('are made once per location after the backup with --once', async () => {
    world.add('a', TO_BOTH, [madeAt('2026-11-12')]);
    world.add('b', HOURLY);
    world.takes = 20 * MINUTE;
    world.locations.set(BUCKET, () => Promise.reject(failure('copies.unreachable')));
    await world.once();
    await world.clock.advance(HOUR);
    await world.ended;
    assert.deepEqual(copies(), [`09:50:00 copy a to ${BUCKET}`, `09:50:00 copy a to ${DISK}`]);
  });

  it('come with rehearsals, which use the newest good backup when due and report a failure', async () => {
    const DRILLED = { manualCount: 5, rehearse: { every: '1w' } };
    world.add('a', DRILLED, [madeAt('2026-11-12'), madeAt('2026-11-13')]);
    const young = { at: Date.parse('2026-11-20'), isGood: true };
    world.add('b', DRILLED, [{ ...madeAt('2026-11-12'), rehearsed: young }]);
    world.fails.rehearse.push(failure('core.notRestorable'));
    await world.start();
    const rehearsed = () => world.story.filter((line) => line.includes('rehearse'));
    assert.deepEqual(rehearsed(), ['09:30:00 rehearse a']);
    assert.deepEqual(kinds(), ['rehearsalFailed']);
    await world.clock.advance(3 * 24 * 60 * MINUTE);
    assert.ok(rehearsed().some((line) => line.endsWith('rehearse b')));
  });
});
