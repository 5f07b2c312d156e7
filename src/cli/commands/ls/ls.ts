import type { Command } from 'commander';
import { pathNotFoundError } from '../../../core/contents/errors';
import { isDumpId } from '../../../core/model/dumpId';
import { tablesCanBeLoaded } from '../../../core/model/tablePaths';
import { rowCountText } from '../../../sheets/databases';
import type { ContentsEntry } from '../../../core/ports';
import { bytesText, counted } from '../../../text/figures';
import { withPathHelp } from '../../lookup/missingPath';
import type { WithCli } from '../../cli';
import {
  type DecryptionOptions,
  resolveIndexDecryption,
  resolveSource,
  SOURCE_HELP,
  sourceDocument,
  withDecryptionOptions,
} from '../../lookup/source';
import { BackupArgument } from '../../options/atOption';

export function lsCommand(program: Command, withCli: WithCli): void {
  withDecryptionOptions(
    program
      .command('ls')
      .description('list the contents of a backup, folder by folder')
      .addArgument(new BackupArgument('<source>', SOURCE_HELP))
      .argument('[path]', 'folder to list, e.g. kv/app/ (default: the top folder)')
      .option('--live', 'name a cluster, and list what runs in it now'),
  ).action(
    withCli<DecryptionOptions & { live?: boolean }>(
      async (cli, [text = '', path = ''], options) => {
        if (options.live) {
          // The root group of Marathon is "marathonGroup//".
          const id = path.replace(/(?<!\/)\/$/, '') || undefined;
          return (await import('./contents')).printLiveContents(cli, text, id);
        }
        const source = await resolveSource(cli, text);
        const decryption = await resolveIndexDecryption(cli, source, options);
        const request = { source: source.ref, decryption, path };
        const operations = await cli.operations();
        const entries = await operations.contentsFolder(request, cli.context);
        if (entries.length === 0 && path !== '')
          throw await withPathHelp(cli, request, path, pathNotFoundError(path));
        cli.out.document({
          source: sourceDocument(source),
          path,
          entries: entries.map(entryDocument),
        });
        if (entries.length === 0) cli.out.text(`${source.name} is empty.\n`);
        // In JSON, the path of an object gives only that object.
        if (
          !cli.out.options.json &&
          entries.some((entry) => entry.path === path && isDump(entry))
        ) {
          const inside = { ...request, path: `${path}/` };
          entries.push(...(await operations.contentsFolder(inside, cli.context)));
        }
        const columns = ['Path', 'Kind', 'Contains'].map((title) => ({ title }));
        const rows = entries.map((entry) => ({ cells: entryRow(entry) }));
        const noun = ['entry', 'entries'] as const;
        cli.out.sheet({ tables: [{ id: 'entries', title: '', noun, columns, rows }] });
        const dump = entries.find((entry) => isDump(entry) && tablesCanBeLoaded(entry.path));
        if (dump !== undefined && dump.path !== path)
          cli.out.note(`To see the databases and tables in a dump, list ${dump.path}/`);
      },
    ),
  );
}

function isDump({ path, kind, rowCount }: ContentsEntry): boolean {
  return isDumpId(path) && kind !== 'folder' && rowCount === undefined;
}

/** Returns an entry with its documented member names. */
function entryDocument({ objectCount, rowCount, ...entry }: ContentsEntry): object {
  return { ...entry, things: objectCount, rows: rowCount?.rows, isEstimate: rowCount?.isEstimate };
}

function entryRow({ path, kind, size, objectCount, rowCount }: ContentsEntry): string[] {
  if (rowCount) return [path, kind, rowCountText(rowCount, rowCount.noun)];
  if (size === undefined) return [path, kind, 'not known'];
  return [
    path,
    kind,
    objectCount === undefined ? bytesText(size) : counted(objectCount, 'entry', 'entries'),
  ];
}
