import { counted, countText } from '../../text/figures';
import type { TableFormat } from './tableFormats';

/** The values are not escaped, because scripts need them exactly. So the user has to take care. */
export const FORMULA_ADVICE =
  'Do not open the file in a spreadsheet directly. Import it with all columns as text, and with formulas turned off.';

/** Spreadsheets run a value that begins with one of these characters, also if it is in quotes. */
const FORMULA_START = /^[=+\-@\t\r]/;
/** These begin like a formula, but are read as a number or as text. Each run of digits is written as one `0`. */
const HARMLESS = /^[+-]((0\.?0?|\.0)(e[+-]?0)?)?$/i;
/** Longer than anything that `HARMLESS` matches, so the rest of a value can't change the result. */
const MAX_START_LENGTH = 8;

/** Finds the values of a CSV file that a spreadsheet would run as formulas. It keeps only the start of one value. */
export class CsvFormulas {
  count = 0;
  /** As a spreadsheet counts: the header is row 1. */
  firstRow: number | undefined;
  #row = 1;
  #isQuoted = false;
  #followsQuote = false;
  /** The start of the current value, with one `0` for each run of digits. */
  #start = '';

  /** Takes the next bytes. Each row must end with a line break, also the last one. */
  add(bytes: Uint8Array): void {
    for (const byte of bytes) {
      const character = String.fromCharCode(byte);
      if (character === '"') this.#addQuote();
      else if (this.#isQuoted) this.#addToValue(character);
      else if (character === ',' || character === '\n') this.#endValue(character);
      else if (character !== '\r') this.#addToValue(character);
      this.#followsQuote = character === '"';
    }
  }

  /** Returns a function that passes a table's bytes on unchanged, and looks at them if they are CSV. */
  watching<T>(format: TableFormat, write: (bytes: Uint8Array) => T): (bytes: Uint8Array) => T {
    if (format !== 'csv') return write;
    return (bytes) => {
      this.add(bytes);
      return write(bytes);
    };
  }

  /** A part of a sentence, or undefined if there is no formula. */
  get finding(): string | undefined {
    if (this.firstRow === undefined) return undefined;
    const where = `${this.count > 1 ? 'first ' : ''}in row ${countText(this.firstRow)}`;
    return `${counted(this.count, 'value')} that a spreadsheet would run as a formula (${where})`;
  }

  #addQuote(): void {
    // Within quotes, two quotes stand for one.
    if (!this.#isQuoted && this.#followsQuote) this.#addToValue('"');
    this.#isQuoted = !this.#isQuoted;
  }

  #addToValue(character: string): void {
    if (this.#start.length === MAX_START_LENGTH) return;
    const isDigit = character >= '0' && character <= '9';
    if (!isDigit) this.#start += character;
    else if (!this.#start.endsWith('0')) this.#start += '0';
  }

  #endValue(separator: string): void {
    if (FORMULA_START.test(this.#start) && !HARMLESS.test(this.#start)) {
      this.count += 1;
      this.firstRow ??= this.#row;
    }
    this.#start = '';
    if (separator === '\n') this.#row += 1;
  }
}
