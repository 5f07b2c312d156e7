import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { addresseeOf } from '../../../../../src/core/agent/addressee';
import type { EventKind } from '../../../../../src/core/config/hooks';
import type { PolicyConfig } from '../../../../../src/core/config/policy';
import type { ScheduleRecord } from '../../../../../src/core/model/scheduleRecord';
import { listOf } from '../../../../support/backupList';
import { firstSeed } from '../../../../support/seed';
import {
  HOUR,
  HOURLY,
  MockAgentWorld,
  failure,
  madeAt,
} from '../../../../unit/core/agent/mockAgent';

const MINUTE = 60_000;
const DAY = 24 * HOUR;
const OLD = madeAt('2026-11-22T08:00:00Z');
const NINE = madeAt('2026-11-22T09:00:00Z');
const BROKEN = failure('test.broken');

type Switch = (world: MockAgentWorld, isBroken: () => boolean) => void;

const failing =
  (name: 'backups' | 'backUp' | 'prune' | 'check' | 'copy' | 'rehearse'): Switch =>
  ({ work }, isBroken) => {
    const real = work[name].bind(work) as (...args: unknown[]) => Promise<unknown>;
    Object.assign(work, {
      [name]: (...args: unknown[]) => (isBroken() ? Promise.reject(BROKEN) : real(...args)),
    });
  };

/** Changes the backups that are listed while the problem lasts. */
const listing =
  (change: (world: MockAgentWorld) => ReturnType<typeof listOf>): Switch =>
  (world, isBroken) => {
    world.work.backups = () => Promise.resolve(isBroken() ? change(world) : listOf(world.of()));
  };

/** Each problem, with its event, its policy, and how it is caused. */
const PROBLEMS: Record<string, [EventKind, PolicyConfig, Switch]> = {
  backup: ['failed', HOURLY, failing('backUp')],
  'backup folder': [
    'failed',
    HOURLY,
    (world, isBroken) => {
      for (const name of ['backups', 'backUp', 'prune'] as const) failing(name)(world, isBroken);
    },
  ],
  prune: ['pruneFailed', HOURLY, failing('prune')],
  copy: ['copyFailed', { ...HOURLY, copies: [{ to: '/nas' }] }, failing('copy')],
  verification: ['checkFailed', { verify: { every: '30m' } }, failing('check')],
  rehearsal: ['rehearsalFailed', { rehearse: { every: '1w' } }, failing('rehearse')],
  hook: [
    'hookFailed',
    { ...HOURLY, after: [{ command: ['ping'] }] },
    (world, isBroken) => (world.afterHook = () => (world.afterHookFails = isBroken())),
  ],
  damage: ['damaged', {}, listing(() => listOf([{ ...OLD, check: 'damaged' }, NINE]))],
  loss: ['vanished', {}, listing(() => ({ ...listOf([NINE]), vanished: [OLD] }))],
  verdict: ['verdictWorse', {}, listing(() => listOf([{ ...NINE, safety: true }]))],
  'incomplete backup': [
    'incomplete',
    HOURLY,
    (world, isBroken) => {
      const backUp = world.work.backUp.bind(world.work);
      world.work.backUp = async (...args) => {
        const made = await backUp(...args);
        if (isBroken()) Object.assign(world.of().at(-1) ?? {}, { incomplete: ['volume:a'] });
        return made;
      };
    },
  ],
};

function worldWith(policy: PolicyConfig): MockAgentWorld {
  const world = new MockAgentWorld('2026-11-22T09:59:30Z');
  world.add('prod', policy, [OLD, NINE]);
  return world;
}

async function cron(world: MockAgentWorld): Promise<void> {
  await world.once();
  await world.ended;
}

async function stop(world: MockAgentWorld): Promise<void> {
  world.halt();
  await world.ended;
}

const kindsOf = ({ notices }: MockAgentWorld) => notices.map(({ kind }) => kind);
const openKindsOf = (world: MockAgentWorld) => world.state().openProblems?.map(({ kind }) => kind);

describe('open problems', () => {
  for (const [name, [kind, policy, cause]] of Object.entries(PROBLEMS)) {
    it(`alternate between "${kind}" and "recovered", under cron and across restarts: ${name}`, async () => {
      const hours = fc.array(fc.record({ isBroken: fc.boolean(), restarts: fc.boolean() }), {
        minLength: 4,
        maxLength: 8,
      });
      const property = fc.property(hours, async (steps) => {
        const expected = steps.flatMap(({ isBroken }, at) =>
          isBroken === (steps[at - 1]?.isBroken ?? false) ? [] : isBroken ? kind : 'recovered',
        );
        for (const isCron of [true, false]) {
          const world = worldWith(policy);
          let isBroken = false;
          cause(world, () => isBroken);
          await (isCron ? cron(world) : world.start());
          for (const step of steps) {
            if (step.restarts && !isCron) await stop(world);
            ({ isBroken } = step);
            if (step.restarts && !isCron) await world.start();
            for (const minutes of [1, 29, 30]) {
              await world.clock.advance(minutes * MINUTE);
              if (isCron) await cron(world);
              else world.agent.wake();
              await world.clock.settle();
            }
            assert.equal(openKindsOf(world)?.includes(kind), isBroken);
          }
          await stop(world);
          // A backup that fails is also missed. That has its own "recovered" if the backup folder was the cause.
          const told = kindsOf(world).filter((one) => one !== 'missed');
          const ofProblem = told.filter(
            (one, at) => name !== 'backup folder' || one !== 'recovered' || told[at - 1] !== one,
          );
          assert.deepEqual(ofProblem, expected, isCron ? 'cron' : 'agent');
        }
      });
      await fc.assert(property, { seed: firstSeed(), numRuns: 4 });
    });
  }

  for (const [name, [kind, policy, cause]] of Object.entries(PROBLEMS)) {
    it(`reach a recipient who was added after they began, once: ${name}`, async () => {
      const world = worldWith(policy);
      let isBroken = false;
      cause(world, () => isBroken);
      await cron(world);
      isBroken = true;
      const countAfterThreeHours = async () => {
        for (let hour = 0; hour < 3; hour++) {
          await world.clock.advance(HOUR);
          await cron(world);
        }
        return kindsOf(world).filter((sent) => sent === kind).length;
      };
      assert.equal(await countAfterThreeHours(), 1);
      for (const cluster of world.clusters)
        cluster.policy = { ...policy, notices: [{ command: ['page'] }] };
      assert.equal(await countAfterThreeHours(), 2);
    });
  }

  for (const [name, [kind, policy, cause]] of Object.entries(PROBLEMS)) {
    it(`are reported less and less often under cron, with their start: ${name}`, async () => {
      const world = worldWith(policy);
      let isBroken = false;
      cause(world, () => isBroken);
      await cron(world);
      isBroken = true;
      for (let day = 0; day < 45; day++) {
        await world.clock.advance(DAY);
        await cron(world);
      }
      const [first, ...later] = world.notices.filter((notice) => notice.kind === kind);
      const days = later.map(({ at }) => (Date.parse(at) - Date.parse(first?.at ?? '')) / DAY);
      assert.deepEqual(days, [1, 3, 7, 15, 29, 43]);
      assert.deepEqual([...new Set(later.map(({ since }) => since))], [first?.at]);
    });
  }

  it('have one series of reminders if a failed backup explains the verdict', async () => {
    const world = worldWith(HOURLY);
    let isFound = false;
    failing('backUp')(world, () => isFound);
    const problems = [{ what: 'encryption', message: 'The passphrase opens nothing.' }];
    world.work.backups = () => {
      const at = world.clock.now().toISOString();
      const scheduleRecord = { at, result: 'failed', problems } as ScheduleRecord;
      return Promise.resolve({ ...listOf(world.of()), observed: { scheduleRecord } });
    };
    await cron(world);
    isFound = true;
    for (let day = 0; day < 4; day++) {
      await world.clock.advance(DAY);
      await cron(world);
    }
    const countOf = (kind: EventKind) => kindsOf(world).filter((sent) => sent === kind).length;
    assert.deepEqual([countOf('verdictWorse'), countOf('failed')], [1, 3]);
  });

  it('are reported again by an agent whose next attempt is far away', async () => {
    const world = new MockAgentWorld('2026-11-02T10:00:00Z');
    world.add('prod', { schedules: [{ interval: '1y', count: 2 }], retries: 0 });
    world.failsAlways = BROKEN;
    await world.start();
    for (let hour = 0; hour < 48; hour++) {
      await world.clock.advance(HOUR);
      world.agent.wake();
    }
    await stop(world);
    assert.deepEqual(
      world.notices.map(({ error }) => error?.code),
      [BROKEN.code, BROKEN.code],
    );
  });

  it('are not reported again by a machine that was off, if its work solves them', async () => {
    const world = worldWith({ ...HOURLY, copies: [{ to: '/nas' }] });
    world.fails.copy.push(BROKEN);
    await cron(world);
    await world.clock.advance(5 * DAY);
    await cron(world);
    assert.deepEqual(kindsOf(world), ['copyFailed', 'recovered']);
  });

  it('are reported at once for another cause, but not for another time or ID', async () => {
    const world = worldWith(HOURLY);
    const steps = [
      ['test.a', 'Sun 10:01: job 4f2a in /tmp/xKqz got status 500', true],
      ['test.a', 'Mon 11:17: job 9c01 in /tmp/Lmnb got status 500', false],
      ['test.a', 'Mon 11:18: job 9c02 in /tmp/Lmnb got status 403', true],
      ['test.a', 'Mon 11:19: job 9c03 in /tmp/Lmnb got status 500', false],
      ['test.a', 'random words', true],
      ['test.a', 'more random words', false],
      ['test.b', 'The disk is full.', true],
    ] as const;
    for (const [code, message, isSent] of steps) {
      world.failsAlways = Object.assign(failure(code), { message });
      await world.clock.advance(MINUTE);
      await cron(world);
      assert.equal(world.notices.splice(0).length, Number(isSent), message);
    }
  });

  it('leave out the recipients who were told, and the people who know why a backup is missed', async () => {
    const old = { mail: 'ops@example.com', server: 'smtp://mail.example.com' };
    const script = { command: ['page'] };
    const world = worldWith({ ...HOURLY, notices: [old, script] });
    world.failsAlways = BROKEN;
    await world.clock.advance(HOUR);
    await cron(world);
    world.clusters[0]?.policy.notices?.push({ command: ['new'], on: ['failed'] });
    await cron(world);
    await cron(world);
    assert.deepEqual(
      world.notices.map(({ kind, routing }) => [kind, routing?.except]),
      [
        ['failed', []],
        ['missed', [addresseeOf(old)]],
        ['failed', [addresseeOf(old), addresseeOf(script)]],
      ],
    );
  });

  it('include a missed backup, which cron reports once', async () => {
    const world = worldWith(HOURLY);
    world.failsAlways = BROKEN;
    for (let run = 0; run < 8; run++) {
      await world.clock.advance(15 * MINUTE);
      await cron(world);
    }
    world.failsAlways = undefined;
    await cron(world);
    assert.deepEqual(kindsOf(world), ['failed', 'missed', 'recovered']);
    assert.match(world.notices[0]?.text ?? '', /A later run of "agent --once" tries again/);
  });

  it('do not include a missed backup that is being made', async () => {
    const world = worldWith(HOURLY);
    await world.clock.advance(2 * DAY + 15 * MINUTE);
    world.takes = MINUTE;
    await world.once();
    // Other work that ends has the same effect.
    world.agent.wake();
    await world.clock.advance(2 * MINUTE);
    await world.ended;
    assert.deepEqual([kindsOf(world), world.moments.length], [[], 1]);
  });

  it('are not solved by a backup that the platform could not finish', async () => {
    const world = worldWith(HOURLY);
    await world.clock.advance(MINUTE);
    world.failsAlways = BROKEN;
    await cron(world);
    world.of().push(madeAt(world.clock.now(), { failed: true }));
    await cron(world);
    assert.deepEqual(kindsOf(world), ['failed']);
  });

  for (const [on, expected] of [
    ['done', ['hookFailed', 'recovered']],
    ['failed', ['hookFailed']],
  ] as const) {
    it(`of a hook for "${on}" are not solved by a backup for which it is not called`, async () => {
      const world = worldWith({ ...HOURLY, after: [{ command: ['ping'], on: [on] }] });
      for (const [hour, result] of [on, 'failed' === on ? 'done' : 'failed', 'done'].entries()) {
        await world.clock.advance(HOUR);
        world.afterHookFails = hour === 0;
        if (result === 'failed') world.fails.backUp.push(BROKEN);
        await cron(world);
        const told = world.notices.filter(({ kind, text }) => /^hook|The hooks/.test(kind + text));
        assert.deepEqual(
          told.map(({ kind }) => kind),
          hour < 2 ? ['hookFailed'] : expected,
        );
      }
      assert.deepEqual(openKindsOf(world), []);
    });
  }

  for (const results of [['failed'], ['done', 'failed']]) {
    it(`of a hook are only called still open if "recovered" follows: ${results.join()}`, async () => {
      const after = (['done', 'failed'] as const).map((on) => ({ command: ['ping'], on: [on] }));
      const world = worldWith({ ...HOURLY, after });
      for (const [hour, result] of [...results, 'done'].entries()) {
        await world.clock.advance(HOUR);
        world.afterHookFails = hour < results.length;
        if (result === 'failed') world.fails.backUp.push(BROKEN);
        await cron(world);
      }
      const [first, second] = world.notices.filter(({ kind }) => kind === 'recovered');
      assert.equal(first?.text.includes('Still open: a hook fails'), results.includes('done'));
      assert.equal(first?.hasOpenProblems ?? false, results.includes('done'));
      assert.deepEqual(second?.solves, results.includes('done') ? ['hookFailed'] : undefined);
    });
  }

  it('include an unreadable backup folder, for which cron calls no hook until a backup is due', async () => {
    const world = worldWith(HOURLY);
    let isBroken = false;
    for (const name of ['backups', 'backUp', 'prune'] as const)
      failing(name)(world, () => isBroken);
    await cron(world);
    for (isBroken of [true, false, true]) await cron(world);
    assert.deepEqual([kindsOf(world), world.hooks], [['failed', 'recovered', 'failed'], []]);
    const [failed, recovered] = world.notices;
    assert.equal(failed?.text.split(BROKEN.message).length, 2, 'the error is named once');
    assert.match(recovered?.text ?? '', /is solved\. It was: It is test\.broken\./);
    assert.deepEqual(recovered?.solves, ['failed']);
    await world.clock.advance(MINUTE);
    await cron(world);
    assert.deepEqual(
      world.hooks.map(({ kind }) => kind),
      ['failed'],
    );
  });

  it('are solved by a later rehearsal or verification of another process', async () => {
    const world = worldWith({ rehearse: { every: '1w' }, verify: { every: '1h' } });
    world.backups.set('prod', [NINE]);
    world.fails.rehearse.push(BROKEN);
    world.fails.check.push(BROKEN);
    await cron(world);
    assert.deepEqual(openKindsOf(world)?.sort(), ['checkFailed', 'rehearsalFailed']);
    await world.clock.advance(MINUTE);
    const at = world.clock.now().getTime();
    world.backups.set('prod', [{ ...NINE, checked: at, rehearsed: { at, isGood: true } }]);
    await cron(world);
    assert.deepEqual(kindsOf(world).slice(2), ['recovered', 'recovered']);
  });

  it('are shared with a process that runs at the same time', async () => {
    const world = worldWith(HOURLY);
    await world.start();
    const { stop: agentStop, ended } = world;
    world.fails.prune.push(BROKEN, BROKEN);
    await cron(world);
    await world.clock.advance(5 * MINUTE);
    assert.deepEqual([kindsOf(world), world.fails.prune], [['pruneFailed', 'recovered'], []]);
    agentStop.abort();
    await ended;
  });

  for (const isBrokenAfter of [true, false]) {
    for (const crashesIn of ['pruneFailed', 'recovered']) {
      const next = isBrokenAfter ? 'pruneFailed' : 'recovered';
      it(`send "${next}" after a crash while "${crashesIn}" was being sent`, async () => {
        const world = worldWith(HOURLY);
        world.fails.prune.push(BROKEN);
        if (crashesIn === 'recovered') await cron(world);
        // The clock stands still, so this process never gets further.
        world.noticesTake = new Promise(() => undefined);
        await world.once();
        assert.equal(kindsOf(world).at(-1), crashesIn);
        world.notices.splice(0);
        world.noticesTake = Promise.resolve();
        if (isBrokenAfter) world.fails.prune.push(BROKEN);
        await cron(world);
        assert.deepEqual(kindsOf(world), [next]);
      });
    }
  }

  it('are notified by each process, but once, if they cannot be stored', async () => {
    const world = worldWith(HOURLY);
    world.memory.write = () => Promise.reject(new Error('The disk is full.'));
    world.work.prune = () => Promise.reject(BROKEN);
    await cron(world);
    await world.start();
    await world.clock.advance(3 * HOUR);
    await stop(world);
    assert.deepEqual(kindsOf(world), ['pruneFailed', 'pruneFailed']);
  });

  it('are forgotten without "recovered" if their work or their cluster is removed', async () => {
    const world = worldWith(HOURLY);
    world.add('other', {});
    world.work.prune = () => Promise.reject(BROKEN);
    const [prod = assert.fail(), other = assert.fail()] = world.clusters;
    for (const clusters of [[prod], [{ ...prod, policy: {} }], [prod], [other], [prod]]) {
      world.clusters.splice(0, Infinity, ...clusters);
      await cron(world);
    }
    assert.deepEqual(kindsOf(world), ['pruneFailed', 'pruneFailed', 'pruneFailed']);
  });

  it('include an empty configuration, which is solved after a restart too', async () => {
    const world = worldWith({});
    await world.start();
    const removed = world.clusters.splice(0);
    world.agent.wake();
    await world.clock.advance(MINUTE);
    await stop(world);
    await cron(world);
    world.clusters.push(...removed);
    await cron(world);
    await cron(world);
    assert.deepEqual(kindsOf(world), ['failed', 'recovered']);
    assert.match(world.notices[0]?.error?.next ?? '', /"cluster-backup agent stop"/);
  });
});
