import { getNodeValue, type JSONPath, type Node } from 'jsonc-parser';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import type * as z from 'zod';
import { defined } from '../util/defined';
import { parseCopyAddress } from '../copies/copyAddress';
import { lockWarnings } from '../model/copyLock';
import { expandHome } from '../util/home';
import { CLUSTER_NAME_PATTERN } from '../model/model';
import { canonicalPath, pathKey } from '../util/paths';
import type { SystemDefinition } from '../ports';
import { duplicateFieldProblems } from './duplicateFields';
import { liftConfig, problemAsWritten, writtenPath } from './liftConfig';
import { offSettingsIn } from './offInEntry';
import type { OffSetting } from './offSettings';
import { findDuplicateFields, lineCounter, nodeAt, parseJsonc } from './textFile';
import { closestName } from '../../text/closestName';
import { type SchemaProblem, schemaProblems } from './schemaProblems';
import { type CopyTarget, type PolicyConfig, policyErrors, policyWarnings } from './policy';
import {
  clusterSchema,
  configFileSchema,
  type copiesSchema,
  defaultsSchema,
  type EncryptionConfig,
} from './schema';

/** A mistake in a configuration file, with its position. */
export interface ConfigProblem {
  /** Absent if the problem concerns the whole file. */
  cluster?: string;
  message: string;
  /** Zero-based. */
  offset: number;
  /** One-based, for people. */
  line: number;
}

/** A parsed cluster entry. Paths are resolved, and secrets are still references. */
export interface ClusterConfig {
  name: string;
  system: string;
  /** The configuration file that contains the entry. */
  file: string;
  /** The absolute path of the backup folder. */
  backupFolder: string;
  /** The file sets no backup folder for this cluster. */
  isDefaultBackupFolder?: true;
  encryption: EncryptionConfig;
  /** The file has no `encryption` for this cluster, not even `none`. So no backup is copied to a bucket or remote. */
  isEncryptionUndecided?: true;
  /** The file's policy, overridden by the cluster's fields. If undefined, nothing runs automatically. */
  policy?: PolicyConfig;
  /** The system's own fields. */
  connection: Record<string, unknown>;
  /** The settings that are still off after a recovery. */
  off?: OffSetting[];
}

export interface ParsedConfig {
  file: string;
  clusters: ClusterConfig[];
  /** Mistakes that make an entry or the file unusable. */
  problems: ConfigProblem[];
  /** Settings that are used, but are probably mistakes. */
  warnings?: ConfigProblem[];
  /** The file has no value at all, as for a moment while it is saved. */
  isBlank?: true;
}

export interface ParseOptions {
  systems: readonly SystemDefinition[];
  /** An absolute path, used if the file sets no backup folder. */
  defaultBackupFolder: string;
  /** What `~` expands to. Default: the user's home folder. */
  home?: string | undefined;
}

/** Makes a configured path absolute: `~` is the home folder, and relative paths start at the file's folder. */
export function resolveConfigPath(file: string, path: string, home?: string): string {
  const full = expandHome(path, home);
  return isAbsolute(full) ? full : resolve(dirname(file), full);
}

/**
 * Parses a `cluster-backup.jsonc`. An invalid cluster never hides the others: each problem is returned with its
 * position, and the valid clusters are usable.
 */
export function parseConfig(source: string, file: string, options: ParseOptions): ParsedConfig {
  const text = source.replace(/^\ufeff/, ' ');
  const result = { file, clusters: [], problems: [], warnings: [] };
  const lineOf = lineCounter(text);
  const reporterFor =
    (list: ConfigProblem[]) => (offset: number, message: string, cluster?: string) => {
      const line = lineOf(offset);
      list.push({ message, offset, line, ...defined({ cluster }) });
    };
  const { tree, problems } = parseJsonc(text);
  const report = reporterFor(result.problems);
  for (const { offset, message } of problems) report(offset, message);
  if (tree === undefined) return { ...result, isBlank: true };
  if (tree.type !== 'object') {
    report(tree.offset, 'The file must contain an object: {…}.');
    return result;
  }
  const warn = reporterFor(result.warnings);
  parseClusters({ text, tree, file, options, lineOf, report, warn }, result.clusters);
  return result;
}

/** Returns what each entry of a configuration has as its "system", which may be invalid. */
export function namedSystems(source: string): unknown[] {
  const { tree } = parseJsonc(source.replace(/^\ufeff/, ' '));
  const entries = (tree && nodeAt(tree, ['clusters'])?.children) ?? [];
  return entries.map(
    ({ children: [, entry] = [] }): unknown => entry && nodeAt(entry, ['system'])?.value,
  );
}

type Report = (offset: number, message: string, cluster?: string) => void;

interface ParseContext {
  text: string;
  tree: Node;
  file: string;
  options: ParseOptions;
  lineOf: (offset: number) => number;
  report: Report;
  warn: Report;
}

function parseClusters(reading: ParseContext, clusters: ClusterConfig[]): void {
  const { tree, options, lineOf, report, warn } = reading;
  const { clusters: entries, ...written } = getNodeValue(tree) as Record<string, unknown>;
  const head = liftConfig(written);
  const headResult = defaultsSchema(options.systems).safeParse(head);
  if (!headResult.success) {
    const schema = configFileSchema(options.systems);
    for (const problem of schemaProblems(headResult.error, schema, head)) {
      const { path, message } = problemAsWritten(problem, written);
      const isCluster = path.length === 1 && hasSystem(written[String(path[0])]);
      const text = isCluster ? 'Move clusters into "clusters": {…}.' : message;
      report(offsetAt(tree, path), problemSentence({ path, message: text }));
    }
    // Never fall back from an invalid default to a weaker one, such as no encryption or another backup folder.
    return;
  }
  const { faults, doubts } = duplicateFieldProblems(findDuplicateFields(tree), lineOf);
  for (const { offset, message, cluster } of doubts) warn(offset, message, cluster);
  for (const { offset, message, cluster } of faults) report(offset, message, cluster);
  if (faults.some(({ cluster }) => cluster === undefined)) return;
  if (entries === undefined) return;
  if (typeof entries !== 'object' || entries === null || Array.isArray(entries)) {
    report(offsetAt(tree, ['clusters']), '"clusters" must be an object of clusters by name.');
    return;
  }
  const unusable = new Set(faults.map(({ cluster }) => cluster));
  for (const [name, entry] of Object.entries(entries as Record<string, unknown>)) {
    if (unusable.has(name)) continue;
    const cluster = parseCluster(reading, headResult.data as Defaults, name, entry);
    const node = nodeAt(tree, ['clusters', name]);
    const off = node === undefined ? [] : offSettingsIn(reading.text, node);
    if (cluster !== undefined) clusters.push({ ...cluster, ...(off.length > 0 && { off }) });
  }
  warnOfSharedFolders(reading, clusters);
}

const hasSystem = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && 'system' in value;

/** Warns about two clusters that share a subfolder of the backup folder because the file system ignores letter case. */
function warnOfSharedFolders(
  { tree, warn }: ParseContext,
  clusters: readonly ClusterConfig[],
): void {
  const known = new Map<string, string>();
  for (const { name, backupFolder } of clusters) {
    const folder = pathKey(join(backupFolder, name));
    const twin = known.get(folder);
    known.set(folder, name);
    if (twin === undefined) continue;
    const message = `"${name}" and "${twin}" use the same subfolder of the backup folder, because this file system ignores letter case. Rename one of them, or give it a separate backup folder.`;
    warn(offsetAt(tree, ['clusters', name]), message, name);
  }
}

/** The file's settings for all of its clusters. */
interface Defaults {
  backupFolder?: string | undefined;
  encryption?: EncryptionConfig | undefined;
  copies?: z.infer<typeof copiesSchema> | undefined;
  policy?: PolicyConfig | undefined;
}

function parseCluster(
  { tree, file, options, report, warn }: ParseContext,
  defaults: Defaults,
  name: string,
  entry: unknown,
): ClusterConfig | undefined {
  const absolute = (path: string) => resolveConfigPath(file, path, options.home);
  const at = () => offsetAt(tree, ['clusters', name]);
  if (!CLUSTER_NAME_PATTERN.test(name)) {
    const rule = 'use up to 63 letters, digits, "_" and "-"';
    report(at(), `"${name}" can't be a cluster's name: ${rule}.`, name);
    return undefined;
  }
  if (typeof entry !== 'object' || entry === null || Array.isArray(entry)) {
    report(at(), `Cluster "${name}": Write an object: {"system": "…"}.`, name);
    return undefined;
  }
  const kind = (entry as { system?: unknown }).system;
  const system = options.systems.find((s) => s.id === kind);
  if (system === undefined) {
    const mistyped = Object.keys(entry).find((key) => closestName(key, ['system']));
    if (kind === undefined && mistyped !== undefined) {
      const message = `Cluster "${name}": Write "system", not "${mistyped}".`;
      report(offsetAt(tree, ['clusters', name, mistyped]), message, name);
      return undefined;
    }
    const ids = options.systems.map(({ id }) => id);
    const suggestion = typeof kind === 'string' ? closestName(kind, ids) : undefined;
    const known = ids.map((id) => `"${id}"`).join(', ');
    const hint = suggestion === undefined ? '' : ` Did you mean "${suggestion}"?`;
    const message = `Cluster "${name}" needs a valid "system": ${known}.${hint}`;
    report(nodeAt(tree, ['clusters', name, 'system'])?.offset ?? at(), message, name);
    return undefined;
  }
  const schema = clusterSchema(system);
  const written = entry as Record<string, unknown>;
  const lifted = liftConfig(written);
  const parsed = schema.safeParse(lifted);
  if (!parsed.success) {
    for (const found of schemaProblems(parsed.error, schema, lifted)) {
      const problem = problemAsWritten(found, written);
      const offset = offsetAt(tree, ['clusters', name, ...problem.path]);
      report(offset, `Cluster "${name}": ${problemSentence(problem)}`, name);
    }
    return undefined;
  }
  const {
    backupFolder: folder = defaults.backupFolder,
    encryption,
    copies = defaults.copies,
    policy,
  }: Defaults = parsed.data;
  const connection = Object.fromEntries(
    Object.entries(parsed.data).filter(([field]) => field in system.schema.shape),
  );
  const { rehearse: ownRehearsal, ...ownPolicy } = policy ?? {};
  const { rehearse: sharedRehearsal, ...sharedPolicy } = defaults.policy ?? {};
  // The file's default applies only to cluster types that can be rehearsed.
  const rehearse =
    system.loadRehearsal === undefined || system.rehearsalCost
      ? undefined
      : ((ownRehearsal && { ...sharedRehearsal, ...ownRehearsal }) ?? sharedRehearsal);
  if (ownRehearsal !== undefined && rehearse === undefined) {
    const path = writtenPath(['policy', 'rehearse'], written);
    const message = `Cluster "${name}": restores of ${system.title} can't be rehearsed here, so "${path.join('.')}" has no effect.`;
    warn(offsetAt(tree, ['clusters', name, ...path]), message, name);
  }
  const relatedSettings = {
    ...(copies && { copies: copies.map((copy) => resolveCopyTarget(copy, absolute)) }),
    ...(rehearse && { rehearse }),
  };
  const hasPolicy = policy ?? defaults.policy ?? copies;
  const mergedPolicy = hasPolicy && { ...sharedPolicy, ...ownPolicy, ...relatedSettings };
  const reportTo = (to: Report, problem: SchemaProblem) => {
    const path = ['policy', ...problem.path];
    const node = nodeAt(tree, ['clusters', name, ...path]) ?? nodeAt(tree, path);
    const message = problemSentence({ path, message: problem.message });
    to(node?.offset ?? at(), `Cluster "${name}": ${message}`, name);
  };
  const faults = mergedPolicy === undefined ? [] : policyErrors(mergedPolicy, system);
  for (const fault of faults) reportTo(report, fault);
  for (const doubt of policyWarnings(mergedPolicy)) reportTo(warn, doubt);
  for (const [index, { lock }] of (relatedSettings.copies ?? []).entries()) {
    for (const { field, message } of lock === undefined ? [] : lockWarnings(lock)) {
      const path = ['copies', index, 'lock', field];
      const node = nodeAt(tree, ['clusters', name, ...path]) ?? nodeAt(tree, path);
      warn(node?.offset ?? at(), `Cluster "${name}": ${problemSentence({ path, message })}`, name);
    }
  }
  return {
    name,
    system: system.id,
    file,
    ...(folder === undefined
      ? { backupFolder: canonicalPath(options.defaultBackupFolder), isDefaultBackupFolder: true }
      : { backupFolder: canonicalPath(absolute(folder)) }),
    encryption: resolveKeyPaths(absolute, encryption ?? defaults.encryption ?? 'none'),
    ...((encryption ?? defaults.encryption) === undefined && { isEncryptionUndecided: true }),
    // An invalid policy is dropped, so that it runs and deletes nothing. The cluster stays usable.
    ...(mergedPolicy !== undefined && faults.length === 0 && { policy: mergedPolicy }),
    connection: resolvePaths(absolute, connection, system.pathFields),
  };
}

/** Returns the offset of a field's name, or that of the nearest parent if the field is missing. */
function offsetAt(tree: Node, path: JSONPath): number {
  for (let length = path.length; length > 0; length--) {
    const node = nodeAt(tree, path.slice(0, length));
    if (node === undefined) continue;
    return node.parent?.type === 'property' ? node.parent.offset : node.offset;
  }
  return tree.offset;
}

function problemSentence({ path, message }: SchemaProblem): string {
  const text = /[.?!]$/.test(message) ? message : `${message}.`;
  return path.length === 0 ? text : `"${path.join('.')}": ${text}`;
}

type ResolvePath = (path: string) => string;

function resolveCopyTarget(
  copy: z.infer<typeof copiesSchema>[number],
  absolute: ResolvePath,
): CopyTarget {
  const target = typeof copy === 'string' ? { to: copy } : copy;
  const read = parseCopyAddress(target.to);
  const isFolder = typeof read === 'object' && read.kind === 'folder';
  return isFolder ? { ...target, to: canonicalPath(absolute(target.to)) } : target;
}

function resolveKeyPaths(absolute: ResolvePath, encryption: EncryptionConfig): EncryptionConfig {
  if (typeof encryption === 'string' || !('publicKeys' in encryption)) return encryption;
  return {
    ...encryption,
    publicKeys: encryption.publicKeys.map((path) => absolute(path)),
    ...(encryption.privateKeyFile !== undefined && {
      privateKeyFile: absolute(encryption.privateKeyFile),
    }),
  };
}

/** A field is written as `caFile`, or as `engines[].caFile` for that field of each object in a list. */
function resolvePaths(
  absolute: ResolvePath,
  connection: Record<string, unknown>,
  fields: readonly string[],
): Record<string, unknown> {
  const resolved = { ...connection };
  for (const field of fields) {
    const [list = '', inner] = field.split('[].');
    const value = resolved[list];
    if (inner === undefined) {
      if (typeof value === 'string') resolved[list] = absolute(value);
    } else if (Array.isArray(value)) {
      resolved[list] = value.map((entry: unknown) =>
        typeof entry === 'object' && entry !== null
          ? resolvePaths(absolute, entry as Record<string, unknown>, [inner])
          : entry,
      );
    }
  }
  return resolved;
}
