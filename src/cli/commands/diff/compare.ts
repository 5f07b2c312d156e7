import type { Command } from 'commander';
import { maskedTexts } from '../../../core/contents/changeTexts';
import { coreErrors } from '../../../core/errors';
import { unknownItemError } from '../../options/restoreChoices';
import type { Cli, WithCli } from '../../cli';
import { cliErrors } from '../../cliErrors';
import { requireCluster } from '../../configuration';
import { resolveClusterSecrets } from '../../secrets';
import {
  type DecryptionOptions,
  type ResolvedSource,
  resolveSource,
  resolveSourceDecryption,
  SOURCE_HELP,
  sourceDocument,
  withDecryptionOptions,
} from '../../lookup/source';
import { BackupArgument } from '../../options/atOption';
import { programCall } from '../../terminal/programCall';

interface Options extends DecryptionOptions {
  to: string;
}

export function compareCommand(program: Command, withCli: WithCli): void {
  withDecryptionOptions(
    program
      .command('compare')
      .description('compare an object of a swarm or DC/OS with its backup; for Consul, use "diff"')
      .addArgument(new BackupArgument('<source>', SOURCE_HELP))
      .argument('<id>', 'ID of the object, as shown in plans, e.g. service/web_api')
      .requiredOption('--to <cluster>', 'live cluster to compare with'),
  ).action(
    withCli<Options>(async (cli, [text = '', id = ''], options) => {
      const config = requireCluster(await cli.configuration(), options.to);
      await assertComparable(cli, config.system, id);
      const source = await resolveSource(cli, text);
      const backedUpText = await readObjectFromBackup(cli, source, id, options);
      const cluster = await resolveClusterSecrets(cli, config);
      const live = await (await cli.operations()).liveText({ cluster, id }, cli.context);
      const same = backedUpText === live;
      const { unifiedDiff } = await import('../../terminal/unifiedDiff');
      const [saved, now] = maskedTexts(backedUpText, live ?? '');
      const patch = same
        ? ''
        : unifiedDiff(
            { name: `${source.name} ${id}`, text: saved },
            {
              name: `${options.to} ${id}`,
              text: now,
              state: live === undefined ? 'missing' : 'now',
            },
          );
      cli.out.document({
        source: sourceDocument(source),
        cluster: options.to,
        id,
        same,
        there: live !== undefined,
        diff: patch,
      });
      if (same) {
        cli.out.text(`${id} is the same in ${source.name} and in "${options.to}".\n`);
        return;
      }
      cli.out.text(patch);
      throw cliErrors.different({
        message:
          live === undefined
            ? `${id} is not in "${options.to}" now.`
            : `${id} differs between ${source.name} and "${options.to}".`,
        ...(live === undefined && { next: 'The lines above show the object in the backup.' }),
      });
    }),
  );
}

async function assertComparable(cli: Cli, systemId: string, id: string): Promise<void> {
  const system = await cli.services.system(systemId);
  if (system === undefined) return;
  const kinds = system.capabilities.contents?.compare?.kinds ?? [];
  if (kinds.length === 0) {
    throw coreErrors.unsupported({
      message: `Objects of ${system.title} can't be compared.`,
      next: `To compare whole backups, run "${programCall()} diff".`,
    });
  }
  const kind = id.split('/')[0] ?? '';
  if (kinds.includes(kind)) return;
  throw cliErrors.usage({
    message: `"${id}" is not an object that can be compared.`,
    next: `Write KIND/NAME; kinds are ${kinds.join(', ')}.`,
  });
}

/** Reads the object from the backup, in the same format as the cluster returns it. */
async function readObjectFromBackup(
  cli: Cli,
  source: ResolvedSource,
  id: string,
  options: DecryptionOptions,
): Promise<string> {
  const decryption = await resolveSourceDecryption(cli, source, options);
  const operations = await cli.operations();
  const { text } = await operations.backupText(
    { source: source.ref, decryption, id, as: 'portable' },
    cli.context,
  );
  if (text !== undefined) return text;
  throw unknownItemError(
    id,
    `To find its ID, run "${programCall()} show BACKUP --contents" or "${programCall()} ls CLUSTER --live".`,
  );
}
