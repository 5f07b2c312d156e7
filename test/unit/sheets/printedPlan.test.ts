import assert from 'node:assert/strict';
import { renderSheet } from '../../../src/cli/terminal/renderSheet';
import type { PlanLine } from '../../../src/core/model/plan';
import type { Sheet } from '../../../src/core/model/sheet';
import { restoredNotice } from '../../../src/sheets/afterRestore';
import { answerFacts } from '../../../src/sheets/planAnswer';
import { resultForms } from '../../../src/sheets/printedResult';
import { planForms } from '../../../src/sheets/printedPlan';
import { change, itemisedPlan } from '../../support/pages/samplePlans';

const printed = (sheet: Partial<Sheet>) => renderSheet(sheet, { width: 80, now: new Date() });
const many = <T>(length: number, make: (at: number) => T) =>
  Array.from({ length }, (_, at) => make(at));

describe('A large plan in a terminal', () => {
  const inGroup = (at: number) => ({ group: `team${at % 9}`, groupKind: 'namespace' });
  const changes = [
    ...many(300, (at) => change(`config/new${at}`, { ...inGroup(at), path: `config/new${at}` })),
    ...many(40, (at) =>
      change(`service/other${at}`, { ...inGroup(at), action: 'conflict', reason: 'It differs.' }),
    ),
    change('volume/db', { action: 'update', destructive: true, stops: ['shop_db'] }),
  ];
  const items: PlanLine[] = [
    { severity: 'info', code: 'a', title: 'A note', detail: 'Its long text.' },
    { severity: 'warning', code: 'b', title: 'The only warning', detail: 'Read this.' },
  ];
  const plan = { ...itemisedPlan(changes), items };

  it('starts with what is replaced, stopped and to decide, and fits one screen', () => {
    const text = printed(planForms(plan).short());
    assert.ok(text.split('\n').length <= 30, text);
    assert.match(
      text,
      /Replaces +volume\/db; newer data is lost\n +Creates +300 configs\n +Stops +shop_db\n +To decide +40 conflicts\n[^]*--verbose[^]*The only warning[^]*CONFLICT: .*37 more/,
    );
  });

  it('names what an undo stops and restarts', () => {
    const added = { change: 'added', action: 'delete' } as const;
    const changed = { change: 'changed', action: 'update' } as const;
    const undone = [
      change('service/new', added),
      change('config/new', added),
      change('config/site', { ...changed, restarts: ['service/web'] }),
      change('service/web', { ...changed, restarts: ['service/web'] }),
      change('service/db', { ...changed, restarts: ['service/db'], chosen: false }),
    ];
    const text = printed(planForms(itemisedPlan(undone)).short());
    assert.match(text, /Stops +service\/new\n +Restarts +service\/web\n/);
  });

  it('says first under which name a group is restored', () => {
    const group = change('namespace/shop', { name: 'shop', target: 'copy', renamesGroup: true });
    const text = printed(planForms(itemisedPlan([group, ...changes])).short());
    assert.match(text, /Restores +shop as copy\n +Replaces/);
  });

  it('names every table that loses rows, in both forms', () => {
    const tables = many(12, (at) => ({
      database: 'shop',
      name: `table${at}`,
      before: { rows: 2 },
      after: { rows: 1 },
    }));
    const databases = [
      { id: 'dump/db/postgres', place: 'volume/db', state: 'changed' as const, tables },
    ];
    for (const form of Object.values(planForms({ ...plan, databases })))
      assert.equal(new Set(printed(form()).match(/table\d+/g)).size, 12);
  });

  it('says that passwords go back with a whole server, and not with one database', () => {
    const server = 'dump/db/postgres';
    const databases = [{ id: server, place: 'volume/db', state: 'unknown' as const, tables: [] }];
    const saysSo = (id: string) => {
      const replacing = itemisedPlan([change(id, { action: 'update', destructive: true })]);
      return printed(planForms({ ...replacing, databases }).short()).includes('Passwords');
    };
    assert.deepEqual(['volume/db', server, `${server}/shop`].map(saysSo), [true, true, false]);
  });

  it('has a result that ends with what is left to do, and what is not known', () => {
    const line: PlanLine = {
      severity: 'warning',
      code: 'database.afterRestore',
      title: 'Create the slot',
    };
    const programs = [{ id: 'service/web', works: 'unknown' as const, text: 'No reply.' }];
    const verdict = { tone: 'good', title: 'Restored.' } as const;
    const forms = resultForms({ ...plan, items: [line] }, { changes: [], programs }, verdict);
    assert.match(
      printed(forms.short()),
      /^Restored\.\n.*Create the slot.*\n.*whether web works\n +No reply\.\n$/,
    );
  });

  it('has a result that does not advise a second restore after a failed health check', () => {
    const id = 'service/web';
    const programs = [{ id, works: 'no' as const, text: 'Unhealthy.' }];
    const results = [{ id, result: 'left' as const, problem: 'Unhealthy.' }];
    const result = { changes: results, programs } as Parameters<typeof restoredNotice>[1];
    assert.match(JSON.stringify(restoredNotice(plan, result, undefined)), /does not test that/);
  });

  it('has a result that advises a backup of the environment that was restored into', () => {
    const questions = [{ answer: 'target', title: 'Environment', value: 'staging' }];
    const line: PlanLine = { severity: 'info', code: 'upsun.target', title: 'Target', questions };
    const notice = restoredNotice({ ...plan, items: [line] }, { checks: [] }, undefined);
    assert.match(JSON.stringify(notice), /cluster-backup backup \S+ --on staging/);
  });

  it('has every object in its complete form', () => {
    const text = printed(planForms(plan).complete());
    assert.deepEqual(
      changes.filter(({ id }) => !text.includes(id)),
      [],
    );
  });

  it('has a short result, with each different failure and the verdict last', () => {
    const results = changes.map(({ id }, at) =>
      at < 5
        ? ({ id, result: 'failed', message: `Cause ${at}.` } as const)
        : ({ id, result: 'done' } as const),
    );
    const verdict = { tone: 'bad', title: 'It failed.', next: 'Do this.' } as const;
    const text = printed(resultForms(plan, { changes: results }, verdict).short());
    assert.ok(text.split('\n').length <= 30, text);
    assert.match(text, /336 done, 5 failed[^]*Cause 0[^]*Cause 4[^]*Next: Do this\.\n$/);
  });
});

describe('The kinds that a plan creates', () => {
  const created = (kinds: string) => {
    const plan = itemisedPlan(kinds.split(' ').map((kind, at) => change(`${kind}/${at}`)));
    return answerFacts(plan).find(([name]) => name === 'Creates')?.[1];
  };

  it('are not counted for files, which have the kind of their volume', () => {
    const files = ['a', 'b', 'c', 'd', 'e'].map((name) => `volume/node1/data/${name}`);
    const facts = answerFacts(itemisedPlan(files.map((id) => change(id))));
    assert.deepEqual(
      facts.find(([name]) => name === 'Creates')?.[1],
      `${files.slice(0, 3).join(', ')} and 2 more`,
    );
  });

  it('start with workloads and data, and a single one is not called "other"', () => {
    assert.equal(
      created('A B B C D E Deployment volume'),
      '1 Deployment, 1 volume, 2 Bs, 1 A, 1 C, 1 D, 1 E',
    );
    assert.equal(created('A B C D E F G Job'), '1 Job, 1 A, 1 B, 1 C, 1 D, 1 E, 2 other objects');
  });
});
