import type { ClusterConfig } from '../../core/config/parse';
import { secretNeeds } from '../../core/config/secretNeeds';
import { readAgentSecrets } from '../../servers/agentSecrets';
import type { Cli } from '../cli';
import { configOption } from '../configuration';
import { requireSystem, variableOf } from '../secrets';
import { setupCommand } from '../terminal/laptop';

/** Says how to replace the passphrase that this command uses. Undefined unless a setup has stored it. */
export async function replacePassphraseStep(cli: Cli, cluster: ClusterConfig) {
  const { env, laptop } = cli.terminal;
  const need = secretNeeds(cluster, await requireSystem(cli, cluster)).find(({ opens }) => opens);
  if (need === undefined) return undefined;
  const variable = variableOf(need);
  const { configFile } = await cli.services.folders();
  const stored = await readAgentSecrets(configFile).catch(() => undefined);
  if (!env[variable] || stored?.[variable] !== env[variable]) return undefined;
  const how = laptop
    ? `run "${setupCommand(laptop)}" in a terminal`
    : `set ${variable}, and run "cluster-backup agent secrets ${variable}${await configOption(cli, cluster)}"`;
  return `To correct the stored passphrase, ${how}.`;
}
