import * as vscode from 'vscode';
import * as z from 'zod';
import { withServer } from '../../runtime/cluster/clusterEntry';
import type {
  BackupKey,
  OverviewMessage,
  OverviewRequest,
} from '../../runtime/messages/overviewMessages';
import { newerFirst } from '../../core/backups/backup';
import { platformBackupsOf } from '../../core/backups/platformBackups';
import { defined } from '../../core/util/defined';
import { commands, views } from '../../ids';
import { sortWorstFirst } from '../../sheets/clusterState';
import type { ClusterArgument } from '../commands/choose';
import { pageHtml, pageOptions, tabIcon } from '../ui/webviewPage';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { backupMarks } from './backupMarks';
import { type ClusterFindings, clusterSummary, machineSummary } from './clusterSummary';

const TITLE = 'Backup Overview';
/** Changes come in bursts, such as a health check of all clusters. */
const UPDATE_DELAY_MS = 150;
/** Ages change without any event. */
const TICK_MS = 30_000;
/** The time axis moves in such steps, because each move draws the marks of all clusters again. */
const AXIS_STEP_MS = 10_000;

const backupKeySchema = z.object({ cluster: z.string(), id: z.string() });
const requestSchema: z.ZodType<OverviewRequest> = z.union([
  z.object({ type: z.enum(['ready', 'addCluster', 'addServer', 'openConfiguration']) }),
  z.object({ type: z.literal('run'), cluster: z.string(), id: z.string() }),
  z.object({ type: z.literal('open'), backup: backupKeySchema }),
  z.object({ type: z.literal('compare'), backups: z.tuple([backupKeySchema, backupKeySchema]) }),
]);

let current: OverviewPanel | undefined;

/** *Show Overview*: opens the overview, at a cluster if the command was run on one. */
export function showOverview(services: Services, argument?: ClusterArgument): void {
  // Keeps the selection and the position while a backup's page is in front.
  const options = { enableFindWidget: true, retainContextWhenHidden: true };
  current ??= new OverviewPanel(
    services,
    vscode.window.createWebviewPanel(views.overview, TITLE, vscode.ViewColumn.Active, options),
  );
  current.reveal(argument?.entry);
}

/** Fills the tab that VS Code has kept from the last time. */
export function reviveOverview(services: Services, panel: vscode.WebviewPanel): void {
  if (current === undefined) current = new OverviewPanel(services, panel);
  else panel.dispose();
}

class OverviewPanel {
  /** By the cluster's key: the lists from which the page's marks were made. */
  readonly #drawn = new Map<string, readonly unknown[]>();
  /** The keys of the clusters whose backups were drawn, but not yet compared. */
  readonly #toCompare = new Set<string>();
  #isReady = false;
  #toReveal: string | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly services: Services,
    private readonly panel: vscode.WebviewPanel,
  ) {
    const { context, store, policyStatus, hosted, changes, healthChecks } = services;
    const { webview } = panel;
    panel.iconPath = tabIcon(context.extensionUri, 'overview');
    const update = () => {
      this.#timer ??= setTimeout(() => this.#post(), UPDATE_DELAY_MS);
    };
    const ticks = setInterval(update, TICK_MS);
    const subscriptions = vscode.Disposable.from(
      ...[store, policyStatus, hosted].map((source) => source.onDidChange(update)),
      changes.onDidChange(({ key }) => {
        this.#drawn.delete(key);
        update();
      }),
      panel.onDidChangeViewState(() => {
        healthChecks.setVisible(this, panel.visible);
        update();
      }),
      webview.onDidReceiveMessage((request) => void this.#receive(request)),
    );
    panel.onDidDispose(() => {
      current = undefined;
      clearInterval(ticks);
      clearTimeout(this.#timer);
      subscriptions.dispose();
      healthChecks.setVisible(this, false);
    });
    healthChecks.setVisible(this, panel.visible);
    webview.options = pageOptions(context.extensionUri);
    webview.html = pageHtml(webview, context.extensionUri, 'overview', TITLE);
  }

  reveal(entry: ClusterEntry | undefined): void {
    this.#toReveal = entry?.key;
    this.panel.reveal();
    this.#post();
  }

  #post(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (!this.#isReady || !this.panel.visible) return;
    const { store, changes } = this.services;
    const now = new Date();
    const all = sortWorstFirst(store.entries.map((entry) => this.#findingsOf(entry)));
    const marks: OverviewMessage['marks'] = {};
    for (const { entry, backups } of all.filter(({ entry }) => this.#needsMarks(entry))) {
      this.#toCompare.add(entry.key);
      const drawn = backupMarks(backups, entry.judged, (one) => changes.of(entry, one));
      // The backups may be lost with their machine.
      marks[entry.key] = entry.silence
        ? drawn.map((mark) => ({
            ...mark,
            style: 'open',
            text: 'backup whose state is not known now',
          }))
        : drawn;
    }
    // A comparison starts a process, which would delay the remaining verdicts.
    if (store.entries.every(({ listed, silence }) => listed || silence))
      for (const { entry } of all) if (this.#toCompare.delete(entry.key)) changes.open(entry);
    const [problem] = store.problems;
    const mistake =
      problem && `${withServer(problem.file, problem)}, line ${problem.line}: ${problem.message}`;
    const message: OverviewMessage = {
      type: 'overview',
      now: Math.ceil(now.getTime() / AXIS_STEP_MS) * AXIS_STEP_MS,
      marks,
      ...(store.state !== 'loading' && {
        clusters: [
          ...store.unknownMachines.map((machine) => machineSummary(machine, now).shown),
          ...all.map((one) => clusterSummary(one, now).shown),
        ],
      }),
      ...defined({ mistake, reveal: this.#toReveal }),
    };
    this.#toReveal = undefined;
    void this.panel.webview.postMessage(message);
  }

  #needsMarks(entry: ClusterEntry): boolean {
    const lists = [
      entry.backups,
      entry.judged,
      entry.silence,
      this.services.hosted.of(entry).backups,
    ];
    if (this.#drawn.get(entry.key)?.every((list, at) => list === lists[at])) return false;
    this.#drawn.set(entry.key, lists);
    return true;
  }

  #findingsOf(entry: ClusterEntry): ClusterFindings {
    const { policyStatus, hosted } = this.services;
    const { backups: listed, warnings = [], ...listing } = hosted.of(entry);
    const onPlatform =
      entry.dependsOnPlatform &&
      listed &&
      platformBackupsOf({ ...listing, backups: listed, warnings });
    const backups = onPlatform ? [...entry.backups, ...onPlatform].sort(newerFirst) : entry.backups;
    return {
      entry,
      state: policyStatus.of(entry),
      backups,
      isAutomated: listing.mainGroup?.schedule !== undefined,
    };
  }

  /** Ignores a request for a cluster or a backup that has gone since the page was drawn. */
  async #receive(message: unknown): Promise<void> {
    const request = requestSchema.safeParse(message).data;
    const { store } = this.services;
    const run = vscode.commands.executeCommand;
    const findingsOf = (key: string) => {
      const entry = store.entries.find((one) => one.key === key);
      return entry && this.#findingsOf(entry);
    };
    const argumentOf = ({ cluster, id }: BackupKey) => {
      const findings = findingsOf(cluster);
      const backup = findings?.backups.find((one) => one.id === id);
      return findings && backup && { entry: findings.entry, backup };
    };
    switch (request?.type) {
      case 'ready':
        this.#isReady = true;
        this.#drawn.clear();
        this.#post();
        break;
      case 'addCluster':
      case 'addServer':
        await run(commands[request.type]);
        break;
      case 'openConfiguration':
        await run(commands.openConfig, { kind: 'problem', problem: store.problems[0] });
        break;
      case 'run': {
        const findings = findingsOf(request.cluster);
        const now = new Date();
        const summary = findings
          ? clusterSummary(findings, now)
          : store.unknownMachines
              .map((machine) => machineSummary(machine, now))
              .find(({ shown }) => shown.key === request.cluster);
        const action = summary?.actions.get(request.id);
        if (action) await run(action.command, action.argument);
        break;
      }
      case 'open': {
        const argument = argumentOf(request.backup);
        if (argument) await run(commands.openBackup, argument);
        break;
      }
      case 'compare': {
        const both = request.backups.map(argumentOf);
        if (!both.includes(undefined)) await run(commands.compareBackup, both[0], both);
        break;
      }
      case undefined:
        break;
    }
  }
}
