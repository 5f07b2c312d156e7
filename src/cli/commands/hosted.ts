import { Option } from 'commander';
import type { Command } from 'commander';
import { defined } from '../../core/defined';
import type { ResolvedCluster } from '../../app/resolvedCluster';
import { coreErrors } from '../../core/errors';
import { labelProblem } from '../../core/model';
import type { HostedBackup, HostedState } from '../../core/model';
import type { DecryptionSecrets } from '../../core/ports';
import { pairs, texts } from '../choiceOptions';
import type { Cli, WithCli } from '../cli';
import { needConfirmation, ask } from '../prompt';
import { hostedCluster, hostedBackup } from '../hosted';
import type { FoundHosted, WhichOptions } from '../hosted';
import { hostedDetails, hostedProblems, hostedTable } from '../hostedText';
import { fromVariable } from '../secrets';
import { tellBackup } from '../backupText';
import { deleteFound } from './delete';
import { restoreHosted } from './restore';
import type { RestoreOptions } from './restore';

/** Backups that platforms keep. `list`, `show`, `restore` and `delete` know them too; here the cluster is named. */
export function hostedCommand(program: Command, withCli: WithCli): void {
  const hosted = program
    .command('hosted')
    .description('list, restore, delete and download backups that are stored on the platform');
  listHostedCommand(hosted, withCli);
  showHostedCommand(hosted, withCli);
  restoreHostedCommand(hosted, withCli);
  deleteHostedCommand(hosted, withCli);
  downloadHostedCommand(hosted, withCli);
}

/** The arguments and options of a command on one such backup. */
export function withWhich(command: Command): Command {
  return withGroup(
    command
      .argument('<cluster>', 'name of a cluster of the configuration')
      .argument(
        '<id>',
        'ID, at least 6 characters of its start, or name of the backup; or GROUP/ID',
      ),
  );
}

/** The option that names a group. */
export function withGroup(command: Command): Command {
  return command.option(
    '--group <name>',
    'only backups of this group, if the platform has groups, e.g. an environment',
  );
}

interface ListOptions extends WhichOptions {
  label?: string;
  state?: HostedState;
  wide?: boolean;
}

const STATES: readonly HostedState[] = [
  'inProgress',
  'ready',
  'failed',
  'restoring',
  'deleting',
  'unknown',
];

function listHostedCommand(hosted: Command, withCli: WithCli): void {
  withGroup(
    hosted
      .command('list')
      .description('list the backups on the platform, newest first')
      .argument('<cluster>', 'name of a cluster of the configuration'),
  )
    .option('--label <prefix>', 'only backups whose label or name starts with this text')
    .addOption(new Option('--state <state>', 'only backups in this state').choices([...STATES]))
    .option('--wide', 'show all columns')
    .action(
      withCli<ListOptions>(async (cli, [name = ''], options) => {
        const { out } = cli;
        const { cluster, abilities } = await hostedCluster(cli, name, options);
        const operations = await cli.operations();
        const listing = await operations.listHosted({ cluster }, cli.context);
        const { warnings } = listing;
        const backups = listing.backups.filter((backup) => isWanted(backup, options));
        out.document({ cluster: name, hosted: backups, warnings });
        if (out.options.quiet) out.text(backups.map(({ id }) => `${id}\n`).join(''));
        else if (backups.length > 0) {
          const columns = { group: abilities.group, wide: options.wide ?? false };
          out.text(hostedTable(backups, columns, cli.services.clock.now()));
        } else {
          const are = listing.backups.length > 0;
          out.note(are ? `None of the ${listing.backups.length} backups matches.` : 'No backups.');
        }
        for (const warning of warnings) out.warn(warning);
        for (const backup of backups) for (const note of notesOf(backup)) out.note(note);
      }),
    );
}

function isWanted(
  { name, group, state }: HostedBackup,
  { label = '', group: wantedGroup, state: wantedState }: ListOptions,
): boolean {
  return (
    name.startsWith(label) &&
    (wantedGroup === undefined || group === wantedGroup) &&
    (wantedState === undefined || state === wantedState)
  );
}

/** Why one can't be used stands in no column. */
function notesOf(backup: HostedBackup): string[] {
  const { name, state, error, fetch, restore } = backup;
  const problems = hostedProblems(backup);
  if (error !== undefined || state !== 'ready') return problems;
  return [
    ...problems,
    ...(typeof restore === 'string' ? [`${name} can't be restored: ${restore}`] : []),
    ...(typeof fetch === 'string' ? [`${name} can't be downloaded to the vault: ${fetch}`] : []),
  ];
}

function showHostedCommand(hosted: Command, withCli: WithCli): void {
  withWhich(hosted.command('show').description('show the details of a backup')).action(
    withCli<WhichOptions>(async (cli, [name = '', text = ''], options) => {
      showHosted(cli, await hostedBackup(cli, name, text, undefined, options));
    }),
  );
}

/** Prints all that a platform says of a backup. */
export function showHosted(cli: Cli, { config, system, abilities, hosted }: FoundHosted): void {
  const { title, unrehearsed } = system;
  cli.out.document({ cluster: config.name, hosted });
  cli.out.text(hostedDetails(hosted, abilities, cli.services.clock.now()));
  if (unrehearsed !== undefined && system.capabilities.storage === 'hosted') {
    cli.out.note(`A restore of ${title} can't be rehearsed. ${unrehearsed}`);
  }
}

function restoreHostedCommand(hosted: Command, withCli: WithCli): void {
  withWhich(hosted.command('restore').description('restore a backup on the platform'))
    .option('--dry-run', 'show the plan, then exit')
    .option('--yes', 'do not ask for confirmation')
    .option('--no-safety-backup', 'do not make a safety backup first')
    .option('--answer <key=value>', 'answer to a question in the plan; repeatable', pairs)
    .option('--accept <code>', 'continue despite this blocker; repeatable', texts)
    .action(
      withCli<WhichOptions & RestoreOptions>(async (cli, [name = '', text = ''], options) => {
        if (!options.dryRun) needConfirmation(cli, options.yes, 'A restore');
        await restoreHosted(cli, await hostedBackup(cli, name, text, 'restore', options), options);
      }),
    );
}

function deleteHostedCommand(hosted: Command, withCli: WithCli): void {
  withWhich(hosted.command('delete').description('permanently delete a backup from the platform'))
    .option('--dry-run', 'show the plan, then exit')
    .option('--yes', 'do not ask for confirmation')
    .action(
      withCli<WhichOptions & { dryRun?: boolean; yes?: boolean }>(
        async (cli, [name = '', text = ''], options) => {
          if (!options.dryRun) needConfirmation(cli, options.yes, 'Deleting a backup');
          await deleteFound(cli, await hostedBackup(cli, name, text, 'remove', options), options);
        },
      ),
    );
}

interface FetchOptions extends WhichOptions {
  label?: string;
  passphraseEnv?: string;
}

function downloadHostedCommand(hosted: Command, withCli: WithCli): void {
  addDownload(hosted.command('download'), withCli);
  // Its released name, for scripts that use it.
  addDownload(hosted.command('fetch', { hidden: true }), withCli);
}

function addDownload(command: Command, withCli: WithCli): void {
  withWhich(command.description('download a backup to the vault, if the platform allows it'))
    .option('--label <label>', '3 to 25 characters of A-Za-z0-9_.-')
    .option(
      '--passphrase-env <name>',
      'environment variable with the passphrase of the backup, if it differs from the one in the configuration',
    )
    .action(
      withCli<FetchOptions>(async (cli, [name = '', text = ''], options) => {
        const { out, context } = cli;
        const { label, passphraseEnv } = options;
        const problem = labelProblem(label ?? '');
        if (problem !== undefined) {
          throw coreErrors.badLabel({
            message: `The label "${label ?? ''}" can't be used: ${problem}`,
          });
        }
        const given =
          passphraseEnv === undefined
            ? undefined
            : fromVariable(cli, passphraseEnv, '--passphrase-env');
        const {
          config,
          cluster,
          hosted: kept,
        } = await hostedBackup(cli, name, text, 'fetch', options);
        const operations = await cli.operations();
        const decryption = await decryptionOf(cli, cluster, kept, given);
        const backup = await operations.fetchHosted(
          { cluster, id: kept.id, ...defined({ label, decryption }) },
          context,
        );
        tellBackup(cli, `Downloaded "${kept.name}" to the vault`, backup, config.vault);
        if (given !== undefined && kept.encrypted === true) {
          out.note(
            'Keep the passphrase of this backup: it differs from the one in the configuration.',
          );
        }
      }),
    );
}

/** What opens it on the way: what was given, else the cluster's own passphrase, else the person is asked. */
async function decryptionOf(
  cli: Cli,
  cluster: ResolvedCluster,
  { name, encrypted }: HostedBackup,
  given: string | undefined,
): Promise<DecryptionSecrets | undefined> {
  if (given !== undefined) return { passphrase: given };
  if (encrypted !== true || cluster.decryption.passphrase !== undefined) return undefined;
  if (!cli.interactive) throw needsPassphrase(name);
  cli.out.clear();
  const passphrase = await ask(cli.terminal, `Passphrase of ${name}: `, {
    hidden: true,
    signal: cli.context.signal,
  });
  if (!passphrase) throw needsPassphrase(name);
  cli.out.hide(passphrase);
  return { passphrase };
}

function needsPassphrase(name: string) {
  return coreErrors.needsPassphrase({
    message: `${name} is encrypted, and no passphrase was given.`,
    next: 'Put the passphrase into an environment variable and name it with --passphrase-env.',
  });
}
