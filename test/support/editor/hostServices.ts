import assert from 'node:assert/strict';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as vscode from 'vscode';
import { openActivityFolder } from '../../../src/host/state/activityFolder';
import { dismiss } from '../../../src/vscode/ui/dismissal';
import { removeFolder } from '../../programs/folders';
import type { Services } from '../../../src/vscode/services';
import { applicableEntries, factsWithValues, noticeText } from '../../../src/core/model/sheet';
import { hasDetails, type Message } from '../../../src/vscode/ui/messages/message';
import type { Ui } from '../../../src/vscode/ui/ui';
import type { DialogText } from '../../../src/vscode/ui/messages/dialog';
import { dialogBreach, notificationBreach, recordBreach } from './textRules';

/** Activates the extension, and returns the services that it exports for tests. */
export async function activatedServices(): Promise<Services> {
  const extension = vscode.extensions.getExtension<Services>('cluster-backup.cluster-backup');
  assert.ok(extension, 'the extension is not known to the editor');
  const services = await extension.activate();
  services.store.enableHealthChecks();
  return services;
}

/** The folder that is open. */
export function workspaceFolder(): string {
  const [folder] = vscode.workspace.workspaceFolders ?? [];
  assert.ok(folder);
  return folder.uri.fsPath;
}

/** Writes the workspace's configuration and waits until it is read. */
export async function configure(services: Services, config: unknown): Promise<void> {
  await writeFile(join(workspaceFolder(), 'cluster-backup.jsonc'), JSON.stringify(config));
  await services.store.reload();
}

/**
 * Removes the configuration, the backup folder and the remembered backup folder identity, so that the next test can use
 * the same path. The order matters: a listing that is still running would remember the backup folder again.
 */
export async function unconfigure(services: Services): Promise<void> {
  await services.store.refreshCopies();
  await rm(join(workspaceFolder(), 'cluster-backup.jsonc'), { force: true });
  await services.store.reload();
  await services.changes.cancelExcept([]);
  await removeFolder(join(workspaceFolder(), 'vault'));
  await removeFolder(join(services.machines.local.folders.state, 'vaults'));
}

/** In place of a pick. After a cluster was added, it skips the rest of the set-up. */
export const ESCAPE = 'Escape';

/** The scripted answers of a user. An unexpected question fails the test. */
export interface Answers {
  /** Labels of quick picks, in order. */
  picks?: (string | RegExp)[];
  /** What is typed into the quick picks that take a text, before their next pick. */
  typed?: string[];
  /** The labels to select in multi-select quick picks, in order. `undefined` accepts the preselection. */
  ticks?: (readonly (string | RegExp)[] | undefined)[];
  /** Texts of input boxes, in order; undefined is Escape. */
  inputs?: (string | undefined)[];
  confirm?: boolean;
  /** Buttons of questions with several, in order; undefined is Escape. */
  decisions?: (string | undefined)[];
  /** The notification buttons to press. */
  presses?: string[];
}

/** What a user has seen. */
interface Seen {
  /** The notifications, each with its buttons: `Backed up prod. [Open]`. */
  told: string[];
  /** For each notification, all that its Details show, with the code last: `… [consul.denied]`. */
  details: string[];
  /** The questions and dialogs. */
  asked: string[];
  /** For each dialog, its whole text after Details. */
  dialogs: string[];
}

function detailsText({ text, more, next, notices, facts, code }: Message): string {
  return applicableEntries([
    text,
    more,
    next,
    ...applicableEntries(notices).map(noticeText),
    ...factsWithValues(facts).map(([name, value]) => `${name}: ${value}`),
    code && `[${code}]`,
  ]).join(' ');
}

/** As in the editor, a dismissal rejects the promise, and is not thrown at the call. */
function answer<T>(give: () => T): Promise<T> {
  return new Promise((resolve) => resolve(give()));
}

/** Returns a UI that gives the scripted answers, and records the notifications and questions. */
export function scriptedUi(answers: Answers): Ui & Seen {
  const details: string[] = [];
  const dialogs: string[] = [];
  const told: string[] = [];
  const asked: string[] = [];
  const picks = [...(answers.picks ?? [])];
  const typed = [...(answers.typed ?? [])];
  const inputs = [...(answers.inputs ?? [])];
  const ticks = [...(answers.ticks ?? [])];
  /** Returns the label as displayed, with its icon. */
  const displayedLabel = ({ label, icon }: vscode.QuickPickItem & { icon?: string }): string =>
    icon === undefined ? label : `$(${icon}) ${label}`;
  const matches = (item: vscode.QuickPickItem, wanted: string | RegExp | undefined) =>
    typeof wanted === 'string' ? item.label.includes(wanted) : wanted?.test(displayedLabel(item));
  const choose = <T extends vscode.QuickPickItem>(items: readonly T[]): T => {
    const wanted = picks.shift();
    if (wanted === ESCAPE) dismiss();
    assert.ok(wanted !== undefined, `nobody foresaw ${items.map((i) => i.label).join()}`);
    const item = items.find((i) => matches(i, wanted));
    assert.ok(item, `${String(wanted)} is not among ${items.map((i) => i.label).join()}`);
    return item;
  };
  const type = (problem: ((value: string) => unknown) | undefined): string => {
    assert.ok(inputs.length > 0, `nobody foresaw ${asked.at(-1) ?? ''}`);
    const value = inputs.shift() ?? dismiss();
    assert.equal(problem?.(value) ?? undefined, undefined);
    return value;
  };
  const decisions = [...(answers.decisions ?? [])];
  const presses = [...(answers.presses ?? [])];
  const notify: Ui['info'] = (shown, ...actions) => {
    const message: Message = typeof shown === 'string' ? { text: shown } : shown;
    const buttons = hasDetails(message) ? [...actions, 'Details'] : actions;
    told.push([message.text, ...buttons.map((button) => `[${button}]`)].join(' '));
    details.push(detailsText(message));
    recordBreach(notificationBreach(message.text, message.code));
    const at = presses.findIndex((press) => actions.includes(press));
    return Promise.resolve(at < 0 ? undefined : presses.splice(at, 1)[0]);
  };
  const showDialog = ({ message, detail, unabridged, more }: DialogText): void => {
    recordBreach(dialogBreach(`${message}\n${detail ?? ''}`));
    dialogs.push(applicableEntries([message, unabridged ?? detail, more]).join('\n'));
  };
  return {
    told,
    details,
    dialogs,
    asked,
    pick: async (items, options) => {
      const all = await items;
      const only = all.length === 1 && !options.isConsent ? all[0] : undefined;
      // The editor takes a single item without a question, so a test need not name it.
      if (only && !matches(only, picks[0])) return only;
      asked.push(options.placeHolder ?? '');
      return choose(all);
    },
    pickOrType: async ({ title, itemsFor }) => {
      asked.push(title);
      return choose((await itemsFor)(typed.shift() ?? '')).value ?? dismiss();
    },
    pickMany: (items, options) => {
      asked.push(options.placeHolder ?? '');
      assert.ok(ticks.length > 0, `nobody foresaw ${items.map((i) => i.label).join()}`);
      const wanted = ticks.shift();
      if (wanted === undefined) return Promise.resolve(items.filter((i) => i.picked === true));
      picks.unshift(...wanted);
      return answer(() => wanted.map(() => choose(items)));
    },
    pickStep: (step, items) => {
      asked.push(step.title);
      return answer(() => choose(items));
    },
    pickManyStep: (step, items, placeholder) => {
      asked.push(`${step.title}: ${placeholder}`);
      assert.ok(ticks.length > 0, `nobody foresaw ${items.map((i) => i.label).join()}`);
      const wanted = ticks.shift() ?? [];
      picks.unshift(...wanted);
      return answer(() => wanted.map(() => choose(items)));
    },
    busyStep: async (_step, _placeholder, loading) => {
      await loading;
      return 'loaded';
    },
    input: (options) => {
      asked.push(options.prompt ?? '');
      return answer(() => type((value) => options.validateInput?.(value)));
    },
    inputStep: (step, options) => {
      asked.push(step.title);
      return answer(() => type(options.problem));
    },
    confirm: (dialog) => {
      const { message } = dialog;
      showDialog(dialog);
      asked.push(message);
      assert.ok(answers.confirm !== undefined, `nobody foresaw "${message}"`);
      return answer(() => (answers.confirm ? undefined : dismiss()));
    },
    decide: (dialog) => {
      const { message, detail, buttons } = dialog;
      showDialog(dialog);
      asked.push([message, detail].filter((part) => part !== undefined).join('\n'));
      assert.ok(decisions.length > 0, `nobody foresaw "${message}"`);
      const decision = decisions.shift();
      if (decision !== undefined) assert.ok(buttons.includes(decision), buttons.join());
      return answer(() => decision ?? dismiss());
    },
    openFile: () => assert.fail('nobody foresaw a file dialog'),
    saveFile: () => assert.fail('nobody foresaw a save dialog'),
    info: notify,
    warn: notify,
    error: notify,
  };
}

/** Waits until the condition is true, and fails with the description after the timeout. */
export async function until(
  description: string,
  condition: () => unknown,
  ms = 60_000,
): Promise<void> {
  const end = Date.now() + ms;
  while (!(await condition())) {
    assert.ok(Date.now() < end, `not in time: ${description}`);
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

/** The activity log of this machine, as another process would open it. */
export function activityLogOf({ machines }: Services) {
  return openActivityFolder({
    folder: machines.local.folders.activities,
    clock: { now: () => new Date() },
  });
}
