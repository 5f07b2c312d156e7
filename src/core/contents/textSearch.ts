const BACKSLASH = 0x5c;
const EMPTY = Buffer.alloc(0);
/** How often JSON may be nested in a string of other JSON, plus one. */
const MAX_ESCAPE_LEVELS = 4;
/** A character has up to three times the bytes of its other case: the Kelvin sign and "k". */
const MAX_CASE_GROWTH = 3;

const HEX = '[0-9a-fA-F]';
const HIGH_SURROGATE = String.raw`\\u[dD][89abAB]${HEX}{2}`;
const CUT_ESCAPE = String.raw`\\(?:u${HEX}{0,3})?`;
/** An escape of RFC 8259, section 7. The group captures one that the end of the block has cut off. */
const ESCAPE = new RegExp(
  String.raw`((?:${HIGH_SURROGATE})?${CUT_ESCAPE}$|${HIGH_SURROGATE}$)|(?:${HIGH_SURROGATE})?\\u${HEX}{4}|\\["\\/bfnrt]`,
  'g',
);

/** In lower case, a sigma at the end of a word is another letter, so a part of the word would not match. */
const withoutCase = (text: string): string => text.toLowerCase().replaceAll('ς', 'σ');

/** How all searches compare: case is ignored. Bytes are read as UTF-8. */
export function includesText(content: Buffer | string, text: Buffer | string): boolean {
  return withoutCase(content.toString()).includes(withoutCase(text.toString()));
}

/**
 * Finds a text in bytes that arrive in blocks, also where JSON escapes any of its characters. The bytes are searched as
 * they are, and again after each level of escapes is decoded.
 */
export class TextSearch {
  isFound = false;
  /** The end of the bytes so far, because a match can span two blocks. */
  #tail: Buffer = EMPTY;
  #cutEscape = '';
  /** Searches the decoded bytes. Before the first backslash, they would be the same. */
  #decoded: TextSearch | undefined;

  constructor(
    private readonly text: Buffer,
    private readonly levels = MAX_ESCAPE_LEVELS,
  ) {}

  push(block: Buffer): void {
    if (this.isFound) return;
    if (this.#decoded === undefined && this.levels > 0 && block.includes(BACKSLASH)) {
      this.#decoded = new TextSearch(this.text, this.levels - 1);
      this.#decoded.push(this.#tail);
    }
    this.#decoded?.push(this.#decode(block));
    const length = this.text.length * MAX_CASE_GROWTH;
    const border = Buffer.concat([this.#tail, block.subarray(0, length)]);
    this.isFound =
      this.#decoded?.isFound === true ||
      includesText(border, this.text) ||
      includesText(block, this.text);
    this.#tail = Buffer.concat([this.#tail, block.subarray(-length)]).subarray(-length);
  }

  #decode(block: Buffer): Buffer {
    if (this.#cutEscape === '' && !block.includes(BACKSLASH)) return block;
    // In Latin-1, each character is one byte.
    const escaped = this.#cutEscape + block.toString('latin1');
    this.#cutEscape = '';
    const decoded = escaped.replace(ESCAPE, (escape, cut: string | undefined) => {
      if (cut === undefined) return decodeEscape(escape);
      this.#cutEscape = cut;
      return '';
    });
    return Buffer.from(decoded, 'latin1');
  }
}

/** Returns the bytes of its character in UTF-8, as Latin-1. */
function decodeEscape(escape: string): string {
  const character = JSON.parse(`"${escape}"`) as string;
  return character < '\x80' ? character : Buffer.from(character).toString('latin1');
}

/** Like `TextSearch`, for bytes that are in memory. */
export function containsText(bytes: Buffer, text: Buffer): boolean {
  if (!bytes.includes(BACKSLASH)) return includesText(bytes, text);
  const search = new TextSearch(text);
  search.push(bytes);
  return search.isFound;
}
