import assert from 'node:assert/strict';
import { ScreenPage } from '../../support/pages/screenPage';
import { quorumRecoverySheet, type RecoveryState } from '../../../src/sheets/recovery';
import type { Recovery, RecoveryStep } from '../../../src/core/ports';
import type { SheetRequest } from '../../../src/vscode/ui/webviewPage';

const step = (
  change: Partial<RecoveryStep> & Pick<RecoveryStep, 'id' | 'title'>,
): RecoveryStep => ({
  detail: 'What it does and what it means.',
  state: 'waiting',
  destructive: false,
  commands: [],
  automatic: true,
  ...change,
});

const walk: Recovery = {
  summary: 'Of 3 managers 1 answers, and 2 are needed.',
  state: 'lost',
  steps: [
    step({
      id: 'look',
      title: 'Look at the engines',
      state: 'done',
      facts: [
        ['node1', 'manager, no leader'],
        ['a-name-without-any-end.of.a.datacenter.example.com', 'no connection'],
      ],
    }),
    step({
      id: 'force',
      title: 'Make a new swarm of one manager',
      state: 'next',
      destructive: true,
      consequence: 'The other managers have to be joined anew.',
      commands: ['# On node1:', 'docker swarm init --force-new-cluster --advertise-addr 10.0.0.1'],
      questions: [{ field: 'address', title: 'Address at which other nodes reach it', value: '' }],
    }),
    step({ id: 'join', title: 'Join managers', commands: ['docker swarm join'] }),
  ],
};
const seen: RecoveryState = { cluster: 'prod', recovery: walk, at: '2026-11-22T09:30:00Z' };

describe('The quorum recovery page in a browser @repeatable', function () {
  this.timeout(60_000);
  let screen: ScreenPage<SheetRequest>;

  beforeEach(async () => {
    screen = await ScreenPage.open('sheet', { width: 320 });
  });
  afterEach(async () => {
    const { browserErrors } = screen;
    await screen.close();
    assert.deepEqual(browserErrors, []);
  });

  const show = (shown: RecoveryState) => screen.reply({ shown: quorumRecoverySheet(shown) });
  const focused = () => screen.page.evaluate(() => document.activeElement?.id);

  it('fits a narrow window with everything expanded, and every control has a name', async () => {
    await show(seen);
    await screen.page.getByText('Join managers').click();
    await screen.page.getByText('docker swarm join').waitFor();
    const { width, nameless } = await screen.measureLayout();
    assert.equal(width, 320);
    assert.deepEqual(nameless, []);
  });

  it('draws a frame around the current step only', async () => {
    await show(seen);
    const outlines = await screen.page.locator('.item').evaluateAll((items) => {
      document.body.style.setProperty('--vscode-focusBorder', 'blue');
      return items.map((item) => getComputedStyle(item).outlineStyle);
    });
    assert.deepEqual(outlines, ['none', 'solid', 'none']);
  });

  it('keeps the keyboard focus while the engines are queried', async () => {
    await show(seen);
    await screen.page.getByRole('button', { name: 'Refresh' }).focus();
    await screen.page.keyboard.press('Enter');
    await show({ ...seen, busy: { kind: 'reading' } });
    assert.equal(await focused(), 'cancel');
    await show(seen);
    assert.equal(await focused(), 'refresh');
    assert.deepEqual(await screen.sent(), [{ type: 'ready' }, { type: 'refresh', on: undefined }]);
  });

  it('returns the focus to a step that did not succeed, and moves it on after a success', async () => {
    await show(seen);
    await screen.page.getByLabel('Address').fill('10.0.0.1');
    await screen.page.getByRole('button', { name: 'Run Step…' }).focus();
    await screen.page.keyboard.press('Enter');
    const { title = '' } = walk.steps[1] ?? {};
    await show({
      ...seen,
      busy: { kind: 'running', step: title },
    });
    const problem = { message: 'It failed.', next: 'Look.', code: 'a.b', cancelled: false };
    await show({ ...seen, problem });
    assert.equal(await focused(), 'take-force');
    assert.equal(await screen.page.getByLabel('Address').inputValue(), '10.0.0.1');
    const [, ...requests] = await screen.sent();
    assert.deepEqual(requests, [
      { type: 'answer', on: '0.force.address', value: '10.0.0.1' },
      { type: 'take', on: 'force' },
    ]);
    const further = walk.steps.map((s): RecoveryStep => {
      if (s.id === 'force') return { ...s, state: 'done' };
      return s.id === 'join' ? { ...s, state: 'next' } : s;
    });
    await show({ ...seen, recovery: { ...walk, steps: further }, taken: 'Make a new swarm' });
    const heading = screen.page
      .locator('[aria-current=step]')
      .getByRole('heading', { name: /Join managers/ });
    assert.ok(await heading.evaluate((element) => element === document.activeElement));
  });
});
