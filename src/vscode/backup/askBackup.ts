import type { ResolvedCluster } from '../../runtime/cluster/resolvedCluster';
import {
  backupQuestions,
  type OpenQuestion,
  withBackupAnswer,
} from '../../core/backups/backupQuestions';
import { defined } from '../../core/util/defined';
import { type BackupChoices, labelProblem } from '../../core/model/model';
import type { PlanLine, PlanQuestion } from '../../core/model/plan';
import { isHostedMode, impliedMode } from '../../core/backups/hostedPolicy';
import type { BackupModeInfo } from '../../core/ports';
import {
  type BackupPlanDialog,
  type BackupPlanner,
  confirmBackup,
  type PlannedBackup,
  type PlanWith,
} from '../../flows/backup/confirmBackup';
import { unlessDismissed } from '../ui/dismissal';
import { BACK_UP, backupWarningDialog, backupBlockedText, planLineText } from './backupPlanText';
import { editorErrors } from '../editorErrors';
import type { PickItem } from '../ui/quickPickItems';
import { withProgress } from '../ui/progress';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { chooseUndecidedFolders } from '../clusters/chooseFolders';
import { answerText, askQuestion } from '../commands/askQuestion';
import { fitDialog } from '../ui/messages/dialog';
import { FIX_BUTTONS } from '../ui/messages/fixButtons';
import { withBackupAlerts } from '../../flows/backup/backupAlerts';
import { alertSender } from '../commands/alertSender';

/** A requested backup, before any question is asked. */
export interface BackupRequest {
  entry: ClusterEntry;
  /** What is backed up: "prod", "stack shop of prod". */
  subject: string;
  /** The allowed modes, the default first. */
  modes: readonly BackupModeInfo[];
  /** Choices that are already made: the object or server that the command was run on, or a label. */
  choices?: BackupChoices;
}

/** A backup that was planned and confirmed. */
export interface ConfirmedBackup extends Required<BackupRequest> {
  cluster: ResolvedCluster;
  /** "Back Up prod". */
  title: string;
  items: readonly PlanLine[];
  /** Whether the companion cluster is backed up too. */
  withCompanion: boolean;
}

interface SettingPick extends PickItem {
  question?: PlanQuestion;
}

/**
 * Plans a backup, and asks about it.
 *
 * @param quick skips the settings, and shows only warnings and required questions
 * @throws `editor.backupBlocked`, `core.cancelled`
 */
export async function askBackup(
  services: Services,
  request: BackupRequest,
  companion: string | undefined,
  { quick = false } = {},
): Promise<ConfirmedBackup> {
  const { store, machines } = services;
  const { entry, modes } = request;
  let resolved: ResolvedCluster | undefined;
  const cluster = async () => (resolved ??= await store.resolve(entry, 'storedOrPrompt'));
  const planner: BackupPlanner = {
    capabilities: entry.definition.capabilities,
    async plan(method, chosen) {
      const params = { ...chosen, cluster: await cluster() };
      return withProgress(backupTitleOf(request, chosen.mode), ({ signal, report }) =>
        machines.of(entry).call(method, params, { signal, progress: ({ phase }) => report(phase) }),
      );
    },
  };
  const dialog = planDialog(services, request, companion, quick);
  const mode = impliedMode(entry.definition, entry.config.policy?.mode) ?? modes[0]?.id;
  const confirmed = await withBackupAlerts(
    entry.config,
    alertSender(services, entry),
    () => confirmBackup(planner, dialog, { mode, ...request.choices }),
    () => false,
  );
  const { plan, consent: button = BACK_UP } = confirmed;
  const choices = defined(confirmed.choices);
  const title = backupTitleOf(request, choices.mode);
  if (button === FIX_BUTTONS.chooseFolders.title) {
    const decided = await chooseUndecidedFolders(services, entry, `${title}: Folders`);
    return askBackup(services, { ...request, entry: decided, choices }, companion, { quick: true });
  }
  const withCompanion = button !== BACK_UP;
  return { ...request, choices, cluster: await cluster(), title, items: plan.items, withCompanion };
}

/** The consent is the title of a button. */
function planDialog(
  services: Services,
  request: BackupRequest,
  companion: string | undefined,
  quick: boolean,
): BackupPlanDialog<string> {
  const { ui, log } = services;
  const { config, definition } = request.entry;
  const confirm = ({ choices, plan }: PlannedBackup) => {
    const title = backupTitleOf(request, choices.mode);
    const undecidedCode = definition.capabilities.folders?.planCode;
    const decision = backupWarningDialog(title, plan.items, companion, undecidedCode);
    return ui.decide(decision);
  };
  return {
    canAsk: true,
    review: async (first, planWith) =>
      quick ? first : askSettings(services, request, first, planWith),
    answer: (open, { choices }) =>
      askOpenQuestion(services, backupTitleOf(request, choices.mode), open),
    show({ plan }) {
      for (const line of plan.items) log.info(`${config.name}: ${planLineText(line)}`);
    },
    blockedError: ({ plan }) =>
      editorErrors.backupBlocked({ message: backupBlockedText(config.name, plan.items) }),
    confirmLosses: confirm,
    confirmWarnings: confirm,
  };
}

/** Shows a quick pick with the backup's settings: Enter starts the backup, and selecting a setting changes it. */
async function askSettings(
  { ui }: Services,
  request: BackupRequest,
  first: PlannedBackup,
  planWith: PlanWith,
): Promise<PlannedBackup> {
  const { entry, modes } = request;
  const { capabilities } = entry.definition;
  const fixed = { parts: first.choices.scope !== undefined, on: first.choices.on !== undefined };
  let planned = first;
  for (;;) {
    const { choices, plan } = planned;
    const title = backupTitleOf(request, choices.mode);
    const questions = backupQuestions(capabilities, choices, plan, { modes, fixed });
    const { question } = await ui.pick(settingPicks(questions, isExport(entry, choices.mode)), {
      title,
      placeHolder: 'Press Enter to start, or select a setting to change',
    });
    if (question === undefined) return planned;
    const isLabel = question.answer === 'label';
    const asking = askQuestion(ui, title, question, (text) =>
      isLabel ? labelProblem(text, entry.definition) : undefined,
    );
    // Escape leads back to the list of settings.
    const answer = await unlessDismissed(asking);
    if (answer === undefined || answer === question.value) continue;
    const changed = withBackupAnswer(capabilities, choices, question.answer, answer);
    planned = isLabel ? { choices: changed, plan } : await planWith(changed);
  }
}

function settingPicks(questions: readonly PlanQuestion[], isOnlyExport: boolean): SettingPick[] {
  const start = isOnlyExport ? 'Export Now' : 'Back Up Now';
  return [
    { icon: 'play', label: start },
    ...questions.map((question): SettingPick => ({
      icon: 'edit',
      label: question.title,
      description: answerText(question),
      question,
    })),
  ];
}

function backupTitleOf({ entry, subject }: BackupRequest, mode: string | undefined): string {
  return `${isExport(entry, mode) ? 'Export' : 'Back Up'} ${subject}`;
}

/** Whether this mode only stores an export in the backup folder, which is not called a backup. */
function isExport(entry: ClusterEntry, mode: string | undefined): boolean {
  return entry.definition.capabilities.exports !== undefined && !isHostedMode(entry, mode);
}

/** Asks an unanswered question of the plan. A blocker with an action becomes a dialog with one button. */
async function askOpenQuestion(
  { ui }: Services,
  title: string,
  { line, question }: OpenQuestion,
): Promise<string> {
  const { options, action } = question;
  const [first] = options ?? [];
  if (action === undefined || first === undefined || line.severity !== 'blocker') {
    return askQuestion(ui, title, question, (text) =>
      text.trim() === '' ? 'Enter a value.' : undefined,
    );
  }
  const decision = { ...fitDialog(line.title, [line.detail]), buttons: [action] };
  await ui.decide(decision);
  return first.value;
}
