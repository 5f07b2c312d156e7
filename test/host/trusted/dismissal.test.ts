import assert from 'node:assert/strict';
import { join } from 'node:path';
import * as vscode from 'vscode';
import { coreErrors } from '../../../src/core/errors';
import { commands } from '../../../src/ids';
import { runCommand } from '../../../src/vscode/commands/runCommand';
import type { Services } from '../../../src/vscode/services';
import { dismiss, isDismissal } from '../../../src/vscode/ui/dismissal';
import { editorUi } from '../../../src/vscode/ui/ui';
import {
  activatedServices,
  configure,
  scriptedUi,
  unconfigure,
  until,
  workspaceFolder,
} from '../../support/editor/hostServices';
import { writeSampleBackup } from '../../support/editor/folderBackups';

/** A user who dismisses every question, and ignores every notification. */
function dismissingUser() {
  const user = { ...scriptedUi({}), questions: 0 };
  const ask = async () => {
    user.questions += 1;
    dismiss();
  };
  const picks = { pick: ask, pickOrType: ask, pickMany: ask, pickStep: ask, pickManyStep: ask };
  const dialogs = { confirm: ask, decide: ask, openFile: ask, saveFile: ask };
  return Object.assign(user, picks, dialogs, { input: ask, inputStep: ask });
}

describe('A dismissed question @repeatable', () => {
  let services: Services;
  before(async () => (services = await activatedServices()));
  afterEach(async () => {
    services.ui = editorUi;
    await unconfigure(services);
    await vscode.commands.executeCommand('workbench.action.closeAllEditors');
  });

  /** Runs work as a command, and returns what the user has seen of its end. */
  async function endOf(work: () => Promise<unknown>) {
    const ui = scriptedUi({});
    const { setStatusBarMessage } = vscode.window;
    let statusMessages = 0;
    vscode.window.setStatusBarMessage = () => {
      statusMessages += 1;
      return vscode.Disposable.from();
    };
    try {
      const result = await runCommand({ log: services.log, ui }, 'test', work);
      return { result, notifications: ui.told.length, statusMessages };
    } finally {
      vscode.window.setStatusBarMessage = setStatusBarMessage;
    }
  }

  it('throws a cancellation when its list is closed', async () => {
    const close = () => void vscode.commands.executeCommand('workbench.action.closeQuickOpen');
    const asking = editorUi.pick([{ label: 'a' }, { label: 'b' }], { onDidSelectItem: close });
    await assert.rejects(asking, isDismissal);
    await assert.rejects(asking, { code: 'core.cancelled' });
  });

  it('ends a command without a trace, unlike cancelled work and a failure', async () => {
    const quiet = { result: undefined, notifications: 0, statusMessages: 0 };
    assert.deepEqual(await endOf(async () => dismiss()), quiet);
    const cancelled = coreErrors.cancelled({ message: 'Cancelled.' });
    assert.deepEqual(await endOf(() => Promise.reject(cancelled)), { ...quiet, statusMessages: 1 });
    const failure = new Error('broken');
    assert.deepEqual(await endOf(() => Promise.reject(failure)), { ...quiet, notifications: 1 });
  });

  it('is the last thing that any command shows', async () => {
    const address = `unix://${join(workspaceFolder(), 'no.sock')}`;
    const prod = { system: 'consul', address, backupFolder: './vault' };
    await writeSampleBackup(join(workspaceFolder(), 'vault'), 'prod', {
      created: new Date(),
      check: 'ok',
    });
    await configure(services, { clusters: { prod } });
    await until('the backup is listed', () => services.store.entries[0]?.backups.length === 1);

    const asking: string[] = [];
    for (const id of Object.values(commands)) {
      const user = dismissingUser();
      services.ui = user;
      const result = await vscode.commands.executeCommand(id);
      if (user.questions === 0) continue;
      asking.push(id);
      assert.deepEqual(
        { id, result, questions: user.questions, told: user.told },
        { id, result: id === commands.getRestic ? false : undefined, questions: 1, told: [] },
      );
    }
    for (const id of [commands.createBackup, commands.restoreBackup, commands.deleteBackup])
      assert.ok(asking.includes(id), id);
  });
});
