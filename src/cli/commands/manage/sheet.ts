import type { Command } from 'commander';
import { recoverySheet, type RecoverySheetCluster } from '../../../core/recovery/recoverySheet';
import { unreadWarning } from '../../../core/recovery/sheetAdvice';
import { requireCluster, assertAllClustersValid } from '../../configuration';
import type { WithCli } from '../../cli';
import { EXIT } from '../../cliErrors';
import { judgeCluster } from '../../lookup/clusterVerdict';
import { loadRecoverySheetCluster } from '../../lookup/recoverySheetCluster';

interface Options {
  withPassphrases?: boolean;
}

export function sheetCommand(program: Command, withCli: WithCli): void {
  program
    .command('sheet')
    .description('print a recovery sheet: how to restore the backups without this program')
    .argument('[cluster]', 'only this cluster')
    .option(
      '--with-passphrases',
      'include the passphrases: anyone who has the page can open the backups',
    )
    .action(
      withCli<Options>(async (cli, [name], { withPassphrases = false }) => {
        const configuration = await cli.configuration();
        const configs =
          name === undefined ? configuration.clusters : [requireCluster(configuration, name)];
        const clusters: RecoverySheetCluster[] = [];
        for (const config of configs) {
          const judged = await judgeCluster(cli, config, { locations: 'always' });
          clusters.push(await loadRecoverySheetCluster(cli, config, judged, withPassphrases));
        }
        const invalidClusters = name === undefined ? configuration.problems : [];
        const missing = invalidClusters.flatMap(({ cluster }) => cluster ?? []);
        const sheet = recoverySheet(clusters, cli.services.clock.now(), missing);
        const unread = clusters.flatMap((cluster) => cluster.unread ?? []);
        cli.out.document({ sheet, unread });
        // Printed raw, so that requested passphrases are not masked.
        if (!cli.out.options.json) cli.out.raw(sheet);
        for (const settings of unread) cli.out.alert(unreadWarning(settings));
        if (unread.length > 0) cli.outcome.exit = EXIT.incomplete;
        const { rememberSheet } = await import('../../../host/state/printedSheets');
        const { state } = await cli.services.folders();
        await rememberSheet(state, clusters, cli.services.clock.now());
        assertAllClustersValid(cli.out, { file: configuration.file, problems: invalidClusters });
      }),
    );
}
