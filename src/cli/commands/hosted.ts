import type { Command } from 'commander';
import { defined } from '../../core/util/defined';
import { coreErrors } from '../../core/errors';
import {
  type BackupFile,
  type HostedBackup,
  type HostedState,
  labelProblem,
} from '../../core/model/model';
import { earlierDownload } from '../../core/backups/platformBackups';
import { isHostedByDefault } from '../../core/backups/hostedPolicy';
import type { Cli, WithCli } from '../cli';
import { EXIT } from '../cliErrors';
import {
  findHostedBackup,
  type FoundHosted,
  type GroupOptions,
  resolveHostedCluster,
} from '../lookup/hostedBackups';
import { hostedProblems, hostedSheet, hostedTable } from '../../sheets/hosted';
import { readSecretVariable } from '../secrets';
import { backupDocument } from '../lookup/backupOutput';
import { listStoredBackups } from '../lookup/allBackups';
import { askPassphrase, type DecryptionOptions } from '../lookup/source';
import { printNewBackup } from './backup/printNewBackup';
import { findOnNamedPlatform, type PlatformOptions, withPlatformOptions } from './onPlatform';
import { loadKeptText } from '../lookup/policyFacts';
import { BackupArgument } from '../options/atOption';
import { programCall } from '../terminal/programCall';

interface ListOptions extends GroupOptions {
  label?: string;
  state?: HostedState;
  wide?: boolean;
}

interface DownloadOptions extends PlatformOptions {
  label?: string;
  passphraseEnv?: string;
}

export function downloadCommand(parent: Command, withCli: WithCli): void {
  const command = parent
    .command('download')
    .description('download a backup to the backup folder, if the platform allows it')
    .addArgument(
      new BackupArgument(
        '<backup>',
        'ID or name on the platform, or a cluster for its newest backup there',
      ),
    )
    .option('--label <label>', 'any text that describes the backup')
    .option(
      '--passphrase-env <name>',
      'environment variable with the passphrase of the backup, if it differs from the one in the configuration',
    );
  withPlatformOptions(command).action(
    withCli<DownloadOptions>((cli, [text = ''], options) =>
      downloadHostedBackup(cli, text, options),
    ),
  );
}

async function findDownload(cli: Cli, text: string, options: PlatformOptions) {
  const named = await findOnNamedPlatform(cli, text, options, 'download');
  if (named !== undefined) return named;
  const found = await findHostedBackup(cli, text);
  if (found === undefined) {
    throw coreErrors.unknownBackup({
      message: `There is no backup "${text}" on a platform.`,
      next: `To see the IDs, run "${programCall()} list". For a backup in the backup folder, use "${programCall()} export".`,
    });
  }
  // The search has asked for no secret, and has not tested whether the platform allows downloads.
  return { ...found, ...(await resolveHostedCluster(cli, found.config.name, {}, 'download')) };
}

export async function printHostedBackups(cli: Cli, name: string, options: ListOptions) {
  const { out } = cli;
  const { label = '', group, state, wide } = options;
  const { cluster, capabilities } = await resolveHostedCluster(cli, name, options);
  const operations = await cli.operations();
  const { backups: all, warnings } = await operations.listHosted({ cluster }, cli.context);
  const backups = all
    .filter((backup) => backup.name.startsWith(label))
    .filter((backup) => group === undefined || backup.group === group)
    .filter((backup) => state === undefined || backup.state === state);
  out.document({ cluster: name, hosted: backups, warnings });
  if (out.options.quiet) out.text(backups.map(({ id }) => `${id}\n`).join(''));
  else if (backups.length > 0) {
    out.sheet({
      tables: [hostedTable(backups, { group: capabilities.group, wide }, cli.services.clock.now())],
    });
  } else out.note(all.length > 0 ? `None of the ${all.length} backups matches.` : 'No backups.');
  for (const warning of warnings) out.warn(warning);
  if (warnings.length > 0) cli.outcome.exit = EXIT.incomplete;
  for (const note of backups.flatMap(unusableReasons)) out.note(note);
}

/** Returns the reasons why a backup can't be used, which the table has no column for. */
function unusableReasons(backup: HostedBackup): string[] {
  const { name, state, error, fetch, restore } = backup;
  const problems = hostedProblems(backup);
  if (error !== undefined || state !== 'ready') return problems;
  return [
    ...problems,
    ...(typeof restore === 'string' ? [`${name} can't be restored: ${restore}`] : []),
    ...(typeof fetch === 'string'
      ? [`${name} can't be downloaded to the backup folder: ${fetch}`]
      : []),
  ];
}

/** Prints everything that a platform reports about a backup. */
export async function printHostedBackup(cli: Cli, found: FoundHosted): Promise<void> {
  const { config, system, hosted } = found;
  const { title, noRehearsalAdvice } = system;
  const now = cli.services.clock.now();
  cli.out.document({ cluster: config.name, hosted });
  const policy = { keep: true, why: await loadKeptText(cli, found) };
  const sheet = hostedSheet(hosted, { system, policy });
  cli.out.sheet({ ...sheet, title: hosted.name }, now);
  if (noRehearsalAdvice !== undefined && isHostedByDefault(system)) {
    cli.out.note(`A restore of ${title} can't be rehearsed. ${noRehearsalAdvice}`);
  }
}

async function downloadHostedBackup(cli: Cli, text: string, options: DownloadOptions) {
  const { label, passphraseEnv: variable } = options;
  const problem = labelProblem(label ?? '');
  if (problem !== undefined) {
    throw coreErrors.badLabel({ message: `The label "${label ?? ''}" can't be used: ${problem}` });
  }
  const givenPassphrase =
    variable === undefined ? undefined : readSecretVariable(cli, variable, '--passphrase-env');
  const found = await findDownload(cli, text, options);
  const { config, hosted } = found;
  const backup = await download(cli, found, givenPassphrase, label);
  printNewBackup(cli, `Downloaded "${hosted.name}" to the backup folder`, backup);
  cli.out.document({ backup: backupDocument({ backup, backupFolder: config.backupFolder }) });
  if (givenPassphrase !== undefined && hosted.encrypted) {
    cli.out.note(
      'Keep the passphrase of this backup: it differs from the one in the configuration.',
    );
  }
}

/** Returns the ID of a backup in the backup folder. An earlier download is used again, such as that of a dry run. */
export async function downloadForRestore(
  cli: Cli,
  { config, hosted }: FoundHosted,
  { passphraseEnv, privateKey }: DecryptionOptions,
): Promise<string> {
  const { backups } = await listStoredBackups(cli, config, { locations: 'never' });
  const earlier = earlierDownload(backups, hosted);
  if (earlier !== undefined) return earlier.manifest.id;
  const passphrase =
    passphraseEnv === undefined || privateKey !== undefined
      ? undefined
      : readSecretVariable(cli, passphraseEnv, '--passphrase-env');
  const cluster = await resolveHostedCluster(cli, config.name, {}, 'download');
  const { id } = (await download(cli, { ...cluster, hosted }, passphrase)).manifest;
  cli.out.announce(`Downloaded "${hosted.name}" to the backup folder: ${id}`);
  return id;
}

async function download(
  cli: Cli,
  { cluster, hosted }: FoundHosted,
  givenPassphrase: string | undefined,
  label?: string,
): Promise<BackupFile> {
  const isMissing =
    hosted.encrypted && (givenPassphrase ?? cluster.decryption.passphrase) === undefined;
  const passphrase = isMissing ? await askPassphrase(cli, hosted.name) : givenPassphrase;
  const decryption = passphrase === undefined ? undefined : { passphrase };
  const params = { cluster, id: hosted.id, ...defined({ label, decryption }) };
  return (await cli.operations()).fetchHosted(params, cli.context);
}
