import assert from 'node:assert/strict';
import { sampleSheet } from '../../support/pages/sampleSheet';
import { ScreenPage } from '../../support/pages/screenPage';

describe('a sheet on a page', () => {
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
});
