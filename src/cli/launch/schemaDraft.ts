import type * as z from 'zod';

// Loading zod and building a listing's schemas takes more than half as long as starting Node.js. A draft records how a
// schema is built, and reads only values that are plainly valid. Zod decides all others, and writes all messages.

/** Zod is certain to reject the value, because it has another type or other fields. A union then tries its next option. */
export const MISMATCH = Symbol('mismatch');

/** Returns what zod would return, or `MISMATCH`. Throws if only zod can tell. */
export type Read = (value: unknown) => unknown;

export function askZod(): never {
  throw new Error('Only zod can read this value.');
}

type Shape = Record<string, unknown>;

/** What a schema was made from, if other schemas can be derived from that. */
interface Parts {
  fields?: { shape: Shape; isStrict: boolean };
  inner?: Draft;
  isAnyString?: boolean;
}

/** Has the members of a zod schema. One that is not defined here builds the schema, and is taken from it. */
export class Draft {
  private built: z.ZodType | undefined = undefined;

  constructor(
    private readonly build: () => unknown,
    readonly read: Read,
    readonly parts: Parts = {},
  ) {}

  get real(): z.ZodType {
    return (this.built ??= this.build() as z.ZodType);
  }

  safeParse(value: unknown, options?: z.core.ParseContext<z.core.$ZodIssue>) {
    try {
      const data = this.read(value);
      if (data !== MISMATCH) return { success: true, data };
    } catch {
      // Zod decides.
    }
    return this.real.safeParse(value, options);
  }

  parse(value: unknown, options?: z.core.ParseContext<z.core.$ZodIssue>): unknown {
    const result = this.safeParse(value, options);
    return result.success ? result.data : this.real.parse(value, options);
  }

  describe(text: string) {
    return this.derive('describe', [text], this.read, this.parts);
  }

  meta(...data: unknown[]) {
    return data.length === 0 ? this.real.meta() : this.derive('meta', data, this.read, this.parts);
  }

  optional() {
    const read: Read = (value) => {
      const result = this.read(value);
      return value === undefined && result === MISMATCH ? undefined : result;
    };
    return this.derive('optional', [], read, { inner: this });
  }

  default(fallback: unknown) {
    const read: Read = (value) => (value === undefined ? copyOf(fallback) : this.read(value));
    return this.derive('default', [fallback], read, { inner: this });
  }

  prefault(fallback: unknown) {
    const read: Read = (value) => this.read(value === undefined ? copyOf(fallback) : value);
    return this.derive('prefault', [fallback], read, { inner: this });
  }

  catch(fallback: unknown) {
    return this.derive('catch', [fallback], (value) => {
      const result = this.read(value);
      return result === MISMATCH ? askZod() : result;
    });
  }

  overwrite(change: Read) {
    return this.andThen('overwrite', [change], change);
  }

  refine(test: Read, ...more: unknown[]) {
    return this.passing('refine', [test, ...more], (value) => test(value) === true);
  }

  superRefine(check: (value: unknown, context: object) => unknown, ...more: unknown[]) {
    const test = (value: unknown) => check(value, { addIssue: askZod }) === undefined;
    return this.passing('superRefine', [check, ...more], test);
  }

  regex(pattern: RegExp, ...more: unknown[]) {
    return this.passing('regex', [pattern, ...more], (text) => String(text).search(pattern) >= 0);
  }

  min(limit: number, ...more: unknown[]) {
    return this.passing('min', [limit, ...more], (value) => sizeOf(value) >= limit);
  }

  max(limit: number, ...more: unknown[]) {
    return this.passing('max', [limit, ...more], (value) => sizeOf(value) <= limit);
  }

  int(...args: unknown[]) {
    return this.passing('int', args, Number.isSafeInteger);
  }

  positive(...args: unknown[]) {
    return this.passing('positive', args, (value) => sizeOf(value) > 0);
  }

  nonnegative(...args: unknown[]) {
    return this.passing('nonnegative', args, (value) => sizeOf(value) >= 0);
  }

  unwrap() {
    return this.parts.inner ?? callOn(this.real, 'unwrap', []);
  }

  get shape(): unknown {
    return this.parts.fields?.shape ?? memberOf(this.real, 'shape');
  }

  extend(more: Shape) {
    return this.reshape('extend', more, (shape) => ({ ...shape, ...more }));
  }

  pick(mask: Shape) {
    const names = Object.keys(mask).filter((name) => mask[name]);
    return this.reshape('pick', mask, (shape) => only(shape, names));
  }

  omit(mask: Shape) {
    const others = (shape: Shape) => Object.keys(shape).filter((name) => !mask[name]);
    return this.reshape('omit', mask, (shape) => only(shape, others(shape)));
  }

  private reshape(method: string, argument: Shape, change: (shape: Shape) => Shape) {
    if (this.parts.fields === undefined) return callOn(this.real, method, [argument]);
    const fields = { ...this.parts.fields, shape: change(this.parts.fields.shape) };
    return this.derive(method, [argument], readObject(fields), { fields });
  }

  private passing(method: string, args: unknown[], test: (value: unknown) => boolean) {
    return this.andThen(method, args, (value) => (test(value) ? value : askZod()));
  }

  private andThen(method: string, args: unknown[], next: Read) {
    return this.derive(method, args, (value) => {
      const result = this.read(value);
      return result === MISMATCH ? result : next(result ?? askZod());
    });
  }

  private derive(method: string, args: unknown[], read: Read, parts?: Parts): Draft {
    return new Draft(() => callOn(this.real, method, args), read, parts);
  }
}

Object.setPrototypeOf(
  Draft.prototype,
  new Proxy({}, { get: (_, name, draft: Draft) => memberOf(draft.real, name) }),
);

/** Returns a member of zod or of a schema. If it is a function, it accepts drafts. */
export function memberOf(owner: object, name: PropertyKey): unknown {
  const member: unknown = Reflect.get(owner, name);
  if (typeof member !== 'function') return member;
  return new Proxy(member, { apply: (_, __, args: unknown[]) => callOn(owner, name, args) });
}

export function callOn(owner: object, method: PropertyKey, args: unknown[]): unknown {
  const call = Reflect.get(owner, method) as (...args: unknown[]) => unknown;
  return call.apply(owner, args.map(withoutDrafts));
}

/** Replaces a draft, or the drafts in a list or a shape, with their schemas. */
function withoutDrafts(value: unknown): unknown {
  const real = (one: unknown) => (one instanceof Draft ? one.real : one);
  if (Array.isArray(value)) return value.map(real);
  if (!isPlain(value)) return real(value);
  const members = Object.getOwnPropertyDescriptors(value);
  for (const [name, member] of Object.entries(members)) {
    // A recursive schema refers to itself in a getter, which must not run yet.
    if ('value' in member) member.value = real(member.value);
    else member.get = () => real(value[name]);
  }
  return Object.defineProperties({}, members);
}

export const readWith = (schema: unknown, value: unknown): unknown =>
  schema instanceof Draft ? schema.read(value) : askZod();

export function readObject({ shape, isStrict }: NonNullable<Parts['fields']>): Read {
  return (value) => {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return MISMATCH;
    if (!isPlain(value)) askZod();
    if (isStrict && Object.keys(value).some((name) => !Object.hasOwn(shape, name))) return MISMATCH;
    const result: Shape = {};
    for (const name of Object.keys(shape)) {
      const field = readWith(shape[name], value[name]);
      if (field === MISMATCH) return MISMATCH;
      if (field !== undefined || name in value) result[name] = field;
    }
    return result;
  };
}

/** The parser of the configuration makes objects without a prototype. */
export function isPlain(value: unknown): value is Shape {
  if (typeof value !== 'object' || value === null) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}

const only = (shape: Shape, names: string[]): Shape =>
  Object.fromEntries(names.map((name) => [name, shape[name]]));

function copyOf(fallback: unknown): unknown {
  if (Array.isArray(fallback)) return [...(fallback as unknown[])];
  if (isPlain(fallback)) return { ...fallback };
  return typeof fallback === 'function' || typeof fallback === 'object' ? askZod() : fallback;
}

/** What `min` and `max` compare. Zod counts a text's code points. */
function sizeOf(value: unknown): number {
  if (typeof value === 'number') return value;
  return typeof value === 'string' || Array.isArray(value) ? Array.from(value).length : askZod();
}
