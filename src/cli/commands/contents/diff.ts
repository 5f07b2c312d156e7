import type { Command } from 'commander';
import { STDIN } from '../../../app/stdinSource';
import { countByKind } from '../../../core/contents/compare';
import { changesText } from '../../../sheets/backup';
import type { Cli, WithCli } from '../../cli';
import { cliErrors } from '../../cliErrors';
import { requireCluster } from '../../configuration';
import { counted } from '../../../text/figures';
import { readAllPages, openContents } from '../../lookup/openContents';
import type { OpenedContents } from '../../lookup/openContents';
import { resolveClusterSecrets } from '../../secrets';
import { sourceDocument, SOURCE_HELP, withDecryptionOptions } from '../../lookup/source';
import type { DecryptionOptions } from '../../lookup/source';

interface Options extends DecryptionOptions {
  to?: string;
}

const SIGNS = { added: '+', removed: '-', changed: '~' } as const;

export function diffCommand(program: Command, withCli: WithCli): void {
  withDecryptionOptions(
    program
      .command('diff')
      .description('show the differences between two backups, or between a backup and the cluster')
      .argument('<before>', SOURCE_HELP)
      .argument('[after]', 'second backup (default: the current contents of the cluster)')
      .option('--to <cluster>', 'cluster to compare with (default: the cluster of the backup)'),
  ).action(
    withCli<Options>(async (cli, [first = '', second], options) => {
      if (second !== undefined && options.to !== undefined) {
        throw cliErrors.usage({
          message: 'Both a second backup and a cluster were named.',
          next: 'Remove one of them.',
        });
      }
      if (first === STDIN && second === STDIN) {
        throw cliErrors.usage({
          message: 'Only one of the two backups can come from standard input.',
          next: 'Use a file for the other one.',
        });
      }
      const before = await openContents(cli, first, options);
      const after =
        second === undefined
          ? await openLiveCluster(cli, before, options.to)
          : await openSecondBackup(cli, second, options);
      let notCompared = 0;
      const differences = await readAllPages(async (query) => {
        const sessions = { before: before.session, after: after.session };
        const page = await before.operations.contentsCompare(
          { ...sessions, ...query },
          cli.context,
        );
        notCompared += page.notCompared;
        return { ...page, items: page.differences };
      });
      const counts = countByKind(differences);
      cli.out.document({
        before: sourceDocument(before.source),
        after: after.document,
        same: differences.length === 0,
        counts,
        differences,
        ...(notCompared !== 0 && { notCompared }),
      });
      if (notCompared > 0) {
        const objectCount = counted(notCompared, 'object');
        cli.out.warn(
          `${objectCount} not compared: only one side contains them, and the other is a partial backup.`,
        );
      }
      if (differences.length === 0) {
        cli.out.text(`${before.source.name} and ${after.name} have the same contents.\n`);
        return;
      }
      cli.out.text(differences.map(({ change, path }) => `${SIGNS[change]} ${path}\n`).join(''));
      const kinds = Object.entries(counts).map(([kind, one]) => `${kind} ${changesText(one)}`);
      throw cliErrors.different({
        message: `${after.name} differs from ${before.source.name}: ${kinds.join('; ')}.`,
      });
    }),
  );
}

/** What the first backup is compared with: a second backup or the cluster. */
interface ComparisonTarget {
  session: number;
  name: string;
  document: object;
}

async function openSecondBackup(
  cli: Cli,
  text: string,
  options: DecryptionOptions,
): Promise<ComparisonTarget> {
  const { session, source } = await openContents(cli, text, options);
  return { session, name: source.name, document: sourceDocument(source) };
}

async function openLiveCluster(
  cli: Cli,
  before: OpenedContents,
  clusterOption?: string,
): Promise<ComparisonTarget> {
  const name = clusterOption ?? before.source.backup?.backup.manifest.cluster;
  if (name === undefined) {
    throw cliErrors.usage({
      message: `${before.source.name} is not in a vault, so its cluster is unknown.`,
      next: 'Name the cluster with --to, or a second backup.',
    });
  }
  const cluster = await resolveClusterSecrets(cli, requireCluster(await cli.configuration(), name));
  const session = await before.operations.contentsOpenLive({ cluster }, cli.context);
  return { session, name: `"${name}"`, document: { cluster: name } };
}
