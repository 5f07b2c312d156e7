import type { Command } from 'commander';
import { coreErrors } from '../../../core/errors';
import { collectPairs } from '../../options/restoreChoices';
import { type KeyOptions, withKeyOptions, withKeys } from '../../options/keys';
import type { Cli } from '../../cli';
import { cliErrors } from '../../cliErrors';
import { requireCluster } from '../../configuration';
import { promptLine, confirmByTyping, assertCanConfirm } from '../../terminal/prompt';
import { readSecretVariable, resolveClusterSecrets } from '../../secrets';
import { RECOVERY_VERDICTS, answerFlag, recoveryStepNotices } from '../../../sheets/recovery';
import type { Recovery, RecoveryQuestion, RecoveryStep } from '../../../core/ports';

export interface RecoverOptions extends KeyOptions {
  step?: string;
  answer?: [string, string][];
  answerEnv?: [string, string][];
  yes?: boolean;
}

export function withRecoverOptions(command: Command): Command {
  command
    .option(
      '--step <id>',
      'run this step to recover a cluster that has lost its quorum or is sealed',
    )
    .option('--answer <field=value>', 'answer to a question of the step; repeatable', collectPairs)
    .option(
      '--answer-env <field=variable>',
      'answer from an environment variable, e.g. for a secret; repeatable',
      collectPairs,
    )
    .option('--yes', 'do not ask for confirmation');
  return withKeyOptions(command);
}

/** Runs the step that the options name, and prints all steps. */
export async function recover(cli: Cli, name: string, options: RecoverOptions): Promise<void> {
  const { out, context } = await withKeys(cli, options);
  const { step: id, yes } = options;
  const cluster = await resolveClusterSecrets(cli, requireCluster(await cli.configuration(), name));
  const operations = await cli.operations();
  const before = await operations.recovery({ cluster }, context);
  if (id === undefined) {
    out.document({ cluster: name, recovery: before });
    printRecovery(cli, before);
    return;
  }
  const step = findRunnableStep(before, id);
  assertCanConfirm(cli, yes, 'A step of a recovery');
  const answers = await collectAnswers(cli, step, options, yes ?? false);
  if (!yes) out.note(`${step.title}: ${step.consequence ?? step.detail}`);
  const warning = step.destructive ? 'This cannot be undone. ' : '';
  await confirmByTyping(cli, yes, `${warning}Type ${name} to confirm: `, name);
  const recovery = await operations.recover({ cluster, step: id, answers }, context);
  out.document({ cluster: name, taken: id, recovery });
  printRecovery(cli, recovery);
}

function findRunnableStep({ steps }: Recovery, id: string): RecoveryStep {
  const step = steps.find((candidate) => candidate.id === id);
  if (step === undefined) {
    throw cliErrors.usage({
      message: `There is no step "${id}".`,
      next: `Use one of: ${steps.map((candidate) => candidate.id).join(', ')}.`,
    });
  }
  const { state, reason, title, automatic, commands } = step;
  if (!automatic) {
    throw coreErrors.unsupported({
      message: `"${title}" can only be done by hand.`,
      next: commands.length > 0 ? `Run: ${commands.join('; ')}` : step.detail,
    });
  }
  if (state === 'blocked' || state === 'waiting') {
    throw coreErrors.notRestorable({
      message: `"${title}" can't run yet: ${reason ?? 'an earlier step is not done'}.`,
      next: 'Run the steps in order. To list them, run the command without --step.',
    });
  }
  return step;
}

/**
 * Collects the answers for a step: from the options, else the step's proposals, else a prompt. A secret comes from a
 * variable or a hidden prompt, never from the command line.
 */
async function collectAnswers(
  cli: Cli,
  { id, questions = [] }: RecoveryStep,
  { answer = [], answerEnv = [] }: Pick<RecoverOptions, 'answer' | 'answerEnv'>,
  yes: boolean,
): Promise<Record<string, string>> {
  const unknownAnswer = [...answer, ...answerEnv].find(
    ([field]) => !questions.some((q) => q.field === field),
  );
  if (unknownAnswer !== undefined) {
    throw cliErrors.usage({
      message: `Step "${id}" does not ask for "${unknownAnswer[0]}".`,
      next:
        questions.length === 0
          ? 'Remove it.'
          : `The step asks for ${questions.map(({ field }) => field).join(', ')}.`,
    });
  }
  const answers = new Map<string, string>();
  for (const question of questions) {
    const { field, title, value, options, secret, optional } = question;
    const typed = answer.find(([name]) => name === field)?.[1];
    if (secret === true && typed !== undefined) {
      throw cliErrors.usage({
        message: `${title}: secrets are not accepted on the command line.`,
        next: `Put the secret into an environment variable, and add --answer-env ${field}=VARIABLE.`,
      });
    }
    const variable = answerEnv.find(([name]) => name === field)?.[1];
    const preset =
      variable === undefined ? (typed ?? value) : readSecretVariable(cli, variable, '--answer-env');
    const text = preset ?? (yes ? undefined : await askQuestion(cli, question));
    if (text === undefined || text === '') {
      if (optional === true) continue;
      throw cliErrors.usage({
        message: `Step "${id}" asks: ${title}.`,
        next: `Add ${answerFlag(question)}.`,
      });
    }
    if (options !== undefined && !options.some((option) => option.value === text)) {
      throw cliErrors.usage({
        message: `"${text}" is not a valid answer to: ${title}.`,
        next: `Use one of: ${options.map((option) => option.value).join(', ')}.`,
      });
    }
    answers.set(field, text);
  }
  return Object.fromEntries(answers);
}

async function askQuestion(cli: Cli, question: RecoveryQuestion): Promise<string | undefined> {
  const { title, secret, options } = question;
  const optionsText = options === undefined ? '' : ` (${options.map((o) => o.value).join(', ')})`;
  cli.out.clearProgress();
  const answer = await promptLine(cli.terminal, `${title}${optionsText}: `, {
    hidden: secret === true,
    signal: cli.context.signal,
  });
  if (secret === true && answer) cli.out.maskSecret(answer);
  return answer;
}

export function printRecovery({ out }: Cli, recovery: Recovery): void {
  const state = { ...RECOVERY_VERDICTS[recovery.state], title: recovery.summary };
  const notices = [state, ...recoveryStepNotices(recovery)];
  out.text(notices.map((verdict) => out.sheetText({ verdict })).join('\n'));
}
