import type { Command } from 'commander';
import { assertValidRetention } from '../../../core/operations/prune/platformRetention';
import { destructiveLines } from '../../../core/model/restoreChoices';
import { byGroup, forecastBackups, backupsPresentAt } from '../../../core/retention/forecast';
import type { ForecastBackup } from '../../../core/retention/lifetimes';
import { policyProblems } from '../../../core/config/retentionPolicy';
import { collectValues } from '../../options/restoreChoices';
import { cliErrors } from '../../cliErrors';
import type { WithCli } from '../../cli';
import { confirmByTyping, assertCanConfirm } from '../../terminal/prompt';
import { planNotices } from '../../../sheets/planLines';
import {
  backupsOnDateTable,
  forecastDatesTable,
  dayText,
  retentionPolicyText,
  retentionSettingsTable,
} from '../../../sheets/retention';
import { counted } from '../../../text/figures';
import { indentLines } from '../../../text/terminal';
import {
  applyPolicyOptions,
  CLUSTER_HELP,
  findRetentionKind,
  hasPolicyOptions,
  type PolicyOptions,
  resolveRetentionCluster,
  withPolicyOptions,
} from '../../options/policyOptions';
import type { RetainedBackup } from '../../../core/ports';

/** Adds `retention`, for a platform's own settings of how long it keeps backups. */
export function retentionCommand(program: Command, withCli: WithCli): void {
  const retention = program
    .command('retention')
    .description('show, preview or change how long a platform keeps its backups');
  showRetentionCommand(retention, withCli);
  previewRetentionCommand(retention, withCli);
  setRetentionCommand(retention, withCli);
}

function showRetentionCommand(retention: Command, withCli: WithCli): void {
  retention
    .command('show')
    .description('show how many backups the platform keeps, and for how long')
    .argument('<cluster>', CLUSTER_HELP)
    .action(
      withCli<object>(async (cli, [name = '']) => {
        const { out, context } = cli;
        const cluster = await resolveRetentionCluster(cli, name);
        const settings = await (await cli.operations()).retention({ cluster }, context);
        out.document({ cluster: name, ...settings });
        out.sheet({ tables: [retentionSettingsTable(settings)] });
        if (settings.editable !== true)
          out.note(`These settings can't be changed: ${settings.editable}.`);
      }),
    );
}

interface SetOptions extends PolicyOptions {
  kind: string;
  dryRun?: boolean;
  yes?: boolean;
}

function setRetentionCommand(retention: Command, withCli: WithCli): void {
  const command = retention
    .command('set')
    .description('change how long backups are kept; other settings stay unchanged')
    .argument('<cluster>', CLUSTER_HELP)
    .requiredOption('--kind <kind>', 'kind of environment')
    .option('--dry-run', 'show the plan, then exit')
    .option('--yes', 'do not ask for confirmation');
  withPolicyOptions(command).action(
    withCli<SetOptions>(async (cli, [name = ''], options) => {
      const { out, context } = cli;
      const { dryRun, yes } = options;
      if (!hasPolicyOptions(options)) {
        throw cliErrors.usage({
          message: 'No setting was given.',
          next: 'Add --schedule, --without-schedules, --manual-count or --max-backups.',
        });
      }
      if (!dryRun) assertCanConfirm(cli, yes, 'Changing how long backups are kept');
      const cluster = await resolveRetentionCluster(cli, name);
      const operations = await cli.operations();
      const kind = findRetentionKind(
        await operations.retention({ cluster }, context),
        options.kind,
      );
      const change = { kind: kind.id, policy: applyPolicyOptions(kind.policy, options) };
      const plan = await operations.planRetention({ cluster, change }, context);
      const { unifiedDiff } = await import('../../terminal/unifiedDiff');
      out.text(`Plan: how long "${name}" keeps backups of ${kind.id}\n`);
      out.sheet({ notices: planNotices(plan.items) });
      out.text(
        `\n${unifiedDiff(
          { name: 'now', text: plan.before },
          { name: 'after', text: plan.after, state: '' },
        )}`,
      );
      out.text(`\nWill be sent:\n${indentLines(plan.request, 2)}\n`);
      const isBlocked = plan.items.some(({ severity }) => severity === 'blocker');
      if (dryRun || isBlocked) {
        out.document({ cluster: name, plan, written: false });
        assertValidRetention(plan);
        return;
      }
      const losses = destructiveLines(plan.items).map(({ title }) => `${title}. `);
      await confirmByTyping(
        cli,
        yes,
        `${losses.join('')}The settings of "${name}" will be changed. Type its name to confirm: `,
        name,
      );
      const settings = await operations.writeRetention({ cluster, plan }, context);
      out.document({ cluster: name, plan, written: true, settings });
      out.text('\nThe settings were changed. They are now:\n');
      out.sheet({ tables: [retentionSettingsTable(settings)] });
    }),
  );
}

interface PreviewOptions extends PolicyOptions {
  kind?: string;
  group?: string;
  at?: string[];
}

const PREVIEW_MONTHS = 12;
/** Limited because forecasting an hourly schedule over more years would be slow. */
const MAX_PREVIEW_YEARS = 10;

function previewRetentionCommand(retention: Command, withCli: WithCli): void {
  const command = retention
    .command('preview')
    .description('preview which backups will be kept, under the current policy or another one')
    .argument('<cluster>', CLUSTER_HELP)
    .option('--kind <kind>', 'kind of environment (default: the first one)')
    .option('--group <name>', 'only this group, e.g. an environment')
    .option(
      '--at <date>',
      'list the backups that exist at the end of this day in UTC, e.g. tomorrow or 2027-03-31; repeatable (default: their number at the end of each month for a year)',
      collectValues,
    );
  withPolicyOptions(command).action(
    withCli<PreviewOptions>(async (cli, [name = ''], options) => {
      const { out, context } = cli;
      const now = cli.services.clock.now();
      const moments = options.at ? await dayEnds(options.at, now) : monthEnds(now);
      assertDatesInRange(moments, now);
      const cluster = await resolveRetentionCluster(cli, name);
      const settings = await (await cli.operations()).retention({ cluster }, context);
      const kind = findRetentionKind(settings, options.kind);
      if (kind.isUnknown && !hasPolicyOptions(options)) {
        throw cliErrors.usage({
          message: `How long the platform keeps backups of ${kind.id} is unknown: no policy was set, and the default depends on the project's plan.`,
          next: 'Add a policy to preview, e.g. --schedule 1d=7.',
        });
      }
      const policy = applyPolicyOptions(kind.policy, options);
      assertValidPolicy(policy);
      const until = new Date(Math.max(...moments.map((moment) => moment.getTime())));
      const previews = previewGroups(kind.existing, options.group).map(([group, existing]) => {
        const backups = forecastBackups(policy, existing, now, until);
        const at = moments.map((moment) => ({
          at: moment,
          backups: backupsPresentAt(backups, moment),
        }));
        return { group, at, backups };
      });
      out.document({
        cluster: name,
        kind: kind.id,
        policy,
        previews: previews.map(({ group, at }) => ({
          ...(group !== '' && { group }),
          at: at.map((one) => ({ ...one, backups: one.backups.map(forecastDocument) })),
        })),
      });
      out.text(`${kind.title}: ${retentionPolicyText(policy)}\n`);
      if (kind.existing === undefined) {
        out.warn('The preview does not include existing backups: they could not be listed.');
      }
      for (const { severity, text } of policyProblems(policy)) {
        if (severity === 'warning') out.warn(text);
      }
      for (const { group, at, backups } of previews) {
        if (group !== '') out.text(`\n${group}\n`);
        if (options.at === undefined) {
          const title = 'At the end of each month:';
          out.sheet({ tables: [forecastDatesTable(title, backups, moments, { compact: true })] });
          continue;
        }
        for (const one of at) {
          out.text(
            `\nAt the end of ${dayText(one.at)}: ${counted(one.backups.length, 'backup')}\n`,
          );
          out.sheet({ tables: [backupsOnDateTable('', one.backups, one.at)] });
        }
      }
      out.note(
        'This is an estimate in UTC: the platform does not report when it makes and deletes backups.',
      );
    }),
  );
}

/** Splits the backups by group, because limits apply to each group. Without backups, returns one empty group. */
function previewGroups(
  existing: readonly RetainedBackup[] = [],
  only: string | undefined,
): [string, RetainedBackup[]][] {
  const groups = [...byGroup(existing)];
  if (only !== undefined) return [[only, groups.find(([group]) => group === only)?.[1] ?? []]];
  return groups.length === 0 ? [['', []]] : groups;
}

function assertValidPolicy(policy: Parameters<typeof policyProblems>[0]): void {
  const found = policyProblems(policy).find(({ severity }) => severity === 'blocker');
  if (found === undefined) return;
  throw cliErrors.usage({ message: found.text, next: 'Correct the policy options.' });
}

function assertDatesInRange(moments: readonly Date[], now: Date): void {
  const farthest = new Date(now);
  farthest.setUTCFullYear(farthest.getUTCFullYear() + MAX_PREVIEW_YEARS);
  const outOfRange = moments.find((moment) => moment < now || moment > farthest);
  if (outOfRange === undefined) return;
  throw cliErrors.usage({
    message: `${dayText(outOfRange)} is outside the preview.`,
    next: `Use a date from today up to ${MAX_PREVIEW_YEARS} years ahead.`,
  });
}

/** Returns the last moment of this month and of the next eleven. */
function monthEnds(now: Date): Date[] {
  return Array.from(
    { length: PREVIEW_MONTHS },
    (_, index) => new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() + index + 1, 1) - 1),
  );
}

async function dayEnds(texts: readonly string[], now: Date): Promise<Date[]> {
  const { parseDayEnd } = await import('../../../core/time/pastTime');
  return texts.map((text) => {
    const end = parseDayEnd(text, now);
    if (end !== undefined) return end;
    throw cliErrors.usage({
      message: `"${text}" is not a valid time.`,
      next: 'Write it like tomorrow, "3 Apr 2027" or YYYY-MM-DD.',
    });
  });
}

/** Returns a backup of the forecast with the documented names of `--json`. */
function forecastDocument({ keptBy, keepReasons, ...backup }: ForecastBackup) {
  return { ...backup, heldBy: keptBy, holds: keepReasons };
}
