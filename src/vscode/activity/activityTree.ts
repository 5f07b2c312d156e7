import { basename, dirname } from 'node:path';
import * as vscode from 'vscode';
import { ownerText } from '../../host/state/activityOwnerLabel';
import { commands } from '../../ids';
import { type Activity, writesFromBackup } from '../../core/operations/activity';
import { samePath } from '../../core/util/paths';
import type { ProgressUpdate } from '../../core/ports';
import { withServer } from '../../runtime/cluster/clusterEntry';
import type { Machines } from '../machines/machines';
import type { ClusterStore } from '../store/clusterStore';
import { contextValue } from '../tree/nodes';
import { amountText, phaseText, spanText } from '../../text/figures';
import { Observable } from '../store/observable';
import type { RowSheet } from '../../sheets/row';
import { sheetTreeItem } from '../ui/renderSheet';
import { activityTitle, foldActivities, type MachineActivity } from './activityRows';
import { editorAdvice } from '../ui/messages/errorMessage';

export interface ActivityNode {
  kind: 'activity';
  activity: MachineActivity;
  /** Background work that belongs to the activity, and has succeeded. */
  folded?: readonly MachineActivity[];
  /** Set for a click on its row. A restore then opens its page instead of its log. */
  isClicked?: true;
}

/** The one row for all other background work that has succeeded. */
interface BackgroundNode {
  kind: 'background';
  folded: readonly MachineActivity[];
}

type Node = ActivityNode | BackgroundNode;

const ENDINGS: Partial<Record<Activity['state'], string>> = {
  failed: 'Failed',
  refused: 'Not done',
  cancelled: 'Cancelled',
  interrupted: 'Interrupted',
};

const ICONS: Record<Activity['state'], Pick<RowSheet, 'icon' | 'tone'>> = {
  running: { icon: 'sync~spin' },
  done: { icon: 'pass', tone: 'good' },
  failed: { tone: 'bad' },
  refused: { icon: 'circle-slash', tone: 'warning' },
  cancelled: { icon: 'circle-slash' },
  interrupted: { tone: 'warning' },
};

/** The running and finished activities of all machines, whoever has started them. */
export class ActivityTree extends Observable<undefined> {
  readonly onDidChangeTreeData = this.changed.event;
  readonly #local = new Map<string, { abort: AbortController; progress?: ProgressUpdate }>();

  /** @param clusters this window's clusters; activities of other clusters are hidden */
  constructor(
    private readonly machines: Machines,
    private readonly clusters: ClusterStore,
  ) {
    super();
    const watched = clusters.onDidChangeActivities(() => this.changed.fire(undefined));
    const configured = clusters.onDidChange((entry) => entry ?? this.changed.fire(undefined));
    this.subscriptions.push(watched, configured);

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

  async cancel(activity: MachineActivity): Promise<void> {
    const { id } = activity;
    const own = this.#local.get(id);
    if (own !== undefined) own.abort.abort();
    else await this.machines.of(activity).call('cancelActivity', { id });
  }

  /** Returns the activities of this window's clusters, newest first. */
  list(): MachineActivity[] {
    return this.clusters.mirrors
      .flatMap(({ entries, missing, activities }) => {
        const names = new Set([...entries, ...missing].map(({ config }) => config.name));
        return activities.filter(({ id, cluster }) => names.has(cluster) || this.#local.has(id));
      })
      .sort((a, b) => b.id.localeCompare(a.id));
  }

  getChildren(node?: Node): Node[] {
    if (node !== undefined) {
      return (node.folded ?? []).map((activity) => ({ kind: 'activity', activity }));
    }
    return foldActivities(this.list()).map(({ activity, folded }) =>
      activity === undefined
        ? { kind: 'background', folded }
        : { kind: 'activity', activity, folded },
    );
  }

  getTreeItem(node: Node): vscode.TreeItem {
    const now = new Date();
    const { Collapsed, None } = vscode.TreeItemCollapsibleState;
    const collapsibleState = node.folded?.length ? Collapsed : None;
    if (node.kind === 'background') {
      const sheet: RowSheet = {
        ...ICONS.done,
        title: 'Background work',
        facts: [
          ['Done', node.folded.length, { row: `${node.folded.length} done` }],
          ['Newest', node.folded[0]?.started, { as: 'time' }],
        ],
      };
      return sheetTreeItem(sheet, now, { id: 'background', collapsibleState });
    }
    const { activity } = node;
    const { id, from, state, started, finished = now.toISOString(), error } = activity;
    const isHere =
      activity.server !== undefined ||
      this.machines.local.configFiles().some((file) => samePath(dirname(file), from ?? ''));
    // Another folder has a cluster of that name, too.
    const folderSuffix = from === undefined || isHere ? '' : ` in ${basename(from)}`;
    const running = state === 'running';
    const isUnknown = running && this.clusters.mirrorOf(activity)?.silence !== undefined;
    const progress = isUnknown
      ? { phase: 'may still run, not connected' }
      : (this.#local.get(id)?.progress ?? activity.progress);
    const ending =
      error?.code === 'core.planChanged' && state === 'refused' ? 'Plan outdated' : ENDINGS[state];
    const stateText = running && progress ? amountText(progress) || progress.phase : state;
    const interrupted = 'The run was interrupted: its process ended unexpectedly.';
    const sheet: RowSheet = {
      ...ICONS[state],
      ...(isUnknown && { icon: 'question' }),
      // `activity.by` is USER@HOST. The side bar is narrow, so the row shows only USER; "Started by" in the tooltip has both.
      words: [
        activity.server !== undefined &&
          !activity.scheduled &&
          !isUnknown &&
          activity.by.split('@')[0],
      ],
      // The log does not record whether a restore has left objects out, so it is not green.
      ...(state === 'done' && writesFromBackup(activity) && { tone: 'info' as const }),
      title: `${ending === undefined ? '' : `${ending}: `}${activityTitle(activity)}${folderSuffix}`,
      facts: [
        [
          'State',
          running && progress ? phaseText(progress) : state,
          { row: ending === undefined && stateText },
        ],
        ['Started', started, { as: 'time', row: !running }],
        ['Duration', spanText((Date.parse(finished) - Date.parse(started)) / 1000)],
        ['Started by', ownerText(activity.by)],
        ['Folder', from],
        ['Reason', activity.scheduled && 'scheduled by the policy'],
        ['Subject', activity.subject],
      ],
      notices: [
        error && { tone: 'bad', title: error.message, next: editorAdvice(error) },
        state === 'interrupted' && { tone: 'warning', title: interrupted },
      ],
    };
    return sheetTreeItem(sheet, now, {
      id: `activity:${withServer(id, activity)}`,
      collapsibleState,
      contextValue: contextValue('activity', { running }),
      command: {
        command: commands.showActivityLog,
        title: 'Open',
        arguments: [{ ...node, isClicked: true }],
      },
    });
  }
}
