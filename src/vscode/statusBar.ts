import * as vscode from 'vscode';
import { editorText } from '../text/escape';
import { commands } from '../ids';
import type { ClusterStore } from './store/clusterStore';
import type { StandingStore } from './store/standingStore';
import { statusWords } from './statusWords';
import { tooltip } from './tooltip';
import { Observable } from './store/observable';

const BACKGROUNDS: Record<string, string> = {
  warning: 'statusBarItem.warningBackground',
  bad: 'statusBarItem.errorBackground',
};

/** The status bar item, which shows the worst status of all clusters. It is hidden if there is nothing to show. */
export class StatusBar extends Observable {
  readonly item = vscode.window.createStatusBarItem(
    'clusterBackup.state',
    vscode.StatusBarAlignment.Left,
  );
  /** Whether the item is visible. VS Code has no API to read that. */
  shown = false;

  constructor(private readonly services: { store: ClusterStore; standings: StandingStore }) {
    super();
    this.item.name = 'Cluster Backup';
    this.item.command = commands.showState;
    const { store, standings } = services;
    this.subscriptions.push(
      this.item,
      store.onDidChange((entry) => entry ?? this.#show()),
      standings.onDidChange(() => this.#show()),
    );
    this.everyMinute(() => this.#show());
    this.#show();
  }

  #show(): void {
    const { store, standings } = this.services;
    const clusters = store.entries.map((entry) => ({
      name: entry.config.name,
      state: standings.of(entry),
    }));
    const trusted = store.state === 'ready';
    const words = trusted ? statusWords(clusters, store.problems.length, new Date()) : undefined;
    this.shown = words !== undefined;
    if (words === undefined) {
      this.item.hide();
      return;
    }
    const { severity, icon, text, spoken } = words;
    const background = BACKGROUNDS[severity];
    this.item.text = `$(${icon}) ${editorText(text)}`;
    this.item.tooltip = tooltip(words.tooltip, [commands.startSchedules]);
    this.item.accessibilityInformation = { label: spoken, role: 'button' };
    this.item.backgroundColor =
      background === undefined ? undefined : new vscode.ThemeColor(background);
    this.item.show();
  }
}
