import type { Secrecy } from './names';

/** A part of a text. `needsQuotes`: it is a number in JSON, which must stay valid. */
export type Span = [from: number, to: number, needsQuotes?: boolean];

const SWITCH =
  /^(?:true|false|yes|no|on|off|none|null|nil|undefined|(?:en|dis)abled|required|optional|mandatory|strict|include|omit|same-origin|basic|bearer|string|[01~]|\**)\)?$/i;
/** A variable or a template that stands for the secret. One with a default does not count. */
const REFERENCE =
  /^(?:\$\$?(?:[A-Z_][A-Z_\d]*|[a-z]+(?:_[a-z]+)+|\{[\w.]+(?::?\?[^}]*|:-)?\}|\([^()]*\)|\{\{[^{}]*\}\})|\{\{.*\}\}|%\(?[\w:()]+(?:\)s|%)|<[a-z _-]+>)$/;
const FILE =
  /^(?:file:\/*|\.{1,2}|~|(?=\/(?:app|certs?|config|data|dev|etc|home|local|mnt|opt|root|run|secrets?|srv|ssl|tls|tmp|usr|var|vault)\b))\/[\w./-]*$/;
const KEY_FILE = /^[\w$./-]+\.(?:asc|crt|jks|json|key|keytab|p12|pem|txt)$/;
const UUID = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/i;
/** What stays visible of a secret value: the scheme of an HTTP login, or the host of a webhook. */
const SCHEME = /^(?:Bearer|Basic|Digest|Token) +/i;
const ORIGIN = /^https?:\/\/[^/]+\/(?=.)/;
/** A reference or a file name is never longer. */
const MAX_HARMLESS_LENGTH = 300;
/** Digits, capitals and small letters each have a block of 32 codes in ASCII. */
const CAPITALS = 2;
const SMALL_LETTERS = 3;

/** Whether a value is no secret whatever its name is. */
export function isHarmless(value: string): boolean {
  if (value.length > MAX_HARMLESS_LENGTH) return false;
  return [SWITCH, REFERENCE, FILE, KEY_FILE].some((pattern) => pattern.test(value));
}

/** Generated text changes between digits, small letters and capitals far more often than words do. */
export function looksRandom(value: string): boolean {
  const start = value.slice(0, MAX_HARMLESS_LENGTH);
  if (/[ \t\n]/.test(start.trim())) return false;
  const words = start.match(/[A-Za-z\d]{12,}/g) ?? [];
  if (words.some((word) => countChanges(word) * 5 >= word.length)) return true;
  return start.includes('-') && UUID.test(start);
}

/** Counts the changes between digits, capitals and small letters, except from a capital to a small letter. */
function countChanges(word: string): number {
  let changes = 0;
  for (let at = 1; at < word.length; at++) {
    const before = word.charCodeAt(at - 1) >> 5;
    const next = word.charCodeAt(at) >> 5;
    if (before !== next && !(before === CAPITALS && next === SMALL_LETTERS)) changes++;
  }
  return changes;
}

/** Returns where the secret begins in the value of a name, or undefined if it has none. */
export function secretStart(name: string, secrecy: Secrecy, value: string): number | undefined {
  if (secrecy === 'ifRandom') {
    const origin = ORIGIN.exec(value)?.[0].length;
    if (origin !== undefined) return /webhook/i.test(name) ? origin : undefined;
    return looksRandom(value) && !isHarmless(value) ? 0 : undefined;
  }
  const start = SCHEME.exec(value)?.[0].length ?? 0;
  return isHarmless(value.slice(start)) || isExempt(name, value) ? undefined : start;
}

function isExempt(name: string, value: string): boolean {
  // The shell's working directory, Docker's ID of a secret, and a number of tokens.
  if (/^(?:OLD)?PWD$/.test(name)) return value.startsWith('/');
  if (name === 'SecretID') return /^[a-z\d]{25}$/.test(value);
  return /tokens$/i.test(name) && /^\d+$/.test(value);
}
