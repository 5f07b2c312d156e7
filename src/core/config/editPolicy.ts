import { findNodeAtLocation, getNodeValue, type JSONPath, parseTree } from 'jsonc-parser';
import { defined } from '../util/defined';
import { configErrors } from './configErrors';
import { editConfig, EDITED_FIELDS, type EditedField } from './edit';
import { spellingsOf } from './liftConfig';
import { type PolicyConfig, policySchema } from './policy';

/** The editable fields that a cluster sets itself. The file's defaults apply to the others. */
export type EditedPolicy = Pick<PolicyConfig, EditedField>;

/** Where a field is set: for the cluster, for all clusters of the file, or not at all. */
export type SetIn = 'cluster' | 'file' | 'nobody';

/** A cluster's policy as written in the file. */
export interface WrittenPolicy {
  /** From the cluster's entry. */
  own?: PolicyConfig;
  /** The file's default for all clusters. */
  inherited?: PolicyConfig;
  encryption: SetIn;
  backupFolder: SetIn;
}

/**
 * Reads a cluster's policy from the text of a configuration, and where each part is set.
 *
 * @throws `config.invalid` if the cluster is missing or its policy is invalid
 */
export function readPolicy(text: string, cluster: string): WrittenPolicy {
  const own = valueAt(text, ['clusters', cluster, 'policy']);
  const inherited = valueAt(text, ['policy']);
  if (valueAt(text, ['clusters', cluster]) === undefined) {
    throw configErrors.invalid({ message: `The cluster "${cluster}" is no longer in the file.` });
  }
  const setIn = (field: string): SetIn => {
    const isSet = (parent: JSONPath) =>
      spellingsOf([field]).some((path) => valueAt(text, [...parent, ...path]) !== undefined);
    if (isSet(['clusters', cluster])) return 'cluster';
    return isSet([]) ? 'file' : 'nobody';
  };
  return {
    ...(own !== undefined && { own: parsePolicy(own, `The policy of "${cluster}"`) }),
    ...(inherited !== undefined && {
      inherited: parsePolicy(inherited, 'The policy of the whole file'),
    }),
    encryption: setIn('encryption'),
    backupFolder: setIn('backupFolder'),
  };
}

/**
 * Returns the text of a configuration with a cluster's policy changed. It edits only fields that differ, and keeps all
 * other comments and formatting.
 *
 * @param edited all editable fields that the cluster sets; the others are removed
 */
export function editPolicy(text: string, cluster: string, edited: EditedPolicy): string {
  const path = ['clusters', cluster, 'policy'];
  const before = valueAt(text, path) as PolicyConfig | undefined;
  const fields = editedFields(edited);
  if (before === undefined) {
    return Object.keys(fields).length === 0 ? text : editConfig(text, path, fields);
  }
  const result = EDITED_FIELDS.reduce((current, field) => {
    if (isSameJson(before[field], edited[field])) return current;
    const fieldPath = [...path, field];
    if (field === 'schedules' && before.schedules !== undefined && edited.schedules !== undefined) {
      return editSchedules(current, fieldPath, before.schedules, edited.schedules);
    }
    if (field === 'verify' && before.verify !== undefined && edited.verify !== undefined) {
      return editFields(current, fieldPath, before.verify, edited.verify);
    }
    return editConfig(current, fieldPath, edited[field]);
  }, text);
  const isEmpty = Object.keys((valueAt(result, path) as object | undefined) ?? {}).length === 0;
  return isEmpty ? editConfig(text, path, undefined) : result;
}

/** The part of a policy that the form edits. */
export function editedFields(policy: EditedPolicy): EditedPolicy {
  return defined(Object.fromEntries(EDITED_FIELDS.map((field) => [field, policy[field]])));
}

type Schedules = NonNullable<PolicyConfig['schedules']>;

/** Edits the schedules row by row, so that unchanged rows keep their comments. */
function editSchedules(text: string, path: JSONPath, before: Schedules, after: Schedules): string {
  let result = text;
  const rows = [...before];
  while (rows.length > after.length) {
    const removedIndex = rows.findIndex(
      ({ interval }) => !after.some((row) => row.interval === interval),
    );
    const index = removedIndex < 0 ? rows.length - 1 : removedIndex;
    rows.splice(index, 1);
    result = editConfig(result, [...path, index], undefined);
  }
  after.forEach((row, index) => {
    const now = rows[index];
    const fieldPath = [...path, index];
    result =
      now === undefined
        ? editConfig(result, fieldPath, row)
        : editFields(result, fieldPath, now, row);
  });
  return result;
}

function editFields(text: string, path: JSONPath, before: object, after: object): string {
  const values = (of: object) => new Map(Object.entries(of) as [string, unknown][]);
  const was = values(before);
  const is = values(after);
  return [...new Set([...was.keys(), ...is.keys()])].reduce(
    (current, name) =>
      isSameJson(was.get(name), is.get(name))
        ? current
        : editConfig(current, [...path, name], is.get(name)),
    text,
  );
}

/** Returns the offset of the field that applies to a cluster, or that of the cluster if the field is not set. */
export function fieldOffset(text: string, cluster: string, field: string): number {
  const tree = parseTree(text);
  const inFile = spellingsOf(field.split('.'));
  const inCluster = inFile.map((path) => ['clusters', cluster, ...path]);
  for (const path of [...inCluster, ...inFile, ['clusters', cluster]]) {
    const node = tree && findNodeAtLocation(tree, path);
    if (node !== undefined) return node.parent?.offset ?? node.offset;
  }
  return 0;
}

/** @throws `config.invalid` */
export function parsePolicy(value: unknown, subject: string): PolicyConfig {
  const result = policySchema.safeParse(value);
  if (result.success) return result.data;
  const [issue] = result.error.issues;
  throw configErrors.invalid({
    message: `${subject} can't be read: ${issue?.path.join('.') ?? ''}: ${issue?.message ?? ''}.`,
  });
}

function valueAt(text: string, path: JSONPath): unknown {
  const tree = parseTree(text, [], { allowTrailingComma: true });
  const node = tree && findNodeAtLocation(tree, path);
  return node === undefined ? undefined : (getNodeValue(node) as unknown);
}

function isSameJson(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
