import {
  createScanner,
  type JSONPath,
  type Node,
  type ParseError,
  parseTree,
  printParseErrorCode,
} from 'jsonc-parser';

/** Enough for some ten thousand clusters. */
export const MAX_CONFIG_BYTES = 8 * 1024 * 1024;
/** The deepest valid value, a policy's hook, has seven levels. */
const MAX_DEPTH = 50;

/** A problem at a position in the text. */
export interface TextProblem {
  /** Zero-based. */
  offset: number;
  message: string;
}

/** A field that appears more than once in an object. */
export interface DuplicateField {
  path: JSONPath;
  /** In file order. The last one wins. */
  values: readonly Node[];
}

export interface JsonText {
  /** Undefined if the text is empty or nested too deeply. */
  tree: Node | undefined;
  problems: TextProblem[];
}

/**
 * Parses JSON with comments and trailing commas, and describes syntax errors for users.
 *
 * @param options.isStrict allows neither, for the file of another program
 */
export function parseJsonc(text: string, { isStrict = false } = {}): JsonText {
  const deep = findExcessNesting(text);
  if (deep !== undefined) {
    const message = `The text is nested more than ${MAX_DEPTH} levels deep, so it is not a configuration.`;
    return { tree: undefined, problems: [{ offset: deep, message }] };
  }
  const errors: ParseError[] = [];
  const tree = parseTree(text, errors, {
    allowTrailingComma: !isStrict,
    disallowComments: isStrict,
    allowEmptyContent: true,
  });
  // Report only the first error of a line, because the others usually follow from it.
  const lineOf = lineCounter(text);
  const reportedLines = new Set<number>();
  const problems: TextProblem[] = [];
  for (const { error, offset } of errors) {
    const line = lineOf(offset);
    if (reportedLines.has(line)) continue;
    if (reportedLines.add(line).size > 20) break;
    const reason = syntaxErrorText(printParseErrorCode(error), text.charAt(offset));
    problems.push({ offset, message: `The text is not valid JSON: ${reason}.` });
  }
  return { tree, problems };
}

/** @param character the character at the position of the error */
function syntaxErrorText(code: string, character: string): string {
  if (code === 'InvalidSymbol') {
    if (/[“”„‟«»]/.test(character)) return 'typographic quotes; write "straight" ones';
    if (character === '`') return 'a Markdown character (`); remove it';
    if (/['‘’‚´]/.test(character)) return 'text needs "double" quotes';
    if (character === '#') return 'comments start with //';
    if (/[\s\u200b\u2060\ufeff]/.test(character)) {
      const number = character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
      return `an invalid space character (U+${number}); delete it and type a normal space`;
    }
  }
  return SYNTAX_ERROR_TEXTS[code] ?? code;
}

/** Messages by the error names of jsonc-parser. */
const SYNTAX_ERROR_TEXTS: Readonly<Record<string, string>> = {
  InvalidSymbol: 'unexpected word or character; text needs "quotes"',
  PropertyNameExpected: 'the name of a field is missing here, in "quotes"',
  ValueExpected: 'a value is missing here',
  ColonExpected: 'a colon is missing here',
  CommaExpected: 'a comma is missing before this',
  CloseBraceExpected: 'a closing "}" is missing',
  CloseBracketExpected: 'a closing "]" is missing',
  EndOfFileExpected: 'there is text after the end',
  InvalidEscapeCharacter:
    'a single backslash starts an escape sequence; write "C:\\\\backups" or "C:/backups"',
  UnexpectedEndOfString: 'the quotes of this text are not closed',
  UnexpectedEndOfComment: 'this comment is not closed',
  InvalidCommentToken: 'this file can have no comments',
  InvalidCharacter: 'a text contains a tab or another control character',
};

/** Returns the offset at which the nesting gets too deep for a recursive parser. */
function findExcessNesting(text: string): number | undefined {
  const scanner = createScanner(text, true);
  let level = 0;
  for (;;) {
    const kind = scanner.scan() as number;
    if (kind === TokenKind.openBrace || kind === TokenKind.openBracket) {
      if (++level > MAX_DEPTH) return scanner.getTokenOffset();
    } else if (kind === TokenKind.closeBrace || kind === TokenKind.closeBracket) level--;
    else if (kind === TokenKind.end) return undefined;
  }
}

/** `SyntaxKind` of jsonc-parser, a const enum that single files can't import. */
const TokenKind = { openBrace: 1, closeBrace: 2, openBracket: 3, closeBracket: 4, end: 17 };

const membersByNode = new WeakMap<Node, Map<string, Node[]>>();

/** The values of an object by name. Cached, because each problem of a file looks up its line. */
function membersOf(node: Node): Map<string, Node[]> {
  const cached = membersByNode.get(node);
  if (cached !== undefined) return cached;
  const members = new Map<string, Node[]>();
  for (const { children: [name, value] = [] } of node.children ?? []) {
    if (name === undefined || value === undefined) continue;
    const values = members.get(String(name.value)) ?? [];
    values.push(value);
    members.set(String(name.value), values);
  }
  membersByNode.set(node, members);
  return members;
}

/** Returns the node at a path. Of duplicate fields, the last one wins. */
export function nodeAt(tree: Node, path: JSONPath): Node | undefined {
  let node: Node | undefined = tree;
  for (const part of path) {
    if (node === undefined) return undefined;
    if (node.type === 'array') node = typeof part === 'number' ? node.children?.[part] : undefined;
    else node = typeof part === 'string' ? membersOf(node).get(part)?.at(-1) : undefined;
  }
  return node;
}

/** Returns every field that appears more than once in its object. */
export function findDuplicateFields(tree: Node): DuplicateField[] {
  const found: DuplicateField[] = [];
  const visit = (node: Node, path: JSONPath): void => {
    if (node.type === 'array')
      node.children?.forEach((child, index) => visit(child, [...path, index]));
    if (node.type !== 'object') return;
    for (const [name, values] of membersOf(node)) {
      if (values.length > 1) found.push({ path: [...path, name], values });
      for (const value of values) visit(value, [...path, name]);
    }
  };
  visit(tree, []);
  return found;
}

/** Returns a function that gives the one-based line of an offset. The text is scanned only once. */
export function lineCounter(text: string): (offset: number) => number {
  const starts = [0];
  for (const { index } of text.matchAll(/\n|\r(?!\n)/g)) starts.push(index + 1);
  return (offset) => {
    let low = 0;
    let high = starts.length;
    while (high - low > 1) {
      const middle = (low + high) >> 1;
      if ((starts[middle] ?? 0) <= offset) low = middle;
      else high = middle;
    }
    return low + 1;
  };
}
