import { InvalidArgumentError } from 'commander';
import type { Command } from 'commander';
import { backupsTable } from '../../../sheets/backup';
import { listBackups } from '../../lookup/folderBackups';
import type { FoundBackup } from '../../lookup/folderBackups';
import { backupDocument, unreadableDocument } from '../../terminal/backupOutput';
import { requireCluster, assertAllClustersValid } from '../../configuration';
import { listAllHostedBackups } from '../../lookup/hostedBackups';
import type { HostedList } from '../../lookup/hostedBackups';
import type { BackupFolderProblem } from '../../../core/ports';
import { hostedTable } from '../../../sheets/hosted';
import { loadPolicyFacts } from '../../lookup/policyFacts';
import type { WithCli, Cli } from '../../cli';
import { parsePositiveInteger } from '../setup/activities';
import { parseLocationOption } from './copy';

interface Options {
  limit?: number;
  since?: Date;
  label?: string;
  at?: string;
}

/** The units of `--since`. */
const UNIT_MS = { m: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 } as const;

/**
 * Parses a date (`2026-05-03`) or an age (`12h`, `7d`).
 *
 * @throws `InvalidArgumentError`
 */
function parseSince(text: string): Date {
  const [, count, unit] = /^(\d+)([mhdw])$/.exec(text) ?? [];
  const time =
    count === undefined
      ? Date.parse(text)
      : Date.now() - Number(count) * UNIT_MS[unit as keyof typeof UNIT_MS];
  if (Number.isNaN(time)) {
    throw new InvalidArgumentError('Use a date like 2026-05-03, or an age like 12h, 7d or 2w.');
  }
  return new Date(time);
}

export function listCommand(program: Command, withCli: WithCli): void {
  program
    .command('list')
    .description('list the backups, newest first')
    .argument('[cluster]', 'only backups of this cluster')
    .option(
      '--limit <count>',
      'show only this many backups, the newest first',
      parsePositiveInteger,
    )
    .option(
      '--since <time>',
      'only backups made since this date or within this time: 2026-05-03, 12h, 7d',
      parseSince,
    )
    .option('--label <text>', 'only backups whose label starts with this text')
    .option('--at <address>', 'list the copies at this address; needs no configuration')
    .action(
      withCli<Options>(async (cli, [cluster], { limit, since, label = '', at }) => {
        const matchesFilters = (created: string | undefined, backupLabel: string | undefined) =>
          (since === undefined ||
            (created !== undefined && Date.parse(created) >= since.getTime())) &&
          (backupLabel ?? '').startsWith(label);
        const { out } = cli;
        if (at !== undefined) {
          const address = parseLocationOption(cli, at);
          const backupFolder = await cli.services.openFolderOrCopies(address, cli.context.log);
          const copies = (await backupFolder.list(cluster))
            .filter(({ manifest }) => matchesFilters(manifest.created, manifest.label))
            .slice(0, limit)
            .map((backup) => ({ backupFolder: address, backup }));
          printCopies(cli, copies, backupFolder.problems());
          return;
        }
        const configuration = await cli.configuration();
        // Platforms are queried in parallel, so that they don't delay the backup folders' backups. With --quiet,
        // scripts get only the backup folders' backups.
        const platforms = out.options.quiet
          ? Promise.resolve([])
          : listAllHostedBackups(cli, cluster).then((lists) =>
              lists.map(({ backups, ...list }): HostedList => ({
                ...list,
                ...(backups && {
                  backups: backups
                    .filter((one) => matchesFilters(one.created, one.name))
                    .slice(0, limit),
                }),
              })),
            );
        platforms.catch(() => undefined);
        const {
          found: all,
          failures,
          problems,
          copiesUnknown,
        } = await listBackups(cli, { cluster, adopt: true });
        // Backups outlive their cluster's configuration, so an unknown name is only an error if it has no backups.
        if (cluster !== undefined && all.length === 0 && failures.length === 0) {
          requireCluster(configuration, cluster);
        }
        // The policy's decision about a backup depends on all other backups, so this comes before filtering.
        const facts = await loadPolicyFacts(cli, all);
        const found = all
          .filter(({ backup: { manifest } }) => matchesFilters(manifest.created, manifest.label))
          .slice(0, limit);
        const backups = found.map((one) => backupDocument(one, facts.get(one.backup.manifest.id)));
        if (out.options.json) {
          const hosted = (await platforms).map(hostedDocument);
          out.document({
            backups,
            ...(hosted.length > 0 && { hosted }),
            ...unreadableDocument(problems),
          });
        } else if (out.options.quiet) {
          out.text(found.map(({ backup }) => `${backup.manifest.id}\n`).join(''));
        } else if (found.length === 0) {
          // A backup folder or platform that could not be read may contain backups.
          const mayHaveHosted = (await platforms).some(
            ({ backups = [], error }) => backups.length > 0 || error,
          );
          const isKnown = failures.length === 0 && configuration.problems.length === 0;
          if (isKnown && !mayHaveHosted && !copiesUnknown) out.note('No backups.');
        } else {
          const shown = found.map(({ backup }) => backup);
          out.sheet({ tables: [backupsTable(shown, cli.services.clock.now(), facts)] });
        }
        for (const list of await platforms) printHostedList(cli, list);
        if (cluster === undefined) assertAllClustersValid(out, configuration);
        if (failures.length > 0) throw failures[0];
      }),
    );
}

/** Prints the copies with their addresses, which are used to restore, verify and open them. */
function printCopies(
  { out, services }: Cli,
  copies: readonly FoundBackup[],
  problems: readonly BackupFolderProblem[],
): void {
  const pathLines = (paths: readonly string[]) => paths.map((path) => `  ${path}\n`).join('');
  out.document({
    backups: copies.map((one) => backupDocument(one)),
    ...unreadableDocument(problems),
  });
  if (out.options.quiet) {
    out.text(copies.map(({ backup }) => `${backup.path}\n`).join(''));
    return;
  }
  if (copies.length > 0) {
    const backups = copies.map(({ backup }) => backup);
    out.sheet({ tables: [backupsTable(backups, services.clock.now())] });
    out.text(`\nTo use a copy, write its address:\n${pathLines(backups.map(({ path }) => path))}`);
  } else if (problems.length === 0) out.note('No copies.');
  if (problems.length > 0)
    out.text(`Copies that can't be read:\n${pathLines(problems.map(({ path }) => path))}`);
}

/** Prints a platform's backups, below those of the backup folders. */
function printHostedList(
  cli: Cli,
  { config, system, backups = [], warnings = [], error }: HostedList,
) {
  const { out } = cli;
  const { title = '', group } = system.capabilities.hosted ?? {};
  const heading = `"${config.name}", ${title.toLowerCase()}`;
  if (error !== undefined) out.warn(`Not listed: backups of ${heading}. ${error.message}`);
  for (const warning of warnings) out.warn(warning);
  if (backups.length === 0) return;
  const table = hostedTable(backups, { group, wide: false }, cli.services.clock.now());
  out.text(`\nBackups of ${heading}:\n${out.sheetText({ tables: [table] })}`);
}

function hostedDocument({ config, backups = [], warnings = [], error }: HostedList) {
  const { detail: _, ...errorInfo } = error ?? { detail: undefined };
  return {
    cluster: config.name,
    backups,
    warnings,
    ...('code' in errorInfo && { error: errorInfo }),
  };
}
