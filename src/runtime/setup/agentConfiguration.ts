import { stat } from 'node:fs/promises';
import { parse } from 'jsonc-parser';
import * as z from 'zod';
import { liftConfig } from '../../core/config/liftConfig';
import type { AgentCluster } from '../../core/agent/ports';
import { configErrors } from '../../core/config/configErrors';
import {
  type ClusterConfig,
  type ConfigProblem,
  type ParsedConfig,
  resolveConfigPath,
} from '../../core/config/parse';
import { type PolicyConfig, policyErrors, policySchema } from '../../core/config/policy';
import { referencedVariables, type SecretLookup, type SecretNeed } from '../../core/config/secrets';
import { secretNeeds, webhookNeeds } from '../../core/config/secretNeeds';
import { toErrorInfo } from '../../core/errors';
import { policyKey } from '../../core/policy/effectivePolicy';
import type { Log, SystemDefinition } from '../../core/ports';
import { defined } from '../../core/util/defined';
import { systemById, systems } from '../../systems/registry';
import { readConfigFile, readConfigText } from './configFiles';
import { loadedVariables } from '../secrets/loadedVariables';
import { followRenames } from './followRenames';
import type { UserFolders } from '../../host/environment/userFolders';

export interface AgentConfigurationOptions {
  /** Returns the absolute paths of the current configuration files. */
  files: () => readonly string[] | Promise<readonly string[]>;
  /** The absolute backup folder for files that name no backup folder. */
  defaultBackupFolder: string;
  /** If set, the backups of renamed clusters are moved. */
  folders?: UserFolders;
  /** From an earlier process, for an entry whose mistake hides its recipients. */
  lastKnown?: readonly ClusterConfig[];
  log: Log;
}

/** The agent's configuration. Files are read again when they change. */
export interface AgentConfiguration {
  /**
   * Returns the clusters that have a policy. A cluster whose entry became invalid keeps its previous configuration and
   * gets a `problem`. Each problem is logged once until the file changes.
   *
   * @throws `config.unreadable`, `config.invalid` if a whole file is unusable; the previous configuration stays in
   *   effect
   */
  clusters(): Promise<AgentCluster[]>;
  /**
   * Returns the configuration as last read, or the readable part of an entry that was never valid. @param key as in
   * `AgentCluster`
   */
  find(key: string): ClusterConfig | undefined;
  /** Returns all clusters in the backup folders that a cluster with a policy uses, by backup folder. */
  backupFolders(): Map<string, { name: string; system: string }[]>;
  /**
   * Returns the environment variables that contain secrets: those named in the files, and those that systems read
   * directly.
   */
  secretVariables(): Set<string>;
}

interface LoadedFile {
  stamp: string;
  clusters: ClusterConfig[];
  /** Why entries are invalid, by cluster name. `unread` means that the entry was never valid. */
  problems: Map<string, Pick<AgentCluster, 'problem' | 'unread'>>;
}

export function createAgentConfiguration(options: AgentConfigurationOptions): AgentConfiguration {
  const { defaultBackupFolder, log } = options;
  let loadedFiles = new Map<string, LoadedFile>();
  /** Also of removed clusters, whose hooks may still run. */
  const namedVariables = new Set<string>();
  const all = () => [...loadedFiles.values()].flatMap(({ clusters }) => clusters);
  const withPolicy = () => all().filter(({ policy }) => policy !== undefined);

  async function read(file: string): Promise<LoadedFile> {
    const stamp = await fileStamp(file);
    const before = loadedFiles.get(file);
    if (before?.stamp === stamp) return before;
    const parsed = await readConfigFile(file, defaultBackupFolder);
    if (parsed === undefined) {
      throw configErrors.unreadable({ message: `There is no configuration file ${file}.` });
    }
    const fileProblem = parsed.problems.find(({ cluster }) => cluster === undefined);
    if (fileProblem !== undefined)
      throw configErrors.invalid({ message: formatConfigProblem(file, fileProblem) });
    if (before !== undefined) log.info(`Read the configuration ${file} again.`);
    for (const warning of parsed.warnings ?? []) log.warn(formatConfigProblem(file, warning));
    const isMoving = options.folders && (await followRenames(parsed, options.folders, log));
    // Without its stamp, the file is read again, and the move is tried again.
    return { stamp: isMoving ? '' : stamp, ...(await clustersWithFallbacks(parsed, before)) };
  }

  /** Returns the clusters of a file. An invalid entry is replaced with its previous version or its readable part. */
  async function clustersWithFallbacks(
    { file, clusters, problems }: ParsedConfig,
    before: LoadedFile | undefined,
  ): Promise<Omit<LoadedFile, 'stamp'>> {
    const found = new Map(clusters.map((config) => [config.name, config]));
    const problemsByCluster: LoadedFile['problems'] = new Map();
    for (const problem of problems) {
      const { cluster: name = '' } = problem;
      const problemText = formatConfigProblem(file, problem);
      if (problemsByCluster.has(name)) continue;
      if (found.get(name)?.policy !== undefined) {
        log.warn(problemText);
        continue;
      }
      const wasValid = before?.problems.get(name)?.unread !== true;
      const previous = wasValid
        ? before?.clusters.find((config) => config.name === name)
        : undefined;
      const config = previous ?? (await unreadEntry(file, name));
      if (config?.policy === undefined) {
        log.warn(problemText);
        continue;
      }
      const consequence = previous
        ? 'The agent continues with the previous configuration.'
        : 'The agent skips this cluster until that is fixed.';
      // A typo is two problems, and only the second names the misspelled field.
      const texts = problems
        .filter(({ cluster }) => cluster === name)
        .map((ofCluster) => formatConfigProblem(file, ofCluster));
      const text = [...texts, consequence].join(' ');
      log.error(text);
      found.set(name, config);
      const error = toErrorInfo(configErrors.invalid({ message: text }));
      const { code, message, next } = error;
      problemsByCluster.set(name, {
        problem: { code, message, next },
        ...(!previous && { unread: true }),
      });
    }
    return { clusters: [...found.values()], problems: problemsByCluster };
  }

  async function unreadEntry(file: string, name: string): Promise<ClusterConfig | undefined> {
    const known = options.lastKnown?.find((config) => config.name === name);
    if (known?.policy?.notices?.length) return known;
    return (await readInvalidEntry(file, name, { systems, defaultBackupFolder })) ?? known;
  }

  return {
    async clusters() {
      const now = new Map<string, LoadedFile>();
      for (const file of await options.files()) now.set(file, await read(file));
      loadedFiles = now;
      for (const name of referencedVariables(all())) namedVariables.add(name);
      return withPolicy().map((config) => ({
        key: policyKey(config),
        name: config.name,
        policy: config.policy ?? {},
        ...loadedFiles.get(config.file)?.problems.get(config.name),
      }));
    },
    find: (key) => all().find((config) => policyKey(config) === key),
    backupFolders() {
      const folders = new Set(withPolicy().map(({ backupFolder }) => backupFolder));
      return new Map(
        [...folders].map((folder) => [
          folder,
          all()
            .filter(({ backupFolder, system }) => backupFolder === folder && system !== '')
            .map(({ name, system }) => ({ name, system })),
        ]),
      );
    },
    secretVariables() {
      const read = systems.flatMap(({ secretVariables = [] }) => secretVariables);
      return new Set([...namedVariables, ...read, ...loadedVariables]);
    },
  };
}

async function fileStamp(file: string): Promise<string> {
  const info = await stat(file).catch(() => undefined);
  return info === undefined
    ? ''
    : `${info.mtimeMs}:${info.size}:${info.ino}:${info.mode}:${info.uid}`;
}

function formatConfigProblem(file: string, { line, message }: ConfigProblem): string {
  return `${file}:${line}: ${message}`;
}

/** A secret that a run will need but that is missing. */
export interface MissingSecret {
  need: SecretNeed;
  message: string;
  next: string;
}

/** Returns the missing secrets of a cluster and its hooks, so that they can be reported before the first run. */
export async function findMissingSecrets(
  config: ClusterConfig,
  lookup: SecretLookup,
): Promise<MissingSecret[]> {
  const system = systemById(config.system);
  const needs = [
    ...(system === undefined ? [] : secretNeeds(config, system)),
    ...webhookNeeds(config),
  ];
  const missing: MissingSecret[] = [];
  for (const need of needs) {
    try {
      if (await lookup(need)) continue;
      missing.push({ need, message: `The ${need.title} is missing.`, next: '' });
    } catch (error) {
      const { message, next } = toErrorInfo(error);
      missing.push({ need, message, next });
    }
  }
  return missing;
}

const optionalString = z.string().min(1).optional().catch(undefined);
const optionalRecord = z.record(z.string(), z.unknown()).optional().catch(undefined);
const settingsShape = z
  .record(z.string(), z.unknown())
  .transform(liftConfig)
  .pipe(z.object({ system: optionalString, backupFolder: optionalString, policy: optionalRecord }));
const clustersShape = z.object({
  clusters: z.record(z.string(), settingsShape.catch({})).catch({}),
});

/**
 * Reads the backup folder and the policy of an invalid cluster entry, so that its status can still be reported to the
 * right recipients. Never run an operation with the result.
 *
 * @returns undefined if the entry has no policy
 */
async function readInvalidEntry(
  file: string,
  name: string,
  options: { systems: readonly SystemDefinition[]; defaultBackupFolder: string },
): Promise<ClusterConfig | undefined> {
  const text = (await readConfigText(file))?.text ?? '';
  const read: unknown = parse(text, [], { allowTrailingComma: true });
  const defaults = settingsShape.parse(read);
  const entry = clustersShape.parse(read).clusters[name] ?? {};
  if (entry.policy === undefined && defaults.policy === undefined) return undefined;
  const backupFolder = entry.backupFolder ?? defaults.backupFolder;
  const system = options.systems.find(({ id }) => id === entry.system);
  return {
    name,
    // Empty if the cluster type is unknown.
    system: system?.id ?? '',
    file,
    backupFolder:
      backupFolder === undefined
        ? options.defaultBackupFolder
        : resolveConfigPath(file, backupFolder),
    encryption: 'none',
    policy: validPolicyOrNotices({ ...defaults.policy, ...entry.policy }, system),
    connection: {},
  };
}

/** Returns the policy if it is valid, otherwise only its notifications and its heartbeat. */
export function validPolicyOrNotices(
  rawPolicy: Record<string, unknown>,
  system: SystemDefinition | undefined,
): PolicyConfig {
  // The schema lacks these, and without its schedules an overdue cluster would look restorable.
  const { copies: _, rehearse: __, ...ownFields } = rawPolicy;
  const parsed = policySchema.safeParse(ownFields);
  if (parsed.success && (system === undefined || policyErrors(parsed.data, system).length === 0)) {
    return parsed.data;
  }
  const { data: notices } = policySchema.shape.notices.safeParse(rawPolicy.notices);
  const { data: heartbeat } = policySchema.shape.heartbeat.safeParse(rawPolicy.heartbeat);
  return defined({ notices, heartbeat });
}
