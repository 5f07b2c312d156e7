import * as vscode from 'vscode';
import { editorText } from '../../text/escape';
import { dismiss } from './dismissal';
import type { Message } from './messages/message';
import { showDialog, showNotification } from './messages/showMessage';
import { type PickItem, type QuickPickRow, toQuickPickRows } from './quickPickItems';
import { pickOrType, type TypedPick } from './typedPick';
import type { Confirmation, Decision } from './messages/dialog';

/** A step of a wizard, with its number in the title and a Back button. */
export interface Step {
  title: string;
  /** Absent if there is only one. */
  step?: number;
  canGoBack: boolean;
  /** The result of the previous step, shown in the title. */
  note?: string;
  /** The label of the item that was picked the last time. */
  chosen?: string | undefined;
}

/** Options of an input box. `validateInput` returns an error message. */
export type InputOptions = Omit<vscode.InputBoxOptions, 'validateInput'> & {
  validateInput?: (value: string) => string | undefined;
};

interface PickOptions extends vscode.QuickPickOptions {
  /** Selecting allows something, so a single item is asked for too. */
  isConsent?: boolean;
}

/** The result of a step when the user selects Back. */
export const BACK = Symbol('back');

/** Shows one sentence, and returns the selected button. A `Message` can have more behind a Details button. */
type Notifier = (message: string | Message, ...buttons: string[]) => Promise<string | undefined>;

/**
 * All prompts and notifications. Commands never call VS Code's dialogs directly, so that tests can answer for the user
 * and untrusted text is shown literally.
 *
 * A question that the user closes or declines throws (see `dismiss`), so a command goes on only with an answer. A
 * notification is only an offer: `info`, `warn` and `error` return undefined if the user ignores it.
 */
export interface Ui {
  /** A single item is taken without a question. */
  pick<T extends PickItem>(
    items: readonly T[] | Promise<readonly T[]>,
    options: PickOptions,
  ): Promise<T>;
  pickOrType<T>(options: TypedPick<T>): Promise<T>;
  /** A multi-select. Items with `picked` are checked initially. */
  pickMany<T extends PickItem>(
    items: readonly T[],
    options: vscode.QuickPickOptions,
  ): Promise<readonly T[]>;
  input(options: InputOptions): Promise<string>;
  pickStep<T extends PickItem>(
    step: Step,
    items: readonly T[],
    placeholder: string,
  ): Promise<T | typeof BACK>;
  /** A multi-select step. The selection may be empty. */
  pickManyStep<T extends PickItem>(
    step: Step,
    items: readonly T[],
    placeholder: string,
  ): Promise<readonly T[] | typeof BACK>;
  /**
   * Shows a busy step until `until` settles. The user can go back or cancel meanwhile.
   *
   * @throws the rejection of `until`
   */
  busyStep(
    step: Step,
    placeholder: string,
    until: Promise<unknown>,
  ): Promise<'loaded' | typeof BACK>;
  inputStep(
    step: Step,
    options: Pick<vscode.InputBoxOptions, 'prompt' | 'placeHolder' | 'value' | 'password'> & {
      problem?: (value: string) => string | undefined;
    },
  ): Promise<string | typeof BACK>;
  /** Returns only if the user accepts. */
  confirm(confirmation: Confirmation): Promise<void>;
  /** Returns the selected button. */
  decide(decision: Decision): Promise<string>;
  openFile(options: vscode.OpenDialogOptions): Promise<vscode.Uri>;
  saveFile(options: vscode.SaveDialogOptions): Promise<vscode.Uri>;
  info: Notifier;
  warn: Notifier;
  error: Notifier;
}

/**
 * Keeps a prompt open until it is answered or Escape is pressed, because an editor that opens meanwhile takes the
 * focus.
 */
const KEEP_OPEN = { ignoreFocusOut: true };

/** The implementation with VS Code's dialogs. */
export const editorUi: Ui = {
  pick: pickOne,
  pickOrType,
  pickMany,
  input: async ({ prompt = '', validateInput, ...options }) =>
    (await vscode.window.showInputBox({
      ...options,
      ...KEEP_OPEN,
      prompt: editorText(prompt),
      validateInput: (value) => escapeOptional(validateInput?.(value)),
    })) ?? dismiss(),
  pickStep,
  pickManyStep,
  busyStep,
  inputStep,
  confirm: async ({ accept, ...question }) => {
    await editorUi.decide({ ...question, buttons: [accept] });
  },
  decide: async (decision) => (await showDialog(decision)) ?? dismiss(),
  openFile: async (options) => (await vscode.window.showOpenDialog(options))?.[0] ?? dismiss(),
  saveFile: async (options) => (await vscode.window.showSaveDialog(options)) ?? dismiss(),
  info: (message, ...actions) => showNotification('info', message, actions),
  warn: (message, ...actions) => showNotification('warning', message, actions),
  error: (message, ...actions) => showNotification('bad', message, actions),
};

const escapeOptional = (text: string | undefined) =>
  text === undefined ? undefined : editorText(text);

async function pickOne<T extends PickItem>(
  items: readonly T[] | Promise<readonly T[]>,
  { isConsent, ...options }: PickOptions,
): Promise<T> {
  const [first, second] = items instanceof Promise ? [] : items;
  if (!isConsent && first !== undefined && second === undefined) return first;
  const closing = new vscode.CancellationTokenSource();
  let only: T | undefined;
  const rows = Promise.resolve(items).then((all) => {
    if (!isConsent && all.length === 1) [only] = all;
    if (only !== undefined) closing.cancel();
    return toQuickPickRows(all);
  });
  const picked = await vscode.window.showQuickPick<QuickPickRow<T>>(
    rows,
    { ...options, ...KEEP_OPEN },
    closing.token,
  );
  return only ?? picked?.item ?? dismiss();
}

async function pickMany<T extends PickItem>(
  items: readonly T[],
  options: vscode.QuickPickOptions,
): Promise<readonly T[]> {
  const many = { ...options, ...KEEP_OPEN, canPickMany: true } as const;
  const picked = await vscode.window.showQuickPick<QuickPickRow<T>>(toQuickPickRows(items), many);
  return picked?.map(({ item }) => item) ?? dismiss();
}

async function pickStep<T extends PickItem>(
  step: Step,
  items: readonly T[],
  placeholder: string,
): Promise<T | typeof BACK> {
  const pick = vscode.window.createQuickPick<QuickPickRow<T>>();
  pick.placeholder = placeholder;
  pick.matchOnDescription = true;
  pick.items = toQuickPickRows(items);
  const before = pick.items.find(({ item }) => item.label === step.chosen);
  if (before !== undefined) pick.activeItems = [before];
  return showStep(pick, step, () => pick.selectedItems[0]?.item);
}

async function pickManyStep<T extends PickItem>(
  step: Step,
  items: readonly T[],
  placeholder: string,
): Promise<readonly T[] | typeof BACK> {
  const pick = vscode.window.createQuickPick<QuickPickRow<T>>();
  pick.placeholder = placeholder;
  pick.canSelectMany = true;
  pick.items = toQuickPickRows(items);
  return showStep(pick, step, () => pick.selectedItems.map(({ item }) => item));
}

async function busyStep(
  step: Step,
  placeholder: string,
  until: Promise<unknown>,
): Promise<'loaded' | typeof BACK> {
  const pick = vscode.window.createQuickPick();
  pick.placeholder = placeholder;
  pick.busy = true;
  const left = showStep<never>(pick, step, () => undefined);
  const loaded = until.then(() => 'loaded' as const);
  try {
    return await Promise.race([loaded, left]);
  } finally {
    // Hide it now, so that the next step shows at once. If the user left, it is already hidden.
    pick.hide();
    loaded.catch(() => undefined);
  }
}

async function inputStep(
  step: Step,
  options: Parameters<Ui['inputStep']>[1],
): Promise<string | typeof BACK> {
  const input = vscode.window.createInputBox();
  input.prompt = escapeOptional(options.prompt);
  input.placeholder = options.placeHolder;
  input.value = options.value ?? '';
  input.password = options.password ?? false;
  const check = () => {
    input.validationMessage = escapeOptional(options.problem?.(input.value));
    return input.validationMessage === undefined;
  };
  input.onDidChangeValue(check);
  return showStep(input, step, () => (check() ? input.value : undefined));
}

/** Shows a step until the user answers, goes back or closes it. */
async function showStep<T>(
  input: vscode.QuickPick<vscode.QuickPickItem> | vscode.InputBox,
  step: Step,
  answer: () => T | undefined,
): Promise<T | typeof BACK> {
  Object.assign(input, KEEP_OPEN);
  input.title = [step.title, step.note].filter(Boolean).join(' · ');
  input.step = step.step;
  input.buttons = step.canGoBack ? [vscode.QuickInputButtons.Back] : [];
  try {
    const outcome = await new Promise<T | typeof BACK | undefined>((resolve) => {
      input.onDidTriggerButton(() => resolve(BACK));
      input.onDidHide(() => resolve(undefined));
      input.onDidAccept(() => {
        const value = answer();
        if (value !== undefined) resolve(value);
      });
      input.show();
    });
    return outcome ?? dismiss();
  } finally {
    input.dispose();
  }
}
