import * as vscode from 'vscode';
import { editorText, printable } from '../text/escape';
import { rowsOf } from './pickRows';
import type { PickItem, Row } from './pickRows';

/** A question with buttons that blocks until answered. */
export interface Confirmation {
  message: string;
  detail?: string;
  /** The button that goes on; escape and "Cancel" do not. */
  accept: string;
}

/** A question that blocks until answered, with more than one way to go on. */
export interface Decision {
  message: string;
  detail?: string;
  /** The ways to go on, the usual one first; escape and "Cancel" do not. */
  buttons: readonly string[];
  /** Stands in place of "Cancel" where nothing is called off by it. */
  leave?: string;
}

/** One step of several: its number in the title, and a way back. */
export interface Step {
  title: string;
  step: number;
  canGoBack: boolean;
  /** What came of the step before; stands in the title. */
  note?: string;
  /** Label of what was picked when this was asked before. */
  chosen?: string | undefined;
}

/** A line to type in. `validateInput` says what is wrong with it. */
export type InputOptions = Omit<vscode.InputBoxOptions, 'validateInput'> & {
  validateInput?: (value: string) => string | undefined;
};

/** What a step answers when the person wants the one before. */
export const BACK = Symbol('back');

/**
 * Everything that is asked of the person, behind one interface: commands never call the editor's dialogs
 * themselves, so that tests can answer for the person, and texts from outside are shown as they are written.
 */
export interface Ui {
  /** @param later what is still asked for: it is added while the person chooses. Must not reject */
  pick<T extends PickItem>(
    items: readonly T[] | Promise<readonly T[]>,
    options: vscode.QuickPickOptions,
    later?: Promise<readonly T[]>,
  ): Promise<T | undefined>;
  /** Several of them; those that are ticked beforehand say `picked`. */
  pickMany<T extends PickItem>(
    items: readonly T[],
    options: vscode.QuickPickOptions,
  ): Promise<readonly T[] | undefined>;
  input(options: InputOptions): Promise<string | undefined>;
  pickStep<T extends PickItem>(
    step: Step,
    items: readonly T[],
    placeholder: string,
  ): Promise<T | typeof BACK | undefined>;
  /** Several of them, or none. */
  pickManyStep<T extends PickItem>(
    step: Step,
    items: readonly T[],
    placeholder: string,
  ): Promise<readonly T[] | typeof BACK | undefined>;
  /**
   * A step that shows that something is waited for, and can be left meanwhile.
   *
   * @throws what `until` rejects with
   */
  busyStep(
    step: Step,
    placeholder: string,
    until: Promise<unknown>,
  ): Promise<'loaded' | typeof BACK | undefined>;
  inputStep(
    step: Step,
    options: Pick<vscode.InputBoxOptions, 'prompt' | 'placeHolder' | 'value' | 'password'> & {
      problem?: (value: string) => string | undefined;
    },
  ): Promise<string | typeof BACK | undefined>;
  confirm(confirmation: Confirmation): Promise<boolean>;
  /** The button that was pressed, if one was. */
  decide(decision: Decision): Promise<string | undefined>;
  openFile(options: vscode.OpenDialogOptions): Promise<vscode.Uri | undefined>;
  saveFile(options: vscode.SaveDialogOptions): Promise<vscode.Uri | undefined>;
  info(message: string, ...actions: string[]): Promise<string | undefined>;
  warn(message: string, ...actions: string[]): Promise<string | undefined>;
  error(message: string, ...actions: string[]): Promise<string | undefined>;
}

/** What is asked stays until it is answered or Escape is pressed: an editor that opens meanwhile takes the focus. */
const STAYS = { ignoreFocusOut: true };

/** The editor's own dialogs. */
export const editorUi: Ui = {
  pick: pickOne,
  pickMany,
  input: async ({ prompt = '', validateInput, ...options }) =>
    vscode.window.showInputBox({
      ...options,
      ...STAYS,
      prompt: editorText(prompt),
      validateInput: (value) => shown(validateInput?.(value)),
    }),
  pickStep,
  pickManyStep,
  busyStep,
  inputStep,
  confirm: async ({ accept, ...question }) =>
    (await editorUi.decide({ ...question, buttons: [accept] })) === accept,
  async decide({ message, detail, buttons, leave }) {
    // A dialog shows plain text.
    const options = {
      modal: true,
      ...(detail !== undefined && { detail: printable(detail) }),
    };
    const items: vscode.MessageItem[] = buttons.map((title) => ({ title }));
    if (leave !== undefined) items.push({ title: leave, isCloseAffordance: true });
    const answer = await vscode.window.showWarningMessage(printable(message), options, ...items);
    return answer?.isCloseAffordance === true ? undefined : answer?.title;
  },
  openFile: async (options) => (await vscode.window.showOpenDialog(options))?.[0],
  saveFile: async (options) => vscode.window.showSaveDialog(options),
  info: told((message, ...actions) => vscode.window.showInformationMessage(message, ...actions)),
  warn: told((message, ...actions) => vscode.window.showWarningMessage(message, ...actions)),
  error: told((message, ...actions) => vscode.window.showErrorMessage(message, ...actions)),
};

/** Characters that the editor shows of a message without a button: it cuts it to one line. */
const LINE = 56;

function told(show: (message: string, ...actions: string[]) => Thenable<string | undefined>) {
  return async (message: string, ...actions: string[]): Promise<string | undefined> => {
    const text = editorText(message);
    if (actions.length > 0 || message.length <= LINE) return show(text, ...actions);
    await show(text, 'OK');
    return undefined;
  };
}

const shown = (text: string | undefined) => (text === undefined ? undefined : editorText(text));

async function pickOne<T extends PickItem>(
  items: readonly T[] | Promise<readonly T[]>,
  options: vscode.QuickPickOptions,
  later?: Promise<readonly T[]>,
): Promise<T | undefined> {
  if (later !== undefined) return pickGrowing(await items, options, later);
  const rows = Promise.resolve(items).then((all) => rowsOf(all));
  return (await vscode.window.showQuickPick<Row<T>>(rows, { ...options, ...STAYS }))?.item;
}

async function pickMany<T extends PickItem>(
  items: readonly T[],
  options: vscode.QuickPickOptions,
): Promise<readonly T[] | undefined> {
  const many = { ...options, ...STAYS, canPickMany: true } as const;
  const picked = await vscode.window.showQuickPick<Row<T>>(rowsOf(items), many);
  return picked?.map(({ item }) => item);
}

async function pickGrowing<T extends PickItem>(
  items: readonly T[],
  {
    title,
    placeHolder,
    matchOnDescription = false,
    matchOnDetail = false,
  }: vscode.QuickPickOptions,
  later: Promise<readonly T[]>,
): Promise<T | undefined> {
  const pick = vscode.window.createQuickPick<Row<T>>();
  Object.assign(pick, STAYS, {
    title,
    matchOnDescription,
    matchOnDetail,
    keepScrollPosition: true,
  });
  pick.placeholder = placeHolder;
  const rows = rowsOf(items);
  pick.items = rows;
  pick.busy = true;
  let open = true;
  void later.then((more) => {
    if (!open) return;
    const { activeItems } = pick;
    pick.items = [...rows, ...rowsOf(more)];
    pick.activeItems = activeItems;
    pick.busy = false;
  });
  try {
    return await new Promise((resolve) => {
      pick.onDidAccept(() => resolve(pick.selectedItems[0]?.item));
      pick.onDidHide(() => resolve(undefined));
      pick.show();
    });
  } finally {
    open = false;
    pick.dispose();
  }
}

async function pickStep<T extends PickItem>(
  step: Step,
  items: readonly T[],
  placeholder: string,
): Promise<T | typeof BACK | undefined> {
  const pick = vscode.window.createQuickPick<Row<T>>();
  pick.placeholder = placeholder;
  pick.items = rowsOf(items);
  const before = pick.items.find(({ item }) => item.label === step.chosen);
  if (before !== undefined) pick.activeItems = [before];
  return ask(pick, step, () => pick.selectedItems[0]?.item);
}

async function pickManyStep<T extends PickItem>(
  step: Step,
  items: readonly T[],
  placeholder: string,
): Promise<readonly T[] | typeof BACK | undefined> {
  const pick = vscode.window.createQuickPick<Row<T>>();
  pick.placeholder = placeholder;
  pick.canSelectMany = true;
  pick.items = rowsOf(items);
  return ask(pick, step, () => pick.selectedItems.map(({ item }) => item));
}

async function busyStep(
  step: Step,
  placeholder: string,
  until: Promise<unknown>,
): Promise<'loaded' | typeof BACK | undefined> {
  const pick = vscode.window.createQuickPick();
  pick.placeholder = placeholder;
  pick.busy = true;
  const left = ask(pick, step, () => undefined);
  const loaded = until.then(() => 'loaded' as const);
  try {
    return await Promise.race([loaded, left]);
  } finally {
    // What takes its place shows at once; left by hand, it is hidden already.
    pick.hide();
    loaded.catch(() => undefined);
  }
}

async function inputStep(
  step: Step,
  options: Parameters<Ui['inputStep']>[1],
): Promise<string | typeof BACK | undefined> {
  const input = vscode.window.createInputBox();
  input.prompt = shown(options.prompt);
  input.placeholder = options.placeHolder;
  input.value = options.value ?? '';
  input.password = options.password ?? false;
  const check = () => {
    input.validationMessage = shown(options.problem?.(input.value));
    return input.validationMessage === undefined;
  };
  input.onDidChangeValue(check);
  return ask(input, step, () => (check() ? input.value : undefined));
}

/** Shows a step until it is answered, left by the back button, or closed. */
async function ask<T>(
  input: vscode.QuickPick<vscode.QuickPickItem> | vscode.InputBox,
  step: Step,
  answer: () => T | undefined,
): Promise<T | typeof BACK | undefined> {
  Object.assign(input, STAYS);
  input.title = [step.title, step.note].filter(Boolean).join(' · ');
  input.step = step.step;
  input.buttons = step.canGoBack ? [vscode.QuickInputButtons.Back] : [];
  try {
    return await new Promise((resolve) => {
      input.onDidTriggerButton(() => resolve(BACK));
      input.onDidHide(() => resolve(undefined));
      input.onDidAccept(() => {
        const value = answer();
        if (value !== undefined) resolve(value);
      });
      input.show();
    });
  } finally {
    input.dispose();
  }
}
