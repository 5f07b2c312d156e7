import * as vscode from 'vscode';
import type { Verdict } from '../../core/verdict/verdict';
import { clusterSheet } from '../../sheets/cluster';
import { needsAttention, type ClusterState } from '../../sheets/clusterState';
import { sheetTreeItem } from '../ui/renderSheet';
import { clusterMenu } from './menus';
import type { ClusterNode } from './nodes';

const VERDICT_SCHEME = 'cluster-backup-verdict';

/** The icon shows the cluster type, and a long name can hide the verdict's words, so the row ends with a sign. */
const BADGES: Readonly<Record<Verdict['state'], [sign: string, color?: string]>> = {
  restorable: ['✓'],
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
      if (scheme !== VERDICT_SCHEME || !Object.hasOwn(BADGES, path)) return undefined;
      const [badge, color] = BADGES[path as Verdict['state']];
      return new vscode.FileDecoration(
        badge,
        undefined,
        color === undefined ? undefined : new vscode.ThemeColor(color),
      );
    },
  });
}
