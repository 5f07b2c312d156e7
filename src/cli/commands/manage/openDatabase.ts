import type { Command } from 'commander';
import { STDIN } from '../../../runtime/storage/stdinSource';
import type { WithCli } from '../../cli';
import { cliErrors } from '../../cliErrors';
import { startingCluster } from '../../lookup/startingCluster';
import {
  type DecryptionOptions,
  resolveSource,
  resolveSourceDecryption,
  withDecryptionOptions,
} from '../../lookup/source';
import { attachTerminal } from '../../terminal/attachTerminal';
import { BackupArgument } from '../../options/atOption';

interface Options extends DecryptionOptions {
  database?: string;
  to?: string;
}

export function openDatabaseCommand(program: Command, withCli: WithCli): void {
  withDecryptionOptions(
    program
      .command('open-database')
      .description(
        'start a temporary database from a backup and open its client; with redirected input or output, run the statements from standard input',
      )
      .addArgument(
        new BackupArgument(
          '<backup>',
          'a backup, a copy, or a cluster for its newest restorable backup',
        ),
      )
      .argument('[dump]', 'ID of the dump, or the name of its container, if there are several')
      .option('--database <name>', 'database to connect to (default: the largest)')
      .option('--to <cluster>', 'cluster to start it in (default: the cluster of the backup)'),
  ).action(
    withCli<Options>(async (cli, [text = '', dump], options) => {
      if (text === STDIN) {
        throw cliErrors.usage({
          message: 'The backup can’t come from standard input, because the client reads that.',
          next: 'Name the backup, or the path of its file.',
        });
      }
      const source = await resolveSource(cli, text);
      const cluster = await startingCluster(cli, source, options.to);
      const decryption = await resolveSourceDecryption(cli, source, options, cluster);
      const operations = await cli.operations();
      const { detach, ...user } = attachTerminal(cli.terminal, (isTerminal) => {
        cli.out.clearProgress();
        if (isTerminal)
          cli.out.note('This is a temporary database. It is deleted when you leave its client.');
        else if (cli.terminal.isTerminal.stdin)
          cli.out.note('Type your statements, and end with Ctrl+D.');
      });
      const { database } = options;
      const request = { source: source.ref, decryption, cluster, dump, database, ...user };
      await operations.openDatabase(request, cli.context).finally(detach);
    }),
  );
}
