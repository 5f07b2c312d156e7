import { applicableEntries, type Notice, type Sheet, type Tone } from '../../../core/model/sheet';

export const DETAILS = 'Details';

/** A notification. It shows only `text`; the rest is on the page that its Details button opens. */
export interface Message extends Pick<Notice, 'next' | 'code'>, Pick<Sheet, 'notices' | 'facts'> {
  /** One sentence, without a code. */
  text: string;
  /** The sentences that follow. */
  more?: string | undefined;
}

/** Quoted and bracketed text, which never ends a sentence, or the end of a sentence or a line. */
const BOUNDARY =
  /"[^"\n]*"|“[^”\n]*”|\([^)\n]*\)|\b(?:e\.g|i\.e)\.|(?<end>(?<!\.)[.?!]\s+|\s*\n\s*)/g;

/** Makes a message from text of any length: its first sentence is shown, and the others are details. */
export function messageFrom(whole: string): Message {
  const trimmed = whole.trim();
  const end = [...trimmed.matchAll(BOUNDARY)].find(({ groups }) => groups?.['end'] !== undefined);
  if (end === undefined) return { text: trimmed };
  const at = end.index + end[0].length;
  return { text: trimmed.slice(0, at).trim().replace(/:$/, '.'), more: trimmed.slice(at) };
}

export function hasDetails({ more, next, code, notices, facts }: Message): boolean {
  const lists = [...applicableEntries(notices), ...applicableEntries(facts)];
  return [more, next, code].some(Boolean) || lists.length > 0;
}

/** The page of a message. It repeats the notification's buttons, because opening it closes the notification. */
export function detailsSheet(message: Message, tone: Tone, buttons: readonly string[]): Sheet {
  const { text, more, next, code, notices, facts } = message;
  const actions = buttons.map((title, at) => ({
    id: 'button',
    on: title,
    title,
    primary: at === 0,
  }));
  const log = { id: 'log', title: 'Show Log' };
  return {
    title: 'Cluster Backup',
    verdict: {
      tone,
      title: text,
      text: more,
      next,
      actions: [...actions, code !== undefined && !buttons.includes(log.title) && log],
    },
    notices,
    facts: [...applicableEntries(facts), ['Error code', code, { as: 'code' }]],
  };
}
