import { Document, isScalar, Scalar, visit } from 'yaml';
import { copyOf, drop, isObject, pathTo, type Json, type JsonObject } from '../jsonValues';
import { STACK_LABEL } from '../layout';

/** A value of a Compose file; what is undefined is left out. */
export type Written =
  string | number | boolean | null | undefined | Written[] | { [key: string]: Written };
export type WrittenMap = Record<string, Written>;

/** What Compose takes as a name. */
const KEY = /^[a-zA-Z0-9._-]+$/;

export const isKey = (text: string): boolean => KEY.test(text);

/** A name without the stack's prefix; undefined when it has none. */
export function shortName(stack: string, name: string): string | undefined {
  const prefix = `${stack}_`;
  const short = name.startsWith(prefix) ? name.slice(prefix.length) : '';
  return short === '' ? undefined : short;
}

/** Networks, volumes, secrets or configs of a file: gives each a key, and says the name where the key does not. */
export class Section {
  readonly entries: Record<string, WrittenMap> = {};

  constructor(private readonly stack: string) {}

  /** The entries by their keys, however they came. */
  inOrder(): Record<string, WrittenMap> {
    return Object.fromEntries(Object.entries(this.entries).sort(([a], [b]) => (a < b ? -1 : 1)));
  }

  /**
   * The key under which services refer to it. The same name with another definition gets a key of its own.
   *
   * @param definition what stands under the key, without the name
   */
  key(name: string, definition: WrittenMap): string {
    const short = shortName(this.stack, name);
    const external = definition.external === true;
    const wanted = (short ?? name).replace(/[^a-zA-Z0-9._-]/g, '-');
    for (let attempt = 1; ; attempt++) {
      const key = attempt === 1 ? wanted : `${wanted}-${attempt}`;
      const plain = !external && `${this.stack}_${key}` === name;
      const entry = plain ? definition : { ...definition, name };
      const there = this.entries[key];
      if (there === undefined) this.entries[key] = entry;
      else if (JSON.stringify(there) !== JSON.stringify(entry)) continue;
      return key;
    }
  }
}

/** Without what is undefined; undefined when nothing is left. */
export function some(map: WrittenMap): WrittenMap | undefined {
  const entries = Object.entries(map).filter(([, value]) => value !== undefined);
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

/** The list; undefined when it is empty. */
export function any<T>(list: T[] | undefined): T[] | undefined {
  return list === undefined || list.length === 0 ? undefined : list;
}

/** Reads as this very text under every YAML that Docker has used; all else is quoted. */
const SAFE = /^[A-Za-z/][A-Za-z0-9_./-]*$/;
/** As a key it means a merge to some readers, quoted or not. */
export const MERGE = '<<';
const WORDS = /^(?:y|n|yes|no|on|off|true|false|null|nan|inf)$/i;

const isPlain = (text: string): boolean => SAFE.test(text) && !WORDS.test(text);

/**
 * A Compose file's text. Dollar signs are doubled, as deploying fills in variables. Modes of files are octal.
 *
 * @param comment lines to stand before it
 */
export function yamlText(file: WrittenMap, comment: string[]): string {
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
  // They stand in double quotes only; there YAML 1.1 takes some for line breaks and refuses others.
  return text.replace(
    /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/**
 * What is still to be written of a definition. Each value is taken when it is written; whatever nobody took is a loss,
 * so that a field that this code does not know can't get lost in silence. A value of another type than was asked for is
 * not taken.
 */
export class Remainder {
  private readonly value: JsonObject;

  constructor(
    value: JsonObject,
    private readonly losses: string[],
    private readonly owner: string,
    private readonly path = '',
  ) {
    this.value = copyOf(value) as JsonObject;
  }

  has(key: string): boolean {
    return this.value[key] !== undefined;
  }

  /** Names a loss that is not a field left over. */
  lose(key: string, why: string): void {
    this.losses.push(`${this.owner}: ${pathTo(this.path, key)} (${why})`);
  }

  private take<T extends Json>(key: string, fits: (value: Json) => value is T): T | undefined {
    const value = this.value[key];
    if (value === undefined || !fits(value)) return undefined;
    drop(this.value, key);
    return value;
  }

  text(key: string): string | undefined {
    return this.take(key, (value) => typeof value === 'string');
  }

  /** A whole number from 0 that fits. */
  count(key: string): number | undefined {
    return this.take(
      key,
      (value): value is number =>
        typeof value === 'number' && Number.isSafeInteger(value) && value >= 0,
    );
  }

  /** Any number that fits. */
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

  /** Names and values, all of them texts that a file can say. */
  map(key: string): Record<string, string> | undefined {
    return this.take(
      key,
      (value): value is Record<string, string> =>
        isObject(value) &&
        !(MERGE in value) &&
        Object.values(value).every((item) => typeof item === 'string'),
    );
  }

  /** What stands under a key, to be taken apart. What is left of it is a loss. */
  within<T>(key: string, write: (inner: Remainder) => T): T | undefined {
    const value = this.take(key, isObject);
    return value && this.inner(value, pathTo(this.path, key), write);
  }

  /** The same for each object of a list. */
  each<T>(key: string, write: (inner: Remainder) => T): T[] {
    const list = this.take(
      key,
      (value): value is JsonObject[] => Array.isArray(value) && value.every(isObject),
    );
    return (list ?? []).map((value, index) =>
      this.inner(value, `${pathTo(this.path, key)}[${index}]`, write),
    );
  }

  private inner<T>(value: JsonObject, path: string, write: (inner: Remainder) => T): T {
    const inner = new Remainder(value, this.losses, this.owner, path);
    const written = write(inner);
    inner.close();
    return written;
  }

  /** Names what nobody took. */
  close(): void {
    const name = (value: Json, path: string): void => {
      if (isObject(value) && Object.keys(value).length > 0) {
        for (const [key, item] of Object.entries(value)) name(item, pathTo(path, key));
      } else this.losses.push(`${this.owner}: ${path}`);
    };
    for (const [key, item] of Object.entries(this.value)) name(item, pathTo(this.path, key));
  }
}

const SECOND = 1_000_000_000;

/** Nanoseconds as Go writes a duration; undefined stays so. */
export function duration(nanoseconds: number | undefined): string | undefined {
  if (nanoseconds === undefined) return undefined;
  if (nanoseconds % 1_000_000 !== 0) return `${nanoseconds}ns`;
  if (nanoseconds % SECOND !== 0) return `${nanoseconds / 1_000_000}ms`;
  const seconds = nanoseconds / SECOND;
  const parts = [
    [Math.floor(seconds / 3600), 'h'],
    [Math.floor(seconds / 60) % 60, 'm'],
    [seconds % 60, 's'],
  ] as const;
  const text = parts.map(([count, unit]) => (count === 0 ? '' : `${count}${unit}`)).join('');
  return text === '' ? '0s' : text;
}

/** Billionths of a processor as a decimal number of processors. */
export function processors(nano: number | undefined): string | undefined {
  if (nano === undefined) return undefined;
  const fraction = String(nano % SECOND)
    .padStart(9, '0')
    .replace(/0+$/, '');
  return `${Math.floor(nano / SECOND)}${fraction === '' ? '' : `.${fraction}`}`;
}

/** Bytes in the largest unit that says them exactly. */
export function bytes(count: number | undefined): string | undefined {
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

/** The first address of an IPv4 subnet, which the engine gives to the gateway by itself. */
export function firstAddress(subnet: string): string | undefined {
  const [, a, b, c, d, bits] = /^(\d+)\.(\d+)\.(\d+)\.(\d+)\/(\d+)$/.exec(subnet) ?? [];
  if (bits === undefined) return undefined;
  const address = [a, b, c, d].reduce((sum, part) => sum * 256 + Number(part), 0);
  const size = 2 ** (32 - Number(bits));
  const first = Math.floor(address / size) * size + 1;
  return [24, 16, 8, 0].map((shift) => Math.floor(first / 2 ** shift) % 256).join('.');
}

/** Written by `docker stack deploy` itself: what the Compose file said for the image. */
export const IMAGE_LABEL = 'com.docker.stack.image';

/** An object's labels but for those that `docker stack deploy` gives; where it would add one, that is a loss. */
export function ownLabels(from: Remainder, stack: string): Record<string, string> | undefined {
  const { [STACK_LABEL]: given, [IMAGE_LABEL]: _image, ...own } = from.map('Labels') ?? {};
  if (given !== stack) from.lose('Labels', `without ${STACK_LABEL}, which deploying adds`);
  return Object.keys(own).length === 0 ? undefined : own;
}
