import { type Command, Option } from 'commander';
import { comparePaths } from '../../../core/contents/pathIndex';
import { isRawPath } from '../../../core/contents/rawRecords';
import { notSearchedText, RAW_HINT } from '../../../sheets/search';
import { counted, skippedFilesText, truncatedListText } from '../../../text/figures';
import { readAllPages, openContents, unlockSource } from '../../lookup/openContents';
import type { WithCli } from '../../cli';
import { sourceDocument, SOURCE_HELP, withDecryptionOptions } from '../../lookup/source';
import { findInAllBackups, type FindOptions } from './findAll';
import { BackupArgument } from '../../options/atOption';
import { programCall } from '../../terminal/programCall';

export function findCommand(program: Command, withCli: WithCli): void {
  const command = program
    .command('find')
    .description('search a backup, or all backups, for text in paths and values')
    .addArgument(
      new BackupArgument('<source>', `${SOURCE_HELP}; leave it out with --all and --cluster`),
    )
    .argument('<text>', 'text to find; case is ignored')
    .option(
      '--all',
      'search all backups of all clusters; for a password, leave out the text to be asked for it, or use - for standard input',
    )
    .addOption(new Option('--cluster <name>', 'like --all, but for one cluster').conflicts('at'))
    .addOption(
      new Option('--by <where>', 'search only paths, or only values').choices(['path', 'value']),
    )
    .option('--show-secrets', 'also search tokens and passwords');
  // With these options, the only argument is the text, and it may be asked for.
  for (const name of ['all', 'cluster']) {
    command.on(`option:${name}`, () => {
      for (const argument of command.registeredArguments) argument.argOptional();
    });
  }
  withDecryptionOptions(command).action(
    withCli<FindOptions>(async (cli, args, options) => {
      if (options.all === true || options.cluster !== undefined) {
        return findInAllBackups(cli, args, options);
      }
      const [text = '', searchText = ''] = args;
      const unlocked = await unlockSource(cli, text, options);
      const { source, operations, session } = await openContents(cli, unlocked);
      const { by, showSecrets: secrets = false } = options;
      const request = { session, text: searchText, by, secrets };
      const backupHas = { files: false, secretsLeft: 0, undecoded: [] as string[] };
      const inObjects = await readAllPages(async (query) => {
        const page = await operations.contentsFind({ ...request, ...query }, cli.context);
        backupHas.files = page.files !== undefined && by !== 'path';
        backupHas.secretsLeft += page.secretsLeft ?? 0;
        backupHas.undecoded = page.undecoded ?? [];
        return { ...page, items: page.found };
      });
      // No paging, because each page would read the whole backup again.
      const unpagedRequest = { ...request, limit: Infinity };
      const {
        found: inFiles,
        left: skipped,
        secretsLeft: keysLeft = 0,
      } = backupHas.files
        ? await operations.contentsFindInFiles(unpagedRequest, cli.context)
        : { found: [], left: { binary: 0, large: 0 } };
      const found = [...inObjects, ...inFiles].sort((a, b) => comparePaths(a.path, b.path));
      const { undecoded } = backupHas;
      const secretsLeft = backupHas.secretsLeft + keysLeft;
      cli.out.document({
        source: sourceDocument(source),
        found,
        ...(backupHas.files && { left: skipped }),
        ...(secretsLeft > 0 && { secretsLeft }),
        ...(undecoded.length > 0 && { undecoded }),
      });
      const paths = found.map(({ path }) => path);
      const rawLast = paths.toSorted((a, b) => Number(isRawPath(a)) - Number(isRawPath(b)));
      cli.out.text(rawLast.map((path) => `${path}\n`).join(''));
      if (found.length === 0) cli.out.note(`No matches in ${source.name}.`);
      if (found.some(({ path }) => isRawPath(path))) cli.out.note(RAW_HINT);
      const skippedText = skippedFilesText(skipped);
      if (skippedText !== '') cli.out.note(`Not searched: ${skippedText}.`);
      if (undecoded.length > 0) {
        const parts = notSearchedText({ reason: 'undecoded', paths: undecoded });
        cli.out.note(
          `Not searched: ${parts} (${truncatedListText(undecoded, 3)}). If a key is missing, "${programCall()} cat" of the part says how to give it.`,
        );
      }
      if (secretsLeft > 0) cli.out.note(secretsLeftText(secretsLeft, secrets));
    }),
  );
}

function secretsLeftText(count: number, areSecretsSearched: boolean): string {
  return areSecretsSearched
    ? `Not searched: ${counted(count, 'secret value')} that the backup does not contain.`
    : `Not searched: masked secrets in ${counted(count, 'object')}. To search them, add --show-secrets.`;
}
