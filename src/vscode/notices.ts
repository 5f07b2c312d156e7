import * as vscode from 'vscode';
import { basename } from 'node:path';
import { commands } from '../ids';
import { policyKey } from '../core/policy/effective';
import { hasFailed } from '../sheets/clusterState';
import type { Services } from './services';
import type { ClusterEntry } from './store/clusterStore';
import { Observable } from './store/observable';
import { CONFIG_FILE } from '../app/userFolders';
import type { ConfigProblem } from '../core/config/parse';

/** The delay before a missed backup is reported, so that an agent can catch up after the machine wakes. */
const SETTLE_MS = 2 * 60_000;
/** More problems than this are combined into one notification. */
const MAX_SEPARATE = 2;
const SHOWN = 'notices.told';
const REMEMBERED = 500;

interface Notice {
  /** Identifies the problem, so that it is shown only once across all windows. */
  key: string;
  severity: 'warning' | 'bad';
  text: string;
  action: [title: string, command: string, argument?: object];
}

/**
 * Notifies the user of failed scheduled runs, and of damaged or missed backups. Each problem is shown once, in the
 * focused window. Nothing is shown when it is resolved.
 */
export class Notices extends Observable {
  /** When each problem was first seen. */
  readonly #seen = new Map<string, number>();

  constructor(
    private readonly services: Pick<Services, 'store' | 'standings' | 'runs' | 'ui'>,
    /** Shared by all windows. */
    private readonly memory: vscode.Memento,
    private readonly options = {
      settleMs: SETTLE_MS,
      isFocused: () => vscode.window.state.focused,
    },
  ) {
    super();
    const { standings, runs } = services;
    this.subscriptions.push(
      showConfigProblems(services),
      standings.onDidChange(() => this.look()),
      runs.onDidChange(() => this.look()),
      vscode.window.onDidChangeWindowState(() => this.look()),
    );
  }

  /** Shows the notifications that are due. */
  look(): void {
    clearTimeout(this.timer);
    const now = Date.now();
    const all = this.services.store.entries.flatMap((entry) => this.#of(entry));
    for (const key of this.#seen.keys()) {
      if (!all.some((notice) => notice.key === key)) this.#seen.delete(key);
    }
    const { settleMs, isFocused } = this.options;
    if (!isFocused()) return;
    const shown = new Set(this.memory.get<string[]>(SHOWN, []));
    const pending = all.filter(({ key }) => !shown.has(key));
    const due = pending.filter(({ key }) => {
      const since = this.#seen.get(key) ?? now;
      this.#seen.set(key, since);
      return !key.startsWith('missed:') || now - since >= settleMs;
    });
    if (due.length < pending.length) this.timer = setTimeout(() => this.look(), settleMs).unref();
    if (due.length === 0) return;
    const kept = [...shown, ...due.map(({ key }) => key)].slice(-REMEMBERED);
    void this.memory.update(SHOWN, kept);
    if (due.length <= MAX_SEPARATE) for (const notice of due) void this.#show(notice);
    else void this.#show(together(due));
  }

  #of(entry: ClusterEntry): Notice[] {
    const { standings, runs } = this.services;
    const { name } = entry.config;
    const { lines, newest } = standings.of(entry);
    const cluster = policyKey(entry.config);
    const hasFailure = lines.some(({ code }) => code === 'failed');
    const activity = runs.of(name);
    return lines.flatMap(({ code, severity, text, next, id }): Notice | [] => {
      const key = {
        // A failure already explains why the backup was missed.
        missed: !hasFailure && `${cluster}:${newest ?? 0}`,
        damaged: id,
        // A failed run is retried many times, so notify only once until a run succeeds.
        failed: activity && hasFailed(activity) && `${cluster}:${runs.lastGood(name)?.id ?? ''}`,
      }[code];
      const action: Notice['action'] =
        code === 'failed'
          ? ['Show Log', commands.showActivityLog, { kind: 'activity', activity }]
          : ['Show Cluster', commands.showState, { entry }];
      return key
        ? { key: `${code}:${key}`, severity, text: `${name}: ${text} ${next}`, action }
        : [];
    });
  }

  async #show({
    severity,
    text,
    action: [action, ...command],
  }: Omit<Notice, 'key'>): Promise<void> {
    const { ui } = this.services;
    const answer = severity === 'bad' ? await ui.error(text, action) : await ui.warn(text, action);
    if (answer === action) await vscode.commands.executeCommand(...command);
  }
}

function together(notices: readonly Notice[]): Omit<Notice, 'key'> {
  return {
    severity: notices.some(({ severity }) => severity === 'bad') ? 'bad' : 'warning',
    text: `${notices.length} backup problems need attention: ${notices.map(({ text }) => text).join(' ')}`,
    action: ['Show Clusters', commands.showState],
  };
}

/** The pause in typing after which the text is checked. */
const REST = 400;

/** Shows errors and warnings in the configuration files as diagnostics, including while they are edited. */
function showConfigProblems({ store }: Pick<Services, 'store'>): vscode.Disposable {
  const collection = vscode.languages.createDiagnosticCollection('Cluster Backup');
  let timer: NodeJS.Timeout | undefined;
  const look = async () => {
    if (!vscode.workspace.isTrusted) return;
    const [{ systems }, { parseConfig }, { readConfigText }] = await Promise.all([
      import('./store/storeParts'),
      import('../core/config/parse'),
      import('./configText'),
    ]);
    for (const file of store.configFiles()) {
      const text = await readConfigText(file);
      const options = { systems, defaultVault: store.folders.vault };
      const { problems, warnings = [] } = parseConfig(text, file, options);
      const { Error: error, Warning: warning } = vscode.DiagnosticSeverity;
      collection.set(vscode.Uri.file(file), [
        ...problems.map((problem) => diagnostic(text, problem, error)),
        ...warnings.map((problem) => diagnostic(text, problem, warning)),
      ]);
    }
  };
  const soon = () => {
    clearTimeout(timer);
    // The tree already reports files that can't be read.
    timer = setTimeout(() => void look().catch(() => undefined), REST);
  };
  return vscode.Disposable.from(
    collection,
    store.onDidChange((entry) => entry === undefined && soon()),
    vscode.workspace.onDidChangeTextDocument(({ document }) => {
      if (basename(document.uri.fsPath) === CONFIG_FILE) soon();
    }),
    { dispose: () => clearTimeout(timer) },
  );
}

/** Marks the problem from its offset to the end of the line. */
function diagnostic(
  text: string,
  { offset, line, message }: ConfigProblem,
  severity: vscode.DiagnosticSeverity,
): vscode.Diagnostic {
  const start = text.lastIndexOf('\n', offset - 1) + 1;
  const end = text.indexOf('\n', offset);
  const length = (end < 0 ? text.length : end) - start;
  const range = new vscode.Range(line - 1, offset - start, line - 1, length);
  const shown = new vscode.Diagnostic(range, message, severity);
  shown.source = 'Cluster Backup';
  return shown;
}
