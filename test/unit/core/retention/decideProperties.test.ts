import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { newestRestorable } from '../../../../src/core/backups/restorable';
import type { PolicyBackup } from '../../../../src/core/backups/policyBackup';
import { decideRetention } from '../../../../src/core/retention/decide';
import type { FolderRetention } from '../../../../src/core/config/policy';
import { backups, moments, policies, intactBackups } from './policies';
import { slowDecide } from './slowDecide';

const RUNS = { numRuns: 400 };

function kept(policy: FolderRetention, all: readonly PolicyBackup[], now: number): Set<string> {
  const { decisions } = decideRetention(policy, all, new Date(now));
  return new Set(decisions.filter(({ keep }) => keep).map(({ id }) => id));
}

function assertWithin(some: Set<string>, all: Set<string>): void {
  for (const id of some) assert.ok(all.has(id), `${id} goes`);
}

describe('Retention: the decision for random backups and policies', () => {
  it('matches a simple reference model, and gives a reason for each backup', async () => {
    const seen = new Map<string, number>();
    const run = (given: FolderRetention, all: PolicyBackup[], now: number) => {
      const { decisions, stopped } = decideRetention(given, all, new Date(now));
      const slow = slowDecide(given, all, now);
      assert.equal(stopped?.code, slow.stopped);
      assert.deepEqual(
        decisions.filter(({ keep }) => keep).map(({ id }) => id),
        slow.kept,
      );
      for (const [at, { id, keep, keptBy, why }] of decisions.entries()) {
        assert.equal(id, all[at]?.id);
        assert.equal(keep, keptBy.length > 0);
        assert.match(why, /^\S.*\S$/);
      }
      const kind = stopped?.code ?? (slow.kept.length < all.length ? 'goes' : 'stays');
      seen.set(kind, (seen.get(kind) ?? 0) + 1);
    };
    await fc.assert(fc.property(policies, backups, moments, run), { numRuns: 1500 });
    // Every outcome must occur, or the property would prove little.
    for (const kind of ['goes', 'stays', 'noPolicy', 'newestUnverified', 'newestDamaged']) {
      assert.ok((seen.get(kind) ?? 0) > 0, kind);
    }
    for (const kind of ['newestMissing', 'newestSmaller']) {
      assert.ok((seen.get(kind) ?? 0) > 0, kind);
    }
  });

  it('keeps everything when it is applied again to the kept backups', async () => {
    const run = (given: FolderRetention, all: PolicyBackup[], now: number) => {
      const first = kept(given, all, now);
      const left = all.filter(({ id }) => first.has(id));
      assert.deepEqual(kept(given, left, now), first);
    };
    await fc.assert(fc.property(policies, backups, moments, run), RUNS);
  });

  it('does not depend on the order of the backups', async () => {
    const shuffled = backups.chain((all) =>
      fc.tuple(fc.constant(all), fc.shuffledSubarray(all, { minLength: all.length })),
    );
    const run = (given: FolderRetention, [a, b]: PolicyBackup[][], now: number) => {
      assert.deepEqual(kept(given, a ?? [], now), kept(given, b ?? [], now));
    };
    await fc.assert(fc.property(policies, shuffled, moments, run), RUNS);
  });

  it('never deletes a backup because another one is pinned', async () => {
    const run = (given: FolderRetention, all: PolicyBackup[], now: number, which: number) => {
      const pinned = all.map((one, at) => (at === which ? { ...one, pinned: true } : one));
      assertWithin(kept(given, all, now), kept(given, pinned, now));
    };
    await fc.assert(fc.property(policies, backups, moments, fc.nat({ max: 23 }), run), RUNS);
  });

  it('never deletes more with a higher count, or without a limit for manual backups', async () => {
    const run = (given: FolderRetention, all: PolicyBackup[], now: number, more: number) => {
      const { schedules, manualCount, maxBackups } = given;
      const greater = [
        { ...given, ...(manualCount === undefined ? {} : { manualCount: manualCount + more }) },
        { ...given, ...(maxBackups === undefined ? {} : { maxBackups: maxBackups + more }) },
        ...(schedules ?? []).map((_, which) => ({
          ...given,
          maxBackups: undefined,
          schedules: schedules?.map((one, at) =>
            at === which ? { ...one, count: one.count + more } : one,
          ),
        })),
        { ...given, manualCount: undefined, maxBackups: undefined },
      ];
      // A policy that keeps more reaches maxBackups sooner, which deletes the oldest backups.
      const free = { ...given, maxBackups: undefined };
      greater.forEach((other, at) => {
        const before = at === 1 ? given : free;
        const after = at === 1 ? other : { ...other, maxBackups: undefined };
        assertWithin(kept(before, all, now), kept(after, all, now));
      });
    };
    await fc.assert(
      fc.property(policies, backups, moments, fc.integer({ min: 1, max: 4 }), run),
      RUNS,
    );
  });

  it('always keeps the newest restorable backup and the last restored one', async () => {
    const run = (given: FolderRetention, all: PolicyBackup[], now: number) => {
      const left = kept(given, all, now);
      assert.equal(left.size === 0, all.length === 0);
      const verified = all
        .filter(
          ({ created, undated, check, missing }) =>
            created <= now && !undated && check === 'ok' && !missing,
        )
        .sort((a, b) => a.created - b.created || (a.id < b.id ? -1 : 1));
      const whole = verified.filter(({ part, incomplete }) => !part && !incomplete);
      const newest = whole.at(-1) ?? verified.at(-1);
      assert.ok(newest === undefined || left.has(newest.id));
      const restorable = newestRestorable(all, {}, new Date(now));
      assert.ok(restorable === undefined || left.has(restorable.id));
      const restored = all.flatMap((one) => one.restored ?? []);
      const last = all.find((one) => one.restored === Math.max(...restored));
      assert.ok(last === undefined || left.has(last.id));
    };
    await fc.assert(fc.property(policies, backups, moments, run), RUNS);
  });

  it('never deletes a complete manual backup because of partial, safety or scheduled ones', async () => {
    const others = intactBackups.map((all) =>
      all.map((one, at) => {
        const kinds = [{ part: true as const }, { safety: true as const }, { scheduled: true }];
        return { ...one, id: `other${at}`, scheduled: false, ...kinds[at % 3] };
      }),
    );
    const run = (
      { maxBackups: _, ...given }: FolderRetention,
      all: PolicyBackup[],
      more: PolicyBackup[],
      now: number,
    ) => {
      const byHand = all.map(({ safety: _s, part: _p, imported: _i, ...one }) => ({
        ...one,
        scheduled: false,
      }));
      const left = kept(given, byHand, now);
      const after = kept(given, [...byHand, ...more], now);
      // Only backups kept as the newest verified or the last restored one may lose that protection.
      const { decisions } = decideRetention(given, byHand, new Date(now));
      const guarded = decisions.filter(({ keptBy }) => /newestV|restored/.test(keptBy.join()));
      for (const { id } of guarded) left.delete(id);
      assertWithin(left, after);
    };
    await fc.assert(fc.property(policies, intactBackups, others, moments, run), RUNS);
  });

  it('keeps damaged, missing and future backups, which do not affect the others', async () => {
    const run = (given: FolderRetention, all: PolicyBackup[], now: number, which: number) => {
      const others = all.filter((_, at) => at !== which);
      const one = all[which];
      if (one === undefined) return;
      // Adds them as the oldest, because a damaged or missing newest backup stops all pruning.
      const oldest = Math.min(...all.map(({ created }) => created), now) - 1;
      const asides = [
        { ...one, created: oldest, check: 'damaged' as const },
        { ...one, created: oldest, missing: true },
        { ...one, created: now + 1 },
      ];
      const left = kept(given, others, now);
      for (const aside of asides) {
        assert.deepEqual(kept(given, [...others, aside], now), new Set([...left, one.id]));
      }
    };
    await fc.assert(fc.property(policies, backups, moments, fc.nat({ max: 23 }), run), RUNS);
  });

  it('deletes no kept backup only because the clock is set back or forward', async () => {
    const run = (given: FolderRetention, all: PolicyBackup[], now: number, hours: number) => {
      const past = all.filter(({ created }) => created <= now);
      const left = past.filter(({ id }) => kept(given, past, now).has(id));
      const ids = new Set(left.map(({ id }) => id));
      assert.deepEqual(kept(given, left, now + Math.abs(hours) * 3_600_000), ids, 'forward');
      assert.deepEqual(kept(given, left, now - Math.abs(hours) * 3_600_000), ids, 'back');
    };
    const hours = fc.integer({ min: 1, max: 24 * 400 });
    await fc.assert(fc.property(policies, intactBackups, moments, hours, run), RUNS);
  });
});
