import type { Command } from 'commander';
import { contentsErrors, pathNotFoundError, unreadableError } from '../../core/contents/errors';
import { formatValue } from '../../core/contents/formatValue';
import type { SharedObject } from '../../core/contents/share';
import { hasPrivateKey } from '../../core/masking/shapes';
import { bytesText } from '../../text/figures';
import { cliErrors } from '../cliErrors';
import { readAllPages, openContents, unlockSource } from '../lookup/openContents';
import {
  findSavedTable,
  printTable,
  type TableOptions,
  withTableOptions,
} from '../lookup/savedTable';
import { withPathHelp } from '../lookup/missingPath';
import type { WithCli } from '../cli';
import {
  type DecryptionOptions,
  SOURCE_HELP,
  sourceDocument,
  withDecryptionOptions,
} from '../lookup/source';
import { writeResult } from '../terminal/writeResult';
import { BackupArgument } from '../options/atOption';
import { programCall } from '../terminal/programCall';

interface Options extends DecryptionOptions, TableOptions {
  showSecrets?: boolean;
  export?: boolean;
  all?: boolean;
}

export function catCommand(program: Command, withCli: WithCli): void {
  const command = program
    .command('cat')
    .description('print one object of a backup, such as the value of a key, a file or a table')
    .addArgument(new BackupArgument('<source>', SOURCE_HELP))
    .argument('[path]', 'path, as shown by "ls" and "find" (default with --all: everything)')
    .option('--show-secrets', 'show tokens and passwords instead of masking them')
    .option('--all', 'print all objects in a folder, without secrets')
    .option(
      '--export',
      "print all objects in a folder, in the import format of the system's own tool",
    );
  withDecryptionOptions(withTableOptions(command)).action(
    withCli<Options>(async (cli, [text = '', path = ''], options) => {
      if (path === '' && !options.all) {
        throw cliErrors.usage({
          message: 'No path was given.',
          next: `To see the paths, run "${programCall()} ls ${text}". To print everything, add --all.`,
        });
      }
      const unlocked = await unlockSource(cli, text, options);
      const table = await findSavedTable(cli, unlocked, path, options);
      if (table !== undefined) return printTable(cli, table);
      const { source, decryption, operations, session } = await openContents(cli, unlocked);
      const fail = async (error: unknown): Promise<never> => {
        throw await withPathHelp(cli, { source: source.ref, decryption }, path, error);
      };
      const folder = path === '' || path.endsWith('/') ? path : `${path}/`;
      const secrets = options.showSecrets ?? false;
      if (options.all) {
        const objects = await readAllPages(async (query) => {
          const request = { session, folder, secrets, ...query };
          const page = await operations.contentsShare(request, cli.context);
          return { ...page, items: page.objects };
        });
        if (objects.length === 0) await fail(pathNotFoundError(folder));
        cli.out.document({ source: sourceDocument(source), path: folder, things: objects });
        cli.out.text(objects.map(objectText).join('\n'));
        const [first, ...others] = objects.filter(({ unreadable }) => unreadable);
        if (first?.unreadable) throw unreadableError(first.path, first.unreadable, others.length);
        return;
      }
      if (options.export) {
        const all = await readAllPages(async (query) => {
          const page = await operations.contentsExport({ session, folder, ...query }, cli.context);
          return { ...page, items: page.exported };
        });
        if (all.length === 0) await fail(pathNotFoundError(folder));
        cli.out.clearProgress();
        const json = Buffer.from(`${JSON.stringify(all, null, '\t')}\n`);
        await writeResult(cli.terminal, json, { mayBeCut: true });
        return;
      }
      // A script that reads one key or file must get its bytes, never the mask.
      const isForProgram = cli.out.options.json || !cli.terminal.isTerminal.stdout;
      const read = await operations
        .contentsRead(
          { session, path, secrets: secrets || (isForProgram ? 'ifVerbatim' : false) },
          cli.context,
        )
        .catch(fail);
      if (read.unreadable) throw unreadableError(path, read.unreadable);
      const { kind, facts, masked } = read;
      const bytes = Buffer.from(read.bytes);
      if (!secrets && ['file', 'hardlink'].includes(kind) && isForProgram && hasPrivateKey(bytes))
        throw contentsErrors.privateKey({
          message: `${path} contains a private key, so it was not printed.`,
        });
      const { form, text: shown } = formatValue(bytes);
      const value =
        form === 'binary' ? { base64: bytes.toString('base64') } : { text: bytes.toString('utf8') };
      cli.out.document({
        source: sourceDocument(source),
        path,
        kind,
        form,
        ...value,
        facts,
        ...(masked && { masked }),
      });
      if (masked === true) cli.out.warn('Secrets are masked. To show them, add --show-secrets.');
      if (cli.out.options.json) return;
      // A file or pipe gets the exact bytes. A terminal gets readable text without control characters.
      if (!cli.terminal.isTerminal.stdout)
        await writeResult(cli.terminal, bytes, { mayBeCut: true });
      else cli.out.text(shown === '' || shown.endsWith('\n') ? shown : `${shown}\n`);
    }),
  );
}

/** Formats an object with a header, as `tail` does for several files. */
function objectText({ path, size, text, base64, unreadable }: SharedObject): string {
  const shown = text ?? base64 ?? `(${unreadable ? "can't be read" : bytesText(size)})`;
  return `==> ${path} <==\n${shown}${shown.endsWith('\n') ? '' : '\n'}`;
}
