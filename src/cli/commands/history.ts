import type { Command } from 'commander';
import { layOut } from '../../core/contents/layOut';
import type { Version } from '../../core/contents/history';
import type { Table } from '../../core/sheet';
import { bytesText } from '../../text/figures';
import { listBackups } from '../backups';
import { clusterNamed } from '../configuration';
import type { WithCli } from '../cli';
import { backupSource, decryptionOf, withDecryptionOptions } from '../source';
import type { DecryptionOptions } from '../source';
import { timeText } from '../../text/terminal';
import { unifiedDiff } from '../unifiedDiff';

interface Options extends DecryptionOptions {
  patch?: boolean;
}

const WORDS = { added: 'added', changed: 'changed', removed: 'deleted' } as const;

export function historyCommand(program: Command, withCli: WithCli): void {
  withDecryptionOptions(
    program
      .command('history')
      .description(
        'show when an object was added, changed or deleted, across all backups of a cluster',
      )
      .argument('<cluster>', 'name of a cluster of the configuration')
      .argument('<path>', 'path, as shown by "ls" and "find"')
      .option('-p, --patch', 'show each change as a diff'),
  ).action(
    withCli<Options>(async (cli, [name = '', path = ''], options) => {
      const { vault, name: cluster } = clusterNamed(await cli.configuration(), name);
      const { found } = await listBackups(cli, { cluster, adopt: false });
      const sealed = found.find(
        ({ backup }) => backup.state === 'present' && backup.manifest.encryption.kind !== 'none',
      );
      const decryption =
        sealed === undefined ? {} : await decryptionOf(cli, backupSource(sealed), options);
      const { patch: texts = false } = options;
      const { versions, unread } = await (
        await cli.operations()
      ).contentsHistory({ vault, cluster, path, texts, decryption }, cli.context);
      cli.out.document({ cluster, path, versions: versions.map(documentOf), unread });
      const patch = (version: Version, at: number) => patchText(path, version, versions[at - 1]);
      if (texts) cli.out.text(versions.map(patch).join('\n'));
      else cli.out.sheet({ tables: [versionsTable(versions)] });
      for (const { id, error } of unread) cli.out.warn(`${id} could not be read: ${error.message}`);
    }),
  );
}

function versionsTable(versions: readonly Version[]): Table {
  const titles = ['First seen in backup of', 'What', 'Size', 'After', 'Backup'];
  const rows = versions.map(({ change, id, created, after, size }) => {
    const [what, since] = after ? [WORDS[change], timeText(after.created)] : ['there', ''];
    return {
      cells: [timeText(created), what, size === undefined ? '' : bytesText(size), since, id],
    };
  });
  const columns = titles.map((title) => ({ title }));
  return { id: 'versions', title: '', noun: ['version', 'versions'], columns, rows };
}

function documentOf({ content: _, ...version }: Version): object {
  return version;
}

/** Formats a version's change as a unified diff. */
function patchText(path: string, version: Version, before: Version | undefined): string {
  const { change, created, after, id } = version;
  const since = after === undefined ? '' : `, after ${timeText(after.created)}`;
  const what = after === undefined ? 'there' : WORDS[change];
  const head = `${what} in the backup of ${timeText(created)}${since} (${id})\n`;
  const [was, is] = [textOf(before), textOf(version)];
  if (was === undefined || is === undefined) return `${head}Too long to show.\n`;
  const patch = unifiedDiff({ name: path, text: was }, { name: path, text: is, state: '' });
  return head + patch;
}

/** Returns undefined if the content is too long. */
function textOf(version: Version | undefined): string | undefined {
  if (version === undefined || version.change === 'removed') return '';
  return version.content && layOut(Buffer.from(version.content.bytes)).text;
}
