import type * as vscode from 'vscode';
import { defined } from '../../core/util/defined';
import { editorText } from '../../text/escape';

/** An item of a quick pick. Its texts are shown literally. */
export interface PickItem {
  label: string;
  /** The name of a VS Code icon, shown before the label. */
  icon?: string;
  description?: string;
  detail?: string;
  /** Initially checked in a multi-select. */
  picked?: boolean;
  /** Shown even if it does not match the filter. */
  alwaysShow?: boolean;
}

/** An item in the form that VS Code expects. */
export interface QuickPickRow<T> extends vscode.QuickPickItem {
  item: T;
}

export function toQuickPickRows<T extends PickItem>(items: readonly T[]): QuickPickRow<T>[] {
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
