import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { sampleOf } from '../../../../support/random/rounds';
import { backupDueOf } from '../../../../../src/core/schedule/backupDue';
import { MockAgentWorld, failure } from '../../../../unit/core/agent/mockAgent';

const SECOND = 1000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;

const interval = fc.constantFrom('30m', '1h', '3h', '1d');
const jitter = fc.constantFrom(undefined, '5m', '2h');
const steps = fc.array(
  fc.oneof(
    {
      weight: 4,
      arbitrary: fc.record({
        kind: fc.constant('pass' as const),
        by: fc.integer({ min: 0, max: 30 * HOUR }),
      }),
    },
    {
      weight: 1,
      arbitrary: fc.record({
        kind: fc.constant('ahead' as const),
        by: fc.integer({ min: 0, max: 90 * HOUR }),
      }),
    },
    {
      weight: 2,
      arbitrary: fc.record({
        kind: fc.constant('back' as const),
        by: fc.integer({ min: 0, max: 90 * HOUR }),
      }),
    },
    {
      weight: 2,
      arbitrary: fc.record({
        kind: fc.constant('back' as const),
        by: fc.integer({ min: 0, max: 10 * MINUTE }),
      }),
    },
    {
      weight: 1,
      arbitrary: fc.record({
        kind: fc.constant('fail' as const),
        by: fc.integer({ min: 1, max: 3 }),
      }),
    },
  ),
  { minLength: 1, maxLength: 25 },
);

describe('the agent with random clock changes', () => {
  it('makes exactly one backup for each scheduled time while it runs', async () => {
    await fc.assert(
      fc.property(
        interval,
        jitter,
        fc.integer({ min: 0, max: 9 * MINUTE }),
        steps,
        async (every, spread, takes, walk) => {
          const world = new MockAgentWorld('2026-03-20T09:30:00Z');
          const policy = {
            schedules: [{ interval: every, count: 3 }],
            timeZone: 'Europe/Berlin',
            retries: 20,
            ...(spread === undefined ? {} : { jitter: spread }),
          };
          world.add('one', policy);
          world.takes = takes;
          await world.start();
          for (const { kind, by } of walk) {
            if (kind === 'fail') {
              if (world.fails.backUp.length > 10) continue;
              world.fails.backUp.push(...Array.from({ length: by }, () => failure('test.broken')));
            } else if (kind === 'pass') {
              await advanceAndCheck(world, by);
            } else {
              await world.clock.jump(kind === 'ahead' ? by : -by);
            }
          }
          for (const [at, moment] of world.moments.entries()) {
            assert.notEqual(moment, world.moments[at - 1], `two for ${moment}`);
          }
          // Without further failures, failed backups are retried within an hour, and all due ones are made.
          world.fails.backUp.splice(0);
          await world.clock.advance(65 * MINUTE);
          const due = backupDueOf(policy, 'vault/one', world.of(), world.clock.now());
          const isServed = world.moments.at(-1) === due?.since.toISOString();
          const isYoung = world.clock.now().getTime() - Number(due?.since) < 20 * MINUTE;
          assert(
            due?.due === false || isServed || isYoung,
            `none for ${String(due?.since.toISOString())}`,
          );
          world.halt();
          await world.clock.advance(2 * MINUTE);
          await world.ended;
        },
      ),
      { numRuns: sampleOf(150) },
    );
    // Each random walk has hundreds of steps, which takes long on a busy machine.
  }).timeout(60_000);

  /** Checks that each scheduled time gets a backup while the clock runs normally and nothing fails. */
  async function advanceAndCheck(world: MockAgentWorld, by: number): Promise<void> {
    await world.clock.advance(Math.min(by, 30 * MINUTE));
    const isFailing = world.fails.backUp.length > 0;
    const from = world.clock.now();
    const [cluster] = world.clusters;
    assert(cluster);
    const wanted: string[] = [];
    const there = new Set(world.of().map(({ created }) => created));
    await world.clock.advance(Math.max(0, by - 30 * MINUTE));
    const last = world.clock.now().getTime() - 10 * MINUTE;
    for (let now = from; ;) {
      const next = backupDueOf(cluster.policy, cluster.key, [], now)?.next;
      if (next === undefined || next.getTime() > last) break;
      wanted.push(next.toISOString());
      now = next;
    }
    if (isFailing) return;
    const without = wanted.filter(
      (moment) => !world.moments.includes(moment) && !isCovered(moment, there, cluster.policy),
    );
    assert.deepEqual(without, []);
  }

  /** A backup made while the clock was ahead counts for the scheduled time at which it is dated. */
  function isCovered(
    moment: string,
    there: ReadonlySet<number>,
    policy: Parameters<typeof backupDueOf>[0],
  ): boolean {
    const since = Date.parse(moment);
    const next = backupDueOf(policy, 'vault/one', [], new Date(since))?.next.getTime() ?? NaN;
    return [...there].some((created) => created >= since && created < next);
  }
});
