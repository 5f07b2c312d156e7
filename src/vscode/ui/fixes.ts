import type { ErrorInfo } from '../../core/errors';
import { commands } from '../../ids';
import type { CommandId } from '../../ids';
import { unfinishedRestoresOf } from '../../runtime/cluster/clusterEntry';
import type { ClusterEntry } from '../../runtime/cluster/clusterEntry';
import { SCHEDULES_NOT_RUNNING } from '../../sheets/clusterState';
import type { ClusterProblem, ClusterState } from '../../sheets/clusterState';
import { MACHINE_SILENT, isClusterMissing } from '../../sheets/silence';
import { RESTORE_UNFINISHED, wayButtons } from '../../sheets/unfinished';
import { NEEDS_UPDATE } from './messages/errorMessage';
import { BACK_UP, REVIEW, remedyFor } from './remedies';

/** A button that fixes a problem. */
export interface Fix {
  title: string;
  command: CommandId;
  argument: object;
}

export interface FixContext {
  entry: ClusterEntry;
  state: Pick<ClusterState, 'verdict'>;
  /** Why its backups on the platform can't be listed. */
  platformError?: ErrorInfo | undefined;
}

/** Returns the buttons of a problem, for the overview, the cluster's page and *Repair…*. There is always one. */
export function fixesOf(
  { entry, state, platformError }: FixContext,
  { code, id, isReason }: Pick<ClusterProblem, 'code' | 'id' | 'isReason'>,
): Fix[] {
  const { health, unknown, definition } = entry;
  const fix = (title: string, command: CommandId, more = {}): Fix => ({
    title,
    command,
    argument: { entry, ...more },
  });
  // For what only the platform or its operator can change.
  const refresh = [fix('Refresh', commands.refreshClusters)];
  if (code === MACHINE_SILENT) return silenceFixes(entry);
  const ways = code === RESTORE_UNFINISHED ? wayButtons(unfinishedRestoresOf(entry)) : [];
  if (ways.length > 0)
    return ways.map(({ way, title }) => fix(title, commands.resolveRestore, { way }));
  if (code === SCHEDULES_NOT_RUNNING) return [fix('Run Schedules', commands.startSchedules)];
  if (code === 'unreachable' || code === 'unreadable') {
    const unreachable = health.state === 'unreachable' ? health.error : undefined;
    const error = code === 'unreachable' ? unreachable : (unknown[0]?.error ?? platformError);
    const title = error?.code === 'config.secretMissing' ? 'Enter Secrets…' : REVIEW.title;
    return error ? [fix(title, commands.showState, { error })] : refresh;
  }
  if (code === 'noLeader' && definition.capabilities.recovery === undefined) return refresh;
  if (code === 'unverified' && entry.dependsOnPlatform) return refresh;
  const backup = entry.backups.find((one) => one.id === id);
  // A new backup does not help with an older one. Its page has the cause, and the button to verify it again.
  if (code === 'damaged' && !isReason && backup && !backup.canReplace)
    return [fix('Open Damaged Backup', commands.openBackup, { backup })];
  const { title, command } = remedyFor(code, state.verdict, entry, id) ?? REVIEW;
  const first = fix(title, command, { backup });
  const needsPause = state.verdict?.reasons.some(
    (reason) => reason.code === code && reason.needsPause,
  );
  if (needsPause && command !== commands.dumpDatabases)
    return [fix('Allow Short Pause…', commands.dumpDatabases), first];
  // The backup confirms that this cluster replaces the other.
  return code === 'otherCluster' ? [first, fix(BACK_UP.title, BACK_UP.command)] : [first];
}

/** Returns the buttons of a machine that does not respond. */
export function silenceFixes({ server, silence }: Pick<ClusterEntry, 'server' | 'silence'>): Fix[] {
  const fix = (title: string, command: CommandId): Fix => ({
    title,
    command,
    argument: { server },
  });
  if (server === undefined) return [fix('Refresh', commands.refreshClusters)];
  if (silence?.error === undefined) return [];
  if (isClusterMissing(silence))
    return [
      fix('Recover from Copies…', commands.recoverServer),
      fix('Open Configuration', commands.openConfig),
    ];
  if (silence.error.code === 'server.notInstalled') return [fix('Install…', commands.updateServer)];
  if (NEEDS_UPDATE.test(silence.error.code)) return [fix('Update Server…', commands.updateServer)];
  const connect = fix('Connect', commands.connectServer);
  const mayBeLost =
    silence.since !== undefined && !silence.isBrief && silence.error.code !== 'server.newer';
  return mayBeLost ? [connect, fix('Recover on a New Server…', commands.recoverServer)] : [connect];
}
