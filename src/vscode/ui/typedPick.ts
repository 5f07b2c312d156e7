import * as vscode from 'vscode';
import { dismiss } from './dismissal';
import { type PickItem, type QuickPickRow, toQuickPickRows } from './quickPickItems';

/** An item without a value only explains, and can't be picked. */
type ItemsFor<T> = (text: string) => readonly (PickItem & { value?: T })[];

/** A quick pick whose items follow from what the user has typed. */
export interface TypedPick<T> {
  title: string;
  placeHolder: string;
  /** The list is busy until a promise resolves. */
  itemsFor: ItemsFor<T> | Promise<ItemsFor<T>>;
}

export async function pickOrType<T>(options: TypedPick<T>): Promise<T> {
  const pick = vscode.window.createQuickPick<QuickPickRow<PickItem & { value?: T }>>();
  Object.assign(pick, {
    title: options.title,
    placeholder: options.placeHolder,
    ignoreFocusOut: true,
    busy: true,
  });
  const start = (itemsFor: ItemsFor<T>) => {
    const update = (text: string) => {
      pick.items = toQuickPickRows(itemsFor(text).map((one) => ({ ...one, alwaysShow: true })));
    };
    pick.busy = false;
    update(pick.value);
    pick.onDidChangeValue(update);
  };
  try {
    const value = await new Promise<T | undefined>((resolve, reject) => {
      Promise.resolve(options.itemsFor).then(start).catch(reject);
      pick.onDidAccept(() => {
        // After fast typing, the selection is still an item for an earlier text.
        const row = pick.items.find((one) => pick.selectedItems.includes(one)) ?? pick.items[0];
        if (row?.item.value !== undefined) resolve(row.item.value);
      });
      pick.onDidHide(() => resolve(undefined));
      pick.show();
    });
    return value ?? dismiss();
  } finally {
    pick.dispose();
  }
}
