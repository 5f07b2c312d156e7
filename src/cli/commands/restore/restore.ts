import { Option, type Command } from 'commander';
import { commandArguments } from '../../../core/fixAction';
import { collectPaths } from '../../options/paths';
import type { SystemDefinition } from '../../../core/ports';
import { STDIN } from '../../../runtime/storage/stdinSource';
import { toErrorInfo } from '../../../core/errors';
import { rememberKeys } from '../../../core/operations/restore/rememberKeys';
import { isHostedByDefault } from '../../../core/backups/hostedPolicy';
import {
  givenAnswerFlags,
  toRestoreChoices,
  withChoiceOptions,
} from '../../options/restoreChoices';
import { type KeyOptions, withKeyOptions, withKeys } from '../../options/keys';
import type { Cli, GlobalOptions, WithCli } from '../../cli';
import { cliErrors } from '../../cliErrors';
import { requireCluster } from '../../configuration';
import { copyNewBackups } from '../../copyNewBackups';
import { assertCanConfirm } from '../../terminal/prompt';
import { backupIdOf } from '../../lookup/backupArguments';
import { findHostedInCluster } from '../../lookup/hostedBackups';
import {
  readSecretValues,
  type SecretValueOptions,
  withSecretValueOptions,
} from '../../options/secretValues';
import { readSecretVariable, resolveClusterSecrets } from '../../secrets';
import {
  findClusterOfSource,
  resolveSource,
  resolveSourceDecryption,
  SOURCE_HELP,
  sourceDocument,
  withDecryptionOptions,
} from '../../lookup/source';
import { GROUP_HELP, PLATFORM_HELP } from '../onPlatform';
import { lookOnPlatforms, type SourceOptions } from './platformSource';
import { restoreHostedBackup, runRestore, type RestoreOptions } from './runRestore';
import { recordedRevert, undoRestore, warnOfStaying } from './goBack';
import { BackupArgument } from '../../options/atOption';
import { programCall } from '../../terminal/programCall';

interface Options extends RestoreOptions, SourceOptions, SecretValueOptions, KeyOptions {
  newBackupFolder?: boolean;
  checkTokenEnv?: string;
}

export function restoreCommand(program: Command, withCli: WithCli): void {
  const command = program
    .command('restore')
    .description('restore a backup, completely or in part')
    .addArgument(new BackupArgument('<source>', SOURCE_HELP))
    .option('--to <cluster>', 'cluster to restore into (default: the cluster of the backup)')
    .addOption(
      new Option('--go-back', 'revert the restore that made this safety backup').conflicts([
        'only',
        'except',
        'rename',
        'kustomize',
        'into',
      ]),
    )
    .option('--dry-run', 'show the plan, then exit')
    .option('--yes', 'do not ask for confirmation')
    .option('--no-safety-backup', 'do not make a safety backup first')
    .option('--new-backup-folder', 'if the backup folder is lost, create it for the safety backup')
    .option(
      '--check-token-env <name>',
      'environment variable with the token to check the restore with, if the restore replaces the tokens',
    );
  withDecryptionOptions(withSecretValueOptions(withChoiceOptions(withKeyOptions(command))))
    .option('--platform', `${PLATFORM_HELP}, and download it if necessary`)
    .option('--group <name>', GROUP_HELP)
    .action(withCli((cli, [text = '']) => restore(cli, text, command.optsWithGlobals<Options>())));
}

/** Does what `restore BACKUP` does, for a command that offers it. @param backup an ID, or a cluster's name */
export async function restoreWithQuestions(
  cli: Cli,
  backup: string,
  lost?: { to: string; only: readonly string[] },
): Promise<void> {
  const id = await backupIdOf(cli, 'restore', backup);
  const file = await cli.configurationFile();
  const isDefault = file === (await cli.services.folders()).configFile;
  const args = commandArguments({ type: 'restore', id, ...lost }, lost?.to);
  // A blocked plan prints the command that continues.
  const argvWithIds = [...args, ...(isDefault ? [] : ['--config', file])];
  const choices = lost && {
    to: lost.to,
    only: lost.only.flatMap((path) => collectPaths(path)),
    conflict: { all: 'skip' as const },
  };
  await restore({ ...cli, argvWithIds }, id, { safetyBackup: true, ...choices });
}

async function restore(cli: Cli, typed: string, options: Options & GlobalOptions): Promise<void> {
  const text = await lookOnPlatforms(cli, typed, options);
  const checkToken =
    options.checkTokenEnv === undefined
      ? undefined
      : readSecretVariable(cli, options.checkTokenEnv, '--check-token-env');
  const to = options.to ?? (await ownClusterName(cli, text));
  if (!options.dryRun) assertCanConfirm(cli, options.yes, 'A restore');
  const config = requireCluster(
    await cli.configuration().catch((error: unknown) => {
      throw withNewMachineAdvice(error);
    }),
    to,
  );
  const system = await cli.services.system(config.system);
  if (system !== undefined && (await isOnPlatform(cli, system, text))) {
    assertNoBackupFolderOptions(system.title, options);
    await restoreHostedBackup(cli, await findHostedInCluster(cli, to, text, 'restore'), options);
    return;
  }
  const hasStdinSecret = options.secret?.some(([, file]) => file === STDIN) === true;
  if (text === STDIN && hasStdinSecret) {
    throw cliErrors.usage({
      message: 'Standard input can’t give both the backup and a secret.',
      next: 'Use a file for one of them.',
    });
  }
  if (options.keysFile === STDIN && (text === STDIN || hasStdinSecret)) {
    throw cliErrors.usage({
      message: 'Standard input can’t give the keys and other input too.',
      next: 'Give the keys with --keys-env.',
    });
  }
  const cliWithKeys = await withKeys(cli, options);
  const { context } = cliWithKeys;
  const canAsk = !options.dryRun && !options.yes;
  const secretValues = await readSecretValues(cli, options, { canAsk });
  const source = await resolveSource(cli, text);
  const decryption = await resolveSourceDecryption(cli, source, options);
  const revert = options.goBack
    ? await recordedRevert(cli, source, config.backupFolder, decryption)
    : undefined;
  if (revert) warnOfStaying(cli, revert);
  if (revert?.by === 'undo')
    return undoRestore(cli, { ...revert, safetyBackup: text }, options, { decryption });
  const choices = { ...revert?.choices, ...toRestoreChoices(options) };
  if (choices.only && context.askKey) context.askKey = rememberKeys(context.askKey);
  const target = {
    source: source.ref,
    cluster: await resolveClusterSecrets(cli, config),
    decryption,
    ...(Object.keys(secretValues).length > 0 && { payloads: secretValues }),
  };
  const request = { target, document: { source: sourceDocument(source) }, checkToken };
  if (options.newBackupFolder && !options.dryRun) {
    const { backupFolder } = config;
    await (await cli.operations()).beginBackupFolder({ backupFolder }, context);
  }
  const id = (await runRestore(cliWithKeys, request, options, choices))?.safetyBackup;
  if (id !== undefined)
    await copyNewBackups(cli, [{ config, id, isHosted: false, isSafety: true }]);
}

/** @throws `cli.usage` unless the source is a backup of a configured cluster */
async function ownClusterName(cli: Cli, text: string): Promise<string> {
  const chosen = cli.chosenBackups.get(text);
  if (chosen !== undefined && 'hosted' in chosen) return chosen.cluster;
  const source = await resolveSource(cli, text);
  const cluster = source.backup && (await findClusterOfSource(cli, source));
  if (cluster !== undefined) return cluster.name;
  throw cliErrors.usage({
    message: `The cluster to restore into is not known: ${source.name} is not a backup of a configured cluster.`,
    next: 'Add --to with the name of the cluster.',
  });
}

/** Adds the command for a new machine to the error for a missing configuration. */
function withNewMachineAdvice(error: unknown): unknown {
  const { code, message, next } = toErrorInfo(error);
  if (code !== 'cli.noConfiguration') return error;
  return cliErrors.noConfiguration({
    message,
    next: `${next} On a new machine, run "${programCall()} init --from LOCATION" with the address of the copies.`,
  });
}

/** The options that have no effect if a platform restores its own backups. */
const BACKUP_FOLDER_ONLY_OPTIONS = {
  only: '--only',
  newBackupFolder: '--new-backup-folder',
  except: '--except',
  conflict: '--conflict',
  rename: '--rename',
  kustomize: '--kustomize',
  secret: '--secret',
  secretEnv: '--secret-env',
  keysFile: '--keys-file',
  keysEnv: '--keys-env',
  passphraseEnv: '--passphrase-env',
  privateKey: '--private-key',
  checkTokenEnv: '--check-token-env',
} as const satisfies Partial<Record<keyof Options, string>>;

/** @throws `cli.usage` */
function assertNoBackupFolderOptions(system: string, options: Options): void {
  const names = Object.keys(
    BACKUP_FOLDER_ONLY_OPTIONS,
  ) as (keyof typeof BACKUP_FOLDER_ONLY_OPTIONS)[];
  const given = names.find((name) => options[name] !== undefined);
  const flag =
    given === undefined ? givenAnswerFlags(options)[0]?.flag : BACKUP_FOLDER_ONLY_OPTIONS[given];
  if (flag === undefined) return;
  throw cliErrors.usage({
    message: `${system} restores its backups itself: ${flag} has no effect on it.`,
    next: 'Remove this option.',
  });
}

/** For a type with both kinds of backups, the platform is asked for whatever is not found as a file. */
async function isOnPlatform(cli: Cli, system: SystemDefinition, text: string): Promise<boolean> {
  if (!isHostedByDefault(system)) return false;
  if (system.format === undefined || system.capabilities.exports) return true;
  if (text === STDIN) return false;
  return resolveSource(cli, text).then(
    () => false,
    () => true,
  );
}
