import type { AgentCluster } from '../../core/agent/ports';
import type { ClusterConfig } from '../../core/config/parse';
import { policyKey } from '../../core/policy/effectivePolicy';
import { createAgentConfiguration } from '../setup/agentConfiguration';
import type { NotificationOptions } from './notifications';

/** For a process that sends notifications, but runs no schedules. */
export type SenderOptions = Omit<NotificationOptions, 'configuration'> & {
  defaultBackupFolder: string;
};

const ignore = () => undefined;
const silentLog = { debug: ignore, info: ignore, warn: ignore, error: ignore };

/**
 * Reads clusters as the agent does, so that both share the waiting notifications and the open problems.
 *
 * @throws `config.unreadable`, `config.invalid`
 */
export async function readAsAgent(
  configs: readonly ClusterConfig[],
  { defaultBackupFolder, ...rest }: SenderOptions,
): Promise<{ clusters: AgentCluster[]; options: NotificationOptions }> {
  const files = [...new Set(configs.map(({ file }) => file))];
  // The caller has already reported the problems of these files.
  const configuration = createAgentConfiguration({
    files: () => files,
    defaultBackupFolder,
    log: silentLog,
  });
  const withPolicy = await configuration.clusters();
  const clusters = configs.map((config): AgentCluster => {
    const key = policyKey(config);
    const { name, file } = config;
    return { key, name, file, policy: {}, ...withPolicy.find((known) => known.key === key) };
  });
  return { clusters, options: { ...rest, configuration, keepsOthers: true } };
}
