import assert from 'node:assert/strict';
import { applicableEntries } from '../../../src/core/model/sheet';
import { cancel, type Dialog, type Question } from '../../../src/flows/dialog';
import type { Connection } from '../../../src/servers/workers/caller';

export const ESCAPE = Symbol('Escape');

/** A text to type, the label of a choice, or yes or no. */
export type Answer = string | boolean | typeof ESCAPE;

/** Answers in order, and adds all that the user sees to `shown`. Without answers, it is a script. */
export function scriptedDialog(script?: readonly Answer[]) {
  const answers = [...(script ?? [])];
  const shown: string[] = [];
  const answerTo = ({ prompt }: Pick<Question<unknown>, 'prompt'>) => {
    shown.push(prompt);
    const answer = answers.shift() ?? assert.fail(`Nobody foresaw "${prompt}"`);
    return answer === ESCAPE ? cancel() : answer;
  };
  const dialog: Dialog = {
    canAsk: script !== undefined,
    pick: async (question) => {
      if (question.given !== undefined) return question.given;
      const answer = answerTo(question);
      return question.choices.find(({ label }) => label === answer) ?? assert.fail(String(answer));
    },
    async input(question) {
      for (;;) {
        const answer = question.given ?? String(answerTo(question));
        const problem = question.problemOf?.(answer);
        if (problem === undefined) return answer;
        shown.push(problem);
      }
    },
    confirm: async (question) => {
      if (question.given !== undefined) return question.given;
      shown.push(...applicableEntries(question.mustRead));
      return answerTo(question) === true;
    },
    note: (text, tone = 'info') => void shown.push(`${tone}: ${text}`),
    busy: (_title, work) => work({ signal: new AbortController().signal, progress: () => {} }),
  };
  return { dialog, shown, answerTo };
}

/** A machine that has only these operations. */
export function mockMachine(operations: Record<string, (params: never) => unknown>): Connection {
  const call = async (method: string, params: never) =>
    (operations[method] ?? assert.fail(`Nobody foresaw ${method}`))(params);
  return { call } as Connection;
}
