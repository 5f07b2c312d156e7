import { changeConfigFile } from '../../runtime/setup/configFiles';
import { editConfig } from '../../core/config/edit';
import type { ClusterConfig } from '../../core/config/parse';
import { largeDataText, turnOnAdvice } from '../../core/incremental/advice';
import type { SystemDefinition } from '../../core/ports';
import type { Cli } from '../cli';
import { resolveClusterSecrets } from '../secrets';
import { askYesOrNo } from '../terminal/questions';

/** Proposes incremental backups for a cluster that was just added, if its data is large. */
export async function initIncremental(
  cli: Cli,
  added: ClusterConfig,
  { capabilities }: SystemDefinition,
): Promise<void> {
  if (capabilities.dataSize === undefined) return;
  const { name, file, encryption } = added;
  const { context, out } = cli;
  // Folders may have been included since.
  const { clusters = [] } = (await cli.services.readConfig(file, context.log)) ?? {};
  const config = clusters.find((one) => one.name === name) ?? added;
  const cluster = await resolveClusterSecrets(cli, { ...config, encryption: 'none' });
  const operations = await cli.operations();
  const bytes = await operations.measureData({ cluster }, context);
  const proposal = await operations.proposeIncremental({ name, encryption, bytes }, context);
  out.clearProgress();
  if (proposal === undefined) return;
  out.note(largeDataText(bytes));
  if (!cli.interactive || proposal.missing.length > 0) out.note(`  ${turnOnAdvice(proposal)}`);
  else if (await askYesOrNo(cli, 'Make incremental backups with restic?'))
    await changeConfigFile(file, (text) =>
      editConfig(text, ['clusters', name, 'incremental'], true),
    );
}
