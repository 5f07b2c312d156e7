import { coreErrors } from '../../../core/errors';
import { requireCluster } from '../../configuration';
import type { Cli } from '../../cli';
import { resolveClusterSecrets } from '../../secrets';
import { contentsSheet } from '../../../sheets/contents';
import { warningsOf } from '../../../sheets/row';
import { programCall } from '../../terminal/programCall';

/** Lists what runs in a cluster now. */
export async function printLiveContents(cli: Cli, name: string, id?: string): Promise<void> {
  const config = requireCluster(await cli.configuration(), name);
  const system = await cli.services.system(config.system);
  if (system !== undefined && system.capabilities.contents === undefined) {
    throw coreErrors.unsupported({
      message: `The objects of ${system.title} can't be listed.`,
      next: `For its newest backup, run "${programCall()} ls ${name}". For the changes since then, run "${programCall()} diff ${name}".`,
    });
  }
  const cluster = await resolveClusterSecrets(cli, config);
  const operations = await cli.operations();
  const groups = await (id === undefined
    ? operations.contents({ cluster }, cli.context)
    : operations.contentsBelow({ cluster, id }, cli.context));
  cli.out.document({ cluster: name, groups });
  const sheet = contentsSheet(groups);
  cli.out.sheet({ tables: sheet.tables });
  if (groups.some(({ items }) => items.some(({ hasMore }) => hasMore))) {
    cli.out.text(`\nTo list the objects in a row, run "${programCall()} ls ${name} ID --live".\n`);
  }
  for (const warning of warningsOf(sheet)) cli.out.warn(warning);
}
