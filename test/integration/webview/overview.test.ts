import assert from 'node:assert/strict';
import type { OverviewRequest } from '../../../src/runtime/messages/overviewMessages';
import { sampleCluster, sampleMarks, sampleOverview } from '../../support/pages/sampleOverview';
import { ScreenPage } from '../../support/pages/screenPage';

describe('The overview in a browser @repeatable', function () {
  this.timeout(180_000);
  let screen: ScreenPage<OverviewRequest>;

  beforeEach(async () => (screen = await ScreenPage.open('overview')));
  afterEach(async () => {
    const { browserErrors } = screen;
    await screen.close();
    assert.deepEqual(browserErrors, []);
  });

  const lane = (name: string) => screen.page.getByRole('listbox', { name: `Backups of ${name},` });
  const last = async () => (await screen.sent()).at(-1);
  const press = async (...keys: string[]) => {
    for (const key of keys) await screen.page.keyboard.press(key);
  };
  const backup = (cluster: string, at: number) => ({ cluster, id: `${cluster}-${at}` });
  const overdue = sampleCluster('a-cluster-with-a-very-long-name-in-another-region', {
    state: 'atRisk',
    verdict: { label: 'At risk · backup overdue', tone: 'warning', icon: 'warning' },
    nextStep: { title: 'Run Schedules', isFix: true },
  });

  it('opens one backup and compares two by keyboard, and gives a screen reader each one', async () => {
    const marks = { prod: sampleMarks('prod', 30, 24), shop: sampleMarks('shop', 3, 24) };
    await screen.reply(
      sampleOverview([sampleCluster('prod'), sampleCluster('shop', { canCompare: false })], marks),
    );
    await lane('prod').focus();
    await press('ArrowLeft', 'PageUp');
    const option = lane('prod').getByRole('option', { name: /Apr.* · restorable · number 18$/ });
    assert.equal(await option.getAttribute('aria-posinset'), '19');
    assert.equal(
      await lane('prod').getAttribute('aria-activedescendant'),
      await option.getAttribute('id'),
    );
    await press('Space');
    await lane('prod').getByRole('option', { selected: true }).waitFor();
    assert.deepEqual(await last(), { type: 'ready' });
    await press('End', 'Space');
    assert.deepEqual(await last(), {
      type: 'compare',
      backups: [backup('prod', 18), backup('prod', 29)],
    });
    await press('Escape', 'Home', 'Enter');
    assert.deepEqual(await last(), { type: 'open', backup: backup('prod', 0) });
    // Backups that can't be compared are opened.
    await press('ArrowDown', 'Space');
    assert.deepEqual(await last(), { type: 'open', backup: backup('shop', 2) });
  });

  it('shows 50 clusters with 10,000 backups in few elements, and lets the pointer reach each backup', async () => {
    const clusters = Array.from({ length: 50 }, (_, at) => sampleCluster(`c${at}`));
    const marks = Object.fromEntries(clusters.map(({ key }) => [key, sampleMarks(key, 200, 1)]));
    await screen.reply({ ...sampleOverview(clusters, marks), reveal: 'c42' });
    await screen.page.locator(':focus', { hasText: 'c42' }).waitFor();
    assert.ok((await screen.page.locator('main *').count()) < 2_500);
    await screen.page.getByRole('searchbox').fill('c42');
    await lane('c41').waitFor({ state: 'detached' });
    await screen.page.getByRole('button', { name: 'Year' }).click();
    const { width = 0 } = (await lane('c42').boundingBox()) ?? {};
    await lane('c42').click({ position: { x: width - 14, y: 36 } });
    await screen.page.locator('.mark-list').getByText('number 190').click();
    assert.deepEqual(await last(), { type: 'open', backup: backup('c42', 190) });
  });

  it('explains a mark with its bar and its size, and the count at the left edge', async () => {
    const words = { amountText: '3 objects added', sizeText: 'Size: 2 kB' };
    const marks = sampleMarks('prod', 35, 24).map((mark) => ({ ...mark, ...words }));
    await screen.reply(sampleOverview([sampleCluster('prod')], { prod: marks }));
    const tooltip = screen.page.locator('.tooltip');
    await lane('prod').press('ArrowLeft');
    assert.match(await tooltip.innerText(), /number 33\s+3 objects added\s+Size: 2 kB$/);
    await lane('prod')
      .getByRole('option', { name: /3 objects added · Size: 2 kB$/ })
      .waitFor();
    await lane('prod').getByText('4 older backups').hover({ force: true });
    await tooltip.getByText('4 backups from before this time range').waitFor();
  });

  it('keeps the backups and the focus when only a verdict changes', async () => {
    const { key } = overdue;
    await screen.reply(
      sampleOverview([sampleCluster('prod'), sampleCluster(key)], {
        prod: sampleMarks('prod', 5, 24),
      }),
    );
    await lane('prod').press('Home');
    await screen.reply(sampleOverview([overdue, sampleCluster('prod')]));
    await screen.page
      .getByRole('status')
      .getByText('1 restorable, 1 restorable, but at risk')
      .waitFor();
    await press('Enter');
    assert.deepEqual(await last(), { type: 'open', backup: backup('prod', 0) });
    await screen.page.getByRole('button', { name: `Run Schedules (${key})` }).click();
    assert.deepEqual(await last(), { type: 'run', cluster: key, id: 'Run Schedules' });
  });

  it('fits 300 pixels, and offers the next step without clusters', async () => {
    await screen.page.setViewportSize({ width: 300, height: 700 });
    await screen.reply(sampleOverview([overdue], { [overdue.key]: sampleMarks('a', 40, 24) }));
    await lane(overdue.name).press('End');
    assert.deepEqual(await screen.measureLayout(), { width: 300, nameless: [] });
    await screen.reply({ ...sampleOverview([]), mistake: 'Line 3 is wrong.' });
    await screen.page.getByRole('button', { name: 'Open Configuration' }).click();
    await screen.page.getByRole('button', { name: 'Add Cluster…' }).click();
    assert.deepEqual((await screen.sent()).slice(1), [
      { type: 'openConfiguration' },
      { type: 'addCluster' },
    ]);
  });
});
