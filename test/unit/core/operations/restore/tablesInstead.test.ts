import assert from 'node:assert/strict';
import { otherPlanArguments } from '../../../../../src/cli/commands/restore/otherPlan';
import { compareDatabases } from '../../../../../src/core/contents/databaseChanges';
import type { RestorePlan } from '../../../../../src/core/model/plan';
import { unplannedLosses } from '../../../../../src/core/operations/restore/plannedDatabases';
import { newerRowLines } from '../../../../../src/core/operations/restore/tablesInstead';
import { restoreConfirmation } from '../../../../../src/sheets/restore';

type Counts = Record<string, number>;

/** The plan that replaces a server's volume. The counts are by `DATABASE/TABLE`. */
function planOf(type: string, now: Counts, saved: Counts, isEstimate?: true): RestorePlan {
  const serverOf = (counts: Counts) => {
    const tables = Object.entries(counts).map(([path, rows]) => {
      const [database = '', name = ''] = path.split('/');
      return { database, name, rows, bytes: 0, isEstimate };
    });
    return { [`dump/db/${type}`]: { place: 'volume/db', tables } };
  };
  const plan = {
    safetyBackup: true,
    content: { tables: serverOf(saved) },
    changes: [{ id: 'volume/db', action: 'update', chosen: true, destructive: true }],
    countedRows: { tables: serverOf(now) },
    databases: compareDatabases(serverOf(now), serverOf(saved)),
  } as unknown as RestorePlan;
  return { ...plan, items: newerRowLines(plan, undefined) };
}

const confirmationOf = (plan: RestorePlan) => restoreConfirmation(plan).losses.join('\n');

describe('The plan of a whole database server', () => {
  it('offers what is missing or has shrunk, with the other options of the command', () => {
    const { items } = planOf(
      'mysql',
      { 'shop/orders': 17, 'shop/items': 1 },
      { 'shop/orders': 10, 'shop/items': 5, 'shop/customers': 3, 'wiki/pages': 2 },
    );
    const argv = 'restore ID --only volume/db --to prod --conflict=replace --dry-run'.split(' ');
    assert.deepEqual(
      items[0]?.instead?.map(({ choices }) =>
        otherPlanArguments(argv, { conflict: 'replace' }, choices).join(' '),
      ),
      ['wiki', 'shop/customers', 'shop/items'].map(
        (path) => `restore ID --to prod --dry-run --only dump/db/mysql/${path}`,
      ),
    );
  });

  it('offers no table in place of the rollback of a release', () => {
    const plan = planOf('mysql', { 'shop/items': 1 }, { 'shop/items': 5 });
    const web = {
      id: 'service/web',
      kind: 'service',
      name: 'web',
      chosen: true,
      destructive: true,
    };
    const changes = [...(plan.changes ?? []), { ...web, action: 'update' as const }];
    assert.deepEqual(newerRowLines({ ...plan, changes }, undefined), []);
  });

  it('offers only a dry run for further tables that would be replaced without a question', () => {
    const only = [{ kind: 'dump', name: 'db/mysql/shop/orders' }];
    const args = otherPlanArguments(['restore', 'ID', '--yes'], { conflict: 'replace' }, { only });
    assert.deepEqual(args.slice(0, 4), ['restore', 'ID', '--dry-run', '--only']);
  });

  it('offers no tables of Redis', () => {
    assert.deepEqual(planOf('redis', { '0/keys': 1 }, { '0/keys': 5 }).items, []);
  });

  it('names the newer rows in its confirmation, in the words of the database', () => {
    const textOf = (type: string) => confirmationOf(planOf(type, { '0/a': 17 }, { '0/a': 10 }));
    assert.match(textOf('mysql'), /Deletes rows: at least 7 newer rows of a\./);
    assert.match(textOf('mongodb'), /7 newer documents of a\./);
    assert.match(textOf('redis'), /7 newer keys of database 0\./);
  });

  it('says that estimates hide newer rows', () => {
    const plan = planOf('mysql', { 'shop/orders': 1007 }, { 'shop/orders': 1000 }, true);
    assert.match(confirmationOf(plan), /All newer rows .* exact number is not known/);
  });
});

describe('The plan of two database servers', () => {
  const server = (place: string, counts: Counts, takenNames = ['shop']) => ({
    place,
    takenNames,
    tables: Object.entries(counts).map(([name, rows]) => ({
      database: 'shop',
      name,
      rows,
      bytes: 0,
    })),
  });
  const both = (a: Counts, b: Counts, namesInB?: string[]) => ({
    'dump/a/mysql': server('volume/a', a),
    'dump/b/mysql': server('volume/b', b, namesInB),
  });
  const saved = both({ orders: 1 }, { orders: 1 });
  const now = both({ orders: 2, coupons: 1 }, { orders: 2 });
  const plan = {
    items: [],
    content: { tables: saved },
    changes: ['volume/a', 'volume/b'].map((id) => ({
      id,
      action: 'update',
      chosen: true,
      destructive: true,
    })),
    countedRows: { tables: now },
    databases: compareDatabases(now, saved),
  } as unknown as RestorePlan;

  it('names the server of a table only if its name repeats', () => {
    assert.match(confirmationOf(plan), /coupons\.[^]*of orders on a, .* of orders on b\./);
  });

  it('is outdated by a new table or database, but not by new rows', () => {
    const lossesWith = (counts: Counts, names?: string[]) =>
      unplannedLosses(plan, {
        asked: [],
        at: 0,
        tables: both({ orders: 2, coupons: 1 }, counts, names),
      });
    assert.deepEqual(lossesWith({ orders: 500 }), []);
    assert.deepEqual(lossesWith({ orders: 2, coupons: 1 }), ['coupons in shop']);
    assert.deepEqual(lossesWith({ orders: 2 }, ['shop', 'fresh']), ['database fresh']);
  });
});
