import assert from 'node:assert/strict';
import { otherPlanArguments } from '../../../../src/cli/commands/restore/otherPlan';
import type { RestoreChoices } from '../../../../src/core/model/model';
import { selectorOfId } from '../../../../src/core/model/restoreChoices';
import { changeOf, linesOf, listRequestedParts } from '../../../../src/databases/live/decide';
import { offersOf } from '../../../../src/databases/live/offers';
import type { Obstacle } from '../../../../src/databases/liveEngine';

const DUMP = 'dump/db/mysql';
const SHOP = `${DUMP}/shop/`;
const NO_KEY: Obstacle = { code: 'noKey', text: 'It has no key.' };
const ORPHANS: Obstacle = { code: 'foreignKeys', text: 'A key would break.', tables: ['parent'] };

/** Returns what the plan says about the first table. */
function planOf(obstacles: Record<string, Obstacle>, given: RestoreChoices, exists = true) {
  const only = Object.keys(obstacles).map((table) => selectorOfId(SHOP + table));
  const choices = { ...given, only };
  const all = Object.entries(obstacles).flatMap(([table, obstacle]) => {
    const change = { id: SHOP + table, ...selectorOfId(SHOP + table), chosen: true };
    const finding = { exists, rows: { saved: 2, now: 1 }, obstacles: [obstacle], notes: [] };
    const requestedParts = listRequestedParts(
      [{ change, dump: DUMP, database: 'shop', table }],
      choices,
      '',
    );
    return requestedParts.map((requested) => ({
      requested,
      finding,
      change: changeOf(requested, finding),
    }));
  });
  const first = all[0] ?? assert.fail();
  const offers = offersOf(first, all, choices);
  const [command = ''] = offers.map((offer) =>
    otherPlanArguments(['--yes'], choices, offer.choices).join(' ').replaceAll(SHOP, ''),
  );
  return { command, change: first.change, detail: linesOf(first, offers)[0]?.detail ?? '' };
}

describe('The offers of a blocked table', () => {
  it('copy all tables at once, and say what to do instead of adding rows', () => {
    const { command, change, detail } = planOf({ 'a/b': NO_KEY, c: NO_KEY }, { conflict: 'add' });
    assert.match(command, /--rename a\/b=a\/b_restored --rename c=c_restored$/);
    assert.match(detail, /Replace it, or .* your own query/);
    assert.equal(change.shortName, 'a/b');
  });

  it('give related tables a policy, and replace none of them without a question', () => {
    for (const choices of [{}, { conflicts: { [`${SHOP}child`]: 'replace' as const } }]) {
      assert.equal(
        planOf({ child: ORPHANS }, choices).command,
        '--dry-run --only child --only parent --conflict child=replace --conflict parent=replace',
      );
    }
    assert.match(planOf({ child: ORPHANS }, {}, false).command, /--conflict parent=add$/);
  });

  it('copy a table that related tables do not help', () => {
    assert.equal(
      planOf({ child: ORPHANS, audit: NO_KEY }, { conflict: 'add' }).command,
      '--yes --only child --only audit --only parent --conflict add --rename audit=audit_restored',
    );
  });
});
