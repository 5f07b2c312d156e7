import type * as vscode from 'vscode';
import { defined } from '../core/defined';
import { editorText } from '../text/escape';

/** An entry of a quick pick. Its texts are shown as they are written. */
export interface PickItem {
  label: string;
  /** An icon of the editor, by its name, before the label. */
  icon?: string;
  description?: string;
  detail?: string;
  /** Ticked beforehand, where several can be picked. */
  picked?: boolean;
  /** Shown whatever the filter says. */
  alwaysShow?: boolean;
}

/** An entry as the editor takes it. */
export interface Row<T> extends vscode.QuickPickItem {
  item: T;
}

export function rowsOf<T extends PickItem>(items: readonly T[]): Row<T>[] {
  return items.map((item) => {
    const { icon, label, description, detail, picked, alwaysShow } = item;
    return {
      label: `${icon === undefined ? '' : `$(${icon}) `}${editorText(label)}`,
      ...(description !== undefined && { description: editorText(description) }),
      ...(detail !== undefined && { detail: editorText(detail) }),
      ...defined({ picked, alwaysShow }),
      item,
    };
  });
}
