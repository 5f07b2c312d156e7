import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { systemById } from '../../systems/registry';
import type { AgentCluster, AgentWork } from '../../core/agent/ports';
import { configErrors } from '../../core/config/configErrors';
import type { ClusterConfig } from '../../core/config/parse';
import type { SecretLookup } from '../../core/config/secrets';
import { coreErrors, fromErrorInfo, isClusterBackupError, toErrorInfo } from '../../core/errors';
import type { Clock, DecryptionSecrets, Log, RunContext, SystemDefinition } from '../../core/ports';
import { isHostedMode } from '../../core/policy/hosted';
import type { PolicyBackup } from '../../core/policy/policyBackup';
import { vaultErrors } from '../../vault/errors';
import type { Operations } from '../operations';
import type { PolicyPlace, VaultPlace } from '../policyOperations';
import { resolveCluster } from '../resolvedCluster';
import type { ResolvedCluster } from '../resolvedCluster';
import type { AgentConfiguration } from './agentConfiguration';
import { Listings } from './listings';
import type { RunnerKind } from '../../vault/runners';
import { noteRunner } from '../../vault/runners';

/** The operations that the agent calls. In the editor, they run in separate processes. */
export type AgentOperations = Pick<
  Operations,
  | 'scheduledBackup'
  | 'prune'
  | 'scheduledCheck'
  | 'copyBackups'
  | 'rehearse'
  | 'tidyVault'
  | 'policyBackups'
  | 'resume'
>;

export interface AgentWorkOptions {
  configuration: AgentConfiguration;
  operations: AgentOperations;
  /** Never prompts. Throws or returns undefined if a secret is missing. */
  lookup: SecretLookup;
  clock: Clock;
  log: Log;
  listings?: Listings;
  /** Recorded in the vault, for `doctor`. */
  runner?: RunnerKind;
}

/** The default read rate for verification. */
const RATE_MB = 50;

/** Implements the agent's work with the operations. Secrets are looked up for each run and not kept afterwards. */
export function createAgentWork(options: AgentWorkOptions): AgentWork {
  const { configuration, operations, lookup, clock, log, listings = new Listings() } = options;
  /** The keys of clusters that have had backups in their vault. */
  const filled = new Set<string>();
  const noteRunner = options.runner && runnerNotes(options.runner, clock);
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
  const resolved = (config: ClusterConfig): Promise<ResolvedCluster> =>
    resolveCluster(config, systemOf(config), lookup);

  /** Returns where a policy's backups are stored. Secrets are only looked up for a platform. */
  const placeOf = async (config: ClusterConfig): Promise<PolicyPlace> =>
    isHosted(config)
      ? { cluster: await resolved(config), mode: config.policy?.mode }
      : { vault: config.vault, cluster: config.name };

  return {
    async clusters() {
      const clusters = await configuration.clusters();
      return clusters.map((cluster) => {
        const config = configuration.find(cluster.key);
        const silent = config && listings.problemAt(folderOf(config));
        // During a long backup, nothing lists the backups.
        if (config && silent === undefined && filled.has(cluster.key)) noteRunner?.(config);
        return silent === undefined ? cluster : { ...cluster, silent };
      });
    },

    watch: (changed) => listings.watch(() => configuration.vaults().keys(), changed),

    async backups(cluster) {
      if (cluster.unread) return unreadBackups(cluster);
      const config = configOf(cluster);
      const place = await placeOf(config);
      if ('vault' in place) await listings.answers(place.vault);
      const backups = await listings.within(folderOf(config), (signal) =>
        operations.policyBackups(place, context(signal)),
      );
      noteRunner?.(config);
      if (!('vault' in place)) return backups;
      if (backups.length > 0) filled.add(cluster.key);
      else if (filled.has(cluster.key)) await refuseGone(place);
      return backups;
    },

    async backUp(cluster, { schedule, since, before, heard }, signal) {
      const config = configOf(cluster);
      listings.refuseHanging(folderOf(config));
      return operations.scheduledBackup(
        {
          cluster: await resolved(config),
          schedule,
          since: since.toISOString(),
          mode: config.policy?.mode,
          scope: config.policy?.parts && { parts: config.policy.parts },
          before,
        },
        context(signal, heard),
      );
    },

    async prune(cluster, signal, known, heard) {
      const config = configOf(cluster);
      const { policy = {} } = config;
      listings.refuseHanging(folderOf(config));
      return operations.prune(
        { ...(await placeOf(config)), policy, known },
        context(signal, heard),
      );
    },

    async check(cluster, id, signal, heard) {
      const config = configOf(cluster);
      listings.refuseHanging(folderOf(config));
      return operations.scheduledCheck(
        {
          vault: config.vault,
          cluster: config.name,
          id,
          decryption: await decryptionOf(config),
          rate: (config.policy?.verify?.rate ?? RATE_MB) * 1e6,
          rhythm: config.policy?.verify,
        },
        context(signal, heard),
      );
    },

    async copy(cluster, to, signal, heard) {
      const { vault, name, policy } = configOf(cluster);
      listings.refuseHanging(vault);
      const targets = policy?.copies?.filter((copy) => copy.to === to) ?? [];
      const reports = await operations.copyBackups(
        { vault, cluster: name, targets, policy, scheduled: true },
        context(signal, heard),
      );
      const error = reports?.find((report) => report.error !== undefined)?.error;
      // Another process or vault is copying to this location. That is no failure: the copy is tried again later.
      if (reports === undefined || error?.code === 'vault.locked') return false;
      if (error !== undefined) throw fromErrorInfo(error);
      return true;
    },

    async rehearse(cluster, id, signal, heard) {
      const config = configOf(cluster);
      listings.refuseHanging(config.vault);
      const source = { kind: 'backup', vault: config.vault, id } as const;
      const decryption = await decryptionOf(config);
      const found = await operations.rehearse(
        { source, decryption, cluster: config, scheduled: true },
        context(signal, heard),
      );
      if (found.result === 'ok') return true;
      throw coreErrors.notRestorable({
        message: found.message ?? 'The backup has changed since it was made.',
      });
    },

    async tidy(signal) {
      await Promise.all([tidyVaults(signal), resumeAll(signal)]);
    },
  };

  async function tidyVaults(signal: AbortSignal): Promise<void> {
    for (const [vault, clusters] of configuration.vaults()) {
      try {
        await listings.answers(vault);
        const { adopted, removed } = await operations.tidyVault(
          { vault, clusters },
          context(signal),
        );
        for (const file of removed) log.info(`Cleaned up after a crash: ${file}.`);
        for (const id of adopted) log.info(`Imported a backup file in the vault ${vault}: ${id}.`);
      } catch (error) {
        // One unreachable vault must not block the others.
        if (signal.aborted) throw error;
        const { code, message } = toErrorInfo(error);
        log.warn(`The vault ${vault} could not be cleaned up: ${message} [${code}]`);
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
        if (!isHosted(config)) await listings.answers(config.vault);
        await operations.resume({ cluster: await resolved(config) }, context(signal));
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

  /** Lists the vault only, because listing a platform needs a valid connection. */
  async function unreadBackups({ key, name }: AgentCluster): Promise<PolicyBackup[]> {
    const vault = configuration.find(key)?.vault;
    if (vault === undefined) return [];
    await listings.answers(vault);
    return listings.within(vault, (signal) =>
      operations.policyBackups({ vault, cluster: name }, context(signal)),
    );
  }

  /** Looks up only the secrets that decrypt a cluster's backups. Returns none if they are missing on this machine. */
  async function decryptionOf(config: ClusterConfig): Promise<DecryptionSecrets> {
    try {
      return (await resolved({ ...config, connection: withoutSecrets(config) })).decryption;
    } catch (error) {
      if (isClusterBackupError(error) && error.code === 'config.secretMissing') return {};
      throw error;
    }
  }
}

/**
 * Detects an unmounted vault, which looks like an empty one: a cluster's folder remains even after its last backup is
 * deleted.
 *
 * @throws `vault.notMounted`
 */
async function refuseGone({ vault, cluster }: VaultPlace): Promise<void> {
  const isThere = await stat(join(vault, cluster)).then(
    () => true,
    () => false,
  );
  if (isThere) return;
  throw vaultErrors.notMounted({
    next: 'Mount the disk or share. The agent then continues automatically.',
    message: `The backups of "${cluster}" in ${vault} are missing, and their folder too.`,
  });
}

function systemOf({ name, system }: ClusterConfig): SystemDefinition {
  const found = systemById(system);
  if (found !== undefined) return found;
  throw coreErrors.unknownSystem({
    message: `Cluster "${name}" has an unknown cluster type: "${system}".`,
  });
}

function withoutSecrets(config: ClusterConfig): Record<string, unknown> {
  const { secretFields } = systemOf(config);
  const fields = Object.entries(config.connection);
  return Object.fromEntries(fields.filter(([field]) => !secretFields.includes(field)));
}

/** Names the location of a policy's backups, for messages and as a key. */
function folderOf(config: ClusterConfig): string {
  return isHosted(config) ? `the platform of "${config.name}"` : config.vault;
}

/** Whether the policy's backups stay on the platform. */
function isHosted(config: ClusterConfig): boolean {
  return isHostedMode({ definition: systemOf(config) }, config.policy?.mode);
}

const RENEW_MS = 50_000;

/** Returns a function that records, in the background, that this process runs the schedules of a cluster. */
function runnerNotes(kind: RunnerKind, clock: Clock): (cluster: ClusterConfig) => void {
  const noted = new Map<string, number>();
  // One write at a time for each vault, so that an unresponsive share blocks only one thread.
  const queues = new Map<string, Promise<unknown>>();
  return ({ vault, name, policy }) => {
    const folder = join(vault, name);
    const age = performance.now() - (noted.get(folder) ?? -Infinity);
    if (policy?.schedules === undefined || age < RENEW_MS) return;
    noted.set(folder, Infinity);
    const written = Promise.resolve(queues.get(vault))
      .then(() => noteRunner(folder, kind, clock.now()))
      .then(
        () => noted.set(folder, performance.now()),
        () => noted.delete(folder),
      );
    queues.set(vault, written);
  };
}
