import { Option, type Command } from 'commander';
import { isStored } from '../../../core/backups/backup';
import { fileModeOf } from '../../../core/backups/hostedPolicy';
import { locationsOf, locationText } from '../../../core/copies/copyAddress';
import type { SystemDefinition } from '../../../core/ports';
import { canAcknowledge, type Protection } from '../../../core/protection/protection';
import { acknowledgeAdvice } from '../../../core/protection/reasons';
import { schedulesToKeep } from '../../../core/retention/keepExisting';
import { NIGHTLY } from '../../../runtime/setup/nightlySchedule';
import { applicableEntries, type Cell, type Notice } from '../../../core/model/sheet';
import { defined } from '../../../core/util/defined';
import { VERDICT_TITLES, verdictHeadline } from '../../../core/verdict/verdictReport';
import { startedTexts } from '../../../sheets/databases';
import { protectionSummary, protectionTable } from '../../../sheets/protection';
import { ONLY_ON_PLATFORM, SETUP_REASONS, setupLacks, type SetupLack } from '../../../sheets/setup';
import { verdictTone } from '../../../sheets/verdict';
import { ageText, counted, truncatedListText } from '../../../text/figures';
import type { Cli, WithCli } from '../../cli';
import { EXIT } from '../../cliErrors';
import { assertAllClustersValid, noteNoClusters, requireCluster } from '../../configuration';
import {
  healthText,
  reportClusters,
  type ClusterReport,
  clustersTable,
} from '../../doctor/clusterReport';
import { problemDocument, problemNotice, problemsOf, type Problem } from '../../doctor/problems';
import { parsePositiveInteger } from '../../options/optionValues';
import {
  runByText,
  scheduleRunnerOf,
  type ScheduleRunner,
} from '../../../core/schedule/scheduleRunner';
import { shortIdText } from '../../../text/terminal';
import { setupCommand, startAgentStep } from '../../terminal/laptop';
import { programCall, userCommand } from '../../terminal/programCall';
import { adviceOf } from '../../../core/advice';
import { largeDataNote } from '../../../core/verdict/largeDataNote';
import { clusterNotes, type ClusterNote } from '../../../core/verdict/notes';
import { isOnSameDisk } from '../../../runtime/storage/sameDisk';
import type { ScheduleReport } from '../../doctor/scheduleReport';

interface Options {
  timeout: number;
  deep?: boolean;
  offline?: boolean;
}

type Status = ClusterReport & {
  problems: Problem[];
  runBy?: ScheduleRunner | undefined;
  schedule?: ScheduleReport;
  notes: Pick<ClusterNote, 'code' | 'text' | 'next'>[];
};

/** The rows that fit one screen below the answer. */
const MAX_ROWS = 12;

export function statusCommand(program: Command, withCli: WithCli): void {
  program
    .command('status')
    .description('show whether you could restore, and what to do now')
    .argument('[cluster]', 'name of a cluster of the configuration; default: all')
    .option('--deep', 'also check the configuration, permissions, keys, free space and copies')
    .addOption(new Option('--offline', 'do not connect to the clusters').conflicts('deep'))
    .option('--timeout <seconds>', 'how long to wait for each cluster', parsePositiveInteger, 10)
    .action(
      withCli<Options>(async (cli, [name], { deep, timeout, offline }) => {
        if (deep) return (await import('./doctor')).checkEverything(cli, name, timeout);
        const { out } = cli;
        const configuration = await cli.configuration();
        const clusters =
          name === undefined ? configuration.clusters : [requireCluster(configuration, name)];
        const all: Status[] = [];
        for (const one of await reportClusters(cli, clusters, {
          timeout,
          offline,
          keysMaxAgeMs: 0,
          withCopies: !offline,
        }))
          all.push({
            ...one,
            problems: await problemsOf(cli, one),
            notes: await notesOf(cli, one),
            ...(await scheduleOf(cli, one)),
          });
        out.document({ clusters: all.map(statusDocument) });
        const [first, second] = all;
        if (cli.terminal.shareRows !== undefined) await printClusters(cli, all);
        else if (first === undefined) noteNoClusters(out, configuration);
        else if (second === undefined) await printCluster(cli, first);
        else await printClusters(cli, all);
        // An invalid policy is dropped, and would look like a missing one.
        const valid = all.filter(
          ({ config }) => !configuration.problems.some(({ cluster }) => cluster === config.name),
        );
        noteMissingSetup(cli, valid, configuration.file);
        await noteOnlyOnPlatform(cli, all);
        printNotes(cli, all);
        await tellWhatRunsSchedules(cli, all);
        await warnOfMissingRestic(cli, all);
        const scheduled = clusters.filter(({ policy }) => policy !== undefined);
        if (scheduled.length > 0) {
          const { warnOfOutdatedAgent } = await import('../../agent/units/outdatedAgent');
          await warnOfOutdatedAgent(cli, configuration.file, scheduled);
        }
        if (all.some(({ verdict }) => verdict.state !== 'restorable'))
          cli.outcome.exit = EXIT.incomplete;
        if (name === undefined) assertAllClustersValid(out, configuration);
      }),
    );
}

/** Only the locations that have just responded are looked at. */
async function notesOf(
  { out, services }: Cli,
  { config, verdict, seenCopies = [] }: ClusterReport,
) {
  const sameDisk: string[] = [];
  for (const { at, state } of seenCopies)
    if (state === 'present' && (await isOnSameDisk(at, config.backupFolder))) sameDisk.push(at);
  const largeData = largeDataNote(config, await services.system(config.system), verdict.backup);
  return applicableEntries([...clusterNotes(config, sameDisk), largeData]).map((note) => ({
    code: note.code,
    text: note.text,
    next: out.adviceText(adviceOf(note)),
  }));
}

/** Clusters often share their settings, so each note is printed once, with the step for its first cluster. */
function printNotes({ out }: Cli, all: readonly Status[]): void {
  const byText = new Map<string, { next: string; names: string[] }>();
  for (const { config, notes } of all) {
    for (const { text, next } of notes) {
      const shared = byText.get(text) ?? { next, names: [] };
      shared.names.push(config.name);
      byText.set(text, shared);
    }
  }
  for (const [text, { next, names }] of byText)
    out.note(`\n${truncatedListText(names, 3)}: ${text} ${next}`);
}

async function printClusters(cli: Cli, all: readonly Status[]): Promise<void> {
  const { out, terminal } = cli;
  const rows = all.map((status) => statusRow(status, cli.services.clock.now()));
  if (terminal.shareRows === undefined) out.sheet({ tables: [clustersTable(rows)] });
  else await terminal.shareRows(rows);
  for (const status of all) {
    const { name } = status.config;
    const [first, ...others] = status.problems;
    const more = `To see ${counted(others.length, 'more problem')}, run "${programCall()} status ${name}".`;
    const notices = [
      ...(first ? [{ ...problemNotice(first), ...(others.length > 0 && { text: more }) }] : []),
      ...warningNotices(status),
    ].map((notice) => ({ ...notice, title: `${name}: ${notice.title}` }));
    if (notices.length > 0) out.text(`\n${out.sheetText({ notices })}`);
  }
}

async function printCluster(cli: Cli, status: Status): Promise<void> {
  const { out } = cli;
  const { config, verdict, document, problems } = status;
  const now = cli.services.clock.now();
  const started = startedTexts(verdict, now).map((text): Notice => ({
    tone: 'good',
    title: `${text}.`,
  }));
  const notices = [...problems.map(problemNotice), ...warningNotices(status), ...started];
  const system = await cli.services.system(config.system);
  const blocks = [
    out.sheetText({
      verdict: { tone: verdictTone(verdict), title: verdictHeadline(document.verdict) },
    }),
    out.sheetText({ tables: [clustersTable([statusRow(status, now)])] }),
    ...notices.map((notice) => out.sheetText({ notices: [notice] })),
    ...protectionTexts(cli, config.name, verdict.protection ?? [], system),
  ];
  out.text(blocks.join('\n'));
}

/** What needs a decision is always listed, and the rest if there is room. */
function protectionTexts(
  { out }: Cli,
  cluster: string,
  protection: readonly Protection[],
  system: SystemDefinition | undefined,
): string[] {
  if (protection.length === 0) return [];
  const listed =
    out.options.verbose || protection.length <= MAX_ROWS
      ? protection
      : protection.filter(({ state, isGone }) => state === 'unprotected' || isGone);
  const texts =
    listed.length > 0 ? [out.sheetText({ tables: [protectionTable(listed, system)] })] : [];
  if (listed.length < protection.length)
    texts.push(`${protectionSummary(protection, system)}. To list all, add --verbose.\n`);
  const gone = protection.flatMap((one) => (one.isGone && canAcknowledge(one) ? one.id : []));
  if (gone.length > 0) {
    const command = out.adviceText(
      acknowledgeAdvice(cluster, { type: 'acknowledge', ids: [...new Set(gone)] }),
    );
    texts.push(`If you no longer need what newer backups lack, run ${command}.\n`);
  }
  return texts;
}

async function scheduleOf(
  { services }: Cli,
  { config, verdict, list }: ClusterReport,
): Promise<Pick<Status, 'runBy' | 'schedule'>> {
  if (verdict.reasons.some(({ code, madeElsewhere }) => code === 'notRunning' || madeElsewhere))
    return {};
  const { judgedCluster } = await import('../../../runtime/cluster/verdictSources');
  // The scheduled backups of a lost machine say nothing about this one.
  const own = list.backups.filter(({ copyOnly }) => copyOnly === undefined);
  const judged = judgedCluster(config, await services.system(config.system));
  const runBy = scheduleRunnerOf(judged, list.observed?.runners, own, services.clock.now());
  if (runBy?.state !== 'active') return { runBy };
  const { scheduleReportOf } = await import('../../doctor/scheduleReport');
  return { runBy, schedule: scheduleReportOf(config, runBy.runner, list.observed?.scheduleRecord) };
}

async function tellWhatRunsSchedules(cli: Cli, all: readonly Status[]): Promise<void> {
  const { out, services, terminal } = cli;
  const now = services.clock.now();
  const names: string[] = [];
  const warnings = new Set<string>();
  for (const { config, verdict, runBy, schedule } of all) {
    // The verdict allows some minutes to set the agent up, and a new user may leave before they end.
    if (runBy?.state === 'none' && verdict.backup !== undefined) names.push(config.name);
    if (runBy?.state !== 'active' || schedule === undefined) continue;
    const { lastTestText, olderVersionWarning } = await import('../../doctor/scheduleReport');
    const older = olderVersionWarning(cli, schedule);
    if (older) warnings.add(`${older.message} ${older.next}`);
    if (all.length > 1 || terminal.shareRows !== undefined) continue;
    out.note(`\nThe schedules are ${runByText(runBy.runner, now)}`);
    const { scheduleText } = await import('../../../sheets/scheduleRecord');
    const when = scheduleText(config.policy);
    if (when !== undefined) out.note(`They back up ${when}.`);
    const test = lastTestText(schedule, now);
    if (test !== undefined) out.note(test);
  }
  for (const warning of warnings) out.warn(warning);
  if (names.length > 0)
    out.warn(
      `Nothing runs the schedules of ${truncatedListText(names, 3)} yet. ${startAgentStep(terminal.laptop)}`,
    );
}

async function warnOfMissingRestic(cli: Cli, all: readonly Status[]): Promise<void> {
  if (all.some(({ verdict: { backup } }) => backup?.incremental)) {
    const { missing } = (await (await cli.operations()).proposeRestic({}, cli.context)) ?? {};
    if (missing !== undefined) cli.out.alert(`${missing.message} ${missing.next}`);
  }
}

/** Returns nightly schedules that also keep what earlier schedules of these clusters have made. */
function schedulesField(clusters: readonly Status[]): string {
  const keeping = clusters.reduce((schedules, { config, list }) => {
    const widened = schedulesToKeep(schedules, list.backups, new Date(), config.policy?.timeZone);
    return widened.length > 0 ? widened : schedules;
  }, NIGHTLY.schedules);
  const rows = keeping.map(
    ({ interval, count }) => `{ "interval": "${interval}", "count": ${count} }`,
  );
  return `"schedules": [${rows.join(', ')}]`;
}

/** Only hints: backups by hand on one machine can be intended. Problems come first. */
function noteMissingSetup({ out, terminal }: Cli, all: readonly Status[], file: string): void {
  const fine = all.filter(({ verdict }) => verdict.state === 'restorable');
  const lacking = (lack: SetupLack) =>
    fine.flatMap((one) => {
      const isInFolder = backupFacts(one).copies !== undefined;
      const isAutomated = one.list.platformSchedule !== undefined;
      return setupLacks(one.config, { isInFolder, isAutomated }).includes(lack)
        ? one.config.name
        : [];
    });
  const lackText = (lack: SetupLack, names: readonly string[]) =>
    `no ${lack} for ${truncatedListText(names, 3)}`;
  const [unscheduled, uncopied] = [lacking('schedule'), lacking('copy')];
  const schedules = schedulesField(fine.filter(({ config }) => unscheduled.includes(config.name)));
  // A second "policy" would make the entry invalid.
  const hasPolicy = fine.some(
    ({ config: { name, policy = {} } }) =>
      unscheduled.includes(name) && Object.keys(policy).some((field) => field !== 'copies'),
  );
  const lacks = applicableEntries([
    unscheduled.length > 0 && {
      text: lackText('schedule', unscheduled),
      field: hasPolicy ? `${schedules} (inside "policy")` : `"policy": { ${schedules} }`,
    },
    uncopied.length > 0 && {
      text: lackText('copy', uncopied),
      field: '"copies": ["FOLDER or s3://BUCKET"]',
    },
  ]);
  if (lacks.length > 0) {
    const texts = lacks.map(({ text }) => text).join(', and ');
    const fields = lacks.map(({ field }) => field).join(' and ');
    const agent = unscheduled.length > 0 ? `, and run "${setupCommand(terminal.laptop)}"` : '';
    out.note(`\nThere is ${texts}. Add ${fields} to the cluster in ${file}${agent}.`);
  }
  // Encryption matters most once backups leave this machine.
  const exposed = lacking('encryption').filter((name) => !uncopied.includes(name));
  const [first, second] = exposed;
  if (first === undefined) return;
  const name = second === undefined ? first : 'CLUSTER';
  const command = userCommand(['manage', 'passphrase', name, '--turn-on', '--encrypt-again']);
  out.note(
    `\nThere is ${lackText('encryption', exposed)}. ${SETUP_REASONS.encryption} Run "${command}".`,
  );
}

async function noteOnlyOnPlatform({ out, services }: Cli, all: readonly Status[]): Promise<void> {
  for (const { config } of all.filter(({ verdict }) => verdict.onlyOnPlatform)) {
    const system = await services.system(config.system);
    const mode = system && fileModeOf(system);
    const what = system?.capabilities.exports
      ? 'an export, which can be read but not restored,'
      : 'a backup';
    const next =
      mode &&
      ` To store ${what} in the backup folder, run "${userCommand(['backup', config.name, '--mode', mode.id])}".`;
    out.note(
      `\nNothing of ${config.name} is stored outside the platform. ${ONLY_ON_PLATFORM}${next ?? ''}`,
    );
  }
}

function warningNotices({ document, seenCopies = [] }: Status): Notice[] {
  const copies = seenCopies.flatMap((one) =>
    one.state === 'notKnown'
      ? {
          title: `It is not known whether the copy at ${locationText(one.at)} still exists. ${one.reason}`,
        }
      : [],
  );
  const warnings = (document.status?.warnings ?? []).map((title) => ({ title }));
  return [...warnings, ...copies].map((one) => ({ tone: 'warning', ...one }));
}

function statusRow(status: Status, now: Date): Cell[] {
  const { config, verdict } = status;
  const { isEncrypted } = backupFacts(status);
  return [
    config.name,
    { text: VERDICT_TITLES[verdict.state], tone: verdictTone(verdict) },
    backupCell(status, now),
    isEncrypted === undefined ? '-' : isEncrypted ? 'yes' : 'no',
    copiesCell(status),
    healthText(status),
  ];
}

function backupCell({ verdict: { backup } }: Status, now: Date): Cell {
  if (backup === undefined) return '-';
  const { id, undated, created, rehearsed } = backup;
  const age = undated ? '' : `, ${ageText(created, now)}`;
  const rest = rehearsed?.isGood === false ? ', rehearsal failed' : age;
  return { text: id + rest, short: (isStored(backup) ? shortIdText(id) : id) + rest };
}

function copiesCell(status: Status): string {
  const { copies, copiesNotKnown } = backupFacts(status);
  if (copies === undefined) return '-';
  if (copiesNotKnown) return copies === 0 ? 'not known' : `${copies}, ${copiesNotKnown} not known`;
  const wanted = locationsOf(status.config).length;
  const count = copies < wanted ? `${copies} of ${wanted}` : String(copies);
  return copies > 0 && status.seenCopies === undefined ? `${count}, not asked` : count;
}

interface BackupFacts {
  isEncrypted?: boolean;
  copies?: number;
  copiesNotKnown?: number;
}

/** Of the backup to restore from, unless the platform stores it. */
function backupFacts({
  config,
  verdict: { backup, reasons },
  seenCopies = [],
}: Status): BackupFacts {
  if (backup === undefined || !isStored(backup)) return {};
  const recorded = locationsOf(config).filter((at) => backup.copies?.includes(at));
  const locations = new Set([...recorded, ...[backup.intactCopy ?? []].flat()]);
  for (const { at, state } of seenCopies) if (state !== 'present') locations.delete(at);
  const copiesNotKnown = seenCopies.filter(({ state }) => state === 'notKnown').length;
  return {
    isEncrypted:
      backup.files[0].manifest.encryption.kind !== 'none' &&
      !reasons.some(({ code }) => code === 'plainCopies'),
    copies: locations.size,
    ...(copiesNotKnown > 0 && { copiesNotKnown }),
  };
}

/** A cluster in the `--json` output. Fields may be added, never changed. */
function statusDocument(status: Status) {
  return {
    ...status.document,
    ...backupFacts(status),
    problems: status.problems.map(problemDocument),
    notes: status.notes,
    ...defined({ schedule: status.schedule }),
    protection: (status.verdict.protection ?? []).map(protectionDocument),
  };
}

function protectionDocument({ id, state, backupId, amount, isGone, reason }: Protection) {
  const { files, bytes } = amount ?? {};
  return { id, state, ...defined({ backupId, files, bytes, isGone, reason: reason?.code }) };
}
