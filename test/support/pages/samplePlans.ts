import type { PlannedChange, RestorePlan } from '../../../src/core/model/plan';

/** Creates a planned change from its ID. */
export function change(id: string, changes: Partial<PlannedChange> = {}): PlannedChange {
  const [kind = '', ...rest] = id.split('/');
  return { id, kind, name: rest.at(-1) ?? kind, action: 'create', chosen: true, ...changes };
}

/** Creates the changes of 100 stacks, of which each fifth is a conflict. @param middle members of the one in the middle */
export function manyChanges(length: number, middle: Partial<PlannedChange> = {}): PlannedChange[] {
  return Array.from({ length }, (_, at) =>
    change(`service/s${at}`, {
      group: `stack${at % 100}`,
      groupKind: 'stack',
      renamable: true,
      reason: 'It is created as it was',
      ...(at % 5 === 0 && {
        action: 'conflict',
        code: 'differs',
        differences: ['Image', 'Labels'],
      }),
      ...(at === length / 2 && middle),
    }),
  );
}

/** Creates a plan with a change for each object. It is possible if a chosen change creates or updates something. */
export function itemisedPlan(
  changes: PlannedChange[],
  more: Partial<RestorePlan> = {},
): RestorePlan {
  return {
    cluster: 'prod',
    system: 'swarm',
    source: 'prod.swarm.tar',
    content: {
      format: 'swarm',
      identity: {},
      servers: [],
      stats: [],
      totalSize: 0,
      counts: {},
      facts: {},
      contentBytes: 0,
    },
    current: { counts: {} },
    comparison: [],
    items: [],
    changes,
    choices: {},
    possible: changes.some((c) => c.chosen && (c.action === 'create' || c.action === 'update')),
    safetyBackup: true,
    fingerprint: 'x',
    ...more,
  };
}

export const SHOP_DUMP = 'dump/shop-db-1/postgres';
export const ORDERS = `${SHOP_DUMP}/shop/orders`;

/** A plan that replaces the rows of a table. */
export function tablePlan(
  fields: Partial<PlannedChange> = {},
  more: Partial<RestorePlan> = {},
): RestorePlan {
  const rows = { saved: 1000, now: 1004, missing: 3, changed: 2, newer: 7 };
  const orders = change(ORDERS, {
    action: 'update',
    destructive: true,
    shortName: 'orders',
    renamable: true,
    rows,
    ...fields,
  });
  const plan = itemisedPlan([orders], {
    conflictPolicies: ['skip', 'replace', 'add', 'rename'],
    ...more,
  });
  const tables = [{ database: 'shop', name: 'public.orders', rows: 1000, bytes: 9000 }];
  plan.content.tables = { [SHOP_DUMP]: { place: 'volume/node1/db', tables } };
  return plan;
}
