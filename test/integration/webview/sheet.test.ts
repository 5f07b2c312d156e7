import assert from 'node:assert/strict';
import { sampleSheet } from '../../support/pages/sampleSheet';
import { ScreenPage } from '../../support/pages/screenPage';

describe('a sheet on a page @repeatable', () => {
  it('shows text as text at 300 px, and keeps focus and typing when it changes', async () => {
    const screen = await ScreenPage.open('sheet', { width: 300 });
    const { page } = screen;
    const text = `<img src=x>${'long'.repeat(40)}`;
    await screen.reply({ shown: sampleSheet('first') });
    await page.getByLabel('Node').fill('no');
    await screen.reply({ shown: sampleSheet(text) });
    await page.keyboard.type('de1\n');
    await page.getByRole('button', { name: 'Restore…' }).click();
    assert.deepEqual(await screen.sent(), [
      { type: 'ready' },
      { type: 'answer', on: 'node', value: 'node1' },
      { type: 'restore', on: undefined },
    ]);
    assert.equal(await page.locator('h1').textContent(), text);
    assert.deepEqual(await screen.measureLayout(), { width: 300, nameless: [] });
    assert.deepEqual(await page.locator('tbody th').allTextContents(), ['large', 'small']);
    await page.getByRole('button', { name: 'Size' }).click();
    assert.deepEqual(await page.locator('tbody th').allTextContents(), ['small', 'large']);
    assert.deepEqual(screen.browserErrors, []);
    await screen.close();
  });

  it('shows a code only behind Details, and a folded section only on request', async () => {
    const screen = await ScreenPage.open('sheet');
    const { page } = screen;
    const notices = [{ tone: 'bad', badge: 'Blocked', title: 'No leader', code: 'x.noLeader' }];
    const sections = [
      { id: 'fine', title: 'Notes', text: 'The versions match.', folded: true },
      { id: 'items', title: 'Problems', notices },
    ];
    await screen.reply({ shown: { title: 'Plan', sections } });
    const text = () => page.locator('main').innerText();
    assert.match(await text(), /No leader\s+Details\s+Notes$/);
    await page.getByLabel('Details: No leader').press('Enter');
    await page.getByText('Notes').click();
    assert.match(await text(), /x\.noLeader.*The versions match/s);
    await screen.close();
  });
});
