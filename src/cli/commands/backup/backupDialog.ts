import { applicableEntries } from '../../../core/model/sheet';
import { backupBlockerError } from '../../../core/operations/backup/planBackup';
import type { BackupPlanDialog } from '../../../flows/backup/confirmBackup';
import type { ChangeDialog } from '../../../flows/backup/makeBackup';
import { backupPlanSheet, planNotices } from '../../../sheets/planLines';
import type { Cli } from '../../cli';
import { cliErrors } from '../../cliErrors';
import { assertAnswersMatchPlan } from '../../options/restoreChoices';
import { withAcceptingAdvice } from '../../terminal/blockedPlan';
import { askPlanQuestion } from '../../terminal/planQuestions';
import { assertCanConfirm, confirmByTyping } from '../../terminal/prompt';
import { terminalDialog } from '../../terminal/terminalDialog';

/** The plan is the result of a dry run, and otherwise a note before the backup. */
export function backupDialog(
  cli: Cli,
  name: string,
  dryRun: boolean | undefined,
  onDocument: (document: object) => void,
): BackupPlanDialog<undefined> & ChangeDialog {
  const { out } = cli;
  return {
    ...terminalDialog(cli),
    review(first) {
      assertAnswersMatchPlan('backup', { answers: first.choices.answers ?? {} }, first.plan.items);
      return Promise.resolve(first);
    },
    answer: (open) => askPlanQuestion(cli, open),
    show({ plan }) {
      if (dryRun) {
        onDocument({ plan });
        out.sheet(backupPlanSheet(name, plan));
      } else if (plan.items.length > 0) {
        out.clearProgress();
        out.note(out.sheetText({ notices: planNotices(plan.items) }).trimEnd());
      }
    },
    blockedError({ plan, choices }) {
      const blocked = backupBlockerError(name, plan);
      const error = blocked && cliErrors.backupBlocked(blocked);
      return withAcceptingAdvice(error, backupWords(cli, name), plan, choices);
    },
    async confirmLosses(_planned, losses) {
      const text = losses.map(({ title }) => `${title}.`).join(' ');
      assertCanConfirm(cli, false, `What this backup deletes or stops (${text})`);
      await confirmByTyping(cli, false, `${text} Type the cluster's name to continue: `, name);
      return undefined;
    },
    async confirmByName({ summary = [], mustRead, inline }) {
      const lines = [...summary, ...applicableEntries(mustRead), `${inline}: `];
      await confirmByTyping(cli, false, lines.join('\n'), name);
      return true;
    },
  };
}

/** Returns the command line that backs up only this cluster. `init` also makes a backup. */
function backupWords({ argv }: Cli, name: string): readonly string[] {
  if (argv.some((word) => word === 'backup' || word === 'create'))
    return argv.map((word) => (word === '--all' ? name : word));
  const config = argv.indexOf('--config');
  return ['backup', name, ...(config < 0 ? [] : argv.slice(config, config + 2))];
}
