import { isInteger, isSafeNumber, LosslessNumber, parse } from 'lossless-json';
import { parseExact } from '../exactJson';

const DECIMAL = /[:,[]\s*-?\d+[.eE]/;

/**
 * Like `parseExact`, but `stringifyExact` also writes each decimal number as it was spelled, such as `1.10`.
 *
 * @throws SyntaxError
 */
export function parseVerbatim(text: string): unknown {
  if (!DECIMAL.test(text)) return parseExact(text);
  return parse(text, undefined, (digits) => {
    if (isInteger(digits)) return isSafeNumber(digits) ? Number(digits) : BigInt(digits);
    return String(Number(digits)) === digits ? Number(digits) : new LosslessNumber(digits);
  });
}
