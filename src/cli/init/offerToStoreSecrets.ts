import type { ClusterConfig } from '../../core/config/parse';
import { storedSecretsFile } from '../../host/environment/userFolders';
import { storeAgentSecrets } from '../../servers/agentSecrets';
import type { Cli } from '../cli';
import { typedSecretVariables } from '../secrets';
import { askYesOrNo } from '../terminal/questions';
import { typedKeyVariables } from './offerAgent';

const QUESTION = 'Store the secrets in a private file, for later commands and the schedule?';

/**
 * Offers to store the typed secrets of clusters whose schedules can't start yet. Otherwise the restore, each backup and
 * the start of the schedules would ask for them again. It replaces no stored secret.
 */
export async function offerToStoreSecrets(
  cli: Cli,
  clusters: readonly ClusterConfig[],
): Promise<void> {
  const typed = [typedSecretVariables(cli), ...clusters.map(typedKeyVariables)].flatMap(
    (variables) => Object.entries(variables),
  );
  if (typed.length === 0 || !(await askYesOrNo(cli, QUESTION, { enterMeans: 'yes' }))) return;
  const { configFile } = await cli.services.folders();
  await storeAgentSecrets(
    configFile,
    (stored) => Promise.resolve(Object.fromEntries(typed.filter(([name]) => !stored[name]))),
    await cli.configurationFile(),
  );
  cli.out.note(`The secrets are in ${storedSecretsFile(configFile)}, which only you can read.`);
}
