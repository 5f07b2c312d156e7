import assert from 'node:assert/strict';
import type { Locator, Page } from 'playwright-core';
import { waitFor } from '../../programs/wait';
import { dialogBreach, notificationBreach } from './textRules';

const MAX_SUMMARY_ROWS = 20;

export interface Added {
  /** Without it, encryption is turned off. */
  passphrase?: string;
  /** False for a cluster type whose summary has no such row. */
  encrypts?: boolean;
  schedules?: boolean;
}

/** Drives a window's quick picks, input boxes, dialogs and notifications. */
export class Questions {
  /** Whether the dialog on screen was opened by Details, and so may be long. */
  #showsDetails = false;

  constructor(readonly page: Page) {}

  protected quickInput(): Locator {
    return this.page.locator('.quick-input-widget:visible');
  }

  /** An entry of a quick pick. */
  quickPickItem(label: string | RegExp): Locator {
    return this.quickInput().locator('.monaco-list-row').filter({ hasText: label }).first();
  }

  /** The labels of the quick pick on screen. */
  async quickPickItems(): Promise<string[]> {
    await this.quickPickItem(/./).waitFor();
    return this.quickInput()
      .locator('.quick-input-list-row:first-child .label-name')
      .allInnerTexts();
  }

  /** Picks an entry of a quick pick. */
  async pick(label: string | RegExp): Promise<void> {
    const item = this.quickPickItem(label);
    await item.waitFor();
    const shown = await item.elementHandle();
    const text = await item.innerText();
    // A pointer that rests on a long row opens a tooltip, which covers the row.
    await this.page.mouse.move(0, 0);
    await item.click();
    // The next question may reuse the same box and row, so wait until this one has gone.
    const isGone = async () => !(await shown.isVisible()) || (await shown.innerText()) !== text;
    await waitFor('the answer to be taken', async () => (await isGone()) || undefined, {
      timeoutMs: 10_000,
      everyMs: 20,
    });
  }

  /** A row of a set-up's summary. */
  summaryRow(label: string): Locator {
    const name = this.page.locator('.label-name', { hasText: new RegExp(`^\\s*${label}$`) });
    const summary = this.quickInput().filter({ has: this.page.getByPlaceholder('to accept') });
    return summary.locator('.monaco-list-row').filter({ has: name });
  }

  /** Selects a row of a set-up's summary with the keyboard, because a long list has to scroll to it. */
  async inSummary(label: string, timeout = 60_000): Promise<void> {
    const input = this.quickInput().getByPlaceholder('to accept');
    await input.waitFor({ timeout });
    const focused = this.quickInput().locator('.monaco-list-row.focused .label-name').first();
    for (let row = 0; (await focused.innerText()).trim() !== label; row++) {
      assert.ok(row < MAX_SUMMARY_ROWS, `The summary has no row "${label}".`);
      await input.press('ArrowDown');
    }
    await input.press('Enter');
    await input.waitFor({ state: 'hidden' });
  }

  /** Adds the cluster of a summary to the workspace, without a schedule and without a backup. */
  async addOnly(name: string, { passphrase, encrypts = true, schedules = true }: Added = {}) {
    await this.inSummary('Name');
    await this.answer(name, { expect: 'name for the cluster' });
    await this.inSummary('Saved in');
    await this.pick('only while this folder is open');
    if (schedules) {
      await this.inSummary('Schedule');
      await this.pick('back up only by hand');
    }
    if (encrypts && passphrase === undefined) {
      await this.inSummary('Encryption');
      await this.pick('Anyone who can read the files');
    }
    await this.inSummary('Add without a Backup');
    if (passphrase === undefined) return;
    await this.answer(passphrase, { expect: 'Enter a new passphrase' });
    await this.answer(passphrase, { expect: 'passphrase again' });
  }

  /** Replaces the text of the quick pick on screen. */
  async typeIntoPick(text: string): Promise<void> {
    await this.quickInput().locator('.quick-input-box input').first().fill(text);
  }

  /** Presses keys in the quick pick on screen. A page that has just opened may have taken the focus. */
  async pressInPick(keys: string): Promise<void> {
    await this.quickInput().locator('.quick-input-box input').first().pressSequentially(keys);
  }

  /** Selects entries of a multi-select quick pick, and accepts. */
  async pickMany(labels: readonly (string | RegExp)[]): Promise<void> {
    // Keys pressed before the list appears are lost.
    const several = this.page.locator('.quick-input-widget.show-checkboxes:visible');
    await several.locator('.monaco-list-row').first().waitFor();
    for (const label of labels) await this.quickPickItem(label).click();
    await this.page.keyboard.press('Enter');
  }

  /** Locates an input box with this text. Unlike a quick pick, it has no list. */
  question(text: string | RegExp = ''): Locator {
    const list = this.page.locator('.quick-input-list:visible');
    return this.quickInput().filter({ hasNot: list, hasText: text });
  }

  /** Types into the input box and presses Enter. A box with a validation error stays open. */
  async answer(text: string, { expect = '' }: { expect?: string | RegExp } = {}): Promise<void> {
    const box = this.question(expect);
    await box.locator('.quick-input-box input, .quick-input-box textarea').first().fill(text);
    await this.page.keyboard.press('Enter');
  }

  /** Waits for a matching validation message, and returns its full text. */
  async questionMessage(expect: string | RegExp): Promise<string> {
    const message = this.question().locator('.quick-input-message').filter({ hasText: expect });
    return (await message.first().innerText()).trim();
  }

  /** Types the path of a file into VS Code's own dialog, which the server's window has instead of the system's. */
  async chooseFile(path: string, button = 'Choose'): Promise<void> {
    const choose = this.page.getByRole('button', { name: button });
    const dialog = this.quickInput().filter({ has: choose });
    await dialog.waitFor();
    // Use the keyboard and move the mouse away. Otherwise the next question shows a hover over its own entries, which
    // can get stuck.
    await this.page.mouse.move(680, 480);
    const timeout = 5_000;
    const enter = async (): Promise<void> => {
      await dialog.getByRole('option').first().waitFor({ timeout });
      await dialog.locator('.quick-input-box input').first().fill(path, { timeout });
      await dialog
        .getByRole('button', { name: button, disabled: false })
        .press('Enter', { timeout });
      await dialog.waitFor({ state: 'hidden', timeout });
    };
    // The dialog writes its start folder into the box shortly after it appears, so retry.
    for (let attempt = 0; attempt < 12; attempt++) {
      await enter().catch(() => undefined);
      if (!(await dialog.isVisible())) return;
    }
    throw new Error(`${path} can't be chosen.`);
  }

  /** The modal dialog on screen. */
  dialog(): Locator {
    return this.page.locator('.monaco-dialog-box');
  }

  /** Presses a key until the expected element appears. A list gets the focus only shortly after its menu closes. */
  async pressUntil(key: string, expected: Locator): Promise<void> {
    const press = async () => {
      await this.page.keyboard.press(key);
      const isThere = expected.waitFor({ timeout: 5_000 }).then(() => true as const);
      return isThere.catch(() => undefined);
    };
    await waitFor(`what ${key} brings about`, press, { timeoutMs: 60_000 });
  }

  /** Reads the modal dialog's text. Fails if it is too long. */
  async dialogText(): Promise<string> {
    const text = (await this.dialog().locator('.dialog-message-container').innerText()).trim();
    if (!this.#showsDetails) assert.equal(dialogBreach(text), undefined);
    return text;
  }

  /** Selects Details in the modal dialog, and reads the whole text. */
  async dialogDetails(): Promise<string> {
    await this.answerDialog('Details');
    return this.dialogText();
  }

  /** Answers the modal dialog with one of its buttons. */
  async answerDialog(button: string | RegExp): Promise<void> {
    await this.dialogText();
    this.#showsDetails = button === 'Details';
    const shown = await this.dialog().elementHandle();
    await this.dialog().getByRole('button', { name: button }).click();
    // Waits for this very element, because another dialog may open immediately.
    await shown.waitForElementState('hidden');
  }

  /** A notification on screen. */
  notificationToast(text: string | RegExp): Locator {
    return this.page
      .locator('.notifications-toasts .notification-toast')
      .filter({ hasText: text })
      .first();
  }

  /** Waits for a notification. Fails if one of ours on screen has more than one sentence, or a code. */
  async notification(text: string | RegExp, timeoutMs?: number): Promise<Locator> {
    const found = this.notificationToast(text);
    await found.waitFor(timeoutMs === undefined ? {} : { timeout: timeoutMs });
    const ours = this.page
      .locator('.notifications-toasts .notification-toast', { hasText: 'Source: Cluster Backup' })
      .locator('.notification-list-item-message');
    for (const shown of await ours.allInnerTexts())
      assert.equal(notificationBreach(shown), undefined);
    return found;
  }

  /** The texts of all notifications on screen. */
  async notifications(): Promise<string[]> {
    return this.page
      .locator('.notifications-toasts .notification-list-item-message')
      .allInnerTexts();
  }

  /** Presses a button of a notification. */
  async answerNotification(text: string | RegExp, button: string): Promise<void> {
    await (await this.notification(text)).getByRole('button', { name: button }).first().click();
  }

  /** Hides the notifications by pressing Escape. */
  async hideNotifications(): Promise<void> {
    const toasts = this.page.locator('.notifications-toasts.visible');
    while (await toasts.isVisible()) {
      await this.page.keyboard.press('Escape');
      await toasts.waitFor({ state: 'hidden', timeout: 1_000 }).catch(() => undefined);
    }
  }
}
