import assert from 'node:assert/strict';
import type { PolicyRequest, ShownPolicy } from '../../../src/runtime/messages/policyMessages';
import {
  retentionPlan,
  retentionSettings,
  shownRetention,
} from '../../support/pages/sampleRetention';
import { ScreenPage } from '../../support/pages/screenPage';

describe('The page of a platform’s retention in a browser @repeatable', function () {
  this.timeout(180_000);
  let screen: ScreenPage<PolicyRequest>;

  beforeEach(
    async () => (screen = await ScreenPage.open('cluster', { kept: { tab: 'production' } })),
  );
  afterEach(async () => {
    const { browserErrors } = screen;
    await screen.close();
    // The page must not have violated its content security policy.
    assert.deepEqual(browserErrors, []);
  });

  const show = async (changes: Partial<ShownPolicy> = {}) => {
    await screen.reply({ type: 'cluster', shown: shownRetention(changes) });
    await drawing().first().waitFor();
  };
  const drawing = () => screen.page.locator('.lane');
  const slider = () => screen.page.getByRole('slider', { name: 'Date' });
  const button = (name: string) => screen.page.getByRole('button', { name, exact: true });
  const kept = (row: number) =>
    screen.page.getByRole('group', { name: `Schedule ${row}` }).getByLabel('keep the newest');
  const every = (row: number) =>
    screen.page.getByRole('group', { name: `Schedule ${row}` }).getByLabel('One every');
  const markCount = async () =>
    Number(await drawing().getByRole('option').getAttribute('aria-setsize'));
  const focused = () => screen.page.evaluate(() => document.activeElement?.id);
  const last = async () => (await screen.sent()).at(-1);

  it('draws the backups that will exist in a year, and counts them by rule', async () => {
    await show();
    assert.equal(await drawing().count(), 1);
    assert.match(await drawing().innerText(), new RegExp(`${await markCount()} backups`));
    assert.match(await drawing().innerText(), /every day: 7 · every week: 4 · every month: \d/);
    await drawing().getByRole('listbox').press('Home');
    await drawing()
      .getByRole('option', { name: /exists today · manual or safety backup/ })
      .waitFor();
  });

  it('forecasts an hourly year', async () => {
    const settings = retentionSettings();
    const [production] = settings.kinds;
    assert.ok(production);
    production.policy.schedules.unshift({ interval: '1h', count: 24 });
    await show({ settings });
    assert.match(await drawing().innerText(), /every hour: 24/);
  });

  it('moves the date with the keyboard, and describes the backups at that date', async () => {
    // The page leaves out the current year.
    await screen.page.clock.setFixedTime('2026-05-03');
    await show();
    const value = async () => Number(await slider().inputValue());
    await screen.page.getByText('Show the backups on this date').click();
    await slider().press('Home');
    assert.equal(await value(), 0);
    const now = (await slider().getAttribute('aria-valuetext')) ?? '';
    assert.match(now, /^3 May.*: 5 backups, the oldest .* old\), the newest .* \(7 hours old\)/);
    const rows = screen.page.getByRole('table', { name: /^Backups on/ }).locator('tbody tr');
    assert.equal(await rows.count(), 5);
    await slider().focus();
    await screen.page.keyboard.press('ArrowRight');
    assert.equal(await value(), 1);
    await screen.page.keyboard.press('PageUp');
    assert.equal(await value(), 31);
    await screen.page.keyboard.press('PageDown');
    assert.equal(await value(), 1);
    await screen.page.keyboard.press('End');
    assert.equal(await value(), 365);
    const end = (await slider().getAttribute('aria-valuetext')) ?? '';
    const [, count] = /2027.*: (\d+) backups/.exec(end) ?? [];
    assert.equal(await rows.count(), Number(count));
    assert.equal(await markCount(), Number(count));
  });

  it('shows the backups of one environment at a time', async () => {
    const settings = retentionSettings();
    const existing = settings.kinds[0]?.existing ?? [];
    existing.forEach((backup, at) => (backup.group = at < 3 ? 'main' : 'shop-2'));
    await show({ settings });
    await slider().press('Home');
    assert.equal(await markCount(), 3);
    const list = screen.page.getByRole('combobox', { name: 'Backups of' });
    assert.equal(await list.inputValue(), 'main');
    await list.selectOption('shop-2');
    assert.match((await slider().getAttribute('aria-valuetext')) ?? '', /: 2 backups/);
  });

  it('shows a shorter period in finer steps', async () => {
    await show();
    await screen.page.getByRole('combobox', { name: 'Show' }).selectOption('Next week');
    assert.equal(await slider().getAttribute('max'), String(7 * 24));
    assert.match(await drawing().innerText(), /every day: 7/);
  });

  it('shows an error beside an invalid field while typing, and disables the review', async () => {
    await show();
    const review = button('Review the Change…');
    assert.ok(await review.isDisabled());
    await screen.page.getByText('No unsaved changes.').waitFor();
    await kept(1).fill('0');
    const problem = screen.page.locator('#schedule-0 .problem').last();
    assert.match(await problem.innerText(), /whole number, at least 1/);
    assert.equal(await kept(1).getAttribute('aria-invalid'), 'true');
    assert.equal(
      (await kept(1).getAttribute('aria-describedby'))?.split(' ')[0],
      await problem.getAttribute('id'),
    );
    await screen.page.getByText('One field is not valid.').waitFor();
    assert.ok(await review.isDisabled());
    // The fields do not move, and keep the typed text.
    const place = await kept(2).boundingBox();
    await every(1).fill('x');
    assert.equal((await kept(2).boundingBox())?.x, place?.x);
    await every(1).fill('1');
    await kept(1).fill('3');
    assert.equal(await problem.innerText(), '');
    assert.equal(await kept(1).getAttribute('aria-invalid'), 'false');
    assert.ok(await review.isEnabled());
  });

  it('shows an error beside a field that another field made invalid', async () => {
    await show();
    await screen.page.getByLabel('In total: keep at most').fill('1');
    assert.match(
      await screen.page.locator('label:has([data-key=manualCount]) + .problem').innerText(),
      /manual backups \(2\) is higher than the maximum/,
    );
    await screen.page.getByLabel('In total: keep at most').fill('5');
    assert.equal(
      await screen.page.locator('label:has([data-key=manualCount]) + .problem').innerText(),
      '',
    );
    await screen.page.getByText(/add up to 19, but the maximum is 5/).waitFor();
  });

  it('draws the current policy above the edited one, and marks the backups to delete', async () => {
    await show();
    await kept(1).fill('2');
    await screen.page.getByText('With the change', { exact: true }).waitFor();
    const [before = '', after = ''] = await drawing().allInnerTexts();
    assert.match(before, /^Current policy.*every day: 7/s);
    assert.match(after, /^With the change.*every day: 2/s);
    const places = await Promise.all(
      [0, 1].map(async (at) => (await drawing().nth(at).boundingBox())?.y),
    );
    assert.ok((places[0] ?? 0) < (places[1] ?? 0));
    assert.match(
      (await slider().getAttribute('aria-valuetext')) ?? '',
      /; with the change: \d+ backups/,
    );
    await screen.page.getByText('Show the backups on this date').click();
    assert.ok(
      (await screen.page.getByRole('cell', { name: 'only without the change' }).count()) > 0,
    );
    await button('Cancel').click();
    assert.equal(await drawing().count(), 1);
    assert.equal(await kept(1).inputValue(), '7');
    assert.deepEqual(await last(), { type: 'leave' });
  });

  it('adds and removes schedules, and moves the focus accordingly', async () => {
    await show();
    await button('Add Schedule').click();
    assert.equal(await screen.page.getByRole('group', { name: /^Schedule / }).count(), 4);
    assert.ok(await every(4).evaluate((field) => field === document.activeElement));
    await button('Remove schedule 4').focus();
    await screen.page.keyboard.press('Enter');
    assert.equal(await screen.page.getByRole('group', { name: /^Schedule / }).count(), 3);
    assert.equal(await screen.page.locator(':focus').getAttribute('title'), 'Remove schedule 3');
    await screen.page.keyboard.press('Enter');
    await button('Review the Change…').click();
    assert.deepEqual(await last(), {
      type: 'review',
      kind: 'production',
      edited: {
        schedules: [
          { interval: '1d', count: 7 },
          { interval: '1w', count: 4 },
        ],
        manualCount: 2,
        maxBackups: 40,
      },
    });
  });

  it('switches environment types with the arrow keys, names the default, and keeps edits', async () => {
    await show();
    await kept(1).fill('3');
    await screen.page.getByRole('tab', { name: 'Production limits · edited' }).focus();
    await screen.page.keyboard.press('ArrowRight');
    const staging = screen.page.getByRole('tab', { name: 'Staging' });
    assert.equal(await staging.getAttribute('aria-selected'), 'true');
    assert.equal(await focused(), 'tab-staging');
    await screen.page.getByRole('tabpanel', { name: 'Staging' }).waitFor();
    await screen.page.getByText('Default policy of the platform: 2 daily').waitFor();
    await screen.page.getByRole('listbox', { name: /^Current policy/ }).waitFor();
    await screen.page.keyboard.press('End');
    await screen.page.getByText('No schedule:').waitFor();
    await screen.page.getByText('could not be read').waitFor();
    await drawing().getByText('0 backups').waitFor();
    await screen.page.keyboard.press('ArrowRight');
    await screen.page.getByText('number of manual backups (Production: 2, Staging: 1,').waitFor();
    await screen.page.keyboard.press('ArrowRight');
    assert.equal(await kept(1).inputValue(), '3');
    assert.equal(await screen.page.getByText('Default policy of the platform').count(), 0);

    const again = await ScreenPage.open('cluster', { kept: await screen.kept() });
    await again.reply({ type: 'cluster', shown: shownRetention() });
    await again.page.getByRole('tab', { name: 'Production limits · edited' }).waitFor();
    await again.close();
  });

  it('is read-only if the platform allows no changes, with the reason on top', async () => {
    const reason = 'The plan of this project does not let it be changed.';
    await show({ settings: retentionSettings({ editable: reason }) });
    assert.equal(
      await screen.page.locator('#locked').innerText(),
      `These settings are read-only. ${reason}`,
    );
    assert.equal(await screen.page.locator('input.text:not([readonly])').count(), 0);
    assert.equal(await screen.page.locator('fieldset select:enabled').count(), 0);
    assert.match((await kept(1).getAttribute('aria-describedby')) ?? '', /\blocked\b/);
    for (const name of ['Review the Change…', 'Add Schedule', 'Remove schedule 1']) {
      assert.equal(await button(name).count(), 0, name);
    }
    assert.ok(await slider().isEnabled());
  });

  it('shows the exact request with its warnings, and sends it or goes back', async () => {
    const items = [
      { severity: 'info', code: 'upsun.all', title: 'All of it is sent' },
      { severity: 'warning', code: 'upsun.goes', title: 'Two backups go', detail: 'a2, a3' },
    ] as const;
    const plan = retentionPlan({ items: [...items] });
    await show();
    await kept(1).fill('3');
    await show({ review: { ...plan, kind: 'production', asks: true, number: 4 } });
    assert.equal(await focused(), 'review-title');
    assert.equal(await screen.page.locator('pre').innerText(), plan.request);
    assert.deepEqual(await screen.page.locator('#review .item h3').allInnerTexts(), [
      'Warning Two backups go',
      'Note All of it is sent',
    ]);
    await button('Show Difference').click();
    assert.deepEqual(await last(), { type: 'diff' });
    await button('Save…').click();
    assert.deepEqual(await last(), { type: 'save', on: '4' });
    await button('Back').click();
    assert.deepEqual(await last(), { type: 'back' });
    await show();
    assert.equal(await kept(1).inputValue(), '3');
    assert.equal(await focused(), 'tab-production');
  });

  it('disables sending if there is a blocker', async () => {
    const blocker = { severity: 'blocker', code: 'upsun.no', title: 'It can’t be' } as const;
    await show({
      review: { ...retentionPlan({ items: [blocker] }), kind: 'production', asks: true, number: 1 },
    });
    assert.ok(await button('Save…').isDisabled());
    await screen.page.getByText('The change can’t be sent:').waitFor();
    assert.ok(await button('Back').isEnabled());
  });

  it('keeps the edits if the settings were changed meanwhile, and shows the new settings @once', async () => {
    await show();
    await kept(1).fill('3');
    const settings = retentionSettings();
    const [production] = settings.kinds;
    assert.ok(production);
    production.policy.maxBackups = 30;
    const problem = {
      message: 'It is other.',
      next: 'Look.',
      code: 'core.planChanged',
      cancelled: false,
    };
    await show({ settings, problem, overtaken: true });
    await screen.page.getByRole('heading', { name: 'The settings were changed' }).waitFor();
    assert.equal(await kept(1).inputValue(), '3');
    assert.match(await screen.page.locator('#policy .lead').first().innerText(), /30 in total/);
    assert.match(await screen.page.getByRole('status').innerText(), /settings were changed/);
  });

  it('shows the new settings after they were sent, and clears the edits', async () => {
    await show();
    await kept(1).fill('3');
    const settings = retentionSettings();
    const [first] = settings.kinds[0]?.policy.schedules ?? [];
    assert.ok(first);
    first.count = 3;
    const shown = shownRetention({ settings, saved: 'production', values: { title: 'shop' } });
    await screen.reply({ type: 'cluster', shown });
    await screen.page.getByRole('heading', { name: 'Changed: Production' }).waitFor();
    await show({ settings });
    assert.equal(await screen.page.getByText('edited').filter({ visible: true }).count(), 0);
    assert.ok(await button('Review the Change…').isDisabled());
  });

  it('can be cancelled while loading, and shows a failure with its code and next step @once', async () => {
    await screen.reply({
      type: 'cluster',
      shown: { cluster: 'shop', system: 'Upsun', platform: { settings: true }, busy: 'reading' },
    });
    await button('Cancel').click();
    assert.deepEqual(await last(), { type: 'cancel' });
    const problem = {
      message: 'It is denied.',
      next: 'Be an admin.',
      code: 'upsun.denied',
      cancelled: false,
    };
    await screen.reply({ type: 'cluster', shown: { cluster: 'shop', system: 'Upsun', problem } });
    await screen.page.getByRole('heading', { name: 'It is denied.' }).waitFor();
    const main = screen.page.locator('main');
    await main.getByText('Be an admin.').waitFor();
    assert.ok(await main.getByText('upsun.denied').isHidden());
    await main.getByLabel('Details: It is denied.').click();
    await main.getByText('upsun.denied').waitFor();
    await button('Refresh').click();
    assert.deepEqual(await last(), { type: 'refresh' });
  });

  it('fits a narrow window, and every control has a name', async () => {
    await screen.page.setViewportSize({ width: 400, height: 800 });
    await show();
    await kept(1).fill('3');
    await screen.page.getByText('With the change', { exact: true }).waitFor();
    const { width, nameless } = await screen.measureLayout();
    assert.ok(width <= 400, `${width}`);
    assert.deepEqual(nameless, []);
  });
});
