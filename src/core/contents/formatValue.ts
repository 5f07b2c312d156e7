import { applyEdits, format } from 'jsonc-parser';

/** A value, formatted for display. */
export interface FormattedValue {
  form: 'json' | 'text' | 'binary';
  text: string;
}

const BYTES_PER_ROW = 16;

/** Indents JSON without changing its numbers, leaves text unchanged, and shows anything else as a hex dump. */
export function formatValue(bytes: Buffer): FormattedValue {
  const text = bytes.toString('utf8');
  // eslint-disable-next-line no-control-regex -- that is what tells binary from text
  if (/[\0-\x08\x0e-\x1f]/.test(text) || !Buffer.from(text).equals(bytes)) {
    return { form: 'binary', text: hexDump(bytes) };
  }
  if (!isJson(text)) return { form: 'text', text };
  const options = { insertSpaces: true, tabSize: 2, eol: '\n' };
  return { form: 'json', text: applyEdits(text, format(text, undefined, options)) };
}

/** Only objects and arrays count. A number or a word is shown as text. */
function isJson(text: string): boolean {
  if (!/^\s*[[{]/.test(text)) return false;
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** `00000010  48 65 6c 6c 6f …  Hello`. */
function hexDump(bytes: Buffer): string {
  const lines: string[] = [];
  for (let at = 0; at < bytes.length; at += BYTES_PER_ROW) {
    const row = bytes.subarray(at, at + BYTES_PER_ROW);
    const hex = row.toString('hex').replace(/../g, '$& ');
    const text = row.toString('latin1').replace(/[^\x20-\x7e]/g, '.');
    lines.push(`${at.toString(16).padStart(8, '0')}  ${hex.padEnd(3 * BYTES_PER_ROW)} ${text}\n`);
  }
  return lines.join('');
}
