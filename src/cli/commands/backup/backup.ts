import { type Command, Option } from 'commander';
import { needsBackupPlan, canChooseServer } from '../../../core/backups/backupQuestions';
import type { ClusterConfig } from '../../../core/config/parse';
import { defined } from '../../../core/util/defined';
import { toErrorInfo } from '../../../core/errors';
import type { BackupScope, ItemSelector, BackupChoices } from '../../../core/model/model';
import { assertValidLabel } from '../../../core/operations/backup/backupRequest';
import { noCopiesReason, impliedMode } from '../../../core/backups/hostedPolicy';
import type { BackupModeInfo, SystemDefinition } from '../../../core/ports';
import { confirmBackup, type BackupPlanner } from '../../../flows/backup/confirmBackup';
import {
  type ConfirmedChanges,
  exportsUnencrypted,
  makeBackup,
} from '../../../flows/backup/makeBackup';
import { listText } from '../../../text/figures';
import { collectScopes } from '../../options/paths';
import { noteHowToRun } from '../../terminal/commandLine';
import { backupDialog } from './backupDialog';
import { printNewBackup } from './printNewBackup';
import { collectPairs, assertAnswersMatchPlan, collectValues } from '../../options/restoreChoices';
import type { Cli, WithCli } from '../../cli';
import { cliErrors, EXIT } from '../../cliErrors';
import { requireCluster, invalidConfigError } from '../../configuration';
import { containerBackupFolderWarning } from '../../doctor/containerBackupFolder';
import { cancelledAfterBackupsError, type NewBackup } from '../../copyNewBackups';
import { gpgNotes } from '../../passphraseAdvice';
import { reportWeakPassphrase, requireSystem, resolveClusterSecrets } from '../../secrets';
import { backedUpTitle, newHostedSheet } from '../../../sheets/result';
import { copyAndPruneAfter, notePruneAfterBackup } from '../../pruneAfterBackup';
import { backupDocument } from '../../lookup/backupOutput';
import { actionCommand } from '../../terminal/programCall';
import { withBackupAlerts } from '../../../flows/backup/backupAlerts';
import { afterRunningBackup } from '../../afterRunningBackup';
import { alertSender } from '../../alertSender';

interface Options {
  label?: string;
  mode?: string;
  part?: string[];
  noPart?: string[];
  only?: ItemSelector[];
  on?: string;
  answer?: [name: string, value: string][];
  newBackupFolder?: boolean;
  newPassphrase?: boolean;
  newCluster?: boolean;
  dryRun?: boolean;
  yes?: boolean;
  all?: boolean;
}

export function backupCommand(program: Command, withCli: WithCli): void {
  const noPart = new Option('--no-part <id>', 'leave out this part; repeatable');
  // This is a separate option. Because of its name, commander would treat it as the negation of --part.
  noPart.negate = false;
  program
    .command('backup')
    .description('back up a cluster')
    .argument('[cluster]', 'name of a cluster (default: the only one)')
    .option('--all', 'back up all clusters of the configuration, one after the other')
    .option('--label <label>', 'any text that describes the backup')
    .option(
      '--mode <mode>',
      'backup mode; the default depends on the cluster type: consistent for Consul, live for a swarm, export if the policy has it',
    )
    .option('--part <id>', 'also back up this part, e.g. raft; repeatable', collectValues)
    .addOption(noPart.argParser(collectValues))
    .option(
      '--only <path>',
      'back up only this path and what it needs, e.g. stack/web or namespace/shop; repeatable',
      collectScopes,
    )
    .option('--on <name>', 'server or environment to back up, if there is a choice')
    .option('--answer <key=value>', 'answer to a question in the plan; repeatable', collectPairs)
    .option(
      '--new-backup-folder',
      'create a new backup folder here, although an earlier one is missing (its disk may not be mounted)',
    )
    .option(
      '--new-passphrase',
      'encrypt with this passphrase, although it does not open the newest backup',
    )
    .option('--new-cluster', 'back up although the connection now leads to another cluster')
    .option('--dry-run', 'show what the backup would do to the cluster, then exit')
    .option('--yes', 'do not ask for confirmation if the backup deletes or stops something')
    .action(withCli<Options>((cli, [name], options) => backUp(cli, name, options)));
}

export async function backUp(cli: Cli, name: string | undefined, options: Options): Promise<void> {
  if (options.all && name !== undefined) {
    throw cliErrors.usage({
      message: 'Use either a cluster or --all, not both.',
      next: 'Remove one of them.',
    });
  }
  if (options.all) return backUpAllClusters(cli, options);
  const made = await backUpCluster(cli, name ?? (await onlyCluster(cli)), options);
  if (made !== undefined) await copyAndPruneAfter(cli, [made]);
}

/** A cluster with an invalid configuration counts too, so that another one is never backed up in its place. */
async function onlyCluster(cli: Cli): Promise<string> {
  const { clusters, problems, file, hint } = await cli.configuration();
  const invalid = problems.flatMap(({ cluster }) => cluster ?? []);
  const names = [...new Set([...clusters.map(({ name }) => name), ...invalid])];
  const [only, ...others] = names;
  if (only === undefined)
    throw cliErrors.usage({ message: `There are no clusters in ${file}.`, next: hint });
  if (others.length === 0) return only;
  throw cliErrors.usage({
    message: 'No cluster was named.',
    next: `Name a cluster, or add --all. The configuration has ${listText(names)}.`,
  });
}

/**
 * Backs up each cluster independently, so that one failure does not stop the others. Copying starts after all backups
 * are made and reported.
 */
async function backUpAllClusters(cli: Cli, options: Options): Promise<void> {
  const { clusters, problems, file, hint } = await cli.configuration();
  if (clusters.length + problems.length === 0) {
    throw cliErrors.usage({ message: `There are no clusters in ${file}.`, next: hint });
  }
  const results: object[] = [];
  const newBackups: NewBackup[] = [];
  const isCancelled = () => cli.context.signal.aborted;
  const failed: string[] = problems.flatMap(({ cluster }) => cluster ?? []);
  for (const problem of problems) cli.out.error(toErrorInfo(invalidConfigError(file, problem)));
  for (const { name } of clusters) {
    if (isCancelled()) throw await cancelledAfterBackupsError(cli, newBackups);
    // --json prints one document for all clusters, at the end.
    const result = { cluster: name };
    const addToResult = (document: object) => Object.assign(result, document);
    try {
      const backup = await backUpCluster(cli, name, options, addToResult);
      if (backup !== undefined) newBackups.push(backup);
      results.push(result);
    } catch (error) {
      if (isCancelled()) throw await cancelledAfterBackupsError(cli, newBackups);
      const { detail: _, ...errorInfo } = toErrorInfo(error);
      cli.out.clearProgress();
      cli.out.error(toErrorInfo(error));
      failed.push(name);
      results.push({ cluster: name, error: errorInfo });
    }
  }
  cli.out.document({ results });
  await copyAndPruneAfter(cli, newBackups);
  if (failed.length === 0) return;
  throw cliErrors.someFailed({
    message: `These clusters were not backed up: ${listText(failed)}.`,
  });
}

/**
 * @param onDocument gets the result for --json: the backup, or the plan of a dry run
 * @returns undefined for a dry run
 */
export async function backUpCluster(
  cli: Cli,
  name: string,
  options: Options,
  onDocument: (document: object) => void = (document) => cli.out.document(document),
): Promise<NewBackup | undefined> {
  const config = requireCluster(await cli.configuration(), name);
  const run = () => planAndRunBackup(cli, config, options, onDocument);
  return options.dryRun ? run() : withBackupAlerts(config, alertSender(cli), run, () => true);
}

async function planAndRunBackup(
  cli: Cli,
  config: ClusterConfig,
  options: Options,
  onDocument: (document: object) => void,
): Promise<NewBackup | undefined> {
  const { label, on, answer, newBackupFolder, newCluster, newPassphrase, dryRun, yes } = options;
  const { name } = config;
  const system = await requireSystem(cli, config);
  const mode = options.mode ?? impliedMode(system, config.policy?.mode);
  // Validates the options before prompting for a secret.
  assertValidLabel(label, system);
  const { capabilities } = system;
  const { modes } = capabilities;
  const chosenMode = mode === undefined ? modes[0] : modes.find(({ id }) => id === mode);
  const scope = backupScope(system, options);
  if (on !== undefined) assertOnOptionAllowed(system, chosenMode);
  const answers = answer === undefined ? undefined : Object.fromEntries(answer);
  if (answers !== undefined && !needsBackupPlan(capabilities, mode))
    assertAnswersMatchPlan('backup', { answers }, []);
  const cluster = await resolveClusterSecrets(cli, config);
  const { encryption } = cluster;
  // A typed passphrase was already tested at the prompt.
  const isTyped =
    encryption.kind === 'passphrase' &&
    [...cli.typedSecrets.values()].includes(encryption.passphrase);
  if (!isTyped && !newPassphrase) await reportWeakPassphrase(cli, cluster);
  for (const note of await gpgNotes(cli, config)) cli.out.note(note);
  const context = await afterRunningBackup(cli, config, options);
  const operations = await cli.operations();
  const dialog = backupDialog(cli, name, dryRun, onDocument);
  const planner: BackupPlanner = {
    capabilities,
    plan: (method, choices) => operations[method]({ cluster, ...choices }, context),
  };
  const backUpWith = (choices: BackupChoices) => (confirmed: ConfirmedChanges) => {
    const isNewPassphrase = confirmed.newPassphrase === true;
    const passphrase = {
      knownPassphrase: isTyped || isNewPassphrase,
      ...(isTyped && !isNewPassphrase && { isOnlyTyped: true }),
    };
    const manual = { cluster, label, newBackupFolder, origin: { kind: 'manual' } } as const;
    const params = { ...manual, newCluster: confirmed.newCluster ?? false, ...passphrase };
    return operations.backup({ ...params, ...choices }, context);
  };
  const planAndBackUp = async () => {
    const requested = defined({ mode, scope, on, answers });
    const { choices } = await confirmBackup(planner, dialog, requested, options);
    if (!dryRun)
      return makeBackup(backUpWith(choices), dialog, name, { newCluster, newPassphrase, yes });
    notePruneAfterBackup(cli, config);
    if (!options.all) noteHowToRun(cli, 'back up');
    return undefined;
  };
  // A look at mounted folders needs helper containers, which the backup takes over.
  const { keepingAdapter } = await import('../../../runtime/cluster/withAdapter');
  const made = await (capabilities.folders
    ? keepingAdapter(cluster, planAndBackUp)
    : planAndBackUp());
  if (made === undefined) return undefined;
  const { backup, hosted } = made;
  if (backup === undefined) {
    const { download, covers } = capabilities.hosted ?? {};
    const downloads = download !== undefined;
    const title = backedUpTitle(`"${name}"`);
    onDocument({ hosted });
    if (cli.out.options.quiet) cli.out.text(`${hosted.id}\n`);
    else cli.out.result(newHostedSheet(title, hosted, { cluster: name, downloads, covers }));
    const notCopied = noCopiesReason(system, mode);
    if (notCopied !== undefined && (config.policy?.copies ?? []).length > 0) {
      cli.out.note(notCopied);
    }
    return { config, id: hosted.id, isHosted: true };
  }
  printNewBackup(cli, backedUpTitle(`"${name}"`, capabilities), backup);
  onDocument({ backup: backupDocument({ backup, backupFolder: config.backupFolder }) });
  if (exportsUnencrypted(system, config)) {
    const command = actionCommand('encrypt', name, '--encrypt-again');
    cli.out.note(`To encrypt this export and later ones, run "${command}".`);
  }
  const containerWarning = await containerBackupFolderWarning(cli.terminal, config);
  if (containerWarning !== undefined) {
    cli.out.alert(`${containerWarning.message} ${containerWarning.next}`);
    if (!config.policy?.copies?.length) cli.outcome.exit ||= EXIT.incomplete;
  }
  return { config, id: backup.manifest.id, isHosted: false };
}

/** @throws `cli.usage` if this mode does not allow choosing a server or environment */
function assertOnOptionAllowed(system: SystemDefinition, mode: BackupModeInfo | undefined) {
  const takenOn = system.capabilities.takenOn;
  // An unknown mode is reported later.
  if (takenOn !== undefined && mode === undefined) return;
  if (mode !== undefined && canChooseServer(system.capabilities, mode.id)) return;
  const modeText = takenOn === undefined || mode === undefined ? '' : ` in mode "${mode.id}"`;
  throw cliErrors.usage({
    message: `You can't choose a server or environment for a backup of ${system.title}${modeText}.`,
    next: 'Remove --on.',
  });
}

/** Returns the default parts, plus those of --part, minus those of --no-part. */
function backupScope(
  system: SystemDefinition,
  { part = [], noPart = [], only }: Pick<Options, 'part' | 'noPart' | 'only'>,
): BackupScope | undefined {
  if (part.length + noPart.length === 0 && only === undefined) return undefined;
  const parts = system.capabilities.parts;
  if (parts === undefined) {
    const hasScopes = Boolean(system.capabilities.contents?.scopes.length);
    if (hasScopes && part.length + noPart.length === 0) return { only };
    throw cliErrors.usage({
      message: `${system.title} ${hasScopes ? 'has no parts' : 'can only be backed up completely'}.`,
      next: hasScopes ? 'Select objects with --only.' : 'Remove --part, --no-part and --only.',
    });
  }
  const knownParts = parts.map(({ id }) => id);
  const unknownPart = [...part, ...noPart].find((id) => !knownParts.includes(id));
  if (unknownPart !== undefined) {
    throw cliErrors.usage({
      message: `There is no part "${unknownPart}".`,
      next: `Use one of: ${knownParts.join(', ')}.`,
    });
  }
  const selectedParts = parts
    .filter(({ id, byDefault }) => (byDefault || part.includes(id)) && !noPart.includes(id))
    .map(({ id }) => id);
  if (selectedParts.length === 0) {
    throw cliErrors.usage({
      message: 'All parts are left out, so there is nothing to back up.',
      next: 'Keep at least one part.',
    });
  }
  const declined = parts.flatMap(({ id, byDefault }) =>
    !byDefault && noPart.includes(id) ? id : [],
  );
  return defined({
    parts: part.length + noPart.length === 0 ? undefined : selectedParts,
    declined: declined.length === 0 ? undefined : declined,
    only,
  });
}
