import { basename, dirname } from 'node:path';
import * as vscode from 'vscode';
import { open } from '../../vault/fs/retryingFs';
import type { Ui } from '../ui/ui';

/** Enough bytes to distinguish a text file from a backup. */
const HEAD_BYTES = 4096;
const ASSOCIATIONS = 'workbench.editorAssociations';
const ALWAYS_AS_TEXT = 'Always Open as Text';

/**
 * Whether a file is unrelated text: test runners also name their files `.snap`. An ASCII-armored OpenPGP message counts
 * as a backup.
 */
export async function isPlainText(uri: vscode.Uri): Promise<boolean> {
  if (uri.scheme !== 'file') return false;
  const file = await open(uri.fsPath, 'r').catch(() => undefined);
  if (file === undefined) return false;
  try {
    const head = Buffer.alloc(HEAD_BYTES);
    const { bytesRead } = await file.read(head, 0, HEAD_BYTES, 0);
    // A character may be cut at the end.
    const text = head.toString('utf8', 0, bytesRead).replace(/\uFFFD$/, '');
    // eslint-disable-next-line no-control-regex -- that is what tells binary from text
    return !/[\0-\x08\x0e-\x1f\uFFFD]/.test(text) && !text.startsWith('-----BEGIN PGP');
  } finally {
    await file.close();
  }
}

/** Opens the file in the text editor instead, and offers to always do so for such files, including in diffs. */
export async function openAsText(
  uri: vscode.Uri,
  panel: vscode.WebviewPanel,
  ui: Pick<Ui, 'info'>,
): Promise<void> {
  await vscode.commands.executeCommand('vscode.openWith', uri, 'default', panel.viewColumn);
  panel.dispose();
  const folder = basename(dirname(uri.fsPath));
  const pattern = `**/${folder}/*.snap`;
  const message = `${basename(uri.fsPath)} is a text file, not a cluster snapshot. Always open .snap files in folders named "${folder}" as text?`;
  if ((await ui.info(message, ALWAYS_AS_TEXT)) !== ALWAYS_AS_TEXT) return;
  const configuration = vscode.workspace.getConfiguration();
  const associations = configuration.get<Record<string, string>>(ASSOCIATIONS, {});
  await configuration.update(ASSOCIATIONS, { ...associations, [pattern]: 'default' });
}
