// What only Nomad's records tell: the environments and inputs of a job, and where they have ended up. The core finds all other secrets.
import { maskText } from '../../../core/masking/mask';
import { secrecyOf } from '../../../core/masking/names';
import { MASK } from '../../../core/util/redact';
import { isObject, objectAt, textAt, type Json, type JsonObject } from '../../shared/jsonValues';
import { tokensOf, valueOf, type Token } from './hclTokens';
import { placedValues, type PlacedToken } from './hclValues';
import { decodeFlag } from './variableFlags';

/** @param field of the API. For a value inside a block such as `Config`, it is the name of that block. */
export type MaskText = (text: string, field?: string) => string;

/** Jobs get their secrets through these fields and blocks under any name, so everything in them is masked. */
const SECRET_PARTS = /^(env|environment|auth|headers?|payload|mount_?flags)$/i;
/** The label of these blocks is a name that says nothing about their values. */
const NAMED_BLOCKS = ['job', 'group', 'task', 'port', 'volume'];
/** Any value in these blocks of a source may end up in an environment. */
const INPUT_BLOCKS = ['variable', 'variables', 'locals'];
/** Users choose the names in these blocks. */
const FREE_BLOCKS = /^(Config|(Canary)?Meta|GetterOptions|Parameters|Policy|TaggedAddresses)$/;
/** These fields of a job contain a name or one of Nomad's own words. */
const STRUCTURE =
  /^(Cluster|Datacenters|DelayFunction|DestPath|Driver|HealthCheck|Hook|HostNetwork|Kind|LTarget|(Left|Right)Delim|\w*(Label|Mode|Name|Signal)|Namespace|NodePool|OnUpdate|Operand|ParentID|Perms|Protocol|Provider|Region|RelativeDest|Type)$/;
/** Values that Nomad adds to a job, as `field=value`. */
const ADDED_BY_NOMAD = /^(Audience=nomadproject\.io|RTarget=(true|>= \d+\.\d+\.\d+))$/;
const WORD = /[\p{L}\p{N}]+/gu;
/** Nomad stores sources of up to 1 MB by default. */
const MAX_SOURCE_LENGTH = 2 << 20;
/** With more, the search for them would take too long, so every text is masked. */
const MAX_VALUES = 2000;
/** A shorter value is masked only as a word of its own. */
const MIN_PART_LENGTH = 4;

/** The values of `-var` and `-var-file`, and the defaults and locals that are named like a secret. */
export function submittedValues(submission: JsonObject): string[] {
  const literals = (text = '', isWanted: (path: string[]) => boolean = () => true) =>
    placedValues(tokensOf(text.slice(0, MAX_SOURCE_LENGTH))).flatMap(({ token, path }) =>
      token.type !== 'comment' && path && isWanted(path) ? valueOf(token) : [],
    );
  const flags = Object.values(objectAt(submission, 'VariableFlags'))
    .filter((value) => typeof value === 'string')
    .flatMap((value) => [value, decodeFlag(value)]);
  const values = [
    ...flags,
    // A list or a map is used item by item.
    ...flags.flatMap((value) => (/^\s*[[{]/.test(value) ? literals(value) : [])),
    ...literals(textAt(submission, 'Variables')),
    ...literals(textAt(submission, 'Source'), (path) => isInput(path) && path.some(secrecyOf)),
  ];
  // A heredoc changes the indentation of lines, and the command line stores line breaks as `\n`.
  return values
    .flatMap((value) => value.split(/\n|\\n/).map((line) => line.trim()))
    .filter(Boolean);
}

/** Returns a function that masks these values, also in base64 and escaped for JSON. */
export function maskOfValues(values: readonly string[]): MaskText {
  if (values.length > MAX_VALUES) return () => MASK;
  const forms = new Set(
    values.flatMap((value) => [
      value,
      JSON.stringify(value).slice(1, -1),
      Buffer.from(value).toString('base64'),
    ]),
  );
  // The longest first, because one value may be a part of another.
  const sorted = [...forms].sort((a, b) => b.length - a.length);
  return (text) => sorted.reduce(maskValue, text);
}

/** A plus matches a space, because Nomad turns one into the other: see variableFlags.ts. */
function maskValue(text: string, value: string): string {
  if (MASK.includes(value)) return text;
  const searched = value.includes(' ') ? text.replaceAll('+', ' ') : text;
  const wanted = value.includes(' ') ? value.replaceAll('+', ' ') : value;
  let masked = '';
  let end = 0;
  for (let at; (at = searched.indexOf(wanted, end)) >= 0; end = at + value.length) {
    const isInWord = /[a-z\d]/i.test(text.charAt(at - 1) + text.charAt(at + value.length));
    const isKept = isInWord && value.length < MIN_PART_LENGTH;
    masked += isKept ? text.slice(end, at + value.length) : text.slice(end, at) + MASK;
  }
  return masked + text.slice(end);
}

/**
 * Masks each line with a word that is not in the source, because any job may contain unknown `-var` values. A function
 * or Nomad can change them, and `nomad job start` stores the first version's source and values with the newest job.
 */
export function maskOfComputed(source: string, mask: MaskText): MaskText {
  const tokens = tokensOf(maskText(source.slice(0, MAX_SOURCE_LENGTH)));
  // What the source masks, such as a default, must not show in the job.
  const hidden = new Set(
    placedValues(tokens)
      .filter(isSecretPlace)
      .map(({ token }) => token),
  );
  const shown = tokens.filter((token) => !hidden.has(token));
  const known = new Set(shown.flatMap((token) => valueOf(token).match(WORD) ?? []));
  const isKnown = (line: string) => (line.match(WORD) ?? []).every((word) => known.has(word));
  return (text, field = '') => {
    if (ADDED_BY_NOMAD.test(`${field}=${text}`)) return text;
    const masked = mask(text);
    if (STRUCTURE.test(field)) return masked;
    const lines = masked.split('\n');
    return lines.map((line) => (isKnown(line) ? line : MASK)).join('\n');
  };
}

/** Applies a mask to each value of a job. The names in an environment stay visible. */
export function maskFields(
  object: JsonObject,
  mask: MaskText,
  isSecret = false,
  block?: string,
): JsonObject {
  const masked = (value: Json, isHidden: boolean, field: string): Json => {
    const isFree = FREE_BLOCKS.test(field);
    if (isObject(value)) return maskFields(value, mask, isHidden, isFree ? field : undefined);
    if (Array.isArray(value)) return value.map((item) => masked(item, isHidden, field));
    if (typeof value === 'boolean') return value;
    if (isHidden) return MASK;
    if (typeof value === 'string') return mask(value, field);
    return isFree && value !== null && mask(String(value), field) !== String(value) ? MASK : value;
  };
  return Object.fromEntries(
    Object.entries(object).map(([name, value]) => {
      const isEnvironment = name === 'EmbeddedTmpl' && object['Envvars'] === true;
      const isHidden = isSecret || isEnvironment || SECRET_PARTS.test(name);
      return [name, masked(value, isHidden, block ?? name)];
    }),
  );
}

/** Masks the same in a job's HCL or JSON, and keeps its layout. */
export function maskSource(source: string, mask: MaskText): string {
  if (source.length > MAX_SOURCE_LENGTH) return MASK;
  const tokens = tokensOf(maskText(source));
  for (const placed of placedValues(tokens)) {
    const { token } = placed;
    token.text = isSecretPlace(placed) ? hiddenText(token) : maskedText(token, mask);
  }
  return tokens.map(({ text }) => text).join('');
}

function isInput([block = '', , attribute]: string[]): boolean {
  return INPUT_BLOCKS.includes(block) && !(block === 'variable' && attribute === 'description');
}

function isSecretPlace({ path, flags }: PlacedToken): boolean {
  if (path === undefined || isInput(path)) return true;
  const isTemplate = /^(data|EmbeddedTmpl)$/i.test(path.at(-1) ?? '');
  if (isTemplate && (flags.has('env') || flags.has('envvars'))) return true;
  let isLabel = false;
  return path.some((name) => {
    const isSecret = !isLabel && SECRET_PARTS.test(name);
    isLabel = !isLabel && NAMED_BLOCKS.includes(name);
    return isSecret;
  });
}

function hiddenText({ type }: Token): string {
  return type === 'comment' ? `/* ${MASK} */` : `"${MASK}"`;
}

function maskedText(token: Token, mask: MaskText): string {
  if (token.type === 'word') return token.text;
  if (token.type !== 'string') return mask(token.text);
  const value = valueOf(token);
  const masked = mask(value);
  return masked === value ? token.text : JSON.stringify(masked);
}
