import * as vscode from 'vscode';
import { clusterSheet } from '../../sheets/cluster';
import { needsAttention, type ClusterState } from '../../sheets/clusterState';
import { sheetTreeItem } from '../ui/renderSheet';
import { clusterMenu } from './menus';
import type { ClusterNode } from './nodes';

const VERDICT_SCHEME = 'cluster-backup-verdict';

/** The words of a row name its problem, and the sign how bad that is. */
const BADGES: Readonly<Record<string, [sign: string, color: string]>> = {
  atRisk: ['!', 'list.warningForeground'],
  notRestorable: ['✕', 'list.errorForeground'],
  unknown: ['?', 'list.warningForeground'],
};

export function clusterItem(
  { entry }: ClusterNode,
  now: Date,
  state: ClusterState,
): vscode.TreeItem {
  const path = needsAttention(state) ? 'atRisk' : state.verdict?.state;
  return sheetTreeItem(clusterSheet(entry, state, now), now, {
    id: `cluster:${entry.key}`,
    contextValue: clusterMenu(entry),
    ...(path &&
      !state.isRestoring && { resourceUri: vscode.Uri.from({ scheme: VERDICT_SCHEME, path }) }),
  });
}

/** Gives each cluster's row the badge of its verdict. */
export function registerVerdictBadges(): vscode.Disposable {
  return vscode.window.registerFileDecorationProvider({
    provideFileDecoration({ scheme, path }) {
      const badge = scheme === VERDICT_SCHEME ? BADGES[path] : undefined;
      return (
        badge && new vscode.FileDecoration(badge[0], undefined, new vscode.ThemeColor(badge[1]))
      );
    },
  });
}
