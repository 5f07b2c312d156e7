import * as vscode from 'vscode';
import { commands } from '../../ids';
import { VERDICT_TITLES } from '../../core/verdict/verdictReport';
import { withServer, entryTitle } from '../../runtime/cluster/clusterEntry';
import { hasFailed } from '../../sheets/clusterState';
import { TRY_AGAIN, runCommand, withCurrentEntry } from '../commands/runCommand';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { Observable } from '../store/observable';
import { mayReplace } from '../../core/backups/policyBackup';
import { type Message, messageFrom } from '../ui/messages/message';
import { editorAdvice } from '../ui/messages/errorMessage';
import { remedyFor, FIX_BUTTONS } from '../ui/messages/fixButtons';

/** The delay before an overdue backup is reported, so that an agent can catch up after the machine wakes. */
const MISSED_DELAY_MS = 2 * 60_000;
/** More problems than this are combined into one notification. */
const MAX_SEPARATE = 2;
const SHOWN_STORAGE_KEY = 'notices.told';
const MAX_REMEMBERED = 500;

interface ProblemNotification {
  /** Identifies the problem, so that it is shown only once across all windows. */
  key: string;
  severity: 'warning' | 'bad';
  message: Message;
  actions: Action[];
}

type Action = [title: string, command: string, argument?: object];

/** The keys of the problems that a command of this window reports itself. */
const reportedByCommand = new Set<string>();

/** Leaves the notification about a backup's damage to the verification that the user has started. */
export async function withOwnDamageReport<T extends { error?: unknown }>(
  id: string,
  verifying: Promise<T>,
): Promise<T> {
  const key = `damaged:${id}`;
  reportedByCommand.add(key);
  const result = await verifying.catch(() => undefined);
  if (result?.error === undefined) reportedByCommand.delete(key);
  return verifying;
}

/**
 * Notifies the user of failed scheduled runs, and of damaged, vanished or overdue backups. Each problem is shown once, in the
 * focused window. Nothing is shown when it is resolved.
 */
export class ProblemNotifier extends Observable {
  /** When each problem was first seen. */
  readonly #firstSeen = new Map<string, number>();

  constructor(
    private readonly services: Pick<Services, 'store' | 'policyStatus' | 'runs' | 'ui' | 'log'>,
    /** Shared by all windows. */
    private readonly memory: vscode.Memento,
    private readonly options = {
      settleMs: MISSED_DELAY_MS,
      isFocused: () => vscode.window.state.focused,
    },
  ) {
    super();
    const { policyStatus, runs } = services;
    this.subscriptions.push(
      policyStatus.onDidChange(() => this.check()),
      runs.onDidChange(() => this.check()),
      vscode.window.onDidChangeWindowState(() => this.check()),
    );
  }

  /** Shows the notifications that are due. */
  check(): void {
    clearTimeout(this.timer);
    const now = Date.now();
    const all = this.services.store.entries.flatMap((entry) => this.#notificationsFor(entry));
    for (const key of this.#firstSeen.keys()) {
      if (!all.some((notification) => notification.key === key)) this.#firstSeen.delete(key);
    }
    const { settleMs, isFocused } = this.options;
    if (!isFocused()) return;
    const shown = new Set(this.memory.get<string[]>(SHOWN_STORAGE_KEY, []));
    const pending = all.filter(({ key }) => !shown.has(key));
    const due = pending.filter(({ key }) => {
      const since = this.#firstSeen.get(key) ?? now;
      this.#firstSeen.set(key, since);
      return !key.startsWith('missed:') || now - since >= settleMs;
    });
    if (due.length < pending.length) this.timer = setTimeout(() => this.check(), settleMs).unref();
    if (due.length === 0) return;
    const kept = [...shown, ...due.map(({ key }) => key)].slice(-MAX_REMEMBERED);
    void this.memory.update(SHOWN_STORAGE_KEY, kept);
    const news = due.filter(({ key }) => !reportedByCommand.has(key));
    if (news.length <= MAX_SEPARATE) for (const notification of news) void this.#show(notification);
    else void this.#show(combineNotifications(news));
  }

  #notificationsFor(entry: ClusterEntry): ProblemNotification[] {
    const { policyStatus, runs } = this.services;
    const name = entryTitle(entry);
    const { lines, verdict } = policyStatus.of(entry);
    const cluster = withServer(entry.judged.key, entry);
    const hasFailure = lines.some(({ code }) => code === 'failed');
    const activity = runs.lastFinished(entry);
    return lines.flatMap((line): ProblemNotification | [] => {
      const { code, severity, label, text, id } = line;
      const key = {
        // A failure already explains why the backup is overdue.
        overdue: !hasFailure && `missed:${cluster}:${verdict?.backup?.created ?? 0}`,
        platformOverdue: `platform:${cluster}:${text}`,
        keysChanged: `keys:${verdict?.backup?.id ?? ''}`,
        notOpened: !hasFailure && `notOpened:${verdict?.backup?.id ?? ''}`,
        damaged: `damaged:${id ?? ''}`,
        onlyCopy: id && `damaged:${id}`,
        vanished: `vanished:${cluster}:${entry.vanished[0]?.id ?? ''}`,
        // A manual backup has its own notification.
        gap: verdict?.backup?.scheduled && `gap:${cluster}`,
        foldersUndecided: verdict?.backup?.scheduled && `folders:${cluster}:${text}`,
        // A failed run is retried many times, so notify only once until a run succeeds.
        failed:
          activity &&
          hasFailed(activity) &&
          `failed:${cluster}:${runs.lastSuccessful(entry)?.id ?? ''}`,
      }[code];
      if (!key) return [];
      const message = { ...messageFrom(`${name}: ${text}`), next: editorAdvice(line) };
      if (code === 'failed') {
        const actions: Action[] = [
          [TRY_AGAIN, commands.createBackup, { entry }],
          ['Show Log', commands.showActivityLog, { kind: 'activity', activity }],
        ];
        return {
          key,
          severity,
          message: {
            ...message,
            ...(activity?.state === 'interrupted' && {
              text: `The scheduled backup of ${name} was interrupted.`,
              more: text,
            }),
            code: activity?.error?.code,
          },
          actions,
        };
      }
      const show: Action = ['Show Overview', commands.showOverview, { entry }];
      const remedy = remedyFor(line);
      // The notification comes once, and often before the locations are listed.
      const hasCopy =
        code === 'damaged' && entry.backups.some((one) => one.id === id && mayReplace(one));
      const { title, command } = FIX_BUTTONS.replace;
      const replace: Action[] = hasCopy ? [[title, command, { entry }]] : [];
      if (!line.isReason || verdict === undefined || remedy === undefined) {
        return { key, severity, message, actions: [...replace, show] };
      }
      const state = VERDICT_TITLES[verdict.state];
      const actions: Action[] = [[remedy.title, remedy.command, { entry }], show];
      if (remedy !== FIX_BUTTONS.replace) actions.unshift(...replace);
      return { key, severity, message: { text: `${name}: ${state} · ${label}.` }, actions };
    });
  }

  async #show({ severity, message, actions }: Omit<ProblemNotification, 'key'>): Promise<void> {
    const { ui } = this.services;
    const titles = actions.map(([title]) => title);
    const answer = await ui[severity === 'bad' ? 'error' : 'warn'](message, ...titles);
    const [, command, argument] = actions.find(([title]) => title === answer) ?? [];
    if (command === undefined) return;
    await runCommand(this.services, command, async () =>
      vscode.commands.executeCommand(command, withCurrentEntry(this.services, argument)),
    );
  }
}

function combineNotifications(
  notifications: readonly ProblemNotification[],
): Omit<ProblemNotification, 'key'> {
  return {
    severity: notifications.some(({ severity }) => severity === 'bad') ? 'bad' : 'warning',
    message: {
      text: `${notifications.length} backup problems need attention.`,
      notices: notifications.map(({ severity: tone, message: { text, more, next, code } }) => ({
        tone,
        title: text,
        text: more,
        next,
        code,
      })),
    },
    actions: [['Show Overview', commands.showOverview]],
  };
}
