import type { Command } from 'commander';
import { adviceText } from '../../../core/advice';
import { areDumpsOn, dumpsObstacle, withDumpsOn } from '../../../core/config/databases';
import { databasesOf } from '../../../core/operations/backup/listDatabases';
import { dumpsPart } from '../../../core/protection/reasons';
import { changeConfigFile } from '../../../runtime/setup/configFiles';
import type { WithCli } from '../../cli';
import { requireCluster } from '../../configuration';
import { listDatabases, printDatabases, tryListingDatabases } from '../../init/initDatabases';
import { requireSystem } from '../../secrets';

export function databasesCommand(program: Command, withCli: WithCli): void {
  program
    .command('databases')
    .description('list the databases of a cluster and how each is backed up, or turn dumps on')
    .argument('<cluster>', 'name of a cluster of the configuration')
    .option('--dump', 'dump the databases in each backup from now on')
    .action(
      withCli<{ dump?: boolean }>(async (cli, [name = ''], { dump = false }) => {
        const { out } = cli;
        let config = requireCluster(await cli.configuration(), name);
        const system = await requireSystem(cli, config);
        databasesOf(system);
        if (dump && !areDumpsOn(config)) {
          await changeConfigFile(config.file, (text) => withDumpsOn(text, config));
          out.note(`Turned dumps on in ${config.file}`);
          config = { ...config, connection: { ...config.connection, databases: true } };
        }
        // Once the choice is stored, a cluster that does not respond is no failure.
        const databases = await (dump ? tryListingDatabases : listDatabases)(cli, config);
        const dumps = areDumpsOn(config);
        out.document({ cluster: name, dumps, databases });
        if (databases?.length === 0) out.text(`No database was found in "${name}".\n`);
        printDatabases(cli, databases);
        const obstacle = dumpsObstacle(config, system);
        if (obstacle !== undefined) out.alert(obstacle);
        else if (dump) out.note(`To make the dumps, run "cluster-backup backup ${name}".`);
        if (!dumps)
          out.note(`Dumps are off. To turn them on, run ${adviceText([dumpsPart(name)])}.`);
      }),
    );
}
