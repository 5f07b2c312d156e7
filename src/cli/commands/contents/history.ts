import type { Command } from 'commander';
import { formatValue } from '../../../core/contents/formatValue';
import type { ObjectVersion } from '../../../core/contents/history';
import type { Table } from '../../../core/sheet';
import { bytesText } from '../../../text/figures';
import { listBackups } from '../../lookup/folderBackups';
import { requireCluster } from '../../configuration';
import type { WithCli } from '../../cli';
import { backupSource, resolveIndexDecryption, withDecryptionOptions } from '../../lookup/source';
import type { DecryptionOptions } from '../../lookup/source';
import { utcTimeText } from '../../../text/terminal';
import { unifiedDiff } from '../../terminal/unifiedDiff';

interface Options extends DecryptionOptions {
  patch?: boolean;
}

const CHANGE_LABELS = { added: 'added', changed: 'changed', removed: 'deleted' } as const;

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
      const { backupFolder, name: cluster } = requireCluster(await cli.configuration(), name);
      const { found } = await listBackups(cli, { cluster, adopt: false });
      const encryptedBackup = found.find(
        ({ backup }) => backup.state === 'present' && backup.manifest.encryption.kind !== 'none',
      );
      const decryption =
        encryptedBackup === undefined
          ? {}
          : await resolveIndexDecryption(cli, backupSource(encryptedBackup), options);
      const { patch: withPatches = false } = options;
      const { versions, unread } = await (
        await cli.operations()
      ).contentsHistory(
        { backupFolder, cluster, path, texts: withPatches, decryption },
        cli.context,
      );
      cli.out.document({ cluster, path, versions: versions.map(versionDocument), unread });
      const patch = (version: ObjectVersion, at: number) =>
        patchText(path, version, versions[at - 1]);
      if (withPatches) cli.out.text(versions.map(patch).join('\n'));
      else cli.out.sheet({ tables: [versionsTable(versions)] });
      for (const { id, error } of unread) cli.out.warn(`${id} could not be read: ${error.message}`);
    }),
  );
}

function versionsTable(versions: readonly ObjectVersion[]): Table {
  const titles = ['First seen in backup of', 'What', 'Size', 'After', 'Backup'];
  const rows = versions.map(({ change, id, created, after, size }) => {
    const [changeLabel, since] = after
      ? [CHANGE_LABELS[change], utcTimeText(after.created)]
      : ['there', ''];
    return {
      cells: [
        utcTimeText(created),
        changeLabel,
        size === undefined ? '' : bytesText(size),
        since,
        id,
      ],
    };
  });
  const columns = titles.map((title) => ({ title }));
  return { id: 'versions', title: '', noun: ['version', 'versions'], columns, rows };
}

function versionDocument({ content: _, ...version }: ObjectVersion): object {
  return version;
}

/** Formats a version's change as a unified diff. */
function patchText(
  path: string,
  version: ObjectVersion,
  before: ObjectVersion | undefined,
): string {
  const { change, created, after, id } = version;
  const since = after === undefined ? '' : `, after ${utcTimeText(after.created)}`;
  const changeLabel = after === undefined ? 'there' : CHANGE_LABELS[change];
  const head = `${changeLabel} in the backup of ${utcTimeText(created)}${since} (${id})\n`;
  const [oldText, newText] = [versionText(before), versionText(version)];
  if (oldText === undefined || newText === undefined) return `${head}Too long to show.\n`;
  if (oldText === newText && version.content?.masked === true) {
    return `${head}The difference is masked. To see a version, use "cluster-backup cat --show-secrets".\n`;
  }
  const patch = unifiedDiff(
    { name: path, text: oldText },
    { name: path, text: newText, state: '' },
  );
  return head + patch;
}

/** Returns undefined if the content is too long. */
function versionText(version: ObjectVersion | undefined): string | undefined {
  if (version === undefined || version.change === 'removed') return '';
  return version.content && formatValue(Buffer.from(version.content.bytes)).text;
}
