import * as vscode from 'vscode';
import type { HostedBackup } from '../../core/model';
import { clusterSheet, healthText } from '../../sheets/cluster';
import { NOT_RUNNING } from '../../sheets/clusterState';
import type { ClusterState } from '../../sheets/clusterState';
import { ABILITIES } from '../abilities';
import { sheetItem } from '../renderSheet';
import { contextValue } from './nodes';
import type { ClusterNode } from './nodes';

/** The row of a cluster, with the flags of its menu. Parameters as in `clusterSheet`. */
export function clusterItem(
  { entry }: ClusterNode,
  now: Date,
  hosted?: readonly HostedBackup[],
  state?: ClusterState,
): vscode.TreeItem {
  const { word } = healthText(entry);
  return sheetItem(clusterSheet(entry, now, hosted, state), now, {
    id: `cluster:${entry.key}`,
    collapsibleState: vscode.TreeItemCollapsibleState.Expanded,
    contextValue: contextValue('cluster', {
      reachable: entry.health.state === 'known',
      locked: word === 'needs a secret',
      leaderless: word === 'no leader',
      unscheduled: state?.lines.some(({ code }) => code === NOT_RUNNING),
      recoverable: ABILITIES.recover(entry),
      retention: ABILITIES.retention(entry),
      prunes: ABILITIES.prune(entry),
      copies: ABILITIES.copies(entry),
      restores: ABILITIES.restore(entry),
    }),
  });
}
