import { type ErrorInfo, isCancellation } from '../../core/errors';
import { applicableEntries } from '../../core/model/sheet';
import { defined } from '../../core/util/defined';
import { GoBack, type Question, type SetupDialog } from '../../flows/dialog';
import { THIS_MACHINE } from '../../runtime/cluster/clusterEntry';
import { unlessDismissed, wasDismissed } from './dismissal';
import { askFilePath, setupUiFor } from './machineUi';
import { dialogLines, fitDialog, fitSummaryDialog, MAX_DIALOG_LINES } from './messages/dialog';
import { editorAdvice, errorMessage } from './messages/errorMessage';
import { messageFrom } from './messages/message';
import { withProgress } from './progress';
import { progressAsText } from './progressText';
import { BACK, type Step, type Ui } from './ui';

/** @param title of each quick pick and input box */
export function editorDialog(plainUi: Ui, title: string, on = THIS_MACHINE): SetupDialog {
  const ui = setupUiFor(plainUi, on);
  const stepOf = (question: Pick<Question<unknown>, 'title' | 'step'>): Step => ({
    title: applicableEntries([title, question.title]).join(': '),
    canGoBack: false,
    ...question.step,
  });
  return {
    canAsk: true,
    async pick(question) {
      const { given, prompt, choices, proposed: chosen, step } = question;
      if (given !== undefined) return given;
      if (step === undefined) return ui.pick(choices, { title, placeHolder: prompt });
      return answerOrGoBack(ui.pickStep({ ...stepOf(question), chosen }, choices, prompt));
    },
    pickMany: (question) =>
      answerOrGoBack(ui.pickManyStep(stepOf(question), question.choices, question.prompt)),
    async input(question) {
      const { given, prompt, kind, proposed: value = '', placeholder = '', problemOf } = question;
      if (given !== undefined) return given;
      const step = stepOf(question);
      if (kind === 'file') {
        const asking = askFilePath(ui, on, `${step.title}. ${prompt}`);
        if (!step.canGoBack) return asking;
        // A file dialog has no Back button, so closing it goes back.
        const path = await unlessDismissed(asking);
        if (path === undefined) throw new GoBack();
        return path;
      }
      const box = { prompt, value, placeHolder: placeholder, password: kind === 'secret' };
      if (question.step === undefined)
        return ui.input({ title, ...box, ...defined({ validateInput: problemOf }) });
      return answerOrGoBack(ui.inputStep(step, { ...box, ...defined({ problem: problemOf }) }));
    },
    async confirm({ given, prompt, summary = [], mustRead = [], more, accept, decline }) {
      if (given !== undefined) return given;
      const text = fitSummaryDialog(prompt, summary, mustRead, more);
      const asking =
        decline === undefined
          ? ui.confirm({ ...text, accept })
          : ui.decide({ ...text, buttons: [accept], leave: decline });
      // A journey goes on after a no.
      return !(await wasDismissed(asking));
    },
    async either({ given, prompt, yes, no, proposed }) {
      const choices = proposed === 'yes' ? [yes, no] : [no, yes];
      return given ?? (await ui.pick(choices, { title, placeHolder: prompt })) === yes;
    },
    afterFailure: (message, error, buttons) =>
      ui.decide({ ...failureDialog(message, error), buttons }),
    note: (text, tone) => void (tone === 'warning' ? ui.warn : ui.info)(messageFrom(text)),
    nextStep: editorAdvice,
    busy: (activity, work) =>
      withProgress(activity, ({ signal, report }) =>
        work({ signal, progress: progressAsText(report) }),
      ),
    async wait(activity, work, step) {
      const abort = new AbortController();
      const working = work(abort.signal);
      try {
        await answerOrGoBack(ui.busyStep(stepOf(defined({ step })), activity, working));
      } catch (error) {
        abort.abort();
        throw error;
      }
      return working;
    },
    skippable: (part) =>
      part().catch((error: unknown) => {
        if (!isCancellation(error)) throw error;
        return undefined;
      }),
  };
}

async function answerOrGoBack<T>(asking: Promise<T | typeof BACK>): Promise<T> {
  const answer = await asking;
  if (answer === BACK) throw new GoBack();
  return answer;
}

export function failureDialog(title: string, error: ErrorInfo) {
  const { text, more, next } = errorMessage(error);
  const fits = dialogLines(title, text) <= MAX_DIALOG_LINES;
  const details = [!fits && text, more, next, `Error code: ${error.code}`];
  return fitDialog(title, [fits && text], details);
}
