import assert from 'node:assert/strict';
import { withSafetyDecided } from '../../../src/core/operations/restore/safetyPlan';
import type { HostedBackup } from '../../../src/core/model/model';
import type { HostedRestorePlan } from '../../../src/core/model/plan';
import type { PlanRequest, ShownPlan } from '../../../src/runtime/messages/planMessages';
import { ScreenPage } from '../../support/pages/screenPage';
import { hostedPage } from '../../../src/vscode/contents/hostedPage';
import { sampleEntry } from '../../support/editor/entries';
import type { SheetRequest } from '../../../src/vscode/ui/webviewPage';
import { platformBackup } from '../../support/editor/platformBackup';

const backup: HostedBackup = {
  id: 'nightly-0b7c1a52-33f1-4a54-9d0c-0d9a3b1c2d3e',
  name: 'nightly',
  group: 'main',
  state: 'failed',
  stateText: 'STATUS_ERROR',
  automated: true,
  restore: 'It failed.',
  created: '2026-05-03T10:00:00Z',
  bytes: 4096,
  error: 'no leader',
  parts: [
    { name: 'marathon', state: 'failed', stateText: 'STATUS_ERROR', error: 'no leader' },
    { name: 'mesos', state: 'ready', stateText: 'STATUS_READY' },
  ],
  restores: [
    {
      state: 'ready',
      stateText: 'STATUS_READY',
      at: '2026-05-04T10:00:00Z',
      parts: [{ name: 'marathon', state: 'ready', stateText: 'STATUS_READY' }],
    },
  ],
  facts: [
    ['DC/OS version', '2.1'],
    ['Timestamp', 'raw'],
  ],
};
const entry = sampleEntry('dcos');

describe('The page of a backup on a platform, in a browser @repeatable', function () {
  this.timeout(180_000);
  let page: ScreenPage<SheetRequest>;

  beforeEach(async () => (page = await ScreenPage.open('sheet', { width: 400 })));
  afterEach(() => page.close());
  const show = ({ hosted = backup, gone = false } = {}) =>
    page.reply({ shown: hostedPage({ entry, backup: platformBackup(hosted), gone }, []) });

  it('shows all details, components and restores as text, within 400 pixels', async () => {
    await show();
    const text = await page.page.locator('main').innerText();
    for (const known of [
      'Failed',
      'no leader',
      'Restore 1 from this backup: done',
      'automated',
      '4,096 bytes',
      '2.1',
      'The platform offers no download.',
      'Only Marathon’s state',
    ]) {
      assert.ok(text.includes(known), `${known} is not in ${text}`);
    }
    assert.doesNotMatch(text, /STATUS_|Timestamp/);
    const wide = await page.page.evaluate(() => document.documentElement.scrollWidth);
    assert.ok(wide <= 400, `${wide} pixels wide`);
    assert.match(await page.page.getByRole('status').innerText(), /Failed\. no leader/);
    assert.deepEqual(page.browserErrors, []);
  });

  it('marks the state of each component, also while the backup runs', async () => {
    await show({ hosted: { ...backup, state: 'inProgress' } });
    assert.equal(await page.page.locator('.fact .codicon-error').count(), 1);
    assert.match(await page.page.locator('main').innerText(), /In progress/);
  });

  it('offers only the actions that are possible', async () => {
    await show();
    const button = (name: string) => page.page.getByRole('button', { name });
    assert.ok(await button('Restore…').isDisabled());
    assert.equal(await button('Download to Backup Folder…').count(), 0);
    await show({ hosted: { ...backup, state: 'ready', restore: true } });
    for (const name of ['Restore…', 'Refresh']) {
      await button(name).click();
    }
    assert.deepEqual(
      (await page.sent()).map(({ type }) => type),
      ['ready', 'restore', 'refresh'],
    );
    await show({ gone: true });
    assert.ok(await button('Restore…').isDisabled());
    const text = await page.page.locator('main').innerText();
    assert.match(text, /no longer list/i);
  });
});

describe('The plan of a restore on a platform, in a browser @repeatable', function () {
  this.timeout(180_000);
  let page: ScreenPage<PlanRequest>;

  beforeEach(async () => (page = await ScreenPage.open('plan', { width: 400 })));
  afterEach(() => page.close());

  const target = {
    answer: 'target',
    title: 'Environment to restore to',
    value: 'main',
    options: ['main', 'staging'].map((value) => ({ value, label: value })),
  };
  const plan: HostedRestorePlan = {
    cluster: 'shop',
    system: 'upsun',
    source: 'nightly',
    backup: { ...backup, state: 'ready', stateText: 'CREATED', restore: true },
    items: [
      { severity: 'info', code: 'x.target', title: 'It goes back to main', questions: [target] },
      { severity: 'warning', code: 'x.all', title: 'All of main is replaced', destructive: true },
    ],
    choices: {},
    possible: true,
    safetyBackup: true,
    fingerprint: 'x',
  };
  const show = (more: Partial<ShownPlan> = {}) =>
    page.reply({
      type: 'plan',
      shown: {
        plan,
        backupName: 'nightly',
        system: 'Upsun / Platform.sh',
        covers: 'Code and data. Git does not change.',
        dryRun: false,
        series: 1,
        edit: 0,
        choices: {},
        safetyBackup: true,
        state: 'planned',
        ...more,
      },
    });

  it('shows the backup, the default answers and the safety backup', async () => {
    await show();
    const text = await page.page.locator('main').innerText();
    assert.match(
      text,
      /All of main is replaced.*What changes.*Choices.*Environment to restore to/s,
    );
    assert.doesNotMatch(text, /Note|x\.target/);
    assert.match(text, /Git does not change/);
    assert.match(text, /A safety backup is made first/);
    assert.doesNotMatch(text, /Not answered/);
    const list = page.page.getByLabel(target.title);
    assert.equal(await list.inputValue(), 'main');
    const wide = await page.page.evaluate(() => document.documentElement.scrollWidth);
    assert.ok(wide <= 400, `${wide} pixels wide`);
    await list.selectOption('staging');
    const choices = { answers: { target: 'staging' } };
    await show({ edit: 1, choices });
    await page.page.getByLabel(/Make a safety backup/).uncheck();
    assert.deepEqual((await page.sent()).slice(1), [
      { type: 'choose', edit: 1, choices, safetyBackup: true },
      { type: 'choose', edit: 2, choices, safetyBackup: false },
    ]);
    // The shown choices are not planned yet.
    assert.ok(await page.page.getByRole('button', { name: 'Restore…' }).isDisabled());
    await show({ edit: 2, choices, safetyBackup: false, plan: { ...plan, safetyBackup: false } });
    await page.page.getByRole('button', { name: 'Restore…' }).click();
    assert.deepEqual((await page.sent()).at(-1), { type: 'restore', edit: 2 });
    assert.match(await page.page.locator('main').innerText(), /No safety backup/);
    assert.deepEqual(page.browserErrors, []);
  });

  it('says why there can be no safety backup, and offers to go on without it', async () => {
    const noSafetyBackup = 'It would replace the backup that you want to restore.';
    await show({ plan: withSafetyDecided({ ...plan, noSafetyBackup }, true) });
    const restore = page.page.getByRole('button', { name: 'Restore…' });
    assert.ok(await restore.isDisabled());
    assert.ok((await page.page.locator('main').innerText()).includes(noSafetyBackup));

    const box = page.page.getByLabel(/Make a safety backup/);
    await box.uncheck();
    const chosen = { type: 'choose', edit: 1, choices: {}, safetyBackup: false };
    assert.deepEqual((await page.sent()).at(-1), chosen);
    const unsaved = withSafetyDecided({ ...plan, noSafetyBackup }, false);
    await show({ edit: 1, safetyBackup: false, plan: unsaved });
    await restore.click();
    assert.equal(await box.isChecked(), false);
  });

  it('can be planned again after a failure', async () => {
    await show({ outcome: { kind: 'failed', message: 'It broke.' } });
    await page.page.getByRole('button', { name: 'Plan Again' }).click();
    assert.deepEqual((await page.sent()).at(-1), { type: 'replan' });
  });
});
