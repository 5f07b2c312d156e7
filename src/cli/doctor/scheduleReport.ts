import { settingsHashOf } from '../../backupFolder/scheduleRecords';
import type { Runner } from '../../core/backups/observations';
import type { ClusterConfig } from '../../core/config/parse';
import type { ScheduleRecord } from '../../core/model/scheduleRecord';
import { VERSION } from '../../core/version';
import { scheduleRecordText } from '../../sheets/scheduleRecord';
import { compareVersions } from '../../core/util/versions';
import type { Cli } from '../cli';
import { setupCommand } from '../terminal/laptop';

/** What runs a cluster's schedules, as in the `--json` output. Fields may be added, never changed. */
export function scheduleReportOf(
  cluster: ClusterConfig,
  { kind, host, at, version }: Runner,
  record: ScheduleRecord | undefined,
) {
  return {
    runner: kind,
    host,
    seenAt: new Date(at).toISOString(),
    version,
    isOlder: compareVersions(version ?? '', VERSION) < 0,
    test: record && testReportOf(cluster, record),
  };
}

export type ScheduleReport = ReturnType<typeof scheduleReportOf>;

function testReportOf(cluster: ClusterConfig, record: ScheduleRecord) {
  const { at, version, node, user, groups, result, problems } = record;
  // Another version may read the same settings differently.
  const hasOtherSettings = version === VERSION && record.settings !== settingsHashOf(cluster);
  return { at, version, node, user, groups, result, problems, hasOtherSettings };
}

export function lastTestText({ test }: ScheduleReport, now: Date): string | undefined {
  if (test === undefined) return undefined;
  const change = test.hasOtherSettings ? ' The current settings are not tested yet.' : '';
  return `Their last test ${scheduleRecordText(test, now)}${change}`;
}

export function olderVersionWarning({ terminal }: Cli, report: ScheduleReport) {
  const { isOlder, version, host, runner } = report;
  if (!isOlder) return undefined;
  const named = version === undefined ? '' : ` (${version})`;
  return {
    message: `The schedules on ${host} last ran an older version${named} than this command (${VERSION}), and may reject newer settings.`,
    next:
      runner === 'editor'
        ? 'Update the extension.'
        : `If that is still so in 15 minutes, run "${setupCommand(terminal.laptop)}" with this version on that machine, or update the agent's image.`,
  };
}
