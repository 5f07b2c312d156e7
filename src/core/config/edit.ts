import {
  applyEdits,
  type Edit,
  findNodeAtLocation,
  format,
  getNodeValue,
  type JSONPath,
  modify,
  parseTree,
} from 'jsonc-parser';
import type { ListEdit } from '../ports';
import { configErrors } from './configErrors';
import type { Hook } from './hooks';
import { spellingsOf } from './liftConfig';
import type { PolicyConfig } from './policy';

const EMPTY_CONFIG = `{
  // Clusters and where their backups are stored. Secrets are references, never values.
  // To choose the folder for the backups, add "backupFolder": "~/backups".
  "clusters": {}
}
`;

/** Changes one value, and keeps all other comments and formatting. `undefined` removes the value. */
export function editConfig(text: string, path: JSONPath, value: unknown): string {
  const base = text.trim() === '' ? EMPTY_CONFIG : text;
  const [bare, ...more] = modify(base, path, value, {});
  if (bare !== undefined && more.length === 0) {
    // The library would reformat the whole line.
    if (bare.length > 0 && value !== undefined && typeof value !== 'object')
      return applyEdits(base, [bare]);
    const after = value === undefined ? removeEntry(base, path) : insertOnNewLine(base, bare);
    if (after !== undefined) return after;
  }
  const edits = modify(base, path, value, { formattingOptions: layoutOf(base) });
  return applyEdits(base, edits);
}

/** What follows the last field or row on its line: possibly a comma, and possibly a comment. */
const END_OF_LINE = /^(,?)([ \t]*(?:\/\/[^\r\n]*|\/\*[^\r\n]*?\*\/))?[ \t]*(?=[\r\n])/;

/**
 * Removes a field or row, with the comment on its line. The library would reformat the neighbours and
 * mix up their comments.
 */
function removeEntry(base: string, path: JSONPath): string | undefined {
  const tree = parseTree(base, [], { allowTrailingComma: true });
  const value = tree && findNodeAtLocation(tree, path);
  const node = value?.parent?.type === 'property' ? value.parent : value;
  const siblings = node?.parent?.children ?? [];
  if (node === undefined) return undefined;
  const end = node.offset + node.length;
  const before = base.slice(0, node.offset);
  const rest = base.slice(end);
  // With nothing else between the brackets, the library's result is tidier.
  if (before.trimEnd().length - 1 === node.parent?.offset && /^\s*[\]}]/.test(rest))
    return undefined;
  const takesCommaBefore = siblings.length > 1 && siblings.at(-1) === node;
  if (!takesCommaBefore) return before + rest.replace(/^\s*,/, '').replace(REST_OF_LINE, '');
  const previous = siblings.at(-2);
  const from = (previous?.offset ?? 0) + (previous?.length ?? 0);
  const between = base.slice(from, node.offset).replace(/^\s*,/, '').trimEnd();
  const after = rest.replace(END_OF_LINE, '$1');
  const endsInComment = /\/\/[^\r\n]*$/.test(between) && !/^[ \t]*\r?\n/.test(after);
  return base.slice(0, from) + between + (endsInComment ? layoutOf(base).eol : '') + after;
}

/** The comment after a removed entry, and the white space up to the next line's first word. */
const REST_OF_LINE = /^[ \t]*(?:\/\/[^\r\n]*|\/\*[^\r\n]*?\*\/)?[ \t]*(?:\r?\n[ \t]*)?/;

/** Inserts a field or row below the previous one. The library would reformat that line, and move its comment. */
function insertOnNewLine(base: string, { offset, length, content }: Edit): string | undefined {
  const [whole, comma, comment] = END_OF_LINE.exec(base.slice(offset)) ?? [];
  if (whole === undefined || length > 0 || !content.startsWith(',')) return undefined;
  const layout = layoutOf(base);
  const before = `${base.slice(0, offset)},${comment ?? ''}${layout.eol}`;
  // The formatter takes the layout of the new text from this line's indent.
  const indent = /[ \t]*(?=[^\r\n]*$)/.exec(base.slice(0, offset))?.[0] ?? '';
  const added = indent + content.slice(1).trim() + (comma ?? '');
  const text = before + added + base.slice(offset + whole.length);
  const range = { offset: before.length, length: added.length };
  return applyEdits(text, format(text, range, layout));
}

/**
 * Adds a cluster's entry.
 *
 * @throws `config.nameTaken` if the name is already used
 */
export function addCluster(text: string, name: string, entry: Record<string, unknown>): string {
  assertNameIsFree(text, name);
  return editConfig(text, ['clusters', name], entry);
}

export function addCopyLocation(text: string, cluster: string, address: string): string {
  return addToList(text, cluster, ['copies'], address);
}

/** A cluster has one heartbeat, so that is replaced. */
export function addRecipient(text: string, cluster: string, hook: Hook): string {
  if (!('heartbeat' in hook)) return addToList(text, cluster, ['policy', 'notices'], hook);
  return editConfig(text, ['clusters', cluster, 'policy', 'heartbeat'], hook.heartbeat);
}

/** @throws `config.invalid` if the file sets one for all its clusters, which no entry can turn off */
export function removeHeartbeat(text: string, cluster: string): string {
  if (nodeIn(text, ['policy', 'heartbeat']) === undefined)
    return editConfig(text, ['clusters', cluster, 'policy', 'heartbeat'], undefined);
  throw configErrors.invalid({
    message: 'The heartbeat is set for all clusters of the configuration.',
    next: 'Open the configuration, and remove "heartbeat" from the "policy" at its top.',
  });
}

/** Returns a cluster's list as it is written. Its own list replaces the file's. */
export function rowsOf(text: string, cluster: string, list: JSONPath): unknown[] {
  const node = nodeIn(text, ['clusters', cluster, ...list]) ?? nodeIn(text, list);
  return (node?.children ?? []).map((row): unknown => getNodeValue(row));
}

function addToList(text: string, cluster: string, list: JSONPath, row: unknown): string {
  const path = ['clusters', cluster, ...list];
  if (nodeIn(text, path) !== undefined) return editConfig(text, [...path, -1], row);
  return editConfig(text, path, [...rowsOf(text, cluster, list), row]);
}

/** The file's other clusters keep a row that they share with this one. */
export function removeRow(text: string, cluster: string, list: JSONPath, row: unknown): string {
  const path = ['clusters', cluster, ...list];
  const rows = rowsOf(text, cluster, list);
  const index = rows.findIndex((other) => JSON.stringify(other) === JSON.stringify(row));
  if (index < 0) return text;
  const isOwn = nodeIn(text, path) !== undefined;
  if (isOwn && rows.length > 1) return editConfig(text, [...path, index], undefined);
  return editConfig(text, path, rows.toSpliced(index, 1));
}

export function setBackupFolder(text: string, cluster: string, folder: string): string {
  const paths = spellingsOf(['backupFolder']).map((path) => ['clusters', cluster, ...path]);
  const written = paths.filter((path) => nodeIn(text, path));
  const edited = written.length > 0 ? written : paths.slice(0, 1);
  return edited.reduce((now, path) => editConfig(now, path, folder), text);
}

/** @throws `config.nameTaken`, and `config.invalid` if the file no longer has the cluster */
export function renameEntry(text: string, from: string, to: string): string {
  assertNameIsFree(text, to);
  const [key] = nodeIn(text, ['clusters', from])?.parent?.children ?? [];
  if (key === undefined)
    throw configErrors.invalid({ message: `The cluster "${from}" is no longer in the file.` });
  return applyEdits(text, [{ offset: key.offset, length: key.length, content: `"${to}"` }]);
}

function assertNameIsFree(text: string, name: string): void {
  if (nodeIn(text, ['clusters', name]) === undefined) return;
  throw configErrors.nameTaken({ message: `The file already has a cluster named "${name}".` });
}

function nodeIn(text: string, path: JSONPath) {
  const tree = parseTree(text, [], { allowTrailingComma: true });
  return tree && findNodeAtLocation(tree, path);
}

/** Changes a list row by row, so that the comments of the other rows are kept. No text is added twice. */
export function editList(text: string, { path, add, remove }: ListEdit): string {
  const list = nodeIn(text, path);
  const rows = (list?.children ?? []).map((node): unknown => getNodeValue(node));
  const added = [...new Set(add)].filter((one) => !rows.includes(one));
  if (list === undefined) return added.length === 0 ? text : editConfig(text, path, added);
  const isRemoved = (row: unknown) =>
    remove.some((one) => one === row) && !add.some((one) => one === row);
  const longer = added.reduce((now, one) => editConfig(now, [...path, -1], one), text);
  return rows.reduceRight<string>(
    (now, row, at) => (isRemoved(row) ? editConfig(now, [...path, at], undefined) : now),
    longer,
  );
}

function layoutOf(text: string) {
  const indent = /^([ \t]+)\S/m.exec(text)?.[1] ?? '  ';
  return {
    insertSpaces: !indent.startsWith('\t'),
    tabSize: indent.startsWith('\t') ? 4 : indent.length,
    eol: text.includes('\r\n') ? '\r\n' : '\n',
  };
}

/** The policy fields that the page edits. Hooks and notifications are edited in the file. */
export const EDITED_FIELDS = [
  'schedules',
  'keepManual',
  'manualCount',
  'maxBackups',
  'timeZone',
  'at',
  'jitter',
  'mode',
  'retries',
  'smallerBy',
  'verify',
] as const satisfies readonly (keyof PolicyConfig)[];

export type EditedField = (typeof EDITED_FIELDS)[number];
