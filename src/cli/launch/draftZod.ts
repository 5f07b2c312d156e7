import type * as z from 'zod';
import {
  askZod,
  callOn,
  Draft,
  isPlain,
  memberOf,
  MISMATCH,
  readObject,
  readWith,
} from './schemaDraft';
import type { Read } from './schemaDraft';

/**
 * Returns zod's functions, of which the common ones return drafts. esbuild.commandLine.mjs gives this to a listing in
 * place of zod.
 *
 * @param load is called only when a draft is not enough
 */
export function draftZod(load: () => typeof z): typeof z {
  const draft = (name: string, args: unknown[], read: Read, parts?: Draft['parts']) =>
    new Draft(() => callOn(load(), name, args), read, parts);
  const object = (name: string, args: unknown[]) => {
    const fields = { shape: args[0] as Record<string, unknown>, isStrict: name !== 'object' };
    return draft(name, args, readObject(fields), { fields });
  };
  const datetime = (options?: { precision?: number }) =>
    new Draft(
      () => load().iso.datetime(options),
      readText((text) => options?.precision === undefined && isPlainTime(text)),
    );
  const drafts = {
    string: (...args: unknown[]) => draft('string', args, readString, { isAnyString: true }),
    number: (...args: unknown[]) => draft('number', args, readIf(Number.isFinite)),
    boolean: (...args: unknown[]) => draft('boolean', args, readOneOf([true, false])),
    literal: (...args: unknown[]) => draft('literal', args, readOneOf([args[0]].flat())),
    enum: (...args: unknown[]) => draft('enum', args, readOneOf(args[0])),
    url: (...args: unknown[]) => draft('url', args, readUrl(args[0])),
    array: (...args: unknown[]) => draft('array', args, readArray(args[0])),
    record: (...args: unknown[]) => draft('record', args, readRecord(args[0], args[1])),
    union: (...args: unknown[]) => draft('union', args, readUnion(args[0] as unknown[])),
    object: (...args: unknown[]) => object('object', args),
    strictObject: (...args: unknown[]) => object('strictObject', args),
    iso: withOthers({ datetime }, () => load().iso),
  };
  return withOthers(drafts, load);
}

function withOthers<T extends object>(own: object, others: () => T): T {
  const get = (_: object, name: PropertyKey): unknown =>
    Object.hasOwn(own, name) ? Reflect.get(own, name) : memberOf(others(), name);
  return new Proxy(own, { get }) as T;
}

function readIf(matches: (value: unknown) => boolean): Read {
  return (value) => (matches(value) ? value : MISMATCH);
}

const readString = readIf((value) => typeof value === 'string');

function readOneOf(values: unknown): Read {
  if (!Array.isArray(values) || values.includes(undefined)) return askZod;
  return readIf((value) => values.includes(value));
}

function readText(isPlainlyValid: (text: string) => boolean): Read {
  return (value) => {
    if (typeof value !== 'string') return MISMATCH;
    return isPlainlyValid(value) ? value : askZod();
  };
}

/** Whether a time is written as this program writes it. */
const isPlainTime = (text: string) => text.length === 24 && new Date(text).toJSON() === text;

function readUrl(options: unknown): Read {
  const { protocol, hostname, normalize } = Object(options) as z.core.$ZodURLParams;
  return readText(
    (text) =>
      hostname === undefined &&
      normalize === undefined &&
      /^https?:\/\/\w[\w.:/-]*$/.test(text) &&
      URL.canParse(text) &&
      (protocol === undefined || text.slice(0, text.indexOf(':')).search(protocol) >= 0),
  );
}

function readArray(item: unknown): Read {
  return (value) => {
    if (!Array.isArray(value)) return MISMATCH;
    const items = Array.from(value, (one) => readWith(item, one));
    return items.includes(MISMATCH) ? MISMATCH : items;
  };
}

function readRecord(key: unknown, item: unknown): Read {
  return (value) => {
    if (typeof value !== 'object' || value === null) return MISMATCH;
    if (!(key instanceof Draft && key.parts.isAnyString === true) || !isPlain(value)) askZod();
    const result: Record<string, unknown> = {};
    for (const name of Object.keys(value)) {
      const one = name === '__proto__' ? askZod() : readWith(item, value[name]);
      if (one === MISMATCH) return MISMATCH;
      result[name] = one;
    }
    return result;
  };
}

function readUnion(options: readonly unknown[]): Read {
  return (value) => {
    for (const option of options) {
      const result = readWith(option, value);
      if (result !== MISMATCH) return result;
    }
    return MISMATCH;
  };
}
