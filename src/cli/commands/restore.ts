import type { Command } from 'commander';
import type { SourceRef } from '../../app/parts';
import type { ResolvedCluster } from '../../app/resolvedCluster';
import { STDIN } from '../../app/stdin';
import { coreErrors, toErrorInfo } from '../../core/errors';
import { NO_ROOM } from '../../core/operations/planRestore';
import type { RestoreResult } from '../../core/operations/itemisedRestore';
import { defined } from '../../core/defined';
import type { AnyPlan } from '../../core/plan';
import type { DecryptionSecrets } from '../../core/ports';
import { countActions } from '../../core/restoreChoices';
import { countsText } from '../../sheets/changes';
import {
  nothingToDo,
  restoreConfirmation,
  restoredNotice,
  restoreSheet,
  resultSheet,
} from '../../sheets/restore';
import { answerPlan } from '../answerPlan';
import { choicesOf, refuseUnknown, withChoiceOptions } from '../choiceOptions';
import type { ChoiceOptions } from '../choiceOptions';
import type { Cli, WithCli } from '../cli';
import { cliErrors } from '../cliErrors';
import { clusterNamed } from '../configuration';
import { confirmByTyping, needConfirmation, ask } from '../prompt';
import { hostedBackup, refOf } from '../hosted';
import type { FoundHosted } from '../hosted';
import { hostedProblems } from '../../sheets/hosted';
import { readPayloads, withPayloadOptions } from '../payloads';
import type { PayloadOptions } from '../payloads';
import { fromVariable, resolved } from '../secrets';
import {
  chooseSource,
  decryptionOf,
  SOURCE_HELP,
  sourceDocument,
  withDecryptionOptions,
} from '../source';
import type { DecryptionOptions, SourceDocument } from '../source';
import { counted, firstNames } from '../../text/figures';

/** The options that all restores have. */
export interface RestoreOptions extends ChoiceOptions {
  dryRun?: boolean;
  yes?: boolean;
  safetyBackup: boolean;
}

interface Options extends RestoreOptions, DecryptionOptions, PayloadOptions {
  to: string;
  checkTokenEnv?: string;
}

/** What to restore into which cluster, and how the source appears in the `--json` output. */
interface Target {
  source: SourceRef;
  cluster: ResolvedCluster;
  decryption?: DecryptionSecrets;
  payloads?: Record<string, string>;
  document?: { source: SourceDocument };
  /** The token for the check after the restore, if the backup replaces the cluster's tokens. */
  checkToken?: string | undefined;
}

export function restoreCommand(program: Command, withCli: WithCli): void {
  const command = program
    .command('restore')
    .description('restore a backup, completely or in part')
    .argument('<source>', SOURCE_HELP)
    .requiredOption('--to <cluster>', 'cluster to restore into')
    .option('--dry-run', 'show the plan, then exit')
    .option('--yes', 'do not ask for confirmation')
    .option('--no-safety-backup', 'do not make a safety backup first')
    .option(
      '--check-token-env <name>',
      'environment variable with the token to check the restore with, if the restore replaces the tokens',
    );
  withDecryptionOptions(withPayloadOptions(withChoiceOptions(command))).action(
    withCli<Options>(async (cli, [text = ''], options) => {
      if (!options.dryRun) needConfirmation(cli, options.yes, 'A restore');
      const checkToken =
        options.checkTokenEnv === undefined
          ? undefined
          : fromVariable(cli, options.checkTokenEnv, '--check-token-env');
      const config = clusterNamed(
        await cli.configuration().catch((error: unknown) => {
          throw withExample(error, options.to);
        }),
        options.to,
      );
      const system = (await cli.services.systems()).find(({ id }) => id === config.system);
      if (system?.capabilities.storage === 'hosted') {
        refuseForeign(system.title, options);
        await restoreHosted(cli, await hostedBackup(cli, options.to, text, 'restore'), options);
        return;
      }
      if (text === STDIN && options.secret?.some(([, file]) => file === STDIN) === true) {
        throw cliErrors.usage({
          message: 'Standard input can’t give both the backup and a secret.',
          next: 'Use a file for one of them.',
        });
      }
      const canAsk = !options.dryRun && !options.yes;
      const payloads = await readPayloads(cli, options, { canAsk });
      const source = await chooseSource(cli, text);
      const decryption = await decryptionOf(cli, source, options);
      const target = {
        source: source.ref,
        cluster: await resolved(cli, config),
        decryption,
        ...(Object.keys(payloads).length > 0 && { payloads }),
        document: { source: sourceDocument(source) },
        checkToken,
      };
      await restoreFrom(cli, target, options);
    }),
  );
}

/** Adds an example to the error for a missing configuration. A new machine needs only that one line. */
function withExample(error: unknown, name: string): unknown {
  const { code, message, next } = toErrorInfo(error);
  if (code !== 'cli.noConfiguration') return error;
  const example = `{"clusters":{${JSON.stringify(name)}:{"system":"TYPE", …}}}`;
  return cliErrors.noConfiguration({
    message,
    next: `${next} On a new machine, write ${example} with the cluster's address into a file recovery.jsonc, and add --config recovery.jsonc. docs/disaster-recovery.md has the line for each cluster type.`,
  });
}

/** Restores a backup on its platform. */
export function restoreHosted(
  cli: Cli,
  { cluster, hosted }: FoundHosted,
  options: RestoreOptions,
): Promise<void> {
  return restoreFrom(cli, { source: { kind: 'hosted', ...refOf(hosted) }, cluster }, options);
}

/** Plans a restore, asks for confirmation, and runs it. */
async function restoreFrom(
  cli: Cli,
  { document, checkToken, ...target }: Target,
  options: RestoreOptions,
): Promise<void> {
  const { out, context, services } = cli;
  const { dryRun, yes, safetyBackup } = options;
  const operations = await cli.operations();
  const choices = choicesOf(options);
  const { answers = {} } = choices;
  const planWith = (given: Readonly<Record<string, string>>) => {
    const all = Object.keys(given).length === 0 ? choices : { ...choices, answers: given };
    const wish = Object.keys(all).length === 0 ? {} : { choices: all };
    return operations.planRestore({ ...target, ...wish, safetyBackup }, context);
  };
  const first = await planWith(answers);
  refuseUnknown(choices, Object.keys(target.payloads ?? {}), first);
  const canAsk = !dryRun && !yes;
  const { plan } = canAsk ? await answerPlan(cli, first, answers, planWith) : { plan: first };
  out.sheet(restoreSheet(plan), services.clock.now());
  const told = { ...document, plan };
  if (dryRun || !plan.possible) {
    out.document({ ...told, restored: false });
    if (!nothingToDo(plan)) refuseBlocked(plan);
    refusePartial(plan);
    return;
  }
  if (yes) refuseUnsaved(plan);
  const checkSecrets = await askToCheckWith(cli, plan, checkToken, yes);
  const { question, losses } = restoreConfirmation(plan);
  const prompt = `${losses.join(' ')} ${question} Type the cluster's name to confirm: `;
  await confirmByTyping(cli, yes, prompt, plan.cluster);
  let result: RestoreResult;
  try {
    result = await operations.restore({ ...target, plan, checkSecrets }, context);
  } catch (error) {
    const { changes } = toErrorInfo(error);
    if (changes !== undefined) {
      out.document({ ...told, restored: false, changes });
      out.text('\n');
      out.sheet(resultSheet(plan, changes));
    }
    throw error;
  }
  out.document({ ...told, restored: true, ...result });
  out.text('\n');
  const verdict = restoredNotice(plan, result);
  out.sheet({ ...resultSheet(plan, result.changes, result.checks), verdict });
  noteLeft(cli, plan);
  for (const problem of result.hosted ? hostedProblems(result.hosted) : []) out.warn(problem);
}

/** The options that have no effect if a platform restores its own backups. */
const OF_THE_VAULT = {
  only: '--only',
  except: '--except',
  conflict: '--conflict',
  conflictOf: '--conflict-of',
  rename: '--rename',
  initSwarm: '--init-swarm',
  secret: '--secret',
  secretEnv: '--secret-env',
  passphraseEnv: '--passphrase-env',
  privateKey: '--private-key',
  checkTokenEnv: '--check-token-env',
} as const satisfies Partial<Record<keyof Options, string>>;

/** @throws `cli.usage` */
function refuseForeign(system: string, options: Options): void {
  const names = Object.keys(OF_THE_VAULT) as (keyof typeof OF_THE_VAULT)[];
  const given = names.find((name) => options[name] !== undefined);
  if (given === undefined) return;
  throw cliErrors.usage({
    message: `${system} restores its backups itself: ${OF_THE_VAULT[given]} has no effect on it.`,
    next: 'Remove this option.',
  });
}

/**
 * With --yes, refuses a restore whose safety backup does not fit. Only --no-safety-backup agrees to losing the current
 * state.
 */
function refuseUnsaved({ cluster, items }: AnyPlan): void {
  const full = items.find(({ code }) => code === NO_ROOM);
  if (full === undefined) return;
  throw coreErrors.notRestorable({
    message: `${full.title}: ${full.detail ?? ''} Nothing was changed in "${cluster}".`,
    next: 'Free up space for the vault. To restore without a safety backup, add --no-safety-backup.',
  });
}

/** Warns about chosen objects that were not restored. */
function noteLeft(cli: Cli, { changes = [] }: AnyPlan): void {
  const { conflict, cannot } = countActions(changes);
  if (conflict > 0) {
    cli.out.warn(
      `Not restored because of a conflict: ${counted(conflict, 'object')}. To change that, use --conflict.`,
    );
  }
  if (cannot > 0) {
    cli.out.warn(
      `Not restored because of a blocker: ${counted(cannot, 'object')}. For the reason, see the plan.`,
    );
  }
}

/** Gets the token for the check after a restore that replaces the tokens. Without one, the current token is tried. */
async function askToCheckWith(
  cli: Cli,
  plan: AnyPlan,
  given: string | undefined,
  yes: boolean | undefined,
): Promise<Record<string, string> | undefined> {
  const { asksForSecret } = plan;
  if (asksForSecret === undefined) return undefined;
  const { field, reason } = asksForSecret;
  let value = given;
  if (value === undefined && !yes) {
    cli.out.clear();
    value = await ask(
      cli.terminal,
      `${reason}. Enter the ${field} to check the restore with (empty: the current ${field}): `,
      { hidden: true, signal: cli.context.signal },
    );
    if (value) cli.out.hide(value);
  } else if (value === undefined) {
    cli.out.warn(
      `${reason}. The check after the restore uses the current ${field}. To use another one, add --check-token-env.`,
    );
  }
  return value ? { [field]: value } : undefined;
}

/**
 * A restore that leaves out chosen objects fails, so its dry run fails too.
 *
 * @throws `core.notRestorable`
 */
function refusePartial({ cluster, source, changes = [] }: AnyPlan): void {
  const missing = changes.filter(({ chosen, action }) => chosen && action === 'cannot');
  if (missing.length === 0) return;
  const names = missing.map(({ id }) => id);
  throw coreErrors.notRestorable({
    message: `${counted(missing.length, 'chosen object')} can't be restored to "${cluster}" from ${source}: ${firstNames(names, 5)}.`,
    next: 'The plan shows the reason for each object. Resolve it, or leave the object out with --except.',
  });
}

export function refuseBlocked(plan: AnyPlan): void {
  if (plan.possible) return;
  const [first, ...more] = plan.items.filter((i) => i.severity === 'blocker');
  const reason =
    first?.title ??
    `none of the chosen objects can be restored (${countsText(plan.changes ?? [])})`;
  const next = first
    ? first.detail
    : 'For the reason and your options for each object, see the plan.';
  const rest = more.length === 0 ? '' : ` (and ${more.length} more)`;
  throw coreErrors.notRestorable({
    message: `Cluster "${plan.cluster}" can't be restored from ${plan.source}: ${reason}${rest}.`,
    ...defined({ next }),
  });
}
