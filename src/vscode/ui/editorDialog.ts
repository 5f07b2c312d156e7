import { type ErrorInfo, isCancellation } from '../../core/errors';
import { applicableEntries } from '../../core/model/sheet';
import { defined } from '../../core/util/defined';
import { cancel, GoBack, type Question, type SetupDialog } from '../../flows/dialog';
import { type OnMachine, THIS_MACHINE } from '../../runtime/cluster/clusterEntry';
import { askFilePath, setupUiFor } from './machineUi';
import { dialogLines, fitDialog, fitSummaryDialog, MAX_DIALOG_LINES } from './messages/dialog';
import { editorAdvice, errorMessage } from './messages/errorMessage';
import { messageFrom } from './messages/message';
import { withProgress } from './progress';
import { progressAsText } from './progressText';
import { BACK, type Step, type Ui } from './ui';

/** @param title of each quick pick and input box */
export function editorDialog(
  plainUi: Ui,
  title: string,
  on: OnMachine = THIS_MACHINE,
): SetupDialog {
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
      if (step === undefined) return answerTo(ui.pick(choices, { title, placeHolder: prompt }));
      return answerTo(ui.pickStep({ ...stepOf(question), chosen }, choices, prompt));
    },
    pickMany: (question) =>
      answerTo(ui.pickManyStep(stepOf(question), question.choices, question.prompt)),
    async input(question) {
      const { given, prompt, kind, proposed: value = '', placeholder = '', problemOf } = question;
      if (given !== undefined) return given;
      const step = stepOf(question);
      if (kind === 'file') {
        const path = await askFilePath(ui, on, `${step.title}. ${prompt}`);
        // A file dialog has no Back button.
        if (path === undefined && step.canGoBack) throw new GoBack();
        return path ?? cancel();
      }
      const box = { prompt, value, placeHolder: placeholder, password: kind === 'secret' };
      return answerTo(
        question.step === undefined
          ? ui.input({ title, ...box, ...defined({ validateInput: problemOf }) })
          : ui.inputStep(step, { ...box, ...defined({ problem: problemOf }) }),
      );
    },
    async confirm({ given, prompt, summary = [], mustRead = [], more, accept, decline }) {
      if (given !== undefined) return given;
      const text = fitSummaryDialog(prompt, summary, mustRead, more);
      if (decline === undefined) return ui.confirm({ ...text, accept });
      return (await ui.decide({ ...text, buttons: [accept], leave: decline })) === accept;
    },
    async either({ given, prompt, yes, no, proposed }) {
      const choices = proposed === 'yes' ? [yes, no] : [no, yes];
      return given ?? (await answerTo(ui.pick(choices, { title, placeHolder: prompt }))) === yes;
    },
    afterFailure: (message, error, buttons) =>
      answerTo(ui.decide({ ...failureDialog(message, error), buttons })),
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
        await answerTo(ui.busyStep(stepOf(defined({ step })), activity, working));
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

async function answerTo<T>(asking: Promise<T | typeof BACK | undefined>): Promise<T> {
  const answer = await asking;
  if (answer === BACK) throw new GoBack();
  return answer ?? cancel();
}

export function failureDialog(title: string, error: ErrorInfo) {
  const { text, more, next } = errorMessage(error);
  const fits = dialogLines(title, text) <= MAX_DIALOG_LINES;
  const details = [!fits && text, more, next, `Error code: ${error.code}`];
  return fitDialog(title, [fits && text], details);
}
