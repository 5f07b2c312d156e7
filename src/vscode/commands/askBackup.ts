import type { ResolvedCluster } from '../../app/resolvedCluster';
import {
  announces,
  backupQuestions,
  openQuestion,
  withBackupAnswer,
} from '../../core/backupQuestions';
import type { OpenQuestion } from '../../core/backupQuestions';
import { defined } from '../../core/defined';
import { labelProblem } from '../../core/model';
import type { BackupChoices } from '../../core/model';
import type { PlanLine, PlanQuestion } from '../../core/plan';
import { isHostedMode } from '../../core/policy/hosted';
import type { BackupModeInfo, BackupPlan } from '../../core/ports';
import { BACK_UP, backupDecision, blockedText, lineText, warns } from '../backupPlanWords';
import { editorErrors } from '../editorErrors';
import type { PickItem } from '../pickRows';
import { withProgress } from '../progress';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { answerText, askQuestion } from './askQuestion';

/** A requested backup, before any question is asked. */
export interface BackupStart {
  entry: ClusterEntry;
  /** What is backed up: "prod", "stack shop of prod". */
  of: string;
  /** The allowed modes, the default first. */
  modes: readonly BackupModeInfo[];
  /** Choices that are already made: the object or server that the command was run on, or a label. */
  choices?: BackupChoices;
}

/** A backup that was planned and confirmed. */
export interface Agreed extends Required<BackupStart> {
  cluster: ResolvedCluster;
  /** "Back Up prod". */
  title: string;
  items: readonly PlanLine[];
  /** Whether the companion cluster is backed up too. */
  withCompanion: boolean;
}

interface Row extends PickItem {
  question?: PlanQuestion;
}

/**
 * Shows a quick pick with the backup's settings: Enter starts the backup, and selecting a setting changes it. If the
 * system plans its backups, the plan is refreshed after each change.
 *
 * @param quick skips the quick pick, and shows only warnings and required questions
 * @returns undefined if the user cancels
 * @throws `editor.backupBlocked`
 */
export async function askBackup(
  services: Services,
  start: BackupStart,
  companion: string | undefined,
  { quick = false } = {},
): Promise<Agreed | undefined> {
  const { ui, store, secrets, log, client } = services;
  const { entry, modes } = start;
  const { capabilities } = entry.definition;
  let chosen: BackupChoices = { mode: modes[0]?.id, ...start.choices };
  const fixed = { parts: chosen.scope !== undefined, on: chosen.on !== undefined };
  let resolved: ResolvedCluster | undefined;
  const cluster = async () => (resolved ??= await store.resolve(entry, secrets.asking));
  const ask = async (): Promise<BackupPlan> => {
    if (!announces(capabilities, chosen.mode)) return { items: [] };
    const params = { ...chosen, cluster: await cluster() };
    return withProgress(titleOf(start, chosen.mode), ({ signal, report }) =>
      client.call('planBackup', params, { signal, progress: ({ phase }) => report(phase) }),
    );
  };

  let plan = await ask();
  while (!quick) {
    const title = titleOf(start, chosen.mode);
    const questions = backupQuestions(capabilities, chosen, plan, { modes, fixed });
    const picked = await ui.pick(rowsOf(questions, isExport(entry, chosen.mode)), {
      title,
      placeHolder: 'Press Enter to start, or select a setting to change',
    });
    if (picked === undefined) return undefined;
    if (picked.question === undefined) break;
    const { question } = picked;
    const answer = await askQuestion(ui, title, question, (text) =>
      question.answer === 'label' ? labelProblem(text, entry.definition) : undefined,
    );
    if (answer === undefined || answer === question.value) continue;
    chosen = withBackupAnswer(capabilities, chosen, question.answer, answer);
    if (question.answer !== 'label') plan = await ask();
  }

  const title = titleOf(start, chosen.mode);
  for (;;) {
    const open = openQuestion(plan.items, chosen.answers ?? {});
    if (open === undefined) break;
    const answer = await askOpen(services, title, open);
    if (answer === undefined) return undefined;
    chosen.answers = { ...chosen.answers, [open.question.answer]: answer };
    plan = await ask();
  }
  const { items } = plan;
  const blocked = blockedText(entry.config.name, items);
  if (blocked !== undefined) throw editorErrors.backupBlocked({ message: blocked });
  for (const line of items) log.info(`${entry.config.name}: ${lineText(line)}`);
  // Use the server that the plan showed to the user.
  const placed = backupQuestions(capabilities, chosen, plan, { modes, fixed });
  const on = chosen.on ?? placed.find(({ answer }) => answer === 'on')?.value;
  const choices = defined({ ...chosen, on });
  const agreed = { ...start, choices, cluster: await cluster(), title, items };
  if (!warns(items)) return { ...agreed, withCompanion: false };
  const decision = await ui.decide(backupDecision(title, items, companion));
  return decision === undefined ? undefined : { ...agreed, withCompanion: decision !== BACK_UP };
}

function rowsOf(questions: readonly PlanQuestion[], isOnlyExport: boolean): Row[] {
  const start = isOnlyExport ? 'Export Now' : 'Back Up Now';
  return [
    { icon: 'play', label: start },
    ...questions.map((question): Row => ({
      icon: 'edit',
      label: question.title,
      description: answerText(question),
      question,
    })),
  ];
}

function titleOf({ entry, of }: BackupStart, mode: string | undefined): string {
  return `${isExport(entry, mode) ? 'Export' : 'Back Up'} ${of}`;
}

/** Whether this mode only stores an export in the vault, which is not called a backup. */
function isExport(entry: ClusterEntry, mode: string | undefined): boolean {
  return entry.definition.capabilities.exports !== undefined && !isHostedMode(entry, mode);
}

/** Asks an unanswered question of the plan. A blocker with an action becomes a dialog with one button. */
async function askOpen(
  { ui }: Services,
  title: string,
  { line, question }: OpenQuestion,
): Promise<string | undefined> {
  const { options, action } = question;
  const [first] = options ?? [];
  if (action === undefined || first === undefined || line.severity !== 'blocker') {
    return askQuestion(ui, title, question, (text) =>
      text.trim() === '' ? 'Enter a value.' : undefined,
    );
  }
  const { title: message, detail } = line;
  const decision = { message, ...defined({ detail }), buttons: [action] };
  return (await ui.decide(decision)) === undefined ? undefined : first.value;
}
