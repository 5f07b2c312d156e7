import type * as vscode from 'vscode';

/** The argument that a keybinding in package.json passes to its command, because VS Code passes no rows. */
export const FOCUSED = 'focused';

/**
 * Finds the rows that a key is pressed on. VS Code reports the selection but not the focus, so the keybinding toggles
 * the focused row's selection twice, and the change identifies that row.
 */
export class FocusedRows<Node> implements vscode.Disposable {
  #before: readonly Node[] = [];
  #now: readonly Node[] = [];
  readonly #subscription: vscode.Disposable;

  constructor(view: Pick<vscode.TreeView<Node>, 'onDidChangeSelection'>) {
    this.#subscription = view.onDidChangeSelection(({ selection }) => {
      this.#before = this.#now;
      this.#now = selection;
    });
  }

  /** Returns the selection if it contains the focused row, otherwise only the focused row. */
  get(): readonly Node[] {
    const before = this.#before;
    const now = this.#now;
    const focused =
      before.find((node) => !now.includes(node)) ?? now.find((node) => !before.includes(node));
    return focused === undefined || now.includes(focused) ? now : [focused];
  }

  dispose(): void {
    this.#subscription.dispose();
  }
}
