import assert from 'node:assert/strict';
import type {
  HistoryRequest,
  ListedVersion,
  ShownHistory,
} from '../../../src/runtime/messages/historyMessages';
import { versionLines } from '../../../src/core/contents/changeLines';
import { ScreenPage } from '../../support/pages/screenPage';

const backupOf = (day: number) => ({
  id: `B${day}`,
  created: new Date(Date.UTC(2026, 0, day)).toISOString(),
});
const valueOf = (text: string) => ({
  kind: 'key',
  size: text.length,
  content: { bytes: Buffer.from(text), facts: {} },
});

/** An object that changed every day. */
function historyOf(count: number, more: Partial<ShownHistory> = {}): ShownHistory {
  const versions = Array.from({ length: count }, (_, at): ListedVersion => {
    const day = count - at;
    const object = { kind: 'key', size: 3 };
    const change =
      day === 1
        ? { change: 'added' as const }
        : { change: 'changed' as const, after: backupOf(day - 1) };
    return { ...backupOf(day), ...object, ...change };
  });
  return {
    cluster: 'prod',
    path: 'kv/a',
    versions,
    covering: versions.map(({ created }) => created).reverse(),
    first: 0,
    values: {},
    current: { state: 'same' },
    canRestore: true,
    notices: [],
    ...more,
  };
}

describe('the history page @repeatable', () => {
  let screen: ScreenPage<HistoryRequest>;
  const button = (name: string | RegExp) => screen.page.getByRole('button', { name });
  const lastSent = async () => (await screen.sent()).at(-1);
  beforeEach(async () => {
    screen = await ScreenPage.open('history', { width: 300 });
  });
  afterEach(async () => {
    assert.deepEqual(screen.browserErrors, []);
    await screen.close();
  });

  it('shows a difference or the value as text at 300 px, and folds a long value', async () => {
    const text = `<img src=x>${'long'.repeat(40)}`;
    const [before, after] = ['old', text].map((line) => valueOf(`${line}\n${'same\n'.repeat(30)}`));
    const values = { B2: versionLines(after, { before }) };
    await screen.reply({ shown: historyOf(2, { path: `kv/${text}`, values }) });
    const lines = () => screen.page.locator('.line').allTextContents();
    assert.deepEqual(await lines(), ['removed: old', `added: ${text}`, 'same', 'same']);
    assert.deepEqual(await screen.measureLayout(), { width: 300, nameless: [] });
    await button(/^Open Diff/).click();
    assert.deepEqual(await lastSent(), { type: 'openDiff', on: 'B2' });
    await button('Values').click();
    assert.equal((await lines()).length, 12);
    await button('Show 19 More Lines').click();
    assert.equal((await lines()).length, 31);
  });

  it('turns to the page of a version that is chosen on the timeline, and focuses it', async () => {
    await screen.reply({ shown: historyOf(500) });
    assert.equal(await screen.page.locator('.version').count(), 21);
    await screen.page.getByRole('listbox', { name: 'Versions' }).focus();
    for (const key of ['Home', 'Enter']) await screen.page.keyboard.press(key);
    assert.deepEqual(await lastSent(), { type: 'show', on: 'B1' });
    await screen.reply({ shown: historyOf(500, { first: 480 }) });
    assert.match(await screen.page.locator(':focus').innerText(), /^Oldest version/);
    await screen.page.getByText('481 to 500 of 500').waitFor();
    await button('Show Newer').click();
    assert.deepEqual(await lastSent(), { type: 'show', on: 'B40' });
  });

  it('restores an object that was deleted in the cluster from its newest version, if the type can', async () => {
    const current = { state: 'removed' } as const;
    await screen.reply({ shown: historyOf(2, { current }) });
    await button('Restore Deleted Object…').click();
    assert.deepEqual(await lastSent(), { type: 'restore', on: 'B2' });
    await screen.reply({ shown: historyOf(2, { current, canRestore: false }) });
    assert.equal(await button(/^Restore/).count(), 0);
  });

  it('can be cancelled, and says why the cluster or a value was not read @once', async () => {
    await screen.reply({
      shown: historyOf(0, { versions: undefined, progress: 'Reading the index' }),
    });
    await button('Cancel').click();
    assert.equal((await lastSent())?.type, 'cancel');
    const current = { state: 'unknown', reason: 'No response.', canRead: true } as const;
    await screen.reply({ shown: historyOf(1, { current, values: { B1: 'It is damaged.' } }) });
    assert.match(
      await screen.page.locator('.versions').innerText(),
      /not known.*No response.*could not be read. It is damaged/s,
    );
    await button('Read Current Value').click();
    assert.equal((await lastSent())?.type, 'readCurrent');
  });

  it('does not say that no backup contains an object if some were not read', async () => {
    await screen.reply({ shown: historyOf(0) });
    await screen.page.getByRole('heading', { name: 'No backup contains this object.' }).waitFor();
    await screen.reply({
      shown: historyOf(0, { notices: [{ tone: 'warning', title: '1 locked backup' }] }),
    });
    await screen.page
      .getByRole('heading', { name: 'No backup that was read contains this object.' })
      .waitFor();
    await button('Select Another Object…').click();
    assert.equal((await lastSent())?.type, 'chooseObject');
  });
});
