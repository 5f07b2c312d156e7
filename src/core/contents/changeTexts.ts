import { isDumpId } from '../model/dumpId';
import { hasCode } from '../errors';
import { maskBytes, maskText } from '../masking/mask';
import type { Content, ContentsObject } from '../ports';
import { applicableEntries } from '../model/sheet';
import { withoutDumpNoise } from './dumpNoise';
import { formatValue } from './formatValue';
import { maskedContent } from './maskedContent';

/** One version of an object, as it is shown. */
export interface ShownVersion extends Pick<ContentsObject, 'kind' | 'size' | 'attributes'> {
  /** Absent if it is too large to show, or a sparse file. */
  content?: Content | undefined;
}

/** Larger contents are not shown in a diff. */
const MAX_SHOWN_BYTES = 1 << 20;

const MASKED_CHANGE = '(changed; the difference is masked)';
const MASKED_TOO = '(the masked secrets differ too)';
const UNREAD_CHANGE = "(written again; the value can't be read, and may be the same)";

/** Reads an object for a diff. Its secrets are masked. */
export async function shownVersionOf(
  object: ContentsObject,
  maxBytes = MAX_SHOWN_BYTES,
): Promise<ShownVersion> {
  const { kind, size, attributes } = object;
  const content =
    size > maxBytes
      ? undefined
      : await object.content(false).catch((error: unknown) => {
          if (hasCode(error, 'contents.tooLarge')) return undefined;
          throw error;
        });
  if (content === undefined || !isDumpId(object.path)) return { kind, size, attributes, content };
  return {
    kind,
    size,
    attributes,
    content: { ...content, bytes: withoutDumpNoise(Buffer.from(content.bytes)) },
  };
}

/**
 * Returns the texts for a diff of two versions that differ. The texts then differ too: whatever the formatted contents
 * don't show follows them in parentheses.
 *
 * @param before undefined if the object did not exist
 */
export function changeTexts(
  before: ShownVersion | undefined,
  after: ShownVersion | undefined,
): [before: string, after: string] {
  if (before === undefined || after === undefined) return [textOf(before), textOf(after)];
  const was = attributesOf(before);
  const is = attributesOf(after);
  const names = [...new Set([...was.keys(), ...is.keys()])].filter(
    (name) => was.get(name) !== is.get(name),
  );
  const lines = (values: typeof was) =>
    names.map((name) => `(${name}: ${maskText(String(values.get(name) ?? 'none'))})`);
  const isMaskedAttribute = lines(was).some((line, at) => line === lines(is)[at]);
  const [texts, note] = contentTexts(before, after);
  const isHidden = note === undefined && texts[0] === texts[1] && names.length === 0;
  const hidden = before.content && after.content ? MASKED_CHANGE : '(changed)';
  const secretsDiffer = isMaskedAttribute || haveOtherSecrets(before.content, after.content);
  const notes = applicableEntries([note, isHidden ? hidden : secretsDiffer && MASKED_TOO]);
  return [withLines(texts[0], lines(was)), withLines(texts[1], [...lines(is), ...notes])];
}

/** Masks two texts of a definition for a diff. If they differ, the results differ too. */
export function maskedTexts(before: string, after: string): [before: string, after: string] {
  const contentOf = (text: string) => {
    const bytes = Buffer.from(text);
    return maskedContent(bytes, maskBytes(bytes));
  };
  const [was, is] = [contentOf(before), contentOf(after)];
  const isHidden = before !== after && was.bytes.equals(is.bytes);
  const notes = applicableEntries([
    isHidden ? MASKED_CHANGE : haveOtherSecrets(was, is) && MASKED_TOO,
  ]);
  return [was.bytes.toString(), withLines(is.bytes.toString(), notes)];
}

function haveOtherSecrets(...sides: (Pick<Content, 'secretsDigest'> | undefined)[]): boolean {
  const [before, after] = sides.map((side) => side?.secretsDigest);
  return before !== undefined && after !== undefined && before !== after;
}

/** Formatting JSON hides a change of white space, and a diff editor may ignore it. */
function contentTexts(
  before: ShownVersion,
  after: ShownVersion,
): [[string, string], note?: string] {
  const oldText = textOf(before);
  const newText = textOf(after);
  if (before.content?.unreadable ?? after.content?.unreadable)
    return [[oldText, newText], UNREAD_CHANGE];
  const [was, is] = [before, after].map(({ content }) => content && Buffer.from(content.bytes));
  if (!was || !is || was.equals(is) || withoutSpace(oldText) !== withoutSpace(newText)) {
    return [[oldText, newText]];
  }
  return [[was.toString(), is.toString()], '(changed; only white space differs)'];
}

/** Returns the formatted content of a version. */
export function textOf(version: ShownVersion | undefined): string {
  if (version === undefined) return '';
  const { content, size } = version;
  return content ? formatValue(Buffer.from(content.bytes)).text : `(${size} bytes, not shown)\n`;
}

function attributesOf({ kind, attributes = {} }: ShownVersion): Map<string, string | number> {
  return new Map([['type', kind], ...Object.entries(attributes)]);
}

function withoutSpace(text: string): string {
  return text.replace(/\s+/g, '');
}

function withLines(text: string, lines: readonly string[]): string {
  if (lines.length === 0) return text;
  return `${text}${text === '' || text.endsWith('\n') ? '' : '\n'}${lines.join('\n')}\n`;
}
