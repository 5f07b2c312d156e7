import type * as z from 'zod';
import { closestName } from '../../text/closestName';

/** A problem of a value, with the path of the field. */
export interface SchemaProblem {
  path: (string | number)[];
  message: string;
}

type Issue = z.core.$ZodIssue;
type Schema = z.core.$ZodType;

/**
 * Turns schema issues into messages for users. The messages never repeat a value, because it may be a secret.
 *
 * @param value the value that was parsed
 */
export function schemaProblems(
  { issues }: { issues: readonly Issue[] },
  schema: Schema,
  value: unknown,
): SchemaProblem[] {
  return issues.flatMap((issue) => problemsOf(issue, [], schema, value));
}

function problemsOf(
  issue: Issue,
  base: readonly PropertyKey[],
  schema: Schema,
  value: unknown,
): SchemaProblem[] {
  const path = [...base, ...issue.path].map((part) =>
    typeof part === 'number' ? part : String(part),
  );
  if (issue.code === 'unrecognized_keys') {
    const allowed = fieldsAt(schema, path);
    const present = Object.keys(valueAt(value, path) as object);
    return issue.keys.map((key) => ({
      path: [...path, key],
      message: unknownFieldMessage(key, allowed, present),
    }));
  }
  const actual = valueAt(value, path);
  if (issue.code === 'invalid_union') {
    const intended = issue.errors.find((errors) => isIntendedMember(errors, actual));
    if (intended !== undefined)
      return intended.flatMap((one) => problemsOf(one, path, schema, value));
  }
  return [{ path, message: withFullStop(issueMessage(issue, actual)) }];
}

const withFullStop = (text: string): string => (/[.?!]$/.test(text) ? text : `${text}.`);

/** Returns the schema's custom message, or our replacement for the library's default message. */
function issueMessage(issue: Issue, actual: unknown): string {
  if (issue.code === 'invalid_type') return wrongTypeMessage(issue.expected, actual);
  if (!/^(Invalid|Too) /.test(issue.message)) return issue.message;
  switch (issue.code) {
    case 'too_small':
      if (issue.origin === 'array') return 'The list is empty: add at least one entry';
      if (issue.origin === 'string') return 'The text is empty: enter a value, or remove the field';
      return issue.inclusive === false
        ? `Write a number greater than ${issue.minimum}`
        : `Write at least ${issue.minimum}`;
    case 'too_big':
      return issue.origin === 'array'
        ? `The list is too long: use up to ${issue.maximum} entries`
        : `Write up to ${issue.maximum}`;
    case 'invalid_value':
      return `Write ${issue.values.map((one) => JSON.stringify(one)).join(' or ')}`;
    case 'invalid_format':
      return issue.format === 'url' ? 'Write a full address: "https://…"' : issue.message;
    default:
      return issue.message;
  }
}

/** Whether this union member is the intended one: its fields exist, but one of them is invalid. */
function isIntendedMember(errors: readonly Issue[], actual: unknown): boolean {
  return errors.every(
    ({ path, code }) =>
      (path.length > 0 && valueAt(actual, path) !== undefined) ||
      (code === 'unrecognized_keys' && errors.length === 1),
  );
}

/**
 * @param allowed the field names of all union members; a name that several members share appears several times
 * @param present the object's field names
 */
function unknownFieldMessage(
  key: string,
  allowed: readonly string[],
  present: readonly string[],
): string {
  if (allowed.includes(key)) {
    const ofOneForm = (name: string) => allowed.filter((one) => one === name).length === 1;
    const other = present.find((name) => name !== key && ofOneForm(name));
    return `This field can't be used together with "${other ?? 'the others'}": keep only one of them.`;
  }
  const intended = closestName(key, allowed);
  if (intended !== undefined) return `Unknown field. Did you mean "${intended}"?`;
  return `Unknown field.`;
}

const TYPE_HINTS: Readonly<Record<string, string>> = {
  string: 'a text in "quotes"',
  number: 'a number without quotes',
  int: 'a whole number without quotes',
  boolean: 'true or false, without quotes',
  array: 'a list: ["…"]',
  object: 'an object: {…}',
  record: 'an object: {…}',
};

function wrongTypeMessage(expected: string, actual: unknown): string {
  const wanted = TYPE_HINTS[expected] ?? expected;
  if (actual === undefined) return `A value is missing: ${wanted}.`;
  if (expected === 'array' && typeof actual === 'object') return 'Write a list: [{…}].';
  if (Array.isArray(actual)) return `Write a single value, not a list: ${wanted}.`;
  return `Write ${wanted}.`;
}

function valueAt(value: unknown, path: readonly PropertyKey[]): unknown {
  return path.reduce<unknown>(
    (at, part) =>
      typeof at === 'object' && at !== null
        ? (at as Record<PropertyKey, unknown>)[part]
        : undefined,
    value,
  );
}

/** Returns the field names that a schema allows at a path. */
function fieldsAt(schema: Schema, path: readonly (string | number)[]): string[] {
  const { def } = schema._zod as unknown as { def: ZodDefinition };
  const inner = def.innerType ?? def.in;
  if (inner !== undefined) return fieldsAt(inner, path);
  if (def.options !== undefined) return def.options.flatMap((option) => fieldsAt(option, path));
  const [first, ...rest] = path;
  if (first === undefined) return Object.keys(def.shape ?? {});
  const next = def.shape?.[first] ?? def.element ?? def.valueType;
  return next === undefined ? [] : fieldsAt(next, rest);
}

/** The members of a Zod definition that contain nested schemas. */
interface ZodDefinition {
  innerType?: Schema;
  in?: Schema;
  options?: readonly Schema[];
  shape?: Readonly<Record<string, Schema>>;
  element?: Schema;
  valueType?: Schema;
}
