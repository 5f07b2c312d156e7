import * as vscode from 'vscode';
import { clusterSheet, healthText } from '../../sheets/cluster';
import { SCHEDULES_NOT_RUNNING } from '../../sheets/clusterState';
import type { ClusterState } from '../../sheets/clusterState';
import { PALETTE_CAPABILITIES } from '../commands/paletteCapabilities';
import { sheetTreeItem } from '../ui/renderSheet';
import { contextValue } from './nodes';
import { isFolderMissing } from './problemNodes';
import type { ClusterNode } from './nodes';

/** The row of a cluster, with the flags of its menu. */
export function clusterItem(
  { entry }: ClusterNode,
  now: Date,
  state: ClusterState,
): vscode.TreeItem {
  const word = healthText(entry);
  return sheetTreeItem(clusterSheet(entry, state, now), now, {
    id: `cluster:${entry.key}`,
    collapsibleState: vscode.TreeItemCollapsibleState.Expanded,
    contextValue: contextValue('cluster', {
      reachable: entry.health.state === 'known',
      locked: word === 'needs a secret',
      leaderless: word === 'no leader',
      unscheduled: state.lines.some(({ code }) => code === SCHEDULES_NOT_RUNNING),
      vanished: state.lines.some(({ code }) => code === 'vanished' || code === 'missing'),
      folderLost: isFolderMissing(entry) || state.lines.some(({ code }) => code === 'onlyCopy'),
      recoverable: PALETTE_CAPABILITIES.recover(entry),
      retention: PALETTE_CAPABILITIES.retention(entry),
      prunes: PALETTE_CAPABILITIES.prune(entry),
      copies: PALETTE_CAPABILITIES.copies(entry),
      notifies: (entry.config.policy?.notices ?? []).length > 0,
      restores: PALETTE_CAPABILITIES.restore(entry),
      inside: PALETTE_CAPABILITIES.inside(entry),
    }),
  });
}
