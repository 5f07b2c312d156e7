import assert from 'node:assert/strict';
import type { PolicyRequest } from '../../../src/runtime/messages/policyMessages';
import { backupsEvery, shownPolicy } from '../../support/pages/samplePolicy';
import { ScreenPage } from '../../support/pages/screenPage';

/** A tag that runs a script, a link to a command, and characters that reverse the text direction. */
const MARKUP = '<img src=x onerror="window.hacked=1"><a href="command:x">go</a>';
const TURNED = '\u202egpj.exe\u2066\u200b';
const HOSTILE = `${MARKUP}${TURNED}`;
const SEEN = `${MARKUP}\\u{202e}gpj.exe\\u{2066}\\u{200b}`;

describe('Untrusted text in the policy’s form @repeatable', function () {
  this.timeout(180_000);
  let screen: ScreenPage<PolicyRequest>;

  beforeEach(async () => (screen = await ScreenPage.open('cluster')));
  afterEach(() => screen.close());

  const hacked = () => screen.page.evaluate(() => 'hacked' in window);
  const show = async () => {
    const backups = backupsEvery(1, 24).map((one) => ({ ...one, label: HOSTILE }));
    const shown = shownPolicy({
      cluster: HOSTILE,
      system: HOSTILE,
      file: `/home/${HOSTILE}`,
      modes: [{ id: HOSTILE, title: HOSTILE }],
      own: {
        schedules: [
          { interval: HOSTILE, count: 3 },
          { interval: '1h', count: 2 },
        ],
        mode: HOSTILE,
      },
      fileSettings: (shownPolicy().fileSettings ?? []).map((one) => ({
        ...one,
        values: [HOSTILE],
      })),
      problem: { message: HOSTILE, next: HOSTILE, code: HOSTILE, cancelled: false },
      backups,
    });
    await screen.reply({ type: 'cluster', shown });
    await screen.page.getByRole('heading', { level: 1, name: '<img' }).waitFor();
  };

  it('is shown as text everywhere, and never becomes an element or runs', async () => {
    await show();
    assert.equal(await screen.page.locator('img, a, script:not([nonce])').count(), 0);
    assert.equal(await screen.page.locator('[onerror]').count(), 0);
    const backupFolder = screen.page.getByRole('row', { name: /^Backup folder/ });
    assert.ok((await backupFolder.innerText()).includes(MARKUP));
    assert.equal(await hacked(), false);
    assert.deepEqual(screen.browserErrors, []);
  });

  it('cannot invisibly reverse a path, a label or a command', async () => {
    await show();
    const texts = await screen.page
      .locator('header p, #file-settings [data-title="Value"]')
      .allInnerTexts();
    assert.equal(texts.length, 6);
    for (const text of texts) assert.ok(text.includes(SEEN), text);
  });

  it('is made visible in the labels of the backups to delete', async () => {
    const backups = backupsEvery(1, 24).map((one) => ({ ...one, label: HOSTILE }));
    const own = { schedules: [{ interval: '1h', count: 2 }] };
    await screen.reply({ type: 'cluster', shown: shownPolicy({ own, backups }) });
    const going = screen.page.getByRole('table', { name: 'When backups are deleted' });
    await going.waitFor();
    const [label] = await going.locator('.lines li').allInnerTexts();
    assert.equal(label, SEEN);
    assert.equal(await screen.page.locator('img').count(), 0);
  });

  it('would be blocked by the content security policy even if it were inserted', async () => {
    await show();
    await screen.page.evaluate((markup) => {
      const box = document.createElement('div');
      box.innerHTML = markup;
      document.body.append(box);
      const script = document.createElement('script');
      script.textContent = 'window.hacked = 2';
      document.body.append(script);
    }, MARKUP);
    // The browser reports both violations, each with the directive that forbids it.
    const stopped = (part: RegExp) => screen.browserErrors.some((line) => part.test(line));
    for (const part of [/script-src 'nonce-/, /default-src 'none'/]) {
      await screen.page.waitForFunction(() => document.readyState === 'complete');
      const end = Date.now() + 30_000;
      while (!stopped(part) && Date.now() < end) await screen.page.waitForTimeout(20);
      assert.ok(stopped(part), `${part.source}: ${screen.browserErrors.join('\n')}`);
    }
    assert.equal(await hacked(), false);
  });
});
