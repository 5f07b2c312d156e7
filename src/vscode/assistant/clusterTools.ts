import type { ClusterEntry } from '../../runtime/cluster/clusterEntry';
import { verdictSourcesOf } from '../../runtime/cluster/verdictSources';
import { type Backup, isStored } from '../../core/backups/backup';
import { withUnopened } from '../../core/backups/observations';
import { withGoneCopies } from '../../core/verdict/goneCopies';
import { verdictOf, type VerdictReason } from '../../core/verdict/verdict';
import { secondsBefore } from '../../core/backups/order';
import {
  findCluster,
  findClusters,
  labelOf,
  listBackups,
  nameOf,
  notListed,
  parseTime,
} from './lookup';
import { reportProblem } from './problems';
import {
  PAGING,
  firstOf,
  pageOf,
  shownBackupRef,
  shownText,
  shownRehearsal,
  shownTime,
} from './results';
import { defineTool, inputText, type ToolContext } from './tool';
import { remedyFor } from '../ui/messages/fixButtons';

/** The texts of these reasons have only IDs, names and times. The others can quote an error or an address. */
const PLAIN_REASONS: ReadonlySet<VerdictReason['code']> = new Set([
  'noBackup',
  'vanished',
  'damaged',
  'missing',
  'unverified',
  'rehearsalFailed',
  'incomplete',
  'partial',
  'foldersUndecided',
  'gap',
  'foldersPending',
  'selectionWider',
  'newPlace',
  'empty',
  'emptied',
  'unmounted',
  'notReached',
  'noFiles',
  'imageNotSaved',
  'undated',
  'overdue',
  'platformOverdue',
]);

export const verdictsTool = defineTool(
  { cluster: inputText.optional(), offset: PAGING.offset },
  async ({ cluster, offset }, context) => {
    const entries = findClusters(cluster, context);
    const verdicts = await Promise.all(entries.map((entry) => verdictResult(entry, context)));
    const { configProblems, silentMachines = [] } = context;
    return {
      clusters: pageOf(verdicts, { offset, limit: Infinity }, (verdict) => verdict),
      // A cluster with an error may be missing from the list.
      configurationErrors: firstOf(configProblems, 10, ({ file, line, cluster: name }) => ({
        file,
        line,
        cluster: name && shownText(name),
      })),
      machinesThatDoNotRespond: firstOf(silentMachines, 50, (name) => name),
      ...(entries.length + configProblems.length + silentMachines.length === 0 && {
        next: 'No cluster is configured. The user can run "Cluster Backup: Add Cluster…".',
      }),
    };
  },
);

async function verdictResult(entry: ClusterEntry, context: ToolContext) {
  if (entry.server !== undefined && entry.silence?.error)
    return {
      cluster: nameOf(entry, context),
      verdict: 'unknown',
      ...reportProblem(entry.silence.error, context),
    };
  const sources = await verdictSourcesOf(entry.config, () => context.resolve(entry));
  const list = await context.call(entry, 'verdictBackups', sources);
  const recorded = verdictOf(withUnopened(list, entry.unopened), entry.judged, context.now);
  const verdict = withGoneCopies(recorded, (at) => entry.goneCopies?.get(at), entry.config.name);
  const { state, backup, reasons } = verdict;
  return {
    cluster: nameOf(entry, context),
    type: entry.definition.title,
    verdict: state,
    onlyOnPlatform: verdict.onlyOnPlatform,
    restoreFrom: backup && shownBackupRef(backup, context),
    reasons: reasons.slice(0, 10).map(({ code, label, text, fixes }) => ({
      code,
      summary: label,
      text: PLAIN_REASONS.has(code) ? shownText(text) : undefined,
      button: remedyFor({ fixes })?.title,
    })),
    moreReasons: reasons.length > 10 ? reasons.length - 10 : undefined,
    notRead: notListed(list, context),
  };
}

export const backupsTool = defineTool(
  {
    cluster: inputText.optional(),
    from: inputText.optional(),
    until: inputText.optional(),
    ...PAGING,
  },
  async (input, context) => {
    const entry = findCluster(input.cluster, context);
    const from =
      input.from === undefined ? undefined : parseTime('from', input.from, context).start;
    const until =
      input.until === undefined ? undefined : parseTime('until', input.until, context).time;
    const list = await listBackups(entry, 'always', context);
    const isInPeriod = (backup: Backup) =>
      backup.undated === true ||
      ((from === undefined || secondsBefore(backup, from) <= 0) &&
        (until === undefined || secondsBefore(backup, until) >= 0));
    return {
      cluster: nameOf(entry, context),
      from: from === undefined ? undefined : shownTime(from, context),
      until: until === undefined ? undefined : shownTime(until, context),
      backups: pageOf(list.backups.filter(isInPeriod), input, (one) => backupResult(one, context)),
      vanished: firstOf(list.vanished, 10, (one) => shownBackupRef(one, context)),
      notRead: notListed(list, context),
    };
  },
);

function backupResult(backup: Backup, context: ToolContext) {
  const { rehearsed } = backup;
  return {
    ...shownBackupRef(backup, context),
    label: labelOf(backup),
    origin: originOf(backup),
    ...(isStored(backup)
      ? {
          storedIn: backup.copyOnly ? 'copy' : 'backupFolder',
          state: backup.missing
            ? 'missing'
            : STATES[backup.files[0].mayLackData ? 'none' : backup.check],
          bytes: backup.bytes,
          ...backup.incremental,
          encrypted: backup.files[0].manifest.encryption.kind !== 'none',
          copies: backup.copies?.length ?? 0,
          partial: backup.part,
        }
      : {
          storedIn: 'platform',
          state: backup.onPlatform.state,
          bytes: backup.onPlatform.bytes,
          group: backup.onPlatform.group,
          restorable: backup.onPlatform.restore === true,
        }),
    incomplete: backup.incomplete && true,
    isExport: backup.isExport,
    pinned: backup.pinned || undefined,
    rehearsal: rehearsed && shownRehearsal(rehearsed, context),
  };
}

const STATES = { ok: 'intact', damaged: 'damaged', none: 'notVerified' } as const;

function originOf(backup: Backup): string {
  if (backup.safety) return 'safetyBackup';
  if (backup.imported) return 'imported';
  const isAutomated = !isStored(backup) && backup.onPlatform.automated === true;
  return backup.scheduled || isAutomated ? 'schedule' : 'manual';
}
