import type { ClusterConfig } from '../../../core/config/parse';
import { findInstalledAgent } from '../../../runtime/environment/installedAgent';
import { listText } from '../../../text/figures';
import type { Cli } from '../../cli';
import { agentRequirements } from './requirements';

/** Warns if the configuration has come to need a secret since `agent setup` ran, before a scheduled run fails for it. */
export async function warnOfMissingSecrets(
  { out, services, terminal: { env } }: Cli,
  file: string,
  scheduled: readonly ClusterConfig[],
): Promise<void> {
  const { secrets } = agentRequirements(scheduled, await services.systems(), env);
  const required = secrets.filter(({ isOptional }) => isOptional !== true);
  if (required.length === 0 || process.platform === 'win32') return;
  const userConfigFile = (await services.folders()).configFile;
  const agent = await findInstalledAgent(file, { userConfigFile, env });
  const missing = required.flatMap(({ variable, inEnvironmentFile = { variable } }) =>
    inEnvironmentFile.variable.split(', ').filter((name) => agent?.lacks(name, `${variable}_FILE`)),
  );
  if (missing.length === 0) return;
  out.warn(
    `Scheduled backups or copies may fail, because systemd or cron lacks ${listText(missing)}. Run "cluster-backup agent setup | sh" again.`,
  );
}
