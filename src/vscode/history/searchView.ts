import * as vscode from 'vscode';
import { commands, contextKeys, views } from '../../ids';
import { editorText } from '../../text/escape';
import { Observable } from '../store/observable';
import { contextValue } from '../tree/nodes';
import { sheetTreeItem } from '../ui/renderSheet';
import type { SearchResults, SearchRow } from './searchRows';

/** Matches arrive in bursts, and each refresh draws all rows. */
const REFRESH_MS = 150;

/** The *Search Results* view. It is hidden until the first search, and shows the latest one. */
export class SearchView extends Observable<undefined> {
  readonly onDidChangeTreeData = this.changed.event;
  results: SearchResults | undefined;
  readonly #view = vscode.window.createTreeView(views.search, { treeDataProvider: this });

  /** Replaces the previous search, and stops it if it is still running. */
  async show(results: SearchResults): Promise<void> {
    await this.#replace(results);
    await vscode.commands.executeCommand(`${views.search}.focus`);
  }

  close(): Promise<void> {
    return this.#replace(undefined);
  }

  refreshSoon(): void {
    this.timer ??= setTimeout(() => this.refresh(), REFRESH_MS);
  }

  refresh(): void {
    clearTimeout(this.timer);
    this.timer = undefined;
    this.#view.message = editorText(this.results?.summary() ?? '');
    this.changed.fire(undefined);
  }

  getChildren(row?: SearchRow): SearchRow[] {
    return row === undefined ? (this.results?.rows() ?? []) : (row.children?.() ?? []);
  }

  getTreeItem(row: SearchRow): vscode.TreeItem {
    const { None, Collapsed, Expanded } = vscode.TreeItemCollapsibleState;
    const { id, sheet, children, isExpanded, action, history } = row;
    const command = { command: commands.openSearchResult, title: 'Open', arguments: [row] };
    const showHistory = { ...command, command: commands.showHistory };
    return sheetTreeItem(sheet, new Date(), {
      id,
      collapsibleState: children === undefined ? None : isExpanded === true ? Expanded : Collapsed,
      ...(history !== undefined && { command: showHistory }),
      ...(action !== undefined && {
        command,
        contextValue: contextValue('result', { history: history !== undefined }),
      }),
    });
  }

  override dispose(): void {
    this.results?.abort.abort();
    this.#view.dispose();
    super.dispose();
  }

  async #replace(results: SearchResults | undefined): Promise<void> {
    this.results?.abort.abort();
    this.results = results;
    this.refresh();
    await vscode.commands.executeCommand(
      'setContext',
      contextKeys.hasSearch,
      results !== undefined,
    );
  }
}
