// What a cluster's page says about the backups that are stored, rather than about a setting.
import { filesInFolder } from '../../core/backups/backup';
import { commands } from '../../ids';
import { backupsInFolder, type ClusterEntry } from '../../runtime/cluster/clusterEntry';
import { ageText, counted, spanText } from '../../text/figures';
import type { SettingRow } from './settingRow';

/** Returns the result of the last rehearsal, if the cluster has a backup that can be rehearsed. */
export function rehearsalRow(entry: ClusterEntry, now: Date): SettingRow | undefined {
  if (entry.definition.loadRehearsal === undefined || entry.backups.length === 0) return undefined;
  const [last] = entry.backups
    .flatMap(({ files }) => files.flatMap(({ manifest }) => manifest.drill ?? []))
    .sort((a, b) => Date.parse(b.at) - Date.parse(a.at));
  const row: Omit<SettingRow, 'value'> = {
    name: 'Rehearsal',
    details: [
      'A rehearsal restores a backup into a temporary system, and does not change the cluster.',
    ],
    buttons: [['Test Restore…', commands.rehearseRestore]],
  };
  if (last === undefined) return { ...row, value: 'None yet' };
  const age = ageText(last.at, now);
  if (last.result !== 'ok') return { ...row, value: `Failed ${age}`, tone: 'warning' };
  const part = last.partial ? ' for a part of the backup' : '';
  const took = last.seconds === undefined ? '' : `, in ${spanText(Math.max(1, last.seconds))}`;
  return { ...row, value: `Passed ${age}${part}${took}` };
}

/** Encryption applies only to new backups, so older ones can lack it. */
export function unencryptedText(entry: ClusterEntry): string | undefined {
  const { length } = backupsInFolder(entry).filter((backup) =>
    filesInFolder(backup).some(({ manifest }) => manifest.encryption.kind === 'none'),
  );
  return length === 0 ? undefined : `Not encrypted: ${counted(length, 'earlier backup')}.`;
}
