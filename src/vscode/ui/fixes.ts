import { commands } from '../../ids';
import { type ClusterEntry, unfinishedRestoresOf } from '../../runtime/cluster/clusterEntry';
import type { ClusterProblem } from '../../sheets/clusterState';
import { MACHINE_SILENT, isClusterMissing } from '../../sheets/silence';
import { RESTORE_UNFINISHED, wayButtons } from '../../sheets/unfinished';
import { FIX_BUTTONS } from './messages/fixButtons';
import { selectorOfId } from '../../core/model/restoreChoices';

/** A button that fixes a problem. */
export interface Fix {
  title: string;
  command: string;
  argument: object;
}

/** Returns the buttons of a problem, for the overview and the cluster's page. */
export function fixesOf(
  entry: ClusterEntry,
  { code, id, error, fixes }: Pick<ClusterProblem, 'code' | 'id' | 'error' | 'fixes'>,
): Fix[] {
  if (code === MACHINE_SILENT) return silenceFixes(entry);
  const ways = code === RESTORE_UNFINISHED ? wayButtons(unfinishedRestoresOf(entry)) : [];
  const resolve = commands.resolveRestore;
  if (ways.length > 0)
    return ways.map(({ way, title }) => ({ title, command: resolve, argument: { entry, way } }));
  const restore = fixes.find((fix) => fix.type === 'restore');
  const backupId = id ?? restore?.id;
  const argument = { entry, backup: entry.backups.find((backup) => backup.id === backupId), error };
  const choices = restore?.only && { only: restore.only.map(selectorOfId), conflict: 'skip' };
  return fixes
    .map(({ type }) => FIX_BUTTONS[type])
    .filter(({ command }, at, all) => all.findIndex((other) => other.command === command) === at)
    .map(({ title, command }) => ({
      title,
      command,
      argument: command === commands.restoreBackup && choices ? { ...argument, choices } : argument,
    }));
}

/** Returns the buttons of a machine that does not respond. */
export function silenceFixes({ server, silence }: Pick<ClusterEntry, 'server' | 'silence'>): Fix[] {
  const fix = (title: string, command: string): Fix => ({ title, command, argument: { server } });
  if (server === undefined) return [fix('Refresh', commands.refreshClusters)];
  if (silence?.error === undefined) return [];
  if (isClusterMissing(silence))
    return [
      fix('Recover from Copies…', commands.recoverServer),
      fix('Open Configuration', commands.openConfig),
    ];
  if (silence.error.code === 'server.notInstalled') return [fix('Install…', commands.updateServer)];
  if (silence.error.fix === 'updateServer') return [fix('Update Server…', commands.updateServer)];
  const connect = fix('Connect', commands.connectServer);
  const mayBeLost =
    silence.since !== undefined && !silence.isBrief && silence.error.serverLoss === 'gone';
  return mayBeLost ? [connect, fix('Recover on a New Server…', commands.recoverServer)] : [connect];
}
