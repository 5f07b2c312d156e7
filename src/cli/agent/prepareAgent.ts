import {
  type AgentConfiguration,
  createAgentConfiguration,
  findMissingSecrets,
} from '../../runtime/setup/agentConfiguration';
import { withLastKnownClusters } from '../../runtime/setup/lastKnownClusters';
import { createAgentWork } from '../../runtime/unattended/agentWork';
import { createHooks } from '../../runtime/unattended/hooks';
import { openAgentMemory } from '../../host/state/agentMemory';
import { ListingGuard } from '../../runtime/storage/listingGuard';
import type { AgentCluster, AgentDependencies } from '../../core/agent/ports';
import { configErrors } from '../../core/config/configErrors';
import { succeeds } from '../../core/util/catchErrors';
import { untilCancelled } from '../../core/util/untilCancelled';
import { FileLimitError, withFileTimeout } from '../../host/fs/smallFile';
import type { Cli } from '../cli';
import { loadConfiguration } from '../configuration';
import { createSecretLookup } from '../secrets';
import { systemClock } from '../../runtime/unattended/systemClock';
import type { RunnerKind } from '../../backupFolder/runners';
import type { Clock, Log } from '../../core/ports';
import type { Output } from '../terminal/output';
import { dirname } from 'node:path';
import { openActivityFolder } from '../../host/state/activityFolder';
import { withEarlyFailures } from './earlyFailures';

export interface PreparedAgent {
  /** @param runner recorded in the backup folder, for `status --deep` */
  deps: (runner: RunnerKind) => AgentDependencies;
  configuration: AgentConfiguration;
  /** The absolute path of the configuration file. */
  file: string;
  /** Logs a warning for each missing secret. A missing secret does not stop the agent. */
  warnOfMissingSecrets(): Promise<void>;
}

/** Creates the agent's parts, also if the configuration can't be read. Secrets never come from a prompt. */
export async function prepareAgent(cli: Cli): Promise<PreparedAgent> {
  const file = await cli.configurationFile();
  // This also moves the backups out of a snap's folder.
  await succeeds(cli.configuration());
  const folders = await cli.services.folders();
  const { backupFolder: defaultBackupFolder, state } = folders;
  const { signal } = cli.context;
  const log = createAgentLog(cli.out, systemClock);
  const lookup = createSecretLookup(cli, false);
  const configuration = await withLastKnownClusters({ file, state, log }, (lastKnown) => {
    const reading = { files: () => [file], defaultBackupFolder, folders, lastKnown, log };
    return withReadTimeout(createAgentConfiguration(reading), file, signal);
  });
  const options = {
    configuration,
    operations: await cli.services.operations('agent', file),
    lookup,
    clock: systemClock,
    log,
    listings: new ListingGuard(),
  };
  const hooks = createHooks({ ...options, env: cli.terminal.env, signal, state });
  const activities = openActivityFolder({
    folder: folders.activities,
    clock: systemClock,
    from: () => dirname(file),
  });
  const by = await cli.services.owner('agent');
  return {
    deps: (runner) => ({
      work: withEarlyFailures(createAgentWork({ ...options, runner }), activities, by),
      hooks,
      memory: openAgentMemory(state),
      clock: systemClock,
      log,
      random: Math.random,
    }),
    configuration,
    file,
    async warnOfMissingSecrets() {
      for (const { key, name, unread } of await configuration.clusters().catch(() => [])) {
        const config = configuration.find(key);
        // An entry that was never valid has no connection.
        if (config === undefined || unread) continue;
        for (const { message, next } of await findMissingSecrets(config, lookup)) {
          log.warn(`${name}: ${message} ${next}`);
        }
      }
    },
  };
}

/** A `Cli` keeps the configuration that it has read first. This one reads the file again. */
export function withCurrentConfiguration(cli: Cli, file: string): Cli {
  const { services, terminal, context } = cli;
  const read = () =>
    untilCancelled(loadConfiguration(services, terminal, file, context.log), context.signal);
  let reading: ReturnType<typeof read> | undefined;
  return { ...cli, configuration: () => (reading ??= read()) };
}

/** The agent must report problems and be able to stop, even if the share with its configuration does not respond. */
function withReadTimeout(
  configuration: AgentConfiguration,
  file: string,
  signal: AbortSignal,
): AgentConfiguration {
  let lastClusters: AgentCluster[] | undefined;
  return {
    ...configuration,
    async clusters() {
      try {
        const reading = withFileTimeout(file, () => configuration.clusters());
        return (lastClusters = await untilCancelled(reading, signal));
      } catch (cause) {
        if (signal.aborted && lastClusters !== undefined) return lastClusters;
        if (!(cause instanceof FileLimitError)) throw cause;
        throw configErrors.unreadable({ message: `${file} ${cause.message}.`, cause });
      }
    },
  };
}

/** Creates the agent's log, which prints one timestamped line per message to stderr. */
function createAgentLog(out: Output, clock: Clock): Log {
  const write = (level: keyof Log) => (message: string) =>
    out.logEntry(clock.now(), level, message);
  return {
    debug: write('debug'),
    info: write('info'),
    warn: write('warn'),
    error: write('error'),
  };
}
