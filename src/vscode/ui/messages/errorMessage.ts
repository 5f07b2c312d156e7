import { adviceOf } from '../../../core/advice';
import type { Notice } from '../../../core/model/sheet';
import type { ErrorInfo } from '../../../core/errors';
import { type Message, messageFrom } from './message';
import type { CommandButton } from './notify';
import type { FixType } from '../../../core/fixAction';
import { FIX_BUTTONS, paletteTitle } from './fixButtons';

type Shown = Pick<ErrorInfo, 'message' | 'next' | 'advice' | 'code' | 'fix'>;

/** By the reason in the code: errors whose first sentence would hide what matters most. */
const HEADLINES: Readonly<Record<string, string>> = {
  restoreUnconfirmed: 'The restore may have been applied, so check the cluster first.',
  restoreIncomplete: 'Only a part of the changes was made.',
};

/** Returns the part of a code after its area. */
const errorReason = (code: string): string => code.slice(code.indexOf('.') + 1);

const actionText = (action: FixType) => `“${paletteTitle(action)}”`;

/** Renders a next step with the editor's commands instead of command lines. */
export function editorAdvice(step: Pick<Notice, 'next' | 'advice'>): string {
  return adviceOf(step)
    .map(({ text, action, editorText }) => (action ? actionText(action) : (editorText ?? text)))
    .join('');
}

/**
 * An error as a notification: what happened, with the rest, the next step and the code as details.
 *
 * @param headline replaces the error's first sentence, which then is a detail too
 */
export function errorMessage(
  { message, next, advice, code }: Shown,
  headline = HEADLINES[errorReason(code)],
): Message {
  const start = headline === undefined ? messageFrom(message) : { text: headline, more: message };
  return { ...start, next: editorAdvice({ next, advice }), code };
}

/** Returns the command that helps with an error, if trying again is not enough. */
export function nextStepOf(error: Shown): CommandButton | undefined {
  const action = error.fix ?? adviceOf(error).find((part) => part.action)?.action;
  const button = action && FIX_BUTTONS[action];
  return button && [button.title, button.command];
}
