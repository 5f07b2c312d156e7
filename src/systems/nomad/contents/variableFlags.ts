// Nomad 1.11 stores the values of `-var` URL-encoded. Each read of a source then decodes the stored values in place:
// a second read turns a plus into a space, and empties a value with a stray percent sign.
import { unescape } from 'node:querystring';
import { stringifyExact } from '../../shared/exactJson';
import { objectAt, type JsonObject } from '../../shared/jsonValues';

/** What Go's `url.QueryEscape` never writes. */
const NOT_ENCODED = /[^\w.~+%-]|%(?![\dA-F]{2})/;

export function decodeFlag(value: string): string {
  return NOT_ENCODED.test(value) ? value : unescape(value.replaceAll('+', ' '));
}

/** Returns the submission with the values as they were typed. A value that the job contains is already decoded. */
export function withDecodedFlags(submission: JsonObject, job: JsonObject): JsonObject {
  const flags = Object.entries(objectAt(submission, 'VariableFlags'));
  if (flags.length === 0) return submission;
  const jobText = stringifyExact(job);
  const typed = (value: string) => {
    const decoded = decodeFlag(value);
    return decoded === value || jobText.includes(value) ? value : decoded;
  };
  const VariableFlags = Object.fromEntries(
    flags.map(([name, value]) => [name, typeof value === 'string' ? typed(value) : value]),
  );
  return { ...submission, VariableFlags };
}
