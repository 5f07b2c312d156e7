import type { Command } from 'commander';
import { type ErrorInfo, fromErrorInfo } from '../../../core/errors';
import { locationText } from '../../../core/copies/copyAddress';
import { noCopiesReason } from '../../../core/backups/hostedPolicy';
import { locationRemarks } from '../../../core/operations/copy/copyText';
import type { CopyReport } from '../../../core/operations/copy/copyTypes';
import { counted, listText } from '../../../text/figures';
import { cliErrors, EXIT } from '../../cliErrors';
import { requireCluster, assertAllClustersValid } from '../../configuration';
import { copyBusyText, copyToLocations } from '../../copyToLocations';
import type { Cli, WithCli } from '../../cli';
import { parseLocationOption } from '../../options/optionValues';

interface Options {
  to?: string;
}

export function copyCommand(program: Command, withCli: WithCli): void {
  program
    .command('copy')
    .description(
      'copy backups to the locations in "copies" of the configuration, and delete expired copies',
    )
    .argument('[cluster]', 'copy only the backups of this cluster')
    .option(
      '--to <location>',
      'copy to this location instead: s3://BUCKET/PREFIX, rclone:REMOTE:PATH or a folder',
    )
    .action(withCli<Options>((cli, [name], { to }) => copy(cli, name, to)));
}

export async function copy(cli: Cli, name: string | undefined, to?: string): Promise<void> {
  const configuration = await cli.configuration();
  const clusters =
    name === undefined ? configuration.clusters : [requireCluster(configuration, name)];
  const explicitTargets = to === undefined ? undefined : [{ to: parseLocationOption(cli, to) }];
  const jobs = clusters
    .map((config) => ({ config, targets: explicitTargets ?? config.policy?.copies ?? [] }))
    .filter(({ targets }) => targets.length > 0);
  if (jobs.length === 0) {
    if (name === undefined) assertAllClustersValid(cli.out, configuration);
    throw cliErrors.usage({
      message: 'No location for copies is configured.',
      next: 'Add "copies" to the configuration, e.g. ["s3://BUCKET/PREFIX"], or use --to.',
    });
  }
  const reports = await copyToLocations(cli, jobs, ({ config }, location, report) => {
    if (report === undefined) cli.out.note(copyBusyText(config.name, location));
    else cli.out.text(copyReportText(config.name, report));
  });
  const systems = await cli.services.systems();
  for (const { config } of jobs) {
    const definition = systems.find(({ id }) => id === config.system);
    const reason = definition && noCopiesReason(definition, config.policy?.mode);
    if (reason !== undefined) cli.out.note(`${config.name}: ${reason}`);
  }
  const results = jobs
    .map(({ config }, at) => ({ cluster: config.name, copies: reports[at] ?? [] }))
    .filter(({ copies }) => copies.length > 0);
  cli.out.document({ results: results.map(copyDocument) });
  const failed = results.flatMap(({ cluster, copies }) =>
    copies.flatMap((one) =>
      one.error === undefined ? [] : `${cluster} to ${locationText(one.to)}`,
    ),
  );
  const errors = reports.flat().flatMap(({ error }) => error ?? []);
  const [first] = errors;
  if (first && errors.every(({ code }) => code === 'core.encryptionUndecided'))
    throw fromErrorInfo(first);
  if (failed.length > 0) {
    throw cliErrors.someFailed({
      message: `Copying was not completed: ${listText(failed)}.`,
    });
  }
  if (reports.flat().some(hasProblemLeft)) cli.outcome.exit ||= EXIT.incomplete;
  if (name === undefined) assertAllClustersValid(cli.out, configuration);
}

/** A copy is lost or damaged and was not made again, or one with an old encryption is left. */
function hasProblemLeft({ defects = [], notReplaced }: CopyReport): boolean {
  return notReplaced !== undefined || defects.some(({ repaired }) => !repaired);
}

/** Removes the details of errors, which are only for the log. */
function copyDocument({ cluster, copies }: { cluster: string; copies: CopyReport[] }) {
  const withoutDetail = ({ detail: _, ...error }: ErrorInfo) => error;
  const reports = copies.map(
    ({ error, moreErrors, unreadable, notRemoved, notReplaced, ...report }) => ({
      ...report,
      ...(unreadable && {
        unreadable: unreadable.map((one) => ({ ...one, error: withoutDetail(one.error) })),
      }),
      ...(notRemoved && { notRemoved: { ...notRemoved, error: withoutDetail(notRemoved.error) } }),
      ...(notReplaced && {
        notReplaced: { ...notReplaced, error: withoutDetail(notReplaced.error) },
      }),
      ...(error && { error: withoutDetail(error) }),
      ...(moreErrors && { moreErrors: moreErrors.map(withoutDetail) }),
    }),
  );
  return { cluster, copies: reports };
}

function copyReportText(cluster: string, report: CopyReport): string {
  const { to, copied, removed, replaced, error } = report;
  const outcomes = [
    copied.length > 0 || removed.length === 0
      ? `${counted(copied.length, 'backup')} copied`
      : undefined,
    removed.length > 0 ? `${counted(removed.length, 'copy', 'copies')} deleted` : undefined,
    replaced && `${counted(replaced.length, 'copy', 'copies')} with the old encryption deleted`,
    error === undefined ? undefined : `FAILED: ${error.message} Next: ${error.next}`,
  ];
  const summary = outcomes.filter((one) => one !== undefined).join(', ');
  const remarks = locationRemarks(report).map((remark) => `  ${remark}\n`);
  return `${cluster} to ${locationText(to)}: ${summary}\n${remarks.join('')}`;
}
