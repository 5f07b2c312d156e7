import assert from 'node:assert/strict';
import { selectorOfId } from '../../../../src/core/model/restoreChoices';
import { changeOf, listRequestedParts } from '../../../../src/databases/live/decide';

describe('The plan of a table with the rows of the backup', () => {
  it('leaves it, unless its last load is unfinished', () => {
    const id = 'dump/db/mysql/shop/orders';
    const change = { id, ...selectorOfId(id), chosen: true };
    const part = { change, dump: 'dump/db/mysql', database: 'shop', table: 'orders' };
    const rows = { saved: 2, now: 2, missing: 0, changed: 0, newer: 0 };
    const finding = { exists: true, rows, obstacles: [], notes: [], promises: ['Triggers.'] };
    for (const conflict of ['replace', 'add'] as const) {
      const requested = listRequestedParts([part], { conflict })[0] ?? assert.fail();
      assert.equal(changeOf(requested, finding).action, 'leave');
      const { action, reason = '' } = changeOf(requested, { ...finding, isUnfinished: true });
      assert.equal(action, 'update');
      assert.match(reason, /Triggers\./);
    }
  });
});
