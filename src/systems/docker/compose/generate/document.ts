import { Document, isScalar, Scalar, visit } from 'yaml';
import {
  cloneJson,
  deleteKey,
  isObject,
  appendPathKey,
  type Json,
  type JsonObject,
} from '../../../shared/jsonValues';
import { STACK_LABEL } from '../../archive/layout';

/** A value in a Compose file. Undefined values are left out. */
export type ComposeValue =
  string | number | boolean | null | undefined | ComposeValue[] | { [key: string]: ComposeValue };
export type ComposeMap = Record<string, ComposeValue>;

/** The names that Compose accepts. */
const COMPOSE_KEY = /^[a-zA-Z0-9._-]+$/;

export const isComposeKey = (text: string): boolean => COMPOSE_KEY.test(text);

/** Removes the stack's prefix from a name. Returns undefined if there is no such prefix. */
export function shortName(stack: string, name: string): string | undefined {
  const prefix = `${stack}_`;
  const short = name.startsWith(prefix) ? name.slice(prefix.length) : '';
  return short === '' ? undefined : short;
}

/** The networks, volumes, secrets or configs of a file. Gives each a key, and a `name` if the key does not imply it. */
export class ComposeSection {
  readonly entries: Record<string, ComposeMap> = {};

  constructor(private readonly stack: string) {}

  /** Returns the entries sorted by key. */
  sorted(): Record<string, ComposeMap> {
    return Object.fromEntries(Object.entries(this.entries).sort(([a], [b]) => (a < b ? -1 : 1)));
  }

  /**
   * Adds an entry, and returns the key that services refer to it by. The same name with a different definition gets
   * another key.
   *
   * @param definition the entry without its name
   */
  key(name: string, definition: ComposeMap): string {
    const short = shortName(this.stack, name);
    const external = definition.external === true;
    const baseKey = (short ?? name).replace(/[^a-zA-Z0-9._-]/g, '-');
    for (let attempt = 1; ; attempt++) {
      const key = attempt === 1 ? baseKey : `${baseKey}-${attempt}`;
      const plain = !external && `${this.stack}_${key}` === name;
      const entry = plain ? definition : { ...definition, name };
      const existing = this.entries[key];
      if (existing === undefined) this.entries[key] = entry;
      else if (JSON.stringify(existing) !== JSON.stringify(entry)) continue;
      return key;
    }
  }
}

/** Removes undefined values. Returns undefined if nothing is left. */
export function compactMap(map: ComposeMap): ComposeMap | undefined {
  const entries = Object.entries(map).filter(([, value]) => value !== undefined);
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

/** Returns the list, or undefined if it is empty. */
export function nonEmptyList<T>(list: T[] | undefined): T[] | undefined {
  return list === undefined || list.length === 0 ? undefined : list;
}

/** Strings that every YAML version used by Docker reads literally. All others are quoted. */
const PLAIN_SCALAR = /^[A-Za-z/][A-Za-z0-9_./-]*$/;
/** Some parsers read this key as a merge, even if it is quoted. */
export const YAML_MERGE_KEY = '<<';
const YAML_KEYWORDS = /^(?:y|n|yes|no|on|off|true|false|null|nan|inf)$/i;

const isPlain = (text: string): boolean => PLAIN_SCALAR.test(text) && !YAML_KEYWORDS.test(text);

/**
 * Serializes a Compose file. Doubles dollar signs, because deploying interpolates variables. File modes are octal.
 *
 * @param comment the lines of the header comment
 */
export function yamlText(file: ComposeMap, comment: string[]): string {
  const document = new Document(file, { version: '1.1', keepUndefined: false });
  document.commentBefore = comment.map((line) => ` ${line.replace(/[^ -~]/g, '?')}`).join('\n');
  visit(document, {
    Pair: (_, pair) => {
      if (!isScalar(pair.key) || !isScalar(pair.value)) return;
      if (pair.key.value === 'mode' && typeof pair.value.value === 'number') {
        pair.value.format = 'OCT';
      }
    },
    Scalar: (part, scalar) => {
      if (typeof scalar.value !== 'string') return;
      if (!isPlain(scalar.value)) scalar.type = Scalar.QUOTE_DOUBLE;
      if (part !== 'key') scalar.value = scalar.value.replaceAll('$', '$$$$');
    },
  });
  const text = document.toString({ lineWidth: 0, doubleQuotedMinMultiLineLength: Infinity });
  // These characters occur only in double quotes, where YAML 1.1 reads some as line breaks and rejects others.
  return text.replace(
    /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/**
 * The fields of a definition that have not been converted yet. Reading a field removes it, and every field left over is
 * a loss, so an unknown field is never dropped silently. A field of an unexpected type is not removed.
 */
export class UnconvertedFields {
  private readonly value: JsonObject;

  constructor(
    value: JsonObject,
    private readonly losses: string[],
    private readonly owner: string,
    private readonly path = '',
  ) {
    this.value = cloneJson(value) as JsonObject;
  }

  has(key: string): boolean {
    return this.value[key] !== undefined;
  }

  /** Records a loss other than a leftover field. */
  recordLoss(key: string, reason: string): void {
    this.losses.push(`${this.owner}: ${appendPathKey(this.path, key)} (${reason})`);
  }

  private take<T extends Json>(key: string, fits: (value: Json) => value is T): T | undefined {
    const value = this.value[key];
    if (value === undefined || !fits(value)) return undefined;
    deleteKey(this.value, key);
    return value;
  }

  text(key: string): string | undefined {
    return this.take(key, (value) => typeof value === 'string');
  }

  /** Reads a non-negative safe integer. */
  count(key: string): number | undefined {
    return this.take(
      key,
      (value): value is number =>
        typeof value === 'number' && Number.isSafeInteger(value) && value >= 0,
    );
  }

  number(key: string): number | undefined {
    return this.take(key, (value) => typeof value === 'number');
  }

  flag(key: string): boolean | undefined {
    return this.take(key, (value) => typeof value === 'boolean');
  }

  texts(key: string): string[] | undefined {
    return this.take(
      key,
      (value): value is string[] =>
        Array.isArray(value) && value.every((item) => typeof item === 'string'),
    );
  }

  /** Reads a map of strings that a Compose file can express. */
  map(key: string): Record<string, string> | undefined {
    return this.take(
      key,
      (value): value is Record<string, string> =>
        isObject(value) &&
        !(YAML_MERGE_KEY in value) &&
        Object.values(value).every((item) => typeof item === 'string'),
    );
  }

  /** Converts a nested object. Its leftover fields are losses. */
  nested<T>(key: string, write: (inner: UnconvertedFields) => T): T | undefined {
    const value = this.take(key, isObject);
    return value && this.inner(value, appendPathKey(this.path, key), write);
  }

  /** Converts each object of a list, like `nested`. */
  each<T>(key: string, write: (inner: UnconvertedFields) => T): T[] {
    const list = this.take(
      key,
      (value): value is JsonObject[] => Array.isArray(value) && value.every(isObject),
    );
    return (list ?? []).map((value, index) =>
      this.inner(value, `${appendPathKey(this.path, key)}[${index}]`, write),
    );
  }

  private inner<T>(value: JsonObject, path: string, write: (inner: UnconvertedFields) => T): T {
    const inner = new UnconvertedFields(value, this.losses, this.owner, path);
    const written = write(inner);
    inner.close();
    return written;
  }

  /** Records all leftover fields as losses. */
  close(): void {
    const name = (value: Json, path: string): void => {
      if (isObject(value) && Object.keys(value).length > 0) {
        for (const [key, item] of Object.entries(value)) name(item, appendPathKey(path, key));
      } else this.losses.push(`${this.owner}: ${path}`);
    };
    for (const [key, item] of Object.entries(this.value)) name(item, appendPathKey(this.path, key));
  }
}

const NANOS_PER_SECOND = 1_000_000_000;

/** Formats nanoseconds as a Go duration. */
export function formatGoDuration(nanoseconds: number | undefined): string | undefined {
  if (nanoseconds === undefined) return undefined;
  if (nanoseconds % 1_000_000 !== 0) return `${nanoseconds}ns`;
  if (nanoseconds % NANOS_PER_SECOND !== 0) return `${nanoseconds / 1_000_000}ms`;
  const seconds = nanoseconds / NANOS_PER_SECOND;
  const parts = [
    [Math.floor(seconds / 3600), 'h'],
    [Math.floor(seconds / 60) % 60, 'm'],
    [seconds % 60, 's'],
  ] as const;
  const text = parts.map(([count, unit]) => (count === 0 ? '' : `${count}${unit}`)).join('');
  return text === '' ? '0s' : text;
}

/** Formats billionths of a CPU as a decimal number of CPUs. */
export function formatCpus(nano: number | undefined): string | undefined {
  if (nano === undefined) return undefined;
  const fraction = String(nano % NANOS_PER_SECOND)
    .padStart(9, '0')
    .replace(/0+$/, '');
  return `${Math.floor(nano / NANOS_PER_SECOND)}${fraction === '' ? '' : `.${fraction}`}`;
}

/** Formats bytes in the largest unit that is exact. */
export function formatComposeBytes(count: number | undefined): string | undefined {
  if (count === undefined) return undefined;
  for (const [unit, size] of [
    ['G', 2 ** 30],
    ['M', 2 ** 20],
    ['K', 2 ** 10],
  ] as const) {
    if (count > 0 && count % size === 0) return `${count / size}${unit}`;
  }
  return `${count}b`;
}

/** Returns the first address of an IPv4 subnet, which is the engine's default gateway. */
export function firstAddress(subnet: string): string | undefined {
  const [, a, b, c, d, bits] = /^(\d+)\.(\d+)\.(\d+)\.(\d+)\/(\d+)$/.exec(subnet) ?? [];
  if (bits === undefined) return undefined;
  const address = [a, b, c, d].reduce((sum, part) => sum * 256 + Number(part), 0);
  const size = 2 ** (32 - Number(bits));
  const first = Math.floor(address / size) * size + 1;
  return [24, 16, 8, 0].map((shift) => Math.floor(first / 2 ** shift) % 256).join('.');
}

/** The label in which `docker stack deploy` stores the image name from the Compose file. */
export const IMAGE_LABEL = 'com.docker.stack.image';

/** Returns an object's labels without those that `docker stack deploy` adds. A missing stack label is a loss. */
export function userLabels(
  from: UnconvertedFields,
  stack: string,
): Record<string, string> | undefined {
  const { [STACK_LABEL]: stackLabel, [IMAGE_LABEL]: _image, ...own } = from.map('Labels') ?? {};
  if (stackLabel !== stack)
    from.recordLoss('Labels', `without ${STACK_LABEL}, which deploying adds`);
  return Object.keys(own).length === 0 ? undefined : own;
}
