import type { Json } from '../../shared/jsonValues';

/*
 * Fingerprints are made of this text, so it must not change with a library's version. It is also written for every
 * object of every backup, for which the package `yaml` is too slow.
 */

/** Starts with a letter, or is a quantity, so that no version of YAML reads a number or a date. */
const PLAIN = /^(?:[A-Za-z/][\w./:@=+ -]*|\d+(?:[mks]|[KMGT]i))$/;
const NOT_PLAIN = /^(?:y|n|yes|no|on|off|true|false|null|e[-+]?\d+)$|: |[: ]$/i;
const NEEDS_ESCAPE =
  /[^\n\t\x20-\x7e\xa0-\u2027\u202a-\ud7ff\ue000-\ufefe\uff00-\ufffd\u{10000}-\u{10ffff}]/gu;
const MAX_KEY_LENGTH = 1000;

/** YAML with sorted keys, which kubectl reads as the same object. */
export function toYaml(value: Json): string {
  return `${isBlock(value) ? blockOf(value, '') : scalarOf(value, '  ')}\n`;
}

function isBlock(value: Json): value is Extract<Json, object> {
  return typeof value === 'object' && value !== null && Object.keys(value).length > 0;
}

/** The first line is not indented. */
function blockOf(value: Extract<Json, object>, indent: string): string {
  const inner = `${indent}  `;
  if (Array.isArray(value)) {
    return value
      .map((item) => `- ${isBlock(item) ? blockOf(item, inner) : scalarOf(item, inner)}`)
      .join(`\n${indent}`);
  }
  const lineOf = (key: string) => {
    const name = quoted(key);
    const item = value[key] ?? null;
    const start = name.length > MAX_KEY_LENGTH ? `? ${name}\n${indent}` : name;
    if (!isBlock(item)) return `${start}: ${scalarOf(item, inner)}`;
    const below = Array.isArray(item) ? indent : inner;
    return `${start}:\n${below}${blockOf(item, below)}`;
  };
  return Object.keys(value).sort().map(lineOf).join(`\n${indent}`);
}

function scalarOf(value: Json, indent: string): string {
  if (typeof value === 'bigint') return String(value);
  if (typeof value !== 'string') return JSON.stringify(value);
  const isText =
    value.includes('\n') &&
    /\S/.test(value) &&
    !/\n[ \t]+\n?$/.test(value) &&
    value.search(NEEDS_ESCAPE) < 0;
  if (!isText) return quoted(value);
  const end = value.endsWith('\n\n') ? '+' : value.endsWith('\n') ? '' : '-';
  const lines = value.replace(/\n$/, '').split('\n');
  return `|${/^\s/.test(value) ? '2' : ''}${end}\n${lines.map((line) => line && indent + line).join('\n')}`;
}

function quoted(text: string): string {
  if (PLAIN.test(text) && !NOT_PLAIN.test(text)) return text;
  return JSON.stringify(text).replace(
    NEEDS_ESCAPE,
    (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
