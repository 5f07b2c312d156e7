import assert from 'node:assert/strict';
import * as vscode from 'vscode';
import { editorUi } from '../../../src/vscode/ui/ui';

/** Opens an editor, which takes the focus, and then accepts the question that is still open. */
async function openAndAccept(): Promise<void> {
  const document = await vscode.workspace.openTextDocument({ content: 'takes the focus' });
  await vscode.window.showTextDocument(document);
  await vscode.commands.executeCommand('workbench.action.focusActiveEditorGroup');
  await vscode.commands.executeCommand('workbench.action.acceptSelectedQuickOpenItem');
}

describe('A question in the middle of a command @repeatable', () => {
  afterEach(() => vscode.commands.executeCommand('workbench.action.closeAllEditors'));

  it('keeps its list when an editor opens', async () => {
    // Text that looks like a link or an icon is returned unchanged.
    const item = { icon: 'archive', label: '[one](command:two) $(bug)' };
    const picked = await new Promise((resolve, reject) => {
      editorUi
        .pick([item], { onDidSelectItem: () => void openAndAccept().catch(reject) })
        .then(resolve, reject);
    });
    assert.equal(picked, item);
  });
});
