import assert from 'node:assert/strict';
import type { Locator } from 'playwright-core';
import type { PolicyRequest } from '../../../src/runtime/messages/policyMessages';
import { shownPolicy } from '../../support/pages/samplePolicy';
import { ScreenPage } from '../../support/pages/screenPage';

/** More stops than any page has. */
const MAX_TAB_STOPS = 200;

describe('The form of a cluster’s policy with the keyboard alone @repeatable', function () {
  this.timeout(180_000);
  let screen: ScreenPage<PolicyRequest>;

  beforeEach(async () => {
    screen = await ScreenPage.open('cluster');
    await screen.reply({ type: 'cluster', shown: shownPolicy() });
    await screen.page.getByRole('heading', { level: 1, name: 'prod' }).waitFor();
  });
  afterEach(async () => {
    const { browserErrors } = screen;
    await screen.close();
    assert.deepEqual(browserErrors, []);
  });

  const press = (key: string) => screen.page.keyboard.press(key);
  /** Presses Tab until the control has the focus. Fails if it never does. */
  const tabTo = async (wanted: Locator) => {
    for (let stop = 0; stop < MAX_TAB_STOPS; stop++) {
      await press('Tab');
      if (await wanted.evaluate((one) => one === document.activeElement)) return;
    }
    assert.fail(`Tab never comes to ${String(wanted)}`);
  };

  it('reaches every control once, in page order, with a visible focus', async () => {
    // All controls that a user could click, in page order.
    const controls = await screen.page.evaluate(() => {
      const all = [
        ...document.querySelectorAll<HTMLElement>(
          'a[href], button, input, select, textarea, summary, [tabindex]',
        ),
      ].filter((one) => !one.matches(':disabled, [tabindex="-1"]') && one.checkVisibility());
      for (const [at, one] of all.entries()) one.dataset['stop'] = String(at);
      return all.map(
        (one) => one.id || (one.getAttribute('aria-label') ?? one.textContent.trim().slice(0, 40)),
      );
    });
    // The editor normally provides this colour.
    await screen.page.evaluate(() => {
      document.documentElement.style.setProperty('--vscode-focusBorder', 'blue');
    });
    const stops: string[] = [];
    for (let stop = 0; stop < MAX_TAB_STOPS; stop++) {
      await press('Tab');
      const at = await screen.page.evaluate(() => {
        const one = document.activeElement as HTMLElement;
        // A filter shows the focus on its frame.
        const frame = one.closest('.search');
        const isSeen = frame
          ? getComputedStyle(frame).borderColor === 'rgb(0, 0, 255)'
          : getComputedStyle(one).outlineStyle !== 'none';
        return { stop: one.dataset['stop'], isSeen, isBody: one === document.body };
      });
      if (at.isBody || stops.includes(at.stop ?? '')) break;
      assert.ok(
        at.isSeen,
        `${controls[Number(at.stop)] ?? ''} does not show that it has the focus`,
      );
      stops.push(at.stop ?? 'none');
    }
    assert.deepEqual(
      stops.map((stop) => controls[Number(stop)]),
      controls,
    );
    const wanted = [
      'leave',
      'open-policy',
      'refresh',
      'add-schedule',
      'date',
      'Open backup folder in the configuration',
      'Open notifications in the configuration',
    ];
    assert.deepEqual(
      controls.filter((one) => wanted.includes(one)),
      wanted,
    );
  });

  it('changes a field, and asks for the review', async () => {
    await tabTo(screen.page.getByText('More settings'));
    await press('Enter');
    await tabTo(screen.page.getByLabel('Made by hand: keep the newest'));
    await press('ControlOrMeta+A');
    await screen.page.keyboard.type('9');
    await tabTo(screen.page.getByRole('button', { name: 'Review the Change…' }));
    await press('Enter');
    const sent = (await screen.sent()).at(-1);
    assert.equal(sent?.type, 'review');
    assert.equal(sent.edited.manualCount, 9);
  });
});
