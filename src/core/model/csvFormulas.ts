/** Spreadsheets run a value that begins with one of these characters, also if it is in quotes (OWASP, "CSV Injection"). */
const FORMULA_START = /^"?(?=[=+\-@\t\r\n])/;
/** These begin like a formula, but are read as a number, an amount or a dash. */
const HARMLESS = /^("?)[+-](\$?(\d[\d,]*(\.\d*)?|\.\d+)(e[+-]?\d+)?)?\1$/i;
/** No number is longer: PostgreSQL's have up to 147,455 digits. */
const MAX_NUMBER_LENGTH = 150_000;

/** Puts an apostrophe before each value that a spreadsheet would run. All other bytes stay as they are. */
export async function* escapeFormulas(csv: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  let isQuoted = false;
  /** The start of the value that the last chunk has ended in. */
  let held = '';
  /** That value was too long to be held, so its start has been sent. */
  let hasBegun = false;
  for await (const chunk of csv) {
    const text = Buffer.from(chunk).toString('latin1');
    let escaped = '';
    let start = 0;
    for (let at = 0; at < text.length; at++) {
      const character = text.charAt(at);
      if (character === '"') isQuoted = !isQuoted;
      if (isQuoted || (character !== ',' && character !== '\n' && character !== '\r')) continue;
      const value = held + text.slice(start, at);
      escaped += (hasBegun ? value : escapeValue(value)) + character;
      [held, hasBegun, start] = ['', false, at + 1];
    }
    held += text.slice(start);
    if (hasBegun || held.length > MAX_NUMBER_LENGTH) {
      escaped += hasBegun ? held : escapeValue(held);
      [held, hasBegun] = ['', true];
    }
    if (escaped !== '') yield Buffer.from(escaped, 'latin1');
  }
  if (held !== '') yield Buffer.from(escapeValue(held), 'latin1');
}

/** @param value with its quotes, if it has any */
function escapeValue(value: string): string {
  if (!FORMULA_START.test(value)) return value;
  const isHarmless = value.length <= MAX_NUMBER_LENGTH && HARMLESS.test(value);
  return isHarmless ? value : value.replace(FORMULA_START, "$&'");
}
