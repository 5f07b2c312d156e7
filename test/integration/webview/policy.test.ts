import assert from 'node:assert/strict';
import type { PolicyRequest, ShownPolicy } from '../../../src/runtime/messages/policyMessages';
import type { Sheet } from '../../../src/core/model/sheet';
import { startCpuTimer } from '../../support/pages/browser';
import { backupsEvery, shownPolicy } from '../../support/pages/samplePolicy';
import { ScreenPage } from '../../support/pages/screenPage';

const change = { id: 'fix', on: 'Change… Retention', title: 'Change…' };
const values: Sheet = {
  title: 'prod',
  verdict: { tone: 'good', title: 'Restorable' },
  sections: [
    { id: 'settings', title: 'Settings', facts: [['Retention', '7 daily', { actions: [change] }]] },
  ],
};

describe('The form of a cluster’s policy in a browser @repeatable', function () {
  this.timeout(180_000);
  let screen: ScreenPage<PolicyRequest>;

  beforeEach(async () => (screen = await ScreenPage.open('cluster')));
  afterEach(async () => {
    const { browserErrors } = screen;
    await screen.close();
    assert.deepEqual(browserErrors, []);
  });

  const show = async (shown: ShownPolicy = shownPolicy()) => {
    await screen.reply({ type: 'cluster', shown });
    await screen.page.getByRole('heading', { level: 1, name: shown.cluster }).waitFor();
  };
  const button = (name: string) => screen.page.getByRole('button', { name, exact: true });
  const kept = (row: number) =>
    screen.page.getByRole('group', { name: `Schedule ${row}` }).getByLabel('keep the newest');
  const slider = () => screen.page.getByRole('slider', { name: 'Date' });
  const drawing = () => screen.page.locator('.lane');
  const focused = () => screen.page.evaluate(() => document.activeElement?.id);
  const last = async () => (await screen.sent()).at(-1);

  it('lists the backups that an edit would delete before it is saved, and asks for a review', async () => {
    await show();
    await kept(1).fill('10');
    const gone = screen.page.getByRole('table', { name: 'When backups are deleted' });
    await gone.waitFor();
    assert.equal(await gone.locator('tbody tr').count(), 13);
    assert.match(await gone.innerText(), /the policy keeps only 10 hourly backups/);
    await screen.page.getByText('With the change', { exact: true }).waitFor();
    await button('Review the Change…').click();
    const sent = await last();
    assert.equal(sent?.type, 'review');
    assert.deepEqual(sent.edited, {
      ...shownPolicy().own,
      schedules: [
        { interval: '1h', count: 10 },
        { interval: '1d', count: 7 },
        { interval: '1M', count: 6 },
      ],
    });
  });

  it('shows the effect beside the field, with the review button visible and every control named, at 300 pixels', async () => {
    await screen.page.setViewportSize({ width: 300, height: 700 });
    await show();
    await kept(1).fill('10');
    const told = screen.page.locator('#effect');
    await told.getByText('Saving deletes 13 backups, the oldest from').waitFor();
    for (const one of [kept(1), told, button('Review the Change…')]) {
      const box = await one.boundingBox();
      assert.ok(box !== null && box.y > 0 && box.y + box.height <= 700, JSON.stringify(box));
    }
    await screen.page.getByText('With the change', { exact: true }).waitFor();
    const { width, nameless } = await screen.measureLayout();
    assert.ok(width <= 300, `${width}`);
    assert.deepEqual(nameless, []);
  });

  it('saves a draft of the edits, and shows it again when it is reopened', async () => {
    await show();
    await kept(1).fill('10');
    const kept10 = (await screen.sent()).findLast(({ type }) => type === 'keep');
    assert.ok(kept10?.type === 'keep');
    await screen.close();
    screen = await ScreenPage.open('cluster');
    const { at: _, ...unread } = shownPolicy({ draft: kept10.draft });
    await show(unread);
    await show(shownPolicy({ draft: kept10.draft }));
    await screen.page.getByRole('heading', { name: 'Not saved yet' }).waitFor();
    assert.equal(await kept(1).inputValue(), '10');
    await button('Cancel').click();
    assert.deepEqual((await screen.sent()).slice(-2), [
      { type: 'keep', draft: '' },
      { type: 'leave' },
    ]);
  });

  it('opens in place of the values, and gives the focus back to its button', async () => {
    await show(shownPolicy({ values }));
    await button('Change…').press('Enter');
    assert.deepEqual(await last(), { type: 'fix', on: change.on });
    await show();
    assert.equal(await focused(), 'policy-title');
    await button('All Settings').press('Enter');
    assert.deepEqual(await last(), { type: 'leave' });
    await show(shownPolicy({ values }));
    assert.equal(await focused(), `fix-${change.on}`);
  });

  it('keeps unsaved edits while the values are shown, and says so', async () => {
    await show();
    await kept(1).fill('10');
    await show(shownPolicy({ values }));
    await screen.page.getByRole('heading', { name: 'Not saved yet' }).waitFor();
    await button('Continue Editing').click();
    assert.deepEqual(await last(), { type: 'edit' });
    await show();
    assert.equal(await kept(1).inputValue(), '10');
  });

  it('says "Saved" above the values, but not in the form', async () => {
    await show();
    await kept(1).fill('10');
    await show(shownPolicy({ values, saved: 'cluster' }));
    assert.deepEqual(await screen.page.locator('.banner h2').allInnerTexts(), [
      'Saved',
      'Restorable',
    ]);
    assert.equal(await screen.page.locator(':focus').innerText(), 'Saved');
    assert.match(await screen.page.getByRole('status').innerText(), /^Saved\./);
    await show(shownPolicy({ saved: 'cluster' }));
    assert.equal(await screen.page.locator('.banner').count(), 0);
  });

  it('draws no forecast for more than one backup per minute, and says so', async () => {
    await show(shownPolicy({ own: { schedules: [{ interval: '2s', count: 30 }] } }));
    await screen.page.getByText('more than one backup per minute').waitFor();
    assert.ok(!(await slider().isVisible()));
    await screen.page.getByLabel('Unit').selectOption('hours');
    await drawing().first().waitFor();
  });

  it('shows an error beside an invalid field, and disables the review', async () => {
    await show();
    await screen.page.getByText('More settings (2 set)').click();
    const zone = screen.page.getByLabel('Time zone');
    await zone.fill('Nowhere');
    assert.match(
      await screen.page.locator('.text-field', { has: zone }).locator('.problem').innerText(),
      /time zone/,
    );
    assert.equal(await zone.getAttribute('aria-invalid'), 'true');
    assert.ok(await button('Review the Change…').isDisabled());
    await button('Cancel').click();
    assert.equal(await zone.inputValue(), '');
  });

  it('shows the backups and their total size on the chosen date', async () => {
    await show();
    assert.match(
      (await slider().getAttribute('aria-valuetext')) ?? '',
      /^3 May.*: \d+ backups, the oldest .*12 months old/,
    );
    const inAYear = await drawing().innerText();
    assert.match(inAYear, /\d+ backups, [\d.]+ MB.*pin/s);
    await slider().press('Home');
    await drawing()
      .getByText(/^26 backups, /)
      .waitFor();
  });

  it('begins with one question, and fills in the schedules from the answer', async () => {
    const { own: _, inherited: _i, ...bare } = shownPolicy({ backups: [] });
    await show(bare);
    await screen.page.getByText('No automatic backups yet.').waitFor();
    await screen.page
      .getByText(/Can’t be estimated before the first backup/)
      .first()
      .waitFor();
    assert.equal(await screen.page.getByRole('textbox').count(), 0);
    const often = screen.page.getByRole('combobox', { name: 'Back up' });
    const long = screen.page.getByRole('combobox', { name: 'Keep these for' });
    await often.selectOption('every day');
    assert.equal(await long.inputValue(), 'year');
    await screen.page.getByLabel('Time of day').waitFor();
    await screen.page.getByText('Keeps 7 daily, 4 weekly, 12 monthly backups.').waitFor();
    await screen.page.getByText('Edit schedules').click();
    assert.equal(await screen.page.getByRole('group', { name: /^Schedule / }).count(), 3);
    await long.selectOption('a month');
    assert.equal(await kept(1).inputValue(), '30');
    await kept(1).fill('31');
    assert.deepEqual([await often.inputValue(), await long.inputValue()], ['d', 'custom']);
    await screen.page
      .getByText('The schedules must run in the background, or in VS Code.')
      .waitFor();
  });

  it('turns off the file’s schedules for "off"', async () => {
    const { own: _, ...rest } = shownPolicy();
    await show({ ...rest, inherited: { schedules: [{ interval: '1d', count: 7 }] } });
    await screen.page.getByRole('combobox', { name: 'Back up' }).selectOption('off');
    await button('Review the Change…').click();
    assert.deepEqual(await last(), { type: 'review', kind: 'cluster', edited: { schedules: [] } });
  });

  it('opens the settings if a restored field is not valid', async () => {
    await show(
      shownPolicy({ draft: JSON.stringify({ cluster: { lines: { timeZone: 'Nowhere' } } }) }),
    );
    await screen.page.getByText('Unknown time zone.').waitFor();
  });

  it('gives a cluster its own schedules, and switches back to those of the file', async () => {
    const { own: _, ...rest } = shownPolicy();
    await show({ ...rest, inherited: { schedules: [{ interval: '1d', count: 7 }] } });
    await screen.page.getByText('This is the default of the configuration file.').waitFor();
    await screen.page.getByText('Edit schedules').click();
    assert.ok(await kept(1).evaluate((field: HTMLInputElement) => field.readOnly));
    await button('Set Schedules for This Cluster').click();
    assert.equal(await focused(), 'follow');
    await kept(1).fill('8');
    await button('Use Defaults').click();
    assert.equal(await focused(), 'own');
    assert.equal(await kept(1).inputValue(), '7');
    assert.ok(await button('Review the Change…').isDisabled());
  });

  it('shows the review with the backups to delete, saves the shown plan, and goes back', async () => {
    const item = { severity: 'warning', code: 'policy.goes', title: '13 backups go' } as const;
    await show(shownPolicy({ review: { kind: 'cluster', items: [item], asks: true, number: 4 } }));
    assert.equal(await focused(), 'review-title');
    await screen.page.getByText('13 backups go').waitFor();
    await button('Save…').click();
    assert.deepEqual(await last(), { type: 'save', on: '4' });
    await button('Back').click();
    assert.deepEqual(await last(), { type: 'back' });
    const review = { kind: 'cluster', items: [item], asks: true, number: 4 };
    await show(shownPolicy({ review, busy: 'saving' }));
    assert.equal(await screen.page.getByText('Nothing has been changed yet').count(), 0);
  });

  it('opens the configuration at a setting that can only be edited there', async () => {
    await show();
    await button('Open encryption in the configuration').click();
    assert.deepEqual(await last(), { type: 'open', on: 'encryption' });
    await button('Run Schedules in the Background…').click();
    assert.deepEqual(await last(), { type: 'agent' });
  });

  it('changes the retention of manual backups without a schedule or verification', async () => {
    const backups = backupsEvery(96, 4).map((backup) => ({ ...backup, scheduled: false }));
    await show(shownPolicy({ own: {}, inherited: {}, backups }));
    const often = screen.page.getByRole('combobox', { name: 'Back up' });
    await often.selectOption('every day');
    await often.selectOption('off');
    await screen.page.getByLabel('Keep manual backups').selectOption('for a week');
    await screen.page.getByText('Saving deletes 2 backups, the oldest from 21 Apr').waitFor();
    await screen.page.getByRole('cell', { name: 'With the first backup after 6 May' }).waitFor();
    await button('Save').click();
    assert.deepEqual(await last(), {
      type: 'review',
      kind: 'cluster',
      edited: { keepManual: '1w' },
      saves: true,
    });
  });

  it('says that a platform does not allow deleting', async () => {
    await show(shownPolicy({ platform: { settings: false, refusal: 'UCP refuses' } }));
    await screen.page.getByText('UCP refuses, so only those in the backup folder').waitFor();
  });

  it('keeps the edits if the file was changed meanwhile @once', async () => {
    await show();
    await kept(1).fill('10');
    const problem = { message: 'x', next: 'y', code: 'core.planChanged', cancelled: false };
    await show(shownPolicy({ problem, overtaken: true, inherited: { maxBackups: 50 } }));
    await screen.page
      .getByRole('heading', { name: 'The file was changed while you were editing' })
      .waitFor();
    assert.equal(await kept(1).inputValue(), '10');
    await screen.page.getByText('More settings').click();
    await screen.page.getByText('From the file: 50').waitFor();
  });

  it('stays responsive while the date is moved with 500 backups', async () => {
    await show(shownPolicy({ backups: backupsEvery(1, 500) }));
    await kept(1).fill('400');
    await screen.page.getByText('With the change', { exact: true }).waitFor();
    await slider().focus();
    const worked = await startCpuTimer(screen.page);
    const before = await worked();
    await screen.page.evaluate(() => {
      const input = document.querySelector<HTMLInputElement>('#date');
      for (let day = 1; day <= 20; day += 1) {
        if (input !== null) input.value = String(day);
        input?.dispatchEvent(new Event('input'));
      }
    });
    const ms = ((await worked()) - before) / 20;
    // A generous limit: anything slower would feel sluggish on any machine.
    assert.ok(ms < 500, `${ms} ms a step`);
  });
});
