import type { Command } from 'commander';
import { coreErrors } from '../../../core/errors';
import { requireCluster } from '../../configuration';
import type { WithCli } from '../../cli';
import { resolveClusterSecrets } from '../../secrets';
import { contentsSheet } from '../../../sheets/contents';
import { warningsOf } from '../../../sheets/row';

export function contentsCommand(program: Command, withCli: WithCli): void {
  program
    .command('contents')
    .description('list what runs in a cluster; for Consul, use "ls" on a backup')
    .argument('<cluster>', 'name of a cluster of the configuration')
    .action(
      withCli<object>(async (cli, [name = '']) => {
        const config = requireCluster(await cli.configuration(), name);
        const system = (await cli.services.systems()).find(({ id }) => id === config.system);
        if (system !== undefined && system.capabilities.contents === undefined) {
          throw coreErrors.unsupported({
            message: `The objects of ${system.title} can't be listed.`,
            next: 'To see the contents of a backup, run "cluster-backup ls BACKUP".',
          });
        }
        const cluster = await resolveClusterSecrets(cli, config);
        const groups = await (await cli.operations()).contents({ cluster }, cli.context);
        cli.out.document({ cluster: name, groups });
        const sheet = contentsSheet(groups);
        cli.out.sheet({ tables: sheet.tables });
        for (const warning of warningsOf(sheet)) cli.out.warn(warning);
      }),
    );
}
