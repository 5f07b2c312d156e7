import * as vscode from 'vscode';
import { changeConfigFile, readConfigText as readStoredText } from '../runtime/setup/configFiles';
import { configErrors } from '../core/config/configErrors';
import { samePath } from '../core/util/paths';

/**
 * Returns the text of a configuration file, including unsaved edits. Empty if the file does not exist.
 *
 * @throws `config.unreadable`
 */
export async function readConfigText(file: string): Promise<string> {
  return findDirtyDocument(file)?.getText() ?? (await readStoredText(file))?.text ?? '';
}

/**
 * Changes the text of a configuration file and keeps its encoding. If the file has unsaved edits, the change is applied
 * to them and saved with them.
 *
 * @param change returns the new text; if it throws, nothing is written
 * @throws `config.unreadable`, `config.notWritten`
 */
export async function changeConfigText(
  file: string,
  change: (text: string) => string,
): Promise<void> {
  const open = findDirtyDocument(file);
  if (open !== undefined) return changeDocument(open, change(open.getText()));
  return changeConfigFile(file, change);
}

async function changeDocument(document: vscode.TextDocument, after: string): Promise<void> {
  const edit = new vscode.WorkspaceEdit();
  edit.replace(document.uri, new vscode.Range(0, 0, document.lineCount, 0), after);
  if ((await vscode.workspace.applyEdit(edit)) && (await document.save())) return;
  throw configErrors.notWritten({ message: `${document.uri.fsPath} could not be saved.` });
}

function findDirtyDocument(file: string): vscode.TextDocument | undefined {
  return vscode.workspace.textDocuments.find((d) => d.isDirty && samePath(d.uri.fsPath, file));
}
