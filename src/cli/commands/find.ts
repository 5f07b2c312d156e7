import { Option } from 'commander';
import type { Command } from 'commander';
import { comparePaths } from '../../core/contents/pathIndex';
import type { Found } from '../../core/contents/search';
import { filesLeftText } from '../../text/figures';
import { allPages, openContents } from '../openContents';
import type { WithCli } from '../cli';
import { sourceDocument, SOURCE_HELP, withDecryptionOptions } from '../source';
import type { DecryptionOptions } from '../source';

interface Options extends DecryptionOptions {
  by?: Found['by'];
  showSecrets?: boolean;
}

export function findCommand(program: Command, withCli: WithCli): void {
  withDecryptionOptions(
    program
      .command('find')
      .description('search a backup for text in paths and values')
      .argument('<source>', SOURCE_HELP)
      .argument('<text>', 'text to find; case is ignored in paths, but not in values')
      .addOption(
        new Option('--by <where>', 'search only paths, or only values').choices(['path', 'value']),
      )
      .option('--show-secrets', 'also search tokens and passwords'),
  ).action(
    withCli<Options>(async (cli, [text = '', wanted = ''], options) => {
      const { source, operations, session } = await openContents(cli, text, options);
      const { by, showSecrets: secrets = false } = options;
      const request = { session, text: wanted, by, secrets };
      const there = { files: false };
      const kept = await allPages(async (query) => {
        const page = await operations.contentsFind({ ...request, ...query }, cli.context);
        there.files = page.files !== undefined && by !== 'path';
        return { ...page, items: page.found };
      });
      // No paging, because each page would read the whole backup again.
      const all = { ...request, limit: Infinity };
      const { found: inFiles, left } = there.files
        ? await operations.contentsFindInFiles(all, cli.context)
        : { found: [], left: { binary: 0, large: 0 } };
      const found = [...kept, ...inFiles].sort((a, b) => comparePaths(a.path, b.path));
      cli.out.document({ source: sourceDocument(source), found, ...(there.files && { left }) });
      cli.out.text(found.map(({ path }) => `${path}\n`).join(''));
      if (found.length === 0) cli.out.note(`No matches in ${source.name}.`);
      const leftText = filesLeftText(left);
      if (leftText !== '') cli.out.note(`Not searched: ${leftText}.`);
    }),
  );
}
