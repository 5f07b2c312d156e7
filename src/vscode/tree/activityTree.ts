import { basename, dirname } from 'node:path';
import * as vscode from 'vscode';
import { commands } from '../../ids';
import type { Activity, ActivityStore } from '../../core/operations/activity';
import { samePath } from '../../core/util/paths';
import type { ProgressUpdate } from '../../core/ports';
import { progressText } from '../ui/progressText';
import type { ClusterStore } from '../store/clusterStore';
import { contextValue } from './nodes';
import { spanText } from '../../text/figures';
import { Observable } from '../store/observable';
import type { RowSheet } from '../../sheets/row';
import { sheetTreeItem } from '../ui/renderSheet';

export interface ActivityNode {
  kind: 'activity';
  activity: Activity;
}

/** How often the view is refreshed while an activity runs, possibly in another window. */
const POLL_MS = 2_000;

const ICONS: Record<Activity['state'], Pick<RowSheet, 'icon' | 'tone'>> = {
  running: { icon: 'sync~spin' },
  done: { icon: 'pass', tone: 'good' },
  failed: { tone: 'bad' },
  refused: { icon: 'circle-slash', tone: 'warning' },
  cancelled: { icon: 'circle-slash' },
  interrupted: { tone: 'warning' },
};

const TITLES: Record<Activity['kind'], string> = {
  backup: 'Back up',
  restore: 'Restore',
  verify: 'Verify',
  delete: 'Delete',
  export: 'Export',
  adopt: 'Import a file into',
  resume: 'Clean up',
  recover: 'Recover',
  fetch: 'Download a backup of',
  retention: 'Set retention of',
  copy: 'Copy backups of',
  rehearse: 'Rehearse the restore of',
  prune: 'Prune',
};

/** "Back up prod". */
export function activityTitle({ kind, cluster, subject = '' }: Activity): string {
  // The activity log records an undo as a restore, so that earlier releases can read it.
  const isUndo = kind === 'restore' && /^undo from .+ to /.test(subject);
  return `${isUndo ? 'Undo changes in' : TITLES[kind]} ${cluster}`;
}

/** The running and finished activities of this window and of all processes that share the activity log. */
export class ActivityTree extends Observable<undefined> {
  readonly onDidChangeTreeData = this.changed.event;
  readonly #local = new Map<string, { abort: AbortController; progress?: ProgressUpdate }>();

  /** @param clusters this window's clusters; activities of other clusters are hidden */
  constructor(
    private readonly activityLog: ActivityStore,
    private readonly clusters: Pick<ClusterStore, 'entries' | 'onDidChange' | 'configFiles'>,
  ) {
    super();
    const watched = activityLog.watch(() => this.changed.fire(undefined));
    const configured = clusters.onDidChange((entry) => entry ?? this.changed.fire(undefined));
    this.subscriptions.push(watched, configured);
    // This reads nothing while the view is hidden.
    this.everyMinute(() => this.changed.fire(undefined));
  }

  /** Makes an activity of this window cancellable from the view. */
  track(id: string, abort: AbortController): vscode.Disposable {
    this.#local.set(id, { abort });
    return new vscode.Disposable(() => {
      this.#local.delete(id);
      this.changed.fire(undefined);
    });
  }

  progress(id: string, update: ProgressUpdate): void {
    const local = this.#local.get(id);
    if (local === undefined) return;
    const phaseChanged = local.progress?.phase !== update.phase;
    local.progress = update;
    if (phaseChanged) this.changed.fire(undefined);
  }

  /** Whether any activity runs in this window. */
  get isBusy(): boolean {
    return this.#local.size > 0;
  }

  /** Whether the activity runs in this window. */
  isLocal(id: string): boolean {
    return this.#local.has(id);
  }

  cancel(id: string): void {
    this.#local.get(id)?.abort.abort();
  }

  async getChildren(node?: ActivityNode): Promise<ActivityNode[]> {
    if (node !== undefined) return [];
    const names = new Set(this.clusters.entries.map(({ config }) => config.name));
    const all = await this.activityLog.list();
    const activities = all.filter(({ id, cluster }) => names.has(cluster) || this.#local.has(id));
    clearTimeout(this.timer);
    if (activities.some((a) => a.state === 'running')) {
      this.timer = setTimeout(() => this.changed.fire(undefined), POLL_MS);
    }
    return activities.map((activity) => ({ kind: 'activity', activity }));
  }

  getTreeItem(node: ActivityNode): vscode.TreeItem {
    const now = new Date();
    const { activity } = node;
    const { id, from, state, started, finished = now.toISOString(), error } = activity;
    const isHere = this.clusters.configFiles().some((file) => samePath(dirname(file), from ?? ''));
    // Another folder has a cluster of that name, too.
    const folderSuffix = from === undefined || isHere ? '' : ` in ${basename(from)}`;
    const running = state === 'running';
    const progress = this.#local.get(id)?.progress ?? activity.progress;
    const interrupted = 'The run was interrupted: its process ended unexpectedly.';
    const sheet: RowSheet = {
      ...ICONS[state],
      title: activityTitle(activity) + folderSuffix,
      facts: [
        ['State', state, { row: !running || (progress ? progressText(progress) : 'starting') }],
        ['Started', started, { as: 'time', row: !running }],
        ['Duration', spanText((Date.parse(finished) - Date.parse(started)) / 1000), { row: true }],
        ['Started by', activity.by],
        ['Folder', from],
        ['Reason', activity.scheduled && 'scheduled by the policy', { row: 'scheduled' }],
        ['Subject', activity.subject, { row: true }],
      ],
      notices: [
        error && { tone: 'bad', title: error.message, next: `${error.next} [${error.code}]` },
        state === 'interrupted' && { tone: 'warning', title: interrupted },
      ],
    };
    return sheetTreeItem(sheet, now, {
      id: `activity:${id}`,
      contextValue: contextValue('activity', { running, own: this.isLocal(id) }),
      command: { command: commands.showActivityLog, title: 'Show Log', arguments: [node] },
    });
  }
}
