// The only file that knows the field names of earlier releases. They stay valid, because a stored configuration may be locked.
import type { JSONPath } from 'jsonc-parser';
import type { SchemaProblem } from './schemaProblems';

type Fields = Readonly<Record<string, unknown>>;

/** Today's path of each earlier field. */
const RENAMED = new Map<string, JSONPath>([
  ['vault', ['backupFolder']],
  ['drill', ['policy', 'rehearse']],
]);

export const EARLIER_FIELDS = [...RENAMED.keys()];

/**
 * Returns a cluster's entry, or the settings at the top of a file, with today's names. They need not be valid. A field
 * that can't be moved without a loss stays, so that the schema refuses it.
 */
export function liftConfig(written: Fields): Fields {
  const { vault, drill, ...lifted }: Record<string, unknown> = written;
  if (vault !== undefined) {
    const { backupFolder = vault } = lifted;
    lifted[backupFolder === vault ? 'backupFolder' : 'vault'] = vault;
  }
  if (drill !== undefined) {
    const { policy = {} } = lifted;
    const { rehearse = {} } = isObject(policy) ? policy : {};
    if (isObject(policy) && isObject(drill) && isObject(rehearse))
      lifted['policy'] = { ...policy, rehearse: { ...drill, ...rehearse } };
    else lifted['drill'] = drill;
  }
  return lifted;
}

/** Returns today's path of a setting that is written at this path. */
export function liftedPath(path: JSONPath): JSONPath {
  const renamed = RENAMED.get(String(path[0]));
  return renamed === undefined ? path : [...renamed, ...path.slice(1)];
}

/** Lists the paths at which a file can have a setting, today's first. Code that edits the text needs them. */
export function spellingsOf(path: JSONPath): JSONPath[] {
  const earlier = [...RENAMED]
    .filter(([, today]) => today.every((part, at) => part === path[at]))
    .map(([name, today]) => [name, ...path.slice(today.length)]);
  return [path, ...earlier];
}

/** Returns a problem of lifted settings with the field's name that the user has written. */
export function problemAsWritten(problem: SchemaProblem, written: Fields): SchemaProblem {
  const { path } = problem;
  if (RENAMED.has(String(path[0]))) {
    const message =
      path[0] === 'vault'
        ? 'This is another name for "backupFolder", which names a different folder. Keep only the one that has your backups.'
        : 'Move this into "policy", as "rehearse": {"every": "1w"}.';
    return { path, message };
  }
  return { ...problem, path: writtenPath(path, written) };
}

/** Returns the spelling under which these settings have a field, or else the object that lacks it. */
export function writtenPath(path: JSONPath, written: Fields): JSONPath {
  const isWritten = (spelling: JSONPath) => valueAt(written, spelling) !== undefined;
  const spellings = spellingsOf(path);
  const isInWrittenObject = (spelling: JSONPath) =>
    spelling.length > 1 && isWritten(spelling.slice(0, -1));
  return spellings.find(isWritten) ?? spellings.find(isInWrittenObject) ?? path;
}

function valueAt(settings: Fields, path: JSONPath): unknown {
  return path.reduce<unknown>(
    (value, part) => (isObject(value) ? value[part] : undefined),
    settings,
  );
}

function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
