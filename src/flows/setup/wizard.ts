import { defined } from '../../core/util/defined';
import { GoBack, type SetupDialog, type WizardStep } from '../dialog';

export type StepDialog = Pick<SetupDialog, 'pick' | 'pickMany' | 'input' | 'wait' | 'afterFailure'>;

/**
 * Lets the user go back in a function that asks questions: the function runs again, and its earlier steps return their
 * recorded results. So it may change nothing.
 */
export class Wizard {
  /** Shown with the steps that follow. */
  note: string | undefined;
  readonly #done: { id: string; result: unknown; hasAsked: boolean }[] = [];
  /** What was typed or picked, by question. It is proposed again. */
  readonly #previous = new Map<string, string>();
  /** Whether the current step has shown a question. */
  #hasAsked = false;
  /** An input after another question of its step. Back leads from it to the start of that step. */
  #isFollowUp = false;
  #position = 0;

  constructor(private readonly dialog: SetupDialog) {}

  async run<T>(questions: () => Promise<T>): Promise<T> {
    for (;;) {
      this.#position = 0;
      this.note = undefined;
      try {
        return await questions();
      } catch (error) {
        if (!(error instanceof GoBack)) throw error;
        if (this.#isFollowUp) continue;
        this.#forgetFrom(this.#done.findLastIndex(({ hasAsked }) => hasAsked));
      }
    }
  }

  /** Lets the next run ask again from the last step with this ID. Returns false if there was none. */
  rewindTo(id: string): boolean {
    const position = this.#done.findLastIndex((step) => step.id === id);
    if (position >= 0) this.#forgetFrom(position);
    return position >= 0;
  }

  async step<T>(id: string, ask: (dialog: StepDialog) => Promise<T>): Promise<T> {
    const recorded = this.#done[this.#position++];
    if (recorded !== undefined) return recorded.result as T;
    this.#hasAsked = false;
    this.#isFollowUp = false;
    const result = await ask(this.#stepDialog);
    this.#done.push({ id, result, hasAsked: this.#hasAsked });
    return result;
  }

  previousAnswer(question: string): string | undefined {
    return this.#previous.get(question);
  }

  #forgetFrom(position: number): void {
    this.#done.length = Math.max(position, 0);
  }

  #currentStep(): WizardStep {
    const before = this.#done.filter(({ hasAsked }) => hasAsked).length;
    const canGoBack = before > 0 || this.#isFollowUp;
    return { step: before + 1, canGoBack, ...defined({ note: this.note }) };
  }

  #asStep<Q extends { id: string; given?: unknown; proposed?: string | undefined }>(
    question: Q,
  ): Q {
    if (question.given === undefined) this.#hasAsked = true;
    const proposed = this.#previous.get(question.id) ?? question.proposed;
    return { ...question, proposed, step: this.#currentStep() };
  }

  readonly #stepDialog: StepDialog = {
    pick: async (question) => {
      const choice = await this.dialog.pick(this.#asStep(question));
      this.#previous.set(question.id, choice.label);
      return choice;
    },
    input: async (question) => {
      this.#isFollowUp = this.#hasAsked;
      const answer = await this.dialog.input(this.#asStep(question));
      this.#previous.set(question.id, answer);
      return answer;
    },
    pickMany: (question) => this.dialog.pickMany(this.#asStep(question)),
    afterFailure: (title, error, ways) => this.dialog.afterFailure(title, error, ways),
    wait: (title, work) => this.dialog.wait(title, work, this.#currentStep()),
  };
}
