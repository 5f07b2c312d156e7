import { resolve } from 'node:path';
import type { Command } from 'commander';
import type { ErrorInfo } from '../../core/errors';
import { expandHome } from '../../core/home';
import { pathProblem } from '../../core/config/folderProblem';
import { placeText, readCopyAddress, withoutLogin } from '../../core/copyAddress';
import { whyNotCopied } from '../../core/policy/hosted';
import { remarksOn } from '../../core/copyText';
import type { CopyReport } from '../../core/operations/copyLocation';
import { counted, listText } from '../../text/figures';
import { cliErrors } from '../cliErrors';
import { clusterNamed, refuseLeftOut } from '../configuration';
import { busyText, copyToLocations } from '../copying';
import type { WithCli } from '../cli';
import type { Terminal } from '../terminal';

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
      '--to <address>',
      'copy to this location instead: s3://BUCKET/PREFIX, rclone:REMOTE:PATH or a folder',
    )
    .action(
      withCli<Options>(async (cli, [name], { to }) => {
        const configuration = await cli.configuration();
        const named =
          name === undefined ? configuration.clusters : [clusterNamed(configuration, name)];
        const given = to === undefined ? undefined : [{ to: addressOf(cli, to) }];
        const jobs = named
          .map((config) => ({ config, targets: given ?? config.policy?.copies ?? [] }))
          .filter(({ targets }) => targets.length > 0);
        if (jobs.length === 0) {
          if (name === undefined) refuseLeftOut(cli.out, configuration);
          throw cliErrors.usage({
            message: 'No location for copies is configured.',
            next: 'Add "copies" to the configuration, e.g. ["s3://bucket/prefix"], or use --to.',
          });
        }
        const reports = await copyToLocations(cli, jobs, ({ config }, place, report) => {
          if (report === undefined) cli.out.note(busyText(config.name, place));
          else cli.out.text(reportText(config.name, report));
        });
        const systems = await cli.services.systems();
        for (const { config } of jobs) {
          const definition = systems.find(({ id }) => id === config.system);
          const why = definition && whyNotCopied(definition, config.policy?.mode);
          if (why !== undefined) cli.out.note(`${config.name}: ${why}`);
        }
        const results = jobs
          .map(({ config }, at) => ({ cluster: config.name, copies: reports[at] ?? [] }))
          .filter(({ copies }) => copies.length > 0);
        cli.out.document({ results: results.map(documentOf) });
        const failed = results.flatMap(({ cluster, copies }) =>
          copies.flatMap((one) =>
            one.error === undefined ? [] : `${cluster} to ${placeText(one.to)}`,
          ),
        );
        if (failed.length > 0) {
          throw cliErrors.someFailed({
            message: `Some backups were not copied: ${listText(failed)}.`,
          });
        }
        if (name === undefined) refuseLeftOut(cli.out, configuration);
      }),
    );
}

/**
 * Validates a typed location for copies, and makes a folder absolute.
 *
 * @throws `cli.usage`
 */
export function addressOf({ terminal }: { terminal: Pick<Terminal, 'cwd'> }, text: string): string {
  const read = readCopyAddress(text);
  const isFolder = typeof read === 'object' && read.kind === 'folder';
  const problem = isFolder ? pathProblem(read.path) : read;
  if (typeof problem === 'string') {
    throw cliErrors.usage({
      message: `${JSON.stringify(withoutLogin(text))} is not a valid location for copies.`,
      next: `${problem}.`,
    });
  }
  return isFolder ? resolve(terminal.cwd, expandHome(read.path)) : text;
}

/** Removes the details of errors, which are only for the log. */
function documentOf({ cluster, copies }: { cluster: string; copies: CopyReport[] }) {
  const plain = ({ detail: _, ...error }: ErrorInfo) => error;
  const told = copies.map(({ error, unreadable, notRemoved, ...report }) => ({
    ...report,
    ...(unreadable && {
      unreadable: unreadable.map((one) => ({ ...one, error: plain(one.error) })),
    }),
    ...(notRemoved && { notRemoved: { ...notRemoved, error: plain(notRemoved.error) } }),
    ...(error && { error: plain(error) }),
  }));
  return { cluster, copies: told };
}

function reportText(cluster: string, report: CopyReport): string {
  const { to, copied, removed, error } = report;
  const did = [
    copied.length > 0 || removed.length === 0
      ? `${counted(copied.length, 'backup')} copied`
      : undefined,
    removed.length > 0 ? `${counted(removed.length, 'copy', 'copies')} deleted` : undefined,
    error === undefined ? undefined : `FAILED: ${error.message} Next: ${error.next}`,
  ];
  const words = did.filter((one) => one !== undefined).join(', ');
  const remarks = remarksOn(report).map((remark) => `  ${remark}\n`);
  return `${cluster} to ${placeText(to)}: ${words}\n${remarks.join('')}`;
}
