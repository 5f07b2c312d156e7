import type { Command } from 'commander';
import { DATABASE_KIND, lostTables } from '../../../core/contents/databaseChanges';
import { STDIN } from '../../../runtime/storage/stdinSource';
import { type Comparison, countByKind, type Difference } from '../../../core/contents/compare';
import { pathsOf } from '../../../core/contents/sharePaths';
import { throwIfCancelled } from '../../../core/errors';
import { defined } from '../../../core/util/defined';
import { changesText } from '../../../sheets/backup';
import { databaseTitle, tableChangeLines } from '../../../sheets/databaseChanges';
import { capitalised } from '../../../text/figures';
import type { Cli, WithCli } from '../../cli';
import { cliErrors } from '../../cliErrors';
import { requireCluster } from '../../configuration';
import { notComparedTexts } from '../../../sheets/search';
import type { ComparedSide, StoredSide } from '../../../runtime/indexing/tableOf';
import { resolveClusterSecrets } from '../../secrets';
import {
  type DecryptionOptions,
  type ResolvedSource,
  resolveIndexDecryption,
  resolveSource,
  SOURCE_HELP,
  sourceDocument,
  withDecryptionOptions,
} from '../../lookup/source';
import { collectValues } from '../../options/restoreChoices';
import { liveScopeOf, selectDifferences } from './diffSelection';
import { withPathHelp } from '../../lookup/missingPath';
import { isClusterName } from '../../lookup/backupArguments';
import { BackupArgument } from '../../options/atOption';

interface Options extends DecryptionOptions {
  to?: string;
  patch?: boolean;
  only?: string[];
}

const SIGNS = { added: '+', removed: '-', changed: '~' } as const;

export function diffCommand(program: Command, withCli: WithCli): void {
  withDecryptionOptions(
    program
      .command('diff')
      .description(
        'show the differences between two backups, or between a backup and the live cluster',
      )
      .addArgument(new BackupArgument('<before>', SOURCE_HELP))
      .addArgument(
        new BackupArgument(
          '[after]',
          'ID, ./FILE, or a name for the live cluster, not a backup, unless --at is given (default: the live cluster)',
        ),
      )
      .option('--to <cluster>', 'live cluster to compare with (default: the cluster of the backup)')
      .option(
        '--only <path>',
        'compare only this object or folder, as shown by "ls"; repeatable',
        collectValues,
      )
      .option('-p, --patch', 'also show each change as a diff, as for an object in --only'),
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
      const before = await storedSide(cli, first, options);
      const after =
        second === undefined || (await isClusterName(cli, second))
          ? await liveSide(cli, before.source, second ?? options.to)
          : await storedSide(cli, second, options);
      const sides = { before: before.side, after: after.side };
      const compared =
        options.patch === true || options.only !== undefined || [first, second].includes(STDIN)
          ? await compareValues(cli, sides, options)
          : await comparePaths(cli, sides);
      const { differences, notCompared, valuesNotCompared, databases } = compared;
      const lost = lostTables(databases ?? []);
      const counts = countByKind(differences);
      const isUnknown = databases?.some(({ state }) => state === 'unknown') === true;
      cli.out.document({
        before: sourceDocument(before.source),
        after: after.document,
        same: differences.length === 0 && !isUnknown,
        counts,
        differences,
        ...(notCompared !== 0 && { notCompared }),
        ...defined({ valuesNotCompared, databases }),
        ...(lost.length > 0 && { lostTables: lost }),
      });
      const leftOut = notComparedTexts(compared);
      for (const text of leftOut) cli.out.warn(text);
      if (differences.length === 0) {
        if (isUnknown) {
          throw cliErrors.notCompared({
            message: `It is not known whether ${after.name} differs from ${before.source.name}: a database could not be compared. The rest has no differences.`,
          });
        }
        const result = leftOut.length === 0 ? 'the same contents' : 'no differences in the rest';
        const where = options.only === undefined ? '' : ` at ${options.only.join(', ')}`;
        cli.out.text(`${before.source.name} and ${after.name} have ${result}${where}.\n`);
        return;
      }
      await compared.print();
      const names =
        'cluster' in after.side
          ? (['in the backup', 'now'] as const)
          : (['before', 'after'] as const);
      for (const database of databases?.filter(({ state }) => state === 'changed') ?? [])
        cli.out.text(
          `\n${[databaseTitle(database), ...tableChangeLines(database, names, Infinity)].join('\n  ')}\n`,
        );
      const kinds = Object.entries(counts).map(([kind, changes]) => changesText(changes, kind));
      throw cliErrors.different({
        message: `${'cluster' in after.side ? capitalised(after.name) : after.name} differs from ${before.source.name}: ${kinds.join('; ')}.`,
      });
    }),
  );
}

interface Sides {
  before: StoredSide;
  after: ComparedSide;
}

interface PrintableComparison extends Comparison {
  print(): Promise<void> | void;
}

const lineOf = ({ change, path }: Difference) => `${SIGNS[change]} ${path}\n`;

/** Uses the index, if it has the backups. */
async function comparePaths(cli: Cli, sides: Sides): Promise<PrintableComparison> {
  const operations = await cli.operations();
  const { differences, ...rest } = await operations.contentsDiff(sides, cli.context);
  const print = () => cli.out.text(differences.map(lineOf).join(''));
  return { ...rest, differences, print };
}

/** Reads both sides. They stay open until the process exits. */
async function compareValues(
  cli: Cli,
  sides: Sides,
  { only, patch }: Options,
): Promise<PrintableComparison> {
  const operations = await cli.operations();
  const before = await operations.contentsOpen(sides.before, cli.context);
  const after =
    'cluster' in sides.after
      ? await operations.contentsOpenLive(
          { ...sides.after, ...(await liveScopeOf(cli, sides.after.cluster, before, only)) },
          cli.context,
        )
      : await operations.contentsOpen(sides.after, cli.context);
  const sessions = { before, after };
  const all = await operations.contentsCompare({ ...sessions, limit: Infinity }, cli.context);
  const compared =
    only === undefined
      ? all
      : await selectDifferences(cli, sessions, all, only, (path, error) =>
          withPathHelp(cli, sides.before, path, error),
        );
  const print = async () => {
    const { changePatch } = await import('../../terminal/unifiedDiff');
    for (const difference of compared.differences) {
      throwIfCancelled(cli.context.signal);
      const { path } = difference;
      cli.out.text(lineOf(difference));
      if (difference.kind === DATABASE_KIND) continue;
      const isNamed = pathsOf(path, all.shares ?? []).some((named) => only?.includes(named));
      if (patch !== true && !isNamed) continue;
      const versions = await operations.contentsVersions({ ...sessions, path }, cli.context);
      cli.out.text(changePatch(path, versions.before, versions.after));
    }
  };
  return { ...compared, print };
}

/** A backup or a cluster, with its names for people and for `--json`. */
interface NamedSide {
  side: ComparedSide;
  name: string;
  document: object;
}

async function storedSide(
  cli: Cli,
  text: string,
  options: DecryptionOptions,
): Promise<NamedSide & { side: StoredSide; source: ResolvedSource }> {
  const source = await resolveSource(cli, text);
  const side = {
    source: source.ref,
    decryption: await resolveIndexDecryption(cli, source, options),
  };
  return { side, source, name: source.name, document: sourceDocument(source) };
}

async function liveSide(
  cli: Cli,
  before: ResolvedSource,
  clusterOption?: string,
): Promise<NamedSide> {
  const name = clusterOption ?? before.backup?.backup.manifest.cluster;
  if (name === undefined) {
    throw cliErrors.usage({
      message: `${before.name} is not in a backup folder, so its cluster is unknown.`,
      next: 'Name the cluster with --to, or a second backup.',
    });
  }
  const cluster = await resolveClusterSecrets(cli, requireCluster(await cli.configuration(), name));
  const live = `the live cluster "${name}"`;
  cli.out.note(`Comparing with ${live}.`);
  return { side: { cluster }, name: live, document: { cluster: name } };
}
