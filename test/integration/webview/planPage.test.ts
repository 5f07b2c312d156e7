import assert from 'node:assert/strict';
import { loadLine } from '../../../src/databases/load/loadLine';
import { PlanPage } from '../../support/pages/planPage';
import {
  change,
  itemisedPlan,
  manyChanges,
  ORDERS,
  SHOP_DUMP,
  tablePlan,
} from '../../support/pages/samplePlans';

const ROWS = 2_000;

const created = (length: number) => Array.from({ length }, (_, at) => change(`kv/new${at}`));

describe('The page of a restore plan in a browser @repeatable', function () {
  this.timeout(180_000);
  let page: PlanPage;

  beforeEach(async () => (page = await PlanPage.open()));
  afterEach(() => page.close());

  const drawn = async () => {
    await page.page.locator('table:not([aria-busy="true"])').waitFor();
    assert.equal(await page.page.locator('tbody tr:not(.group)').count(), ROWS);
  };

  it('says that a dry run has changed nothing', async () => {
    await page.show({ plan: itemisedPlan(created(1)), dryRun: true });
    assert.match(await page.page.getByRole('main').innerText(), /Dry run: nothing was changed\./);
  });

  it('redraws only what has changed, among thousands of rows', async () => {
    await page.show({ plan: itemisedPlan(manyChanges(ROWS)) });
    const row = page.page.locator('[data-key="row:service/s1000"]');
    await drawn();
    await row.locator('summary').click();
    const box = row.getByRole('checkbox');
    await box.focus();
    const place = async () => Math.round((await row.boundingBox())?.y ?? -1);
    await page.page.evaluate(() =>
      document.querySelectorAll('tr').forEach((tr) => tr.setAttribute('data-old', '')),
    );
    const before = await place();
    await page.page.keyboard.press('Space');
    const [request] = (await page.sent()).slice(-1);
    assert.deepEqual(request, {
      type: 'choose',
      edit: 1,
      choices: { except: ['service/s1000'] },
    });
    await page.show({
      plan: itemisedPlan(manyChanges(ROWS, { chosen: false }), {
        // A new notice must not move the visible rows.
        items: [{ severity: 'warning', code: 'x', title: 'Something new', detail: 'to be read' }],
      }),
      edit: 1,
      choices: { except: ['service/s1000'] },
    });
    const made = await page.page.locator('tr:not([data-old])').allInnerTexts();
    assert.deepEqual(made, []);
    assert.match(await row.innerText(), /Not chosen/);
    assert.ok(await box.evaluate((element) => element === document.activeElement));
    assert.equal(await box.isChecked(), false);
    assert.ok((await row.locator('details').getAttribute('open')) !== null);
    assert.ok(Math.abs((await place()) - before) <= 1, `${before} → ${await place()}`);

    await page.page.getByRole('button', { name: 'Choose None' }).click();
    await page.page.locator('tbody input:checked').first().waitFor({ state: 'detached' });
    assert.equal(await page.page.locator('tbody input:checked').count(), 0);
  });

  const lastChoices = async () =>
    (await page.sent()).findLast((request) => request.type === 'choose')?.choices;

  it('lets the keyboard choose how a table comes back', async () => {
    await page.show({ plan: tablePlan(), choices: { conflict: 'replace' } });
    const ways = page.page.getByRole('radiogroup', { name: 'How to restore orders' });
    await ways.getByRole('radio', { name: 'Replace its rows', checked: true }).press('ArrowDown');
    assert.deepEqual((await lastChoices())?.conflicts, { [ORDERS]: 'add' });
    await page.page.keyboard.press('ArrowDown');
    assert.deepEqual((await lastChoices())?.conflicts, { [ORDERS]: 'rename' });
    await page.page.getByRole('button', { name: 'Save As… orders' }).press('Enter');
    assert.deepEqual((await page.sent()).at(-1), { type: 'saveTable', path: ORDERS });
  });

  it('has a button for each other plan that a line offers', async () => {
    const rename = { [ORDERS]: 'orders_restored' };
    const instead = [
      { action: 'Restore with customers', choices: { except: [] } },
      { action: 'Make a Copy', choices: { rename } },
    ];
    const line = { severity: 'blocker', code: 'x', title: 'A foreign key would break' } as const;
    const plan = tablePlan({}, { items: [{ ...line, instead }], possible: false });
    await page.show({ plan, choices: { answers: { into: 'staging' } } });
    await page.page.getByRole('button', { name: 'Make a Copy' }).click();
    assert.deepEqual(await lastChoices(), { answers: { into: 'staging' }, rename });
    await page.page.locator('.banner h2:focus').waitFor();
  });

  it('finds one of thousands of tables in the plan of a volume, and plans only that table', async () => {
    const place = 'volume/node1/db';
    const tables = Array.from({ length: 5000 }, (_, at) => ({
      database: 'shop',
      name: `public.t${at}`,
      after: { rows: at },
    }));
    const plan = tablePlan(
      {},
      { changes: [change(place)], databases: [{ id: SHOP_DUMP, place, state: 'changed', tables }] },
    );
    await page.show({ plan, choices: { except: ['service/web'] } });
    await page.page.locator('input[type=search]').fill('t4711');
    await page.page.locator('[aria-label="Restore Table… t4711"]').click();
    const choices = await lastChoices();
    assert.deepEqual(choices?.only, [{ kind: 'dump', name: 'shop-db-1/postgres/shop/t4711' }]);
    assert.equal(choices.except, undefined);
  });

  it('offers a follow-up restore, but not while this restore runs', async () => {
    const only = [{ kind: 'dump', name: 'shop_db/dump' }];
    const line = { severity: 'warning', code: 'x', title: 'Load the dump afterwards' } as const;
    const items = [{ ...line, afterwards: { action: 'Load Dump…', only } }];
    const plan = itemisedPlan([change('service/a')], { items });
    await page.show({ plan, outcome: { kind: 'running' } });
    const button = page.page.getByRole('button', { name: 'Load Dump…' });
    assert.ok(await button.isDisabled());
    assert.match(await page.page.locator('.banner').innerText(), /notification/);
    await page.show({ plan, outcome: { kind: 'failed', message: 'Not complete' } });
    assert.match(await page.page.locator('.banner').innerText(), /Not complete/);
    await button.click();
    assert.deepEqual((await page.sent()).at(-1), { type: 'afterwards', only });
  });

  it('needs no horizontal scrolling at 300 pixels, and has room for a name', async () => {
    await page.page.setViewportSize({ width: 300, height: 800 });
    const differing = { code: 'differs', differences: ['Image'] };
    await page.show({
      plan: itemisedPlan([change('service/shop_web', { action: 'conflict', ...differing })]),
    });
    assert.equal(await page.page.evaluate(() => document.documentElement.scrollWidth), 300);
    for (const text of ['shop_web', 'The existing object differs from the backup.']) {
      const box = await page.page
        .locator('.changes')
        .getByText(text)
        .first()
        .boundingBox({ timeout: 9_000 });
      assert.ok(box !== null && box.height < 60, `${text}: ${JSON.stringify(box)}`);
    }
  });

  it('shows the whole text of each drop-down at 300 pixels', async () => {
    await page.page.setViewportSize({ width: 300, height: 800 });
    const conflict = change('service/web', { action: 'conflict', differences: ['Image'] });
    await page.show({ plan: itemisedPlan([conflict]) });
    await page.page.getByLabel('If an object already exists').selectOption('replace');
    const cutOff = await page.page.locator('select').evaluateAll((all) =>
      all.flatMap((select) => {
        const { width, right } = select.getBoundingClientRect();
        select.style.cssText = 'max-width: none; flex: none';
        return right > 300 || select.getBoundingClientRect().width > width
          ? select.textContent
          : [];
      }),
    );
    assert.deepEqual(cutOff, []);
    assert.match(await page.page.locator('#choices').innerText(), /version from the backup/);
  });

  it('keeps a count on the line of its noun, at any width', async () => {
    const plan = itemisedPlan(created(3));
    const message = 'Restored 3 objects, and then 1,200 files in 2 volumes and 14 folders.';
    for (const shown of [{ plan }, { plan, outcome: { kind: 'done', message } as const }]) {
      await page.show(shown);
      const { found, split } = await page.page.locator('.banner').evaluate((banner) => {
        const counts: Range[] = [];
        const texts = document.createTreeWalker(banner, NodeFilter.SHOW_TEXT);
        for (let text = texts.nextNode(); text; text = texts.nextNode()) {
          for (const { 0: count, index } of text.textContent?.matchAll(/\d [a-z]/g) ?? []) {
            const range = new Range();
            range.setStart(text, index);
            range.setEnd(text, index + count.length);
            counts.push(range);
          }
        }
        const wrapped = new Set<string>();
        for (let width = 200; width < 600; width += 4) {
          banner.style.width = `${width}px`;
          for (const one of counts)
            if (one.getClientRects().length > 1) wrapped.add(one.toString());
        }
        return { found: counts.length, split: [...wrapped] };
      });
      assert.ok(found > 0);
      assert.deepEqual(split, []);
    }
  });

  it('names what is deleted and changed on the first screen of 300 pixels', async () => {
    await page.page.setViewportSize({ width: 300, height: 700 });
    const { changes: _, ...whole } = itemisedPlan([], {
      possible: true,
      contentTime: '2026-11-20T12:00:00.000Z',
      items: [{ severity: 'info', code: 'x', title: 'A note', detail: 'to be read '.repeat(20) }],
      differences: { key: { added: 0, changed: 1, removed: 1 } },
      differingPaths: { added: [], changed: ['kv/edited'], removed: ['kv/late'] },
    });
    await page.show({ plan: whole });
    for (const path of ['kv/late', 'kv/edited']) {
      const { y = Infinity } = (await page.page.getByText(path).boundingBox()) ?? {};
      assert.ok(y < 680, `${path} is at ${y}`);
    }
    const update = change('kv/edited', { action: 'update', destructive: true });
    await page.show({ plan: itemisedPlan([update]) });
    assert.match(await page.page.locator('.banner').innerText(), /Replaces\s+kv\/edited/);
  });

  it('offers to group by stack only if an object is in a stack', async () => {
    const groupings = () => page.page.getByLabel('Group by').locator('option').allInnerTexts();
    await page.show({ plan: itemisedPlan(created(10)) });
    assert.deepEqual(await groupings(), ['Nothing', 'Kind']);
    await page.show({ plan: itemisedPlan(manyChanges(ROWS).slice(0, 10)) });
    assert.deepEqual(await groupings(), ['Stack', 'Kind']);
  });

  it('keeps what is being typed into the filter while a plan arrives', async () => {
    await page.show({ plan: itemisedPlan(manyChanges(ROWS)) });
    const filter = page.page.getByRole('searchbox');
    await filter.pressSequentially('s199');
    await page.show({ plan: itemisedPlan(manyChanges(ROWS)), edit: 1 });
    await filter.pressSequentially('9');
    await page.page.getByText('1 of 1 object chosen').waitFor();
    assert.equal(await filter.inputValue(), 's1999');
    assert.equal(await page.page.locator('tbody tr:not(.group)').count(), 1);
  });

  it('keeps a letter that is typed just as the filter is applied', async () => {
    await page.show({ plan: itemisedPlan(manyChanges(ROWS).slice(0, 30)) });
    const filter = page.page.getByRole('searchbox');
    await filter.evaluate((input: HTMLInputElement) => {
      const type = (text: string) => {
        input.value = text;
        input.dispatchEvent(new Event('input', { bubbles: true }));
      };
      const observer = new MutationObserver(() => {
        if (document.querySelector('[data-key="row:service/s1"]') !== null) return;
        observer.disconnect();
        type('s29');
      });
      observer.observe(document.body, { childList: true, subtree: true });
      type('s2');
    });
    await page.page.getByText('1 of 1 object chosen').waitFor({ timeout: 20_000 });
    assert.equal(await filter.inputValue(), 's29');
  });

  it('opens the rename field with a button, and Escape discards the name while Enter keeps it', async () => {
    const plan = itemisedPlan([change('volume/n1/data', { renamable: true }), ...created(10)]);
    await page.show({ plan });
    const opener = page.page.getByRole('button', { name: 'Rename data…' });
    const field = page.page.getByLabel('New name:');
    const rename = async () =>
      (await page.sent()).flatMap((one) => (one.type === 'choose' ? [one.choices.rename] : []));
    const focused = () =>
      page.page.evaluate(() => document.activeElement?.getAttribute('data-key'));
    assert.equal(await field.count(), 0);
    await opener.click();
    assert.equal(await focused(), 'name:volume/n1/data');
    await page.page.keyboard.type('-');
    assert.match(await page.page.locator('.problem').innerText(), /letters, digits/);
    await page.page.keyboard.press('Enter');
    assert.equal(await field.count(), 1, 'a name that can not be is not kept');
    await page.page.keyboard.press('Backspace');
    await page.page.keyboard.type('b');
    await page.page.keyboard.press('Escape');
    assert.equal(await field.count(), 0);
    assert.ok(await opener.evaluate((element) => element === document.activeElement));
    assert.deepEqual((await rename()).slice(-2), [{ 'volume/n1/data': 'b' }, {}]);
    await page.page.keyboard.press('Enter');
    await page.page.keyboard.type('c');
    await page.page.keyboard.press('Enter');
    assert.deepEqual((await rename()).at(-1), { 'volume/n1/data': 'c' });
    assert.equal(await field.count(), 0);
    await opener.click();
    await field.fill('third');
    await field.press('Escape');
    assert.deepEqual((await rename()).at(-1), { 'volume/n1/data': 'c' });
    // A name that is not valid is not sent, and blocks the restore until its field is gone.
    await page.show({ plan, edit: 99 });
    await opener.click();
    await field.fill('-');
    assert.deepEqual((await rename()).at(-1), { 'volume/n1/data': 'c' });
    assert.ok(await page.page.locator('#restore').isDisabled());
    assert.match(await page.page.getByRole('status').innerText(), /letters, digits/);
    await page.page.getByRole('searchbox').fill('nothing');
    await page.page.locator('#restore:enabled').waitFor();
  });

  it('keeps a heading visible below the page header when it is scrolled to', async () => {
    await page.page.setViewportSize({ width: 1100, height: 400 });
    await page.show({ plan: itemisedPlan(created(30)) });
    const heading = page.page.getByRole('heading', { name: 'What changes' });
    await heading.evaluate((element) => element.scrollIntoView());
    const top = (await heading.boundingBox())?.y ?? 0;
    const header = await page.page.locator('header.head').boundingBox();
    assert.ok(top >= (header?.y ?? 0) + (header?.height ?? 0), `${top}`);
    assert.ok(top < 200);
  });

  it('lists what changes, and folds away what is kept, the notes and the codes', async () => {
    const kept = created(10).map((one) => ({ ...one, action: 'leave' as const }));
    const items = [
      { severity: 'info', code: 'x.fine', title: 'The versions match' } as const,
      { severity: 'warning', code: 'x.old', title: 'The backup is old' } as const,
    ];
    await page.show({ plan: itemisedPlan([...kept, change('service/web')], { items }) });
    const text = () => page.page.locator('main').innerText();
    assert.match(await text(), /with 1 warning.*The backup is old.*What changes.*web.*1 note/s);
    assert.doesNotMatch(await text(), /Keep|versions match|x\.old/);
    await page.page.getByRole('button', { name: '10 objects stay as they are' }).press('Enter');
    assert.equal(await page.page.getByRole('row', { name: /Keep/ }).count(), 10);
  });

  it('opens the diff and the history of an object, also in the plan for a whole cluster', async () => {
    const { changes: _, ...whole } = itemisedPlan([], {
      differences: { key: { added: 0, changed: 0, removed: 1 } },
      differingPaths: { added: [], changed: [], removed: ['kv/late'] },
    });
    await page.show({ plan: whole });
    const button = (name: string) => page.page.getByRole('button', { name, exact: true });
    await button('kv/late').press('Enter');
    await button('Show History of kv/late').click();
    const plan = itemisedPlan([change('service/web'), change('dump/db')]);
    await page.show({ plan, series: 2, objects: { kinds: ['service'] } });
    await button('web').click();
    assert.equal(await button('db').count(), 0);
    assert.deepEqual((await page.sent()).slice(1), [
      { type: 'diff', path: 'kv/late' },
      { type: 'history', path: 'kv/late' },
      { type: 'diff', path: 'service/web' },
    ]);
  });

  it('does not show the plan of a cancelled restore as its result', async () => {
    const { changes: _, ...plan } = itemisedPlan([], {
      differences: { key: { added: 0, changed: 0, removed: 1 } },
    });
    await page.show({ plan, outcome: { kind: 'cancelled', message: 'Cancelled.' } });
    const text = await page.page.locator('main').innerText();
    assert.match(text, /What was planned.*To delete/s);
    assert.doesNotMatch(text, /Deleted|is replaced|Cancelled\s+Cancelled/);
  });

  it('shows a failed restore as results, with a button that reverts it or the reason for none', async () => {
    const plan = itemisedPlan([change('service/a', { renamable: true }), ...created(10)]);
    await page.show({ plan });
    await page.page.getByRole('button', { name: '11 create' }).click();
    const changes = plan.changes?.map(({ id }) =>
      id === 'service/a'
        ? { id, result: 'failed' as const, message: 'The engine said no' }
        : { id, result: 'done' as const },
    );
    const revert = { by: 'restore' as const, safetyBackup: 'S', stays: [] };
    await page.show({ plan, outcome: { kind: 'failed', changes, revert } });
    assert.doesNotMatch(await page.page.locator('main').innerText(), /What changes|Rename/);
    await page.page.getByRole('button', { name: '1 failed' }).click();
    assert.match(await page.page.locator('tbody tr').innerText(), /Failed\s+The engine said no/);
    const button = page.page.getByRole('button', { name: 'Revert Restore…' });
    await button.click();
    assert.deepEqual((await page.sent()).at(-1), { type: 'revert' });
    await page.show({ plan, outcome: { kind: 'done', revert: 'There is no safety backup.' } });
    assert.match(await page.page.locator('.banner').innerText(), /no safety backup/);
    assert.equal(await button.count(), 0);
  });

  it('accepts answers, a secret and accepted risks for a restore of a whole cluster', async () => {
    const { changes: _, ...whole } = itemisedPlan([], {
      possible: false,
      safetyBackup: false,
      items: [
        {
          severity: 'blocker',
          code: 'x.installed',
          title: 'Version 1 is still installed',
          questions: [
            {
              answer: 'uninstall',
              title: 'Uninstall first',
              options: [{ value: '1', label: 'Uninstall version 1 first' }],
              action: 'Uninstall version 1 first',
            },
          ],
        },
        { severity: 'blocker', code: 'x.other', title: 'Another version', acceptable: true },
        {
          severity: 'blocker',
          code: 'x.key',
          title: 'A key is needed',
          asks: { id: 'secret/key', title: 'Key', given: false },
        },
      ],
    });
    await page.show({ plan: whole, answers: { uninstall: 'Uninstall first' } });
    const find = page.page;
    await find.getByRole('button', { name: 'Uninstall version 1 first' }).click();
    await find.getByLabel('Continue anyway').check();
    await find.getByRole('button', { name: 'Enter…' }).click();
    assert.deepEqual((await page.sent()).slice(1), [
      { type: 'choose', edit: 1, choices: { answers: { uninstall: '1' } } },
      {
        type: 'choose',
        edit: 2,
        choices: { answers: { uninstall: '1' }, accept: ['x.other'] },
      },
      { type: 'give', id: 'secret/key', from: 'text' },
    ]);
    // The answer can be cleared.
    assert.equal(await find.getByText('Uninstall first: 1').count(), 1);
    await find.getByRole('button', { name: 'Clear' }).click();
    const last = (await page.sent()).at(-1);
    assert.deepEqual(last?.type === 'choose' && last.choices.answers, {});
  });

  it('explains a lone button first, and says once where a secret comes from', async () => {
    const asks = { id: 'secret/key', title: 'Key', given: true, stored: true };
    const questions = [{ answer: 'path', title: 'Another path' }];
    const items = [
      loadLine(['db'], {}),
      { severity: 'info', code: 'x.key', title: 'A key is used', asks },
      { severity: 'info', code: 'x.path', title: 'Files are restored', questions },
    ] as const;
    await page.show({ plan: { ...itemisedPlan([]), items: [...items] } });
    const choices = await page.page.locator('#choices').innerText();
    assert.match(choices, /ends a load\.\s+Ignore Errors[^]*Update Plan/);
    const attention = await page.page.locator('#items').innerText();
    assert.equal(attention.match(/from the backup/g)?.length, 1);
  });

  it('accepts choices for all objects: conflicts, missing nodes and accepted risks', async () => {
    const changes = [
      change('config/site', { action: 'conflict', code: 'differs', reason: 'It differs' }),
      change('service/queue', {
        action: 'cannot',
        code: 'x.imageMissing',
        reason: 'Its image is nowhere',
        acceptable: true,
      }),
    ];
    const options = [{ value: 'node9', label: 'node9' }];
    const title = 'Node that takes the place of node1';
    const questions = [{ answer: 'node:node1', title, options }];
    const missing = { severity: 'warning', code: 'x.node', title: 'node1 is missing', questions };
    await page.show({ plan: itemisedPlan(changes, { items: [missing] as never }) });
    const find = page.page;
    await find.getByRole('row', { name: /site.*Conflict/s }).waitFor();
    await find.getByRole('row', { name: /queue.*Blocked/s }).waitFor();
    await find.getByLabel(title).selectOption('node9');
    await find.getByLabel('If an object already exists').selectOption('replace');
    await find.getByLabel('Continue anyway').check();
    const last = (await page.sent()).at(-1);
    assert.deepEqual(last?.type === 'choose' && last.choices, {
      answers: { 'node:node1': 'node9' },
      conflict: 'replace',
      accept: ['x.imageMissing'],
    });
  });
});
