import assert from 'node:assert/strict';
import type { PruneItem, PrunePlan } from '../../../../src/core/operations/prune/prune';
import type { RetentionStop } from '../../../../src/core/retention/guards';
import {
  withNamesAsLabels,
  narrowPrunePlan,
  pruneAmountText,
  pruneDocument,
  pruneResultText,
  pruneSummary,
  itemsToDelete,
} from '../../../../src/sheets/prune';
import { utcTimeText } from '../../../../src/text/terminal';

const STOP: RetentionStop = {
  code: 'newestUnverified',
  text: 'The newest backup was never checked.',
  next: 'Verify it.',
};

/** @param day the day in May, and also the size in kB */
function item(day: number, fields: Partial<PruneItem> = {}): PruneItem {
  const created = `2026-05-${String(day).padStart(2, '0')}T10:00:00.000Z`;
  const held = { keep: true, holds: ['1d'], why: 'held by 1d' };
  return { id: `d${day}`, file: `d${day}.snap`, created, bytes: day * 1000, ...held, ...fields };
}

const goes = { keep: false, holds: [], why: 'older than the newest 2 of 1d' };

function plan(items: PruneItem[], fields: Partial<PrunePlan> = {}): PrunePlan {
  const frees = items.reduce((sum, { keep, bytes }) => sum + (keep ? 0 : bytes), 0);
  const at = '2026-05-09T10:00:00.000Z';
  return { cluster: 'prod', at, policy: {}, items, frees, ...fields };
}

const mixed = plan([item(4), item(3), item(2, goes), item(1, { ...goes, label: 'Before v2' })]);

const summary = (of: PrunePlan) => pruneSummary(of, utcTimeText);
const planText = (of: PrunePlan) => pruneDocument(of, utcTimeText);

describe('The texts of a prune', () => {
  it('name a backup by its label, or else by its time', () => {
    const first = utcTimeText(item(1).created);
    const last = utcTimeText(item(2).created);
    assert.equal(
      summary(mixed),
      `Pruning "prod" deletes 2 of 4 backups (3.00 kB): Before v2, ${first} to ${last}. It keeps 2 backups.`,
    );
  });

  it('list the backups to delete oldest first, in the order of deletion', () => {
    assert.deepEqual(
      itemsToDelete(mixed).map(({ id }) => id),
      ['d1', 'd2'],
    );
    assert.equal(mixed.items[0]?.id, 'd4', 'the plan itself is turned round');
  });

  it('say why nothing is deleted', () => {
    assert.doesNotMatch(summary(mixed), /Nothing/);
    assert.equal(summary(plan([])), 'Cluster "prod" has no backups to prune.');
    assert.match(summary(plan([item(1)])), /^Nothing to prune.*"prod" keeps .*\b1 backup\b/);
    assert.match(
      summary(plan([item(2), item(1)])),
      /^Nothing to prune.*"prod" keeps .*\b2 backups/,
    );
    assert.match(
      summary(plan([item(2), item(1)], { stopped: STOP })),
      /"prod" is paused.* The newest backup was never checked\. Verify it\./,
    );
  });

  it('leave out deselected backups and their size', () => {
    const less = narrowPrunePlan(mixed, new Set(['d2']));
    assert.deepEqual(
      itemsToDelete(less).map(({ id }) => id),
      ['d2'],
    );
    assert.equal(less.frees, 2000);
    const [first, , , last] = less.items;
    assert.deepEqual([last?.keep, last?.why], [true, 'you chose to keep it']);
    assert.equal(first?.why, 'held by 1d', 'one that is held anyway was not chosen');
    assert.equal(mixed.items[3]?.keep, false, 'the plan that was shown is changed');
    assert.equal(narrowPrunePlan(mixed, new Set(['d1', 'd2'])).frees, mixed.frees);
    // A backup that the policy keeps can't be chosen.
    assert.equal(narrowPrunePlan(mixed, new Set(['d4'])).frees, 0);
  });

  it('say what was deleted, or why nothing was', () => {
    const removed = itemsToDelete(mixed);
    assert.match(
      pruneResultText('prod', { removed, frees: 3000 }),
      /^Deleted 2 backups .*"prod".*\b3\.00 kB/,
    );
    assert.match(
      pruneResultText('prod', { removed: removed.slice(0, 1), frees: 1000 }),
      /^Deleted 1 backup .*"prod".*\b1\.00 kB/,
    );
    const nothing = 'No backups of cluster "prod" were deleted: the policy now keeps all of them.';
    assert.equal(pruneResultText('prod', { removed: [], frees: 0 }), nothing);
    assert.equal(
      pruneResultText('prod', { removed: [], frees: 0, stopped: STOP }),
      `${nothing} The newest backup was never checked. Verify it.`,
    );
  });

  it('use the platform’s names for its backups, and omit unknown sizes', () => {
    const there = [item(2), item(1, goes)].map((one) => ({ ...one, bytes: 0, created: '' }));
    const known = withNamesAsLabels(plan(there));
    assert.equal(pruneAmountText(known), '1 of 2 backups');
    assert.equal(pruneAmountText(mixed), '2 of 4 backups (3.00 kB)');
    assert.match(summary(known), / 1 of 2 backups: d1\.snap\. /);
    assert.match(
      planText(known),
      /^d1 +- +- +DELETE +- +older than the newest 2 of 1d \(d1\.snap\)$/m,
    );
    assert.match(summary(withNamesAsLabels(plan([item(1)]))), /^Nothing to prune: .*"prod"/);
    assert.equal(
      pruneResultText('prod', { removed: itemsToDelete(known), frees: 0 }),
      'Deleted 1 backup of cluster "prod".',
    );
  });

  it('show the plan as a table with aligned columns', () => {
    const lines = planText(mixed).split('\n');
    assert.ok(lines[0]?.includes(utcTimeText(mixed.at)));
    assert.match(lines[2] ?? '', / 2 of 4 backups \(3\.00 kB\)/);
    const rows = lines.slice(4, -1);
    assert.equal(rows.length, 5);
    assert.match(rows[0] ?? '', /^ID +CREATED +SIZE +PRUNE +KEPT BY +WHY$/);
    assert.deepEqual(rows[4]?.split(/ {2,}/), [
      'd1',
      utcTimeText(item(1).created),
      '1.00 kB',
      'DELETE',
      '-',
      `${goes.why} (Before v2)`,
    ]);
    const why = rows[0]?.indexOf('WHY') ?? -1;
    assert.deepEqual(
      rows.slice(1).map((row) => row.slice(why)),
      ['held by 1d', 'held by 1d', goes.why, `${goes.why} (Before v2)`],
    );
    assert.ok(rows.every((row) => row === row.trimEnd()));
    assert.ok(!planText(mixed).includes('is paused'));
    const stopped = planText(plan([item(1)], { stopped: STOP }));
    assert.match(stopped, /is paused\. The newest backup was never checked\. Verify it/m);
    assert.doesNotMatch(stopped, /DELETE/);
  });

  it('show a table of 200,000 rows without a stack overflow', () => {
    const many = planText(plan(new Array<PruneItem>(200_000).fill(item(1, goes))));
    assert.equal(many.split('\n').length, 200_000 + 6);
  });
});
