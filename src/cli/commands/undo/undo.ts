import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Command } from 'commander';
import { STDIN } from '../../../runtime/storage/stdinSource';
import { fromErrorInfo } from '../../../core/errors';
import { NOW } from '../../../core/operations/undo/undoResult';
import type { UndoPlan } from '../../../core/model/plan';
import type { DecryptionSecrets } from '../../../core/ports';
import { chosenWith } from '../../../core/model/restoreChoices';
import { confirmAndUndo, type UndoDialog } from '../../../flows/undo/confirmAndUndo';
import type { Cli, GlobalOptions, WithCli } from '../../cli';
import { cliErrors, EXIT } from '../../cliErrors';
import { requireCluster } from '../../configuration';
import { copyNewBackups } from '../../copyNewBackups';
import {
  type DecryptionOptions,
  findClusterOfSource,
  type ResolvedSource,
  resolveSource,
  resolveSourceDecryption,
  SOURCE_HELP,
  sourceDocument,
  withDecryptionOptions,
} from '../../lookup/source';
import { collectPairs, collectValues } from '../../options/restoreChoices';
import { conflictOption } from '../../options/conflictOption';
import {
  toUndoChoices,
  undoDecisions,
  type UndoOptions,
  withKnownPaths,
  withUsualSpellings,
} from './undoChoices';
import type { Decisions } from '../../terminal/blockedPlan';
import { askPlanDecisions } from '../../terminal/planDecisions';
import { resolveClusterSecrets } from '../../secrets';
import { assertCanConfirm } from '../../terminal/prompt';
import { confirmPlan } from '../confirmPlan';
import { planForms } from '../../../sheets/printedPlan';
import { endWithPlan, plannedDocument, printUndoResult, resultDocument } from './printUndo';
import { afterRunningBackup } from '../../afterRunningBackup';
import { BackupArgument } from '../../options/atOption';
import { programCall, serverOption } from '../../terminal/programCall';

interface Options extends DecryptionOptions, UndoOptions {
  to?: string;
  dryRun?: boolean;
  yes?: boolean;
  safetyBackup: boolean;
}

export function undoCommand(program: Command, withCli: WithCli): void {
  const command = program
    .command('undo')
    .description(
      'revert what changed between two backups and keep later changes, or since a backup',
    )
    // The second argument is required too, but a missing one gets its own message.
    .usage('[options] <before> <after>')
    .addArgument(new BackupArgument('<before>', `from before the change: ${SOURCE_HELP}`))
    .addArgument(
      new BackupArgument(
        '[after]',
        `from after the change, written like <before>, or "${NOW}" for the live cluster`,
      ),
    )
    .option('--to <cluster>', 'cluster to change (default: the cluster of the backups)')
    .option(
      '--only <path>',
      'undo only this path, written as for "restore"; repeatable',
      collectValues,
    )
    .option('--except <path>', 'do not undo this object or folder; repeatable', collectValues)
    .addOption(
      conflictOption(
        ['skip', 'replace'],
        'skip or replace an object that was changed again; repeatable (default: skip)',
      ),
    )
    .option('--accept <code>', 'continue despite this blocker; repeatable', collectValues)
    .option('--answer <key=value>', 'answer to a question in the plan; repeatable', collectPairs)
    .option('--dry-run', 'show the plan, then exit')
    .option('--yes', 'do not ask for confirmation')
    .option('--no-safety-backup', "make no safety backups; the undo then can't be undone");
  withDecryptionOptions(command).action(
    withCli<Options>((cli, [from = '', to = ''], options) =>
      runUndo(cli, [from, to], { ...command.optsWithGlobals<GlobalOptions>(), ...options }),
    ),
  );
}

/** Set if the paths are those of a restore's record, whose safety backup is open already. Some may no longer differ. */
export interface GoingBack {
  decryption: DecryptionSecrets;
  /** Takes the `--json` output, for a command that prints one document for several steps. */
  report?: (document: object) => void;
}

export async function runUndo(
  cli: Cli,
  texts: [string, string],
  options: Options & GlobalOptions,
  goingBack?: GoingBack,
): Promise<void> {
  const { dryRun, yes, safetyBackup } = options;
  if (!dryRun) assertCanConfirm(cli, yes, 'An undo');
  const [first, second] = await resolveSides(cli, texts);
  const name = options.to ?? (await commonClusterName(cli, second ? [first, second] : [first]));
  const config = requireCluster(await cli.configuration(), name);
  const backupOf = async (source: ResolvedSource) => ({
    source: source.ref,
    decryption: goingBack?.decryption ?? (await resolveSourceDecryption(cli, source, options)),
  });
  const target = {
    from: await backupOf(first),
    to: second && (await backupOf(second)),
    cluster: await resolveClusterSecrets(cli, config),
  };
  const context = await afterRunningBackup(cli, config, options);
  const operations = await cli.operations();
  const planWith = (paths: UndoOptions, decisions: Decisions) => {
    const choices = toUndoChoices(paths, decisions);
    return operations.planUndo({ ...target, choices, safetyBackup }, context);
  };
  const sidesOf = ({ swapped }: UndoPlan) => {
    const [from, to] = (swapped ? [second, first] : [first, second]).map((source) =>
      source ? sourceDocument(source) : { name: NOW, live: true },
    );
    return { from, to };
  };
  const report = goingBack?.report ?? ((document: object) => cli.out.document(document));
  const dialog: UndoDialog = {
    async review() {
      const typed = goingBack ? options : withUsualSpellings(options);
      let plan = await planWith(typed, undoDecisions(typed));
      const known = goingBack ? typed : await withKnownPaths(typed, plan);
      const decided = undoDecisions(known);
      if (!isDeepStrictEqual(toUndoChoices(known), toUndoChoices(typed)))
        plan = await planWith(known, decided);
      if (!dryRun && !yes)
        plan = await askPlanDecisions(cli, plan, decided, (all) => planWith(known, all));
      cli.out.fitted(planForms(plan), cli.services.clock.now());
      if (!dryRun && plan.possible) return plan;
      report({ ...sidesOf(plan), ...plannedDocument(plan) });
      endWithPlan(cli, plan, decided);
      return undefined;
    },
    confirm: (plan) => confirmPlan(cli, plan, yes),
    showResult: (plan, result) => {
      const repeated = repeatedOptions(cli, options);
      report({ ...sidesOf(plan), ...resultDocument(plan, result, repeated) });
      printUndoResult(cli, plan, result, repeated);
    },
  };
  const undo = (plan: UndoPlan) => operations.undo({ ...target, plan }, context);
  const copySafetyBackup = async (id: string) => {
    // After Ctrl-C, the error of the undo says what was written.
    if (!context.signal.aborted)
      await copyNewBackups(cli, [{ config, id, isHosted: false, isSafety: true }]);
  };
  const end = await confirmAndUndo({ undo, copySafetyBackup }, dialog);
  if (end === undefined) return;
  if ('error' in end) throw end.error;
  const { error, outcomes } = end.result;
  if (error !== undefined) throw fromErrorInfo(error);
  const isPartial =
    chosenWith(end.plan, 'cannot', 'conflict').length > 0 ||
    outcomes.some(({ result }) => result === 'conflict');
  if (isPartial) cli.outcome.exit = EXIT.incomplete;
}

/** Returns the two backups, or only one if the other side is the cluster as it is now. */
async function resolveSides(
  cli: Cli,
  texts: readonly string[],
): Promise<[ResolvedSource, ResolvedSource?]> {
  // A default of "now" would undo too much in a script whose variable is empty.
  if (texts.includes('')) {
    throw cliErrors.usage({
      message: 'An undo needs the states from before and after the change.',
      next: `Name two backups. To undo all changes since a backup, write "${NOW}" after it.`,
    });
  }
  if (texts.includes(STDIN)) {
    throw cliErrors.usage({
      message: "An undo can't read a backup from standard input.",
      next: 'Save the backup to a file, and give its path.',
    });
  }
  const [one, other] = texts.filter((text) => text !== NOW);
  if (one === undefined) {
    throw cliErrors.usage({
      message: 'An undo needs a backup from before the change.',
      next: `Run "${programCall()} undo BACKUP ${NOW}". To see the backups, run "${programCall()} list".`,
    });
  }
  const first = await resolveSource(cli, one);
  if (other === undefined) return [first];
  const second = await resolveSource(cli, other);
  if (first.path !== second.path) return [first, second];
  // An empty plan would suggest that nothing has changed.
  throw cliErrors.usage({
    message: `An undo needs two backups, but the same backup was given twice: ${first.name}.`,
    next: `Choose a backup from before the change, and one from after it. If the change is newer than all backups, write "${NOW}" instead of the second.`,
  });
}

/** @throws `cli.usage` unless all are backups of one configured cluster */
async function commonClusterName(cli: Cli, sources: readonly ResolvedSource[]): Promise<string> {
  const names = new Set<string | undefined>();
  for (const source of sources)
    names.add(source.backup && (await findClusterOfSource(cli, source))?.name);
  const [name] = names;
  if (name !== undefined && names.size === 1) return name;
  throw cliErrors.usage({
    message:
      'The cluster to change is not known: not every argument is a backup of the same configured cluster.',
    next: 'Add --to with the name of the cluster.',
  });
}

/** The options that the command for undoing this undo needs too. It may be run in another folder. */
function repeatedOptions(
  { terminal }: Cli,
  { config, privateKey, passphraseEnv }: Options & GlobalOptions,
): string[] {
  return [
    ...serverOption(),
    ...(config === undefined ? [] : ['--config', resolve(terminal.cwd, config)]),
    ...(privateKey === undefined ? [] : ['--private-key', resolve(terminal.cwd, privateKey)]),
    // Without a key, the safety backups have the cluster's own passphrase.
    ...(privateKey && passphraseEnv ? ['--passphrase-env', passphraseEnv] : []),
  ];
}
