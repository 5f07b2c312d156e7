import type { ClusterConfig } from '../../core/config/parse';
import { unlessCancelled } from '../../core/errors';
import { unreachedNodesText } from '../../sheets/unreachedNodes';
import type { Cli } from '../cli';
import { resolveClusterSecrets } from '../secrets';

/** @returns whether it has warned, so that an empty list does not mean "none" */
export async function warnOfUnreachedNodes(
  cli: Cli,
  config: ClusterConfig,
  subject: Parameters<typeof unreachedNodesText>[0],
): Promise<boolean> {
  const cluster = await resolveClusterSecrets(cli, { ...config, encryption: 'none' });
  const operations = await cli.operations();
  const status = await operations
    .status({ cluster }, cli.context)
    .catch(unlessCancelled(() => undefined));
  const text = unreachedNodesText(subject, status);
  if (text !== undefined) cli.out.alert(text);
  return text !== undefined;
}
