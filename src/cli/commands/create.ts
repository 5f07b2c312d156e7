import { Option } from 'commander';
import type { Command } from 'commander';
import { announces, canPlace } from '../../core/backupQuestions';
import { defined } from '../../core/defined';
import { toErrorInfo } from '../../core/errors';
import type { BackupScope, ItemSelector, BackupChoices } from '../../core/model';
import { blockedBackup, checkLabel } from '../../core/operations/backup';
import { whyNotCopied } from '../../core/policy/hosted';
import type { BackupModeInfo, BackupPlan, SystemDefinition } from '../../core/ports';
import { destructiveLines } from '../../core/restoreChoices';
import { listText } from '../../text/figures';
import { answerPlan } from '../answerPlan';
import { backupPlanSheet, planNotices } from '../../sheets/planLines';
import { tellBackup } from '../backupText';
import { pairs, refuseUnaskedAnswers, selectors, texts } from '../choiceOptions';
import type { Cli, WithCli } from '../cli';
import { cliErrors } from '../cliErrors';
import { clusterNamed, invalid } from '../configuration';
import { containerVault } from '../containerVault';
import { cancelled, copyNewBackups } from '../newBackups';
import type { NewBackup } from '../newBackups';
import { confirmByTyping, needConfirmation } from '../prompt';
import { resolved } from '../secrets';
import { backedUp, newHostedSheet } from '../../sheets/result';

interface Options {
  label?: string;
  mode?: string;
  part?: string[];
  noPart?: string[];
  only?: ItemSelector[];
  on?: string;
  answer?: [name: string, value: string][];
  newVault?: boolean;
  newPassphrase?: boolean;
  dryRun?: boolean;
  yes?: boolean;
  all?: boolean;
}

export function createCommand(program: Command, withCli: WithCli): void {
  const noPart = new Option('--no-part <id>', 'leave out this part; repeatable');
  // This is a separate option. Because of its name, commander would treat it as the negation of --part.
  noPart.negate = false;
  program
    .command('create')
    .description('back up a cluster')
    .argument('[cluster]', 'name of a cluster of the configuration')
    .option('--all', 'back up all clusters of the configuration, one after the other')
    .option('--label <label>', '3 to 25 characters of A-Za-z0-9_.-')
    .option('--mode <mode>', 'backup mode, e.g. consistent or stale (default: the safest)')
    .option('--part <id>', 'also back up this part, e.g. raft; repeatable', texts)
    .addOption(noPart.argParser(texts))
    .option(
      '--only <kind:name>',
      'back up only this object and its dependencies, or stack:NAME; repeatable',
      selectors,
    )
    .option('--on <name>', 'server or environment to back up, if there is a choice')
    .option('--answer <key=value>', 'answer to a question in the plan; repeatable', pairs)
    .option(
      '--new-vault',
      'create a new vault here, although an earlier one is missing (its disk may not be mounted)',
    )
    .option(
      '--new-passphrase',
      'encrypt with this passphrase, although it does not open the newest backup',
    )
    .option('--dry-run', 'show what the backup would do to the cluster, then exit')
    .option('--yes', 'do not ask for confirmation if the backup deletes or stops something')
    .action(
      withCli<Options>(async (cli, [name], options) => {
        const { all = false } = options;
        if (all === (name !== undefined)) {
          throw cliErrors.usage({
            message: all ? 'Use either a cluster or --all, not both.' : 'No cluster was named.',
            next: 'Name a cluster, or add --all.',
          });
        }
        if (name === undefined) return createAll(cli, options);
        const made = await create(cli, name, options);
        if (made !== undefined) await copyNewBackups(cli, [made]);
      }),
    );
}

/**
 * Backs up each cluster independently, so that one failure does not stop the others. Copying starts after all backups
 * are made and reported.
 */
async function createAll(cli: Cli, options: Options): Promise<void> {
  const { clusters, problems, file, hint } = await cli.configuration();
  if (clusters.length + problems.length === 0) {
    throw cliErrors.usage({ message: `There are no clusters in ${file}.`, next: hint });
  }
  const results: object[] = [];
  const made: NewBackup[] = [];
  const isStopped = () => cli.context.signal.aborted;
  const failed: string[] = problems.flatMap(({ cluster }) => cluster ?? []);
  for (const problem of problems) cli.out.error(toErrorInfo(invalid(file, problem)));
  for (const { name } of clusters) {
    if (isStopped()) throw await cancelled(cli, made);
    const documents: object[] = [];
    // Collects the JSON documents, because only one is printed, at the end.
    const out = Object.create(cli.out, {
      document: { value: (document: object) => documents.push(document) },
    }) as Cli['out'];
    try {
      const backup = await create({ ...cli, out }, name, options);
      if (backup !== undefined) made.push(backup);
      results.push({ cluster: name, ...documents[0] });
    } catch (error) {
      if (isStopped()) throw await cancelled(cli, made);
      const { detail: _, ...told } = toErrorInfo(error);
      cli.out.clear();
      cli.out.error(toErrorInfo(error));
      failed.push(name);
      results.push({ cluster: name, error: told });
    }
  }
  cli.out.document({ results });
  await copyNewBackups(cli, made);
  if (failed.length === 0) return;
  throw cliErrors.someFailed({
    message: `These clusters were not backed up: ${listText(failed)}.`,
  });
}

/** @returns undefined for a dry run */
async function create(cli: Cli, name: string, options: Options): Promise<NewBackup | undefined> {
  const { label, mode, on, answer, newVault, dryRun, yes } = options;
  const { context } = cli;
  const config = clusterNamed(await cli.configuration(), name);
  const system = (await cli.services.systems()).find(({ id }) => id === config.system);
  // Validates the options before prompting for a secret.
  checkLabel(label, system);
  const modes = system?.capabilities.modes ?? [];
  const chosen = mode === undefined ? modes[0] : modes.find(({ id }) => id === mode);
  const scope = scopeOf(system, options);
  if (on !== undefined) refuseUnplaced(system, chosen);
  const answers = answer === undefined ? undefined : Object.fromEntries(answer);
  const isPlanned = system !== undefined && announces(system.capabilities, mode);
  if (answers !== undefined && !isPlanned) {
    refuseUnaskedAnswers('backup', { answers }, []);
  }
  const cluster = await resolved(cli, config);
  const { encryption } = cluster;
  // A typed passphrase was already tested at the prompt.
  const knownPassphrase =
    options.newPassphrase === true ||
    (encryption.kind === 'passphrase' && [...cli.answers.values()].includes(encryption.passphrase));
  const operations = await cli.operations();
  const choices: BackupChoices = defined({ mode, scope, on, answers });
  if (dryRun || isPlanned) {
    let plan = await operations.planBackup({ cluster, ...choices }, context);
    refuseUnaskedAnswers('backup', { answers: answers ?? {} }, plan.items);
    if (!dryRun && !yes) {
      const answered = await answerPlan(cli, plan, answers ?? {}, (all) =>
        operations.planBackup({ cluster, ...choices, answers: all }, context),
      );
      if (answered.plan !== plan) choices.answers = answered.answers;
      ({ plan } = answered);
    }
    announce(cli, name, plan, dryRun);
    if (dryRun) return undefined;
    await confirmLoss(cli, name, plan, yes);
  }
  const { backup, hosted } = await operations.backup(
    { cluster, label, newVault, knownPassphrase, origin: { kind: 'manual' }, ...choices },
    context,
  );
  if (backup === undefined) {
    const { fetch: downloads, covers } = system?.capabilities.hosted ?? {};
    const title = backedUp(`"${name}"`);
    cli.out.document({ hosted });
    if (cli.out.options.quiet) cli.out.text(`${hosted.id}\n`);
    else cli.out.result(newHostedSheet(title, hosted, { cluster: name, downloads, covers }));
    const notCopied = system && whyNotCopied(system, mode);
    if (notCopied !== undefined && (config.policy?.copies ?? []).length > 0) {
      cli.out.note(notCopied);
    }
    return { config, id: hosted.id, isHosted: true };
  }
  tellBackup(cli, backedUp(`"${name}"`, system?.capabilities), backup, config.vault);
  const lost = await containerVault(cli.terminal, config);
  if (lost !== undefined) cli.out.alert(`${lost.message} ${lost.next}`);
  return { config, id: backup.manifest.id, isHosted: false };
}

/** @throws `cli.usage` if this mode does not allow choosing a server or environment */
function refuseUnplaced(system: SystemDefinition | undefined, mode: BackupModeInfo | undefined) {
  const takenOn = system?.capabilities.takenOn;
  // An unknown mode is reported later.
  if (takenOn !== undefined && mode === undefined) return;
  if (system !== undefined && mode !== undefined && canPlace(system.capabilities, mode.id)) return;
  const which = takenOn === undefined || mode === undefined ? '' : ` in mode "${mode.id}"`;
  throw cliErrors.usage({
    message: `You can't choose a server or environment for a backup of ${system?.title ?? 'this system'}${which}.`,
    next: 'Remove --on.',
  });
}

/**
 * Asks for confirmation if the backup deletes or stops something, e.g. an older backup to make room.
 *
 * @throws `cli.confirmationNeeded`, `cli.notConfirmed`
 */
async function confirmLoss(
  cli: Cli,
  name: string,
  { items }: BackupPlan,
  yes: boolean | undefined,
): Promise<void> {
  const lost = destructiveLines(items).map(({ title }) => `${title}.`);
  if (lost.length === 0) return;
  needConfirmation(cli, yes, `What this backup deletes or stops (${lost.join(' ')})`);
  const question = `${lost.join(' ')} Type the cluster's name to continue: `;
  await confirmByTyping(cli, yes, question, name);
}

/**
 * Prints the plan: as the result of a dry run, or as a note before the backup.
 *
 * @throws `cli.backupBlocked`
 */
function announce(cli: Cli, name: string, plan: BackupPlan, dryRun: boolean | undefined): void {
  const { out } = cli;
  if (dryRun) {
    out.document({ plan });
    out.sheet(backupPlanSheet(name, plan));
  } else if (plan.items.length > 0) {
    out.clear();
    out.note(out.sheetText({ notices: planNotices(plan.items) }).trimEnd());
  }
  const blocked = blockedBackup(name, plan);
  if (blocked !== undefined) throw cliErrors.backupBlocked(blocked);
}

/** Returns the default parts, plus those of --part, minus those of --no-part. */
function scopeOf(
  system: SystemDefinition | undefined,
  { part = [], noPart = [], only }: Pick<Options, 'part' | 'noPart' | 'only'>,
): BackupScope | undefined {
  if (part.length + noPart.length === 0 && only === undefined) return undefined;
  const parts = system?.capabilities.parts;
  if (parts === undefined) {
    throw cliErrors.usage({
      message: `${system?.title ?? 'This system'} can only be backed up completely.`,
      next: 'Remove --part, --no-part and --only.',
    });
  }
  const known = parts.map(({ id }) => id);
  const stranger = [...part, ...noPart].find((id) => !known.includes(id));
  if (stranger !== undefined) {
    throw cliErrors.usage({
      message: `There is no part "${stranger}".`,
      next: `Use one of: ${known.join(', ')}.`,
    });
  }
  const taken = parts
    .filter(({ id, byDefault }) => (byDefault || part.includes(id)) && !noPart.includes(id))
    .map(({ id }) => id);
  if (taken.length === 0) {
    throw cliErrors.usage({
      message: 'All parts are left out, so there is nothing to back up.',
      next: 'Keep at least one part.',
    });
  }
  return defined({ parts: part.length + noPart.length === 0 ? undefined : taken, only });
}
