import { textToShown } from '../../../../core/util/fileName';
import type { CoverageRule, PartialBackup } from '../../../../core/ports';
import type { Definition, SwarmManifest, SwarmSummary } from '../../archive/layout';
import { folderSchema, machinePathOf } from './folder';
import { parseFolderName } from './namedPath';
import { patternFor } from '../../../shared/pathPatterns';
import { isWithin } from '../../../../core/util/posixPaths';

/** The first part of the paths of mounted folders in a backup's contents. */
export const FOLDERS_PREFIX = 'folder/';

/** Says which paths of the machines an archive would contain. Excluded and undecided paths are not among them. */
export function folderCoverageOf(
  { only, folders, excludedPaths = [], left, engine }: SwarmManifest,
  summary: SwarmSummary | undefined,
  definitions: readonly Definition[],
): CoverageRule[] {
  const rest = { prefix: FOLDERS_PREFIX, depth: 0, isCovered: false };
  if (folders === undefined) return [rest];
  const incomplete = new Set(summary?.incomplete?.map(({ folder }) => folder));
  const lacking = [
    ...folders.filter(({ folder }) => incomplete.has(folder)),
    ...left.filter(({ kind }) => kind === 'folder'),
    ...folders.flatMap(({ name, sharedWith = [] }) => sharedWith.map((node) => ({ node, name }))),
  ];
  const named = (only ?? [])
    .filter(({ kind }) => kind === 'folder')
    .map(({ name }) => parseFolderName(name))
    .map(({ node, path }) => ({ node: node || engine.name, name: path.slice(1) }));
  const without = definitions.flatMap(({ kind, node, value }) =>
    (kind === 'folder' ? (folderSchema.safeParse(value).data?.Without ?? []) : []).map((path) => ({
      node,
      name: path.slice(1),
    })),
  );
  const complete = folders.filter(({ folder }) => !incomplete.has(folder));
  // A folder lacks the folders inside it that have a content of their own.
  const absent = without.filter(
    ({ node, name }) => !complete.some((one) => one.node === node && one.name === name),
  );
  const nodes = new Set([...folders, ...lacking, ...named].flatMap(({ node }) => node ?? []));
  const rules = [...nodes].flatMap((node) => {
    const prefix = `${FOLDERS_PREFIX}${textToShown(node)}/`;
    const patternsOf = (list: readonly { node?: string | undefined; name: string }[]) =>
      list.flatMap((one) => (one.node === node ? patternFor(machinePathOf(one)) : []));
    const rule = (patterns: readonly string[], isCovered: boolean) =>
      patterns.length === 0 ? [] : [{ prefix, depth: 0, patterns, isCovered }];
    return [
      ...rule(excludedPaths, false),
      ...rule(patternsOf(absent), false),
      ...rule(patternsOf(complete), true),
      ...rule(patternsOf(lacking), false),
      ...rule(patternsOf(named), true),
    ];
  });
  return [...rules, { ...rest, isCovered: only === undefined }];
}

/** Answers `covers` for a path that starts with `FOLDERS_PREFIX`. */
export function coversFolderPath({ only, folders = [] }: PartialBackup, id: string): boolean {
  const { node, path } = parseFolderName(id.slice(FOLDERS_PREFIX.length));
  const named = only.flatMap(({ kind, name }) => (kind === 'folder' ? parseFolderName(name) : []));
  if (named.some((one) => [node, ''].includes(one.node) && isWithin(path, one.path))) return true;
  return folders.some(
    (one) =>
      one.undecided === undefined &&
      [one.node, ''].includes(node) &&
      (isWithin(path, one.path) || isWithin(one.path, path)),
  );
}
