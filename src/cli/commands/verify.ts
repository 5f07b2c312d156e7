import type { Command } from 'commander';
import { fromErrorInfo } from '../../core/errors';
import { lacksText } from '../../core/model';
import { cliErrors } from '../cliErrors';
import type { WithCli } from '../cli';
import {
  chooseSource,
  decryptionOf,
  SOURCE_HELP,
  sourceDocument,
  withDecryptionOptions,
} from '../source';
import type { DecryptionOptions } from '../source';
import { holdsText } from '../../text/terminal';
import { verifyDue } from './verifyDue';
import { bytesText, counted } from '../../text/figures';

interface Options extends DecryptionOptions {
  due?: boolean;
  all?: boolean;
}

export function verifyCommand(program: Command, withCli: WithCli): void {
  withDecryptionOptions(
    program
      .command('verify')
      .description('verify a backup: read all of it, and check checksums and records')
      .argument('[source]', `${SOURCE_HELP}; with --due, the name of a cluster`)
      .option('--due', 'verify the backups that are due according to the policy')
      .option('--all', 'with --due: for all clusters that have a policy'),
  ).action(
    withCli<Options>(async (cli, [text], options) => {
      const { due, all } = options;
      if (due) return verifyDue(cli, text, all === true);
      if (text === undefined || all) {
        throw cliErrors.usage({
          message: all ? '--all can only be used with --due.' : 'No backup was named.',
          next: 'Name a backup or a file, or add --due and a cluster.',
        });
      }
      const source = await chooseSource(cli, text);
      const decryption = await decryptionOf(cli, source, options);
      const operations = await cli.operations();
      const result = await operations.verify({ source: source.ref, decryption }, cli.context);
      const { verification, report, encryption, storedSha256, storedBytes, error } = result;
      cli.out.document({
        source: sourceDocument(source),
        verification,
        encryption,
        storedBytes,
        // Of a damaged file only a part was read, and the hash is of that part.
        ...(error === undefined ? { storedSha256 } : {}),
        report,
      });
      if (error !== undefined) {
        cli.out.text(`DAMAGED  ${source.name}\n`);
        throw fromErrorInfo(error);
      }
      const records = report.stats.reduce((sum, row) => sum + row.count, 0);
      const facts = [
        bytesText(storedBytes),
        // A format that knows no records has counts of its own.
        records === 0 ? undefined : counted(records, 'record'),
        holdsText(report.identity.index, report.counts),
      ];
      const { incomplete } = source.backup?.backup.manifest ?? {};
      if (incomplete !== undefined)
        cli.out.warn(`The backup is incomplete. ${lacksText(incomplete)}`);
      cli.out.text(`OK  ${source.name}: ${facts.filter((f) => f !== undefined).join(', ')}\n`);
    }),
  );
}
