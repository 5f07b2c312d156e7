import { withTimeLimit } from '../../core/util/timeLimit';
import { systemById } from '../../systems/registry';
import { agentErrors } from '../../core/agent/clusterProblem';
import type { AgentCluster, AgentWork } from '../../core/agent/ports';
import type { BackupList } from '../../core/backups/backupList';
import type { PolicyBackup } from '../../core/backups/policyBackup';
import { configErrors } from '../../core/config/configErrors';
import type { ClusterConfig } from '../../core/config/parse';
import type { SecretLookup } from '../../core/config/secrets';
import { coreErrors, fromErrorInfo, isClusterBackupError, toErrorInfo } from '../../core/errors';
import type { Clock, DecryptionSecrets, Log, RunContext, SystemDefinition } from '../../core/ports';
import { isHostedMode } from '../../core/backups/hostedPolicy';
import { DEFAULT_MB_PER_SECOND, INCREMENTAL_DEFAULT } from '../../core/schedule/verificationDue';
import { defined } from '../../core/util/defined';
import { untilCancelled } from '../../core/util/untilCancelled';
import type { Operations } from '../operations';
import type { PolicyLocation } from '../calls/policyOperations';
import { backupSourceOf } from '../cluster/clusterEntry';
import { resolveCluster, type ResolvedCluster } from '../cluster/resolvedCluster';
import {
  judgedEncryption,
  policyStorageOf,
  schedulesExports,
  selectionOf,
  verdictSourcesOf,
} from '../cluster/verdictSources';
import type { AgentConfiguration } from '../setup/agentConfiguration';
import { ListingGuard } from '../storage/listingGuard';
import { takeDefects } from '../../backupFolder/copies/unnotifiedDefects';
import type { RunnerKind } from '../../backupFolder/runners';
import { createRunnerRecorder } from './runnerRecorder';
import { secretsToFreeSpace } from '../storage/unusedData';
import { deletableStorages } from '../../core/policy/prunedStorages';
import type { PruneResult } from '../../core/operations/prune/prune';
import { copyEncryptionOf } from '../cluster/copyEncryption';

/** Reading the ID of a cluster's keys can take a snapshot. */
const KEYS_INTERVAL_MS = 3_600_000;

/** The operations that the agent calls. In the editor, they run in separate processes. */
export type AgentOperations = Pick<
  Operations,
  | 'scheduledBackup'
  | 'prune'
  | 'scheduledCheck'
  | 'copyBackups'
  | 'verifyCopies'
  | 'rehearse'
  | 'cleanUpBackupFolder'
  | 'verdictBackups'
  | 'status'
  | 'resume'
  | 'listLocation'
>;

export interface AgentWorkOptions {
  configuration: AgentConfiguration;
  operations: AgentOperations;
  /** Never prompts. Throws or returns undefined if a secret is missing. */
  lookup: SecretLookup;
  clock: Clock;
  log: Log;
  listings?: ListingGuard;
  /** Recorded in the backup folder, for the verdict and `status --deep`. */
  runner?: RunnerKind;
}

/** How long a notification waits for the locations that its verdict depends on. */
const VERDICT_TIMEOUT_MS = 60_000;

/** A backup that becomes due waits for a running health check. */
const HEALTH_TIMEOUT_MS = 10_000;

/** After reading a repository for so long, other backups and clusters get their turn. */
const PORTION_SECONDS = 600;

/** Implements the agent's work with the operations. Secrets are looked up for each run and not kept afterwards. */
export function createAgentWork(options: AgentWorkOptions): AgentWork {
  const { configuration, operations, lookup, clock, log, listings = new ListingGuard() } = options;
  /** The keys of clusters that have had backups in their backup folder. */
  const clustersWithBackups = new Set<string>();
  /** By the cluster's key: why its files were not imported at the last listing. */
  const waitingFiles = new Map<string, string>();
  let imports = Promise.resolve();
  /** Aborted when the agent stops. */
  let stopSignal = new AbortController().signal;
  const recorder = options.runner && createRunnerRecorder(options.runner, clock);
  const context = (signal: AbortSignal, progress = () => {}): RunContext => ({
    signal,
    clock,
    log,
    progress,
  });
  const configOf = ({ key, name, problem, unread }: AgentCluster): ClusterConfig => {
    const config = configuration.find(key);
    // If the entry was never valid, its connection and encryption are unknown.
    if (unread && problem) throw configErrors.invalid(problem);
    if (config !== undefined) return config;
    const message = `Cluster "${name}" is no longer in the configuration.`;
    throw coreErrors.unknownCluster({ message });
  };
  const resolveWithSecrets = (config: ClusterConfig): Promise<ResolvedCluster> =>
    resolveCluster(config, systemOf(config), lookup);

  /** Returns where a policy's backups are stored. Secrets are only looked up for a platform. */
  const policyLocationOf = async (
    config: ClusterConfig,
    storage = { isHosted: isHosted(config), mode: config.policy?.mode },
  ): Promise<PolicyLocation> =>
    storage.isHosted
      ? { cluster: await resolveWithSecrets(config), mode: storage.mode }
      : { backupFolder: config.backupFolder, cluster: config.name };

  return {
    async clusters() {
      const clusters = await configuration.clusters();
      return clusters.map((cluster) => {
        const config = configuration.find(cluster.key);
        const unreachable = config && listings.problemAt(locationNameOf(config));
        // During a long backup, nothing lists the backups.
        if (config && unreachable === undefined && clustersWithBackups.has(cluster.key))
          recorder?.recordIfDue(config);
        const schedulesMake = config && scheduleResultOf(config);
        const selection = config && selectionOf(config, systemById(config.system));
        const storage = config && policyStorageOf(config, systemById(config.system));
        const encryption = config && judgedEncryption(config);
        const more = {
          unreachable,
          storage,
          schedulesMake,
          selection,
          encryption,
          file: config?.file,
        };
        return { ...cluster, ...defined(more) };
      });
    },

    watch: (changed) => listings.watch(() => configuration.backupFolders().keys(), changed),

    async backups(cluster, forVerdict) {
      const config = configuration.find(cluster.key) ?? configOf(cluster);
      // An entry that was never valid has no connection, so `configOf` throws.
      const resolve = () => resolveWithSecrets(configOf(cluster));
      const { platform, ...listed } = await verdictSourcesOf(config, resolve);
      // Secrets that can't be read are reported by the runs that need them.
      const decryption = cluster.unread
        ? undefined
        : await decryptionOf(config).catch(() => undefined);
      const sources = { ...listed, decryption };
      if (!isHosted(config)) await listings.probe(config.backupFolder);
      if (forVerdict !== undefined) {
        // A slow location must not make the backup folder count as unresponsive.
        const signal = withTimeLimit(forVerdict.signal, VERDICT_TIMEOUT_MS);
        const listing = operations.verdictBackups({ ...sources, platform }, context(signal));
        return untilCancelled(listing, signal).catch((error: unknown) => {
          if (forVerdict.signal.aborted || !signal.aborted) throw error;
          const message = `The backups of "${config.name}" and their copies were not listed within ${VERDICT_TIMEOUT_MS / 1000} seconds.`;
          throw agentErrors.vaultSilent({ message });
        });
      }
      const list = await listings.listWithTimeout(locationNameOf(config), (signal) =>
        operations.verdictBackups(
          { ...sources, platform: isHosted(config) ? platform : undefined, locations: 'never' },
          context(signal),
        ),
      );
      if (cluster.unread || list.unknown.some(({ what }) => what === 'backupFolder')) return list;
      recorder?.recordIfDue(config);
      importWaitingFiles(cluster, list);
      if (!isHosted(config) && list.backups.length > 0) clustersWithBackups.add(cluster.key);
      return list;
    },

    async checkHealth(cluster, stopped) {
      const signal = withTimeLimit(stopped, HEALTH_TIMEOUT_MS);
      const resolved = await resolveWithSecrets(configOf(cluster));
      await untilCancelled(
        operations.status({ cluster: resolved, keysMaxAgeMs: KEYS_INTERVAL_MS }, context(signal)),
        signal,
      );
    },

    async backUp(cluster, { schedule, since, before, reportProgress }, signal) {
      const config = configOf(cluster);
      listings.assertResponsive(locationNameOf(config));
      const making = operations.scheduledBackup(
        {
          cluster: await resolveWithSecrets(config),
          schedule,
          since: since.toISOString(),
          mode: config.policy?.mode,
          ...defined({ mayReplaceOthers: config.policy?.mayReplaceOthers }),
          scope: config.policy?.parts && { parts: config.policy.parts },
          before,
        },
        context(signal, reportProgress),
      );
      // The record needs the cluster's folder, which the first backup creates.
      const timer = setInterval(() => recorder?.recordIfDue(config), RUNNER_RETRY_MS);
      return making.finally(() => {
        clearInterval(timer);
        recorder?.recordIfDue(config);
      });
    },

    async prune(cluster, signal, known, reportProgress) {
      const config = configOf(cluster);
      listings.assertResponsive(locationNameOf(config));
      const secrets = await secretsToFreeSpace(config, () => decryptionOf(config));
      const total: PruneResult = { removed: [], frees: 0 };
      for (const storage of deletableStorages(systemOf(config), config.policy)) {
        const { removed, frees, stopped } = await operations.prune(
          {
            ...(await policyLocationOf(config, storage)),
            ...secrets,
            policy: storage.policy,
            known,
          },
          context(signal, reportProgress),
        );
        total.removed.push(...removed);
        total.frees += frees;
        if (stopped) total.stopped ??= stopped;
      }
      return total;
    },

    async check(cluster, id, signal, reportProgress) {
      const config = configOf(cluster);
      listings.assertResponsive(locationNameOf(config));
      const rate = (config.policy?.verify?.rate ?? DEFAULT_MB_PER_SECOND) * 1e6;
      return operations.scheduledCheck(
        {
          backupFolder: config.backupFolder,
          cluster: config.name,
          id,
          decryption: await decryptionOf(config),
          rate,
          portion: rate * PORTION_SECONDS,
          schedule: config.policy?.verify ?? INCREMENTAL_DEFAULT,
        },
        context(signal, reportProgress),
      );
    },

    async copy(cluster, to, signal, reportProgress, onReport) {
      const config = configOf(cluster);
      const { backupFolder, name, policy } = config;
      listings.assertResponsive(backupFolder);
      const encryption = await copyEncryptionOf(config, resolveWithSecrets);
      const targets = policy?.copies?.filter((copy) => copy.to === to) ?? [];
      // The retention may be outdated.
      const prunesOnly = cluster.problem === undefined ? undefined : [];
      const reports = await operations.copyBackups(
        { backupFolder, cluster: name, targets, policy, encryption, prunesOnly, scheduled: true },
        context(signal, reportProgress),
      );
      const error = reports?.find((report) => report.error !== undefined)?.error;
      // Another process or backup folder is copying to this location. That is no failure: the copy is tried again
      // later.
      if (reports === undefined || error?.code === 'vault.locked') return false;
      for (const report of reports) onReport?.(report);
      if (error !== undefined) throw fromErrorInfo(error);
      return true;
    },

    async isCopyGone(cluster, at, only, signal) {
      const { backupFolder, name } = configOf(cluster);
      listings.assertResponsive(backupFolder);
      const request = { backupFolder, cluster: name, at, only };
      const { gone } = await operations.listLocation(request, context(signal));
      return gone.includes(only);
    },

    async takeCopyDefects({ key, unread }) {
      const config = configuration.find(key);
      if (config === undefined || unread) return [];
      const { backupFolder, name, policy } = config;
      const locations = policy?.copies ?? [];
      return Promise.all(
        locations.map(async ({ to }) => ({
          to,
          defects: await takeDefects(backupFolder, name, to),
        })),
      );
    },

    async verifyCopies(cluster, request, signal, reportProgress) {
      const { backupFolder, name } = configOf(cluster);
      listings.assertResponsive(backupFolder);
      return operations.verifyCopies(
        { ...request, backupFolder, cluster: name, scheduled: true },
        context(signal, reportProgress),
      );
    },

    async rehearse(cluster, id, signal, reportProgress) {
      const config = configOf(cluster);
      listings.assertResponsive(config.backupFolder);
      const source = backupSourceOf({ config }, id);
      const decryption = await decryptionOf(config);
      const found = await operations.rehearse(
        { source, decryption, cluster: config, scheduled: true },
        context(signal, reportProgress),
      );
      if (found.result === 'ok') return true;
      throw coreErrors.notRestorable({
        message: found.message ?? 'The backup has changed since it was made.',
      });
    },

    async cleanUp(signal) {
      stopSignal = signal;
      const cleaning = cleanUpBackupFolders(signal);
      imports = cleaning.catch(() => undefined);
      await Promise.all([cleaning, resumeAll(signal)]);
    },

    stopped: async () => recorder?.recordEnd(),
  };

  /** Imports in the background, for the next listing. Files that can't be imported are tried once. */
  function importWaitingFiles({ key }: AgentCluster, { unknown }: BackupList<PolicyBackup>): void {
    const waiting = unknown
      .flatMap(({ what, error }) => (what === 'import' ? error.message : []))
      .join();
    const isNew = waiting !== '' && waiting !== waitingFiles.get(key);
    waitingFiles.set(key, waiting);
    if (isNew)
      imports = imports.then(() => cleanUpBackupFolders(stopSignal)).catch(() => undefined);
  }

  async function cleanUpBackupFolders(signal: AbortSignal): Promise<void> {
    for (const [backupFolder, clusters] of configuration.backupFolders()) {
      try {
        await listings.probe(backupFolder);
        const { adopted, removed } = await operations.cleanUpBackupFolder(
          { backupFolder, clusters },
          context(signal),
        );
        for (const file of removed) log.info(`Cleaned up after a crash: ${file}.`);
        for (const id of adopted)
          log.info(`Imported a backup file in the backup folder ${backupFolder}: ${id}.`);
      } catch (error) {
        // One unreachable backup folder must not block the others.
        if (signal.aborted) throw error;
        const { code, message } = toErrorInfo(error);
        log.warn(`The backup folder ${backupFolder} could not be cleaned up: ${message} [${code}]`);
      }
    }
  }

  /**
   * Undoes what interrupted runs left in the clusters, such as paused containers, without waiting for the next backup.
   */
  async function resumeAll(signal: AbortSignal): Promise<void> {
    // The agent's first cycle reports an unreadable configuration.
    const clusters = await configuration.clusters().catch(() => []);
    const resume = async (cluster: AgentCluster): Promise<void> => {
      try {
        const config = configOf(cluster);
        if (!isHosted(config)) await listings.probe(config.backupFolder);
        const resolved = await resolveWithSecrets(config);
        await operations.resume({ cluster: resolved, isLocalOnly: true }, context(signal));
      } catch (error) {
        if (signal.aborted) throw error;
        const { code, message } = toErrorInfo(error);
        // The lock's owner resumes the work itself, and missing secrets are reported separately.
        if (code === 'vault.locked' || code === 'config.secretMissing') return;
        log.warn(
          `Cluster "${cluster.name}": an interrupted run could not be completed: ${message} [${code}]`,
        );
      }
    };
    await Promise.all(clusters.filter(({ unread }) => unread !== true).map(resume));
  }

  /** Looks up only the secrets that decrypt a cluster's backups. Returns none if they are missing on this machine. */
  async function decryptionOf(config: ClusterConfig): Promise<DecryptionSecrets> {
    try {
      return (await resolveWithSecrets({ ...config, connection: connectionWithoutSecrets(config) }))
        .decryption;
    } catch (error) {
      if (isClusterBackupError(error) && error.code === 'config.secretMissing') return {};
      throw error;
    }
  }
}

function systemOf({ name, system }: ClusterConfig): SystemDefinition {
  const found = systemById(system);
  if (found !== undefined) return found;
  throw coreErrors.unknownSystem({
    message: `Cluster "${name}" has an unknown cluster type: "${system}".`,
  });
}

function connectionWithoutSecrets(config: ClusterConfig): Record<string, unknown> {
  const { secretFields } = systemOf(config);
  const fields = Object.entries(config.connection);
  return Object.fromEntries(fields.filter(([field]) => !secretFields.includes(field)));
}

/** Names the location of a policy's backups, for messages and as a key. */
function locationNameOf(config: ClusterConfig): string {
  return isHosted(config) ? `the platform of "${config.name}"` : config.backupFolder;
}

/** Whether the policy's backups stay on the platform. */
function isHosted(config: ClusterConfig): boolean {
  const definition = systemById(config.system);
  return definition !== undefined && isHostedMode({ definition }, config.policy?.mode);
}

function scheduleResultOf(config: ClusterConfig): AgentCluster['schedulesMake'] {
  if (isHosted(config)) return 'platformBackups';
  return schedulesExports(config, systemById(config.system)) ? 'exports' : undefined;
}

const RUNNER_RETRY_MS = 500;
