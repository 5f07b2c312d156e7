import type { Command } from 'commander';
import { isStored } from '../../core/backups/backup';
import { type ObjectVersion, versionBefore } from '../../core/history/objectHistory';
import { hasCode } from '../../core/errors';
import type { Table } from '../../core/model/sheet';
import { bytesText } from '../../text/figures';
import { listBackupsOf } from '../lookup/clusterBackups';
import { backupsWithCopiesIfNeeded, indexRequest } from '../lookup/searchedCopies';
import { withSimilarPath } from '../lookup/missingPath';
import { EXIT } from '../cliErrors';
import { requireCluster } from '../configuration';
import type { WithCli } from '../cli';
import {
  backupSource,
  type DecryptionOptions,
  resolveIndexDecryption,
  withDecryptionOptions,
} from '../lookup/source';
import { shortIdText, utcTimeText } from '../../text/terminal';
import { backupTimeText, noteHowToGetBack, printNotSearched } from '../terminal/searchOutput';
import { changePatch } from '../terminal/unifiedDiff';
import { isReadable } from '../../core/backups/policyBackup';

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
      const config = requireCluster(await cli.configuration(), name);
      const { backupFolder, name: cluster, system, policy } = config;
      const withCopies = await backupsWithCopiesIfNeeded(cli, config);
      const backups =
        withCopies ??
        (await listBackupsOf(cli, config, { locations: 'never' })).backups
          .filter(isStored)
          .filter(isReadable);
      const encrypted = backups
        .map(({ files: [file] }) => file)
        .find(({ manifest }) => manifest.encryption.kind !== 'none');
      const source = encrypted && backupSource({ backupFolder, backup: encrypted });
      const decryption = source ? await resolveIndexDecryption(cli, source, options) : {};
      const { patch: withPatches = false } = options;
      const operations = await cli.operations();
      const searched = { backupFolder, cluster, system, policy, withCopies };
      const index = indexRequest({ ...searched, decryption });
      const reportNotSearched = async () => {
        const parts = await operations.listNotSearched(searched, cli.context);
        for (const part of parts) printNotSearched(cli, cluster, part);
        return parts;
      };
      const { versions, unread, otherPaths } = await operations
        .contentsHistory({ ...index, path, texts: withPatches }, cli.context)
        .catch(async (error: unknown) => {
          if (!hasCode(error, 'contents.notThere')) throw error;
          await reportNotSearched();
          const { existing, deleted } = await operations.listPaths(index, cli.context);
          throw await withSimilarPath(error, path, [...existing, ...deleted]);
        });
      const patch = (version: ObjectVersion, at: number) =>
        patchText(path, version, versionBefore(versions, at));
      if (withPatches) cli.out.text(versions.map(patch).join('\n'));
      else cli.out.sheet({ tables: [versionsTable(versions)] });
      for (const { id, error } of unread) cli.out.warn(`${id} could not be read: ${error.message}`);
      // A script must not conclude that there were no other versions.
      if (unread.length > 0) cli.outcome.exit = EXIT.incomplete;
      // Last, so that a location that does not respond does not delay the versions.
      const notSearched = await reportNotSearched();
      const last = versions.at(-1);
      if (last?.change === 'removed' && last.after !== undefined) {
        const savedPath = otherPaths?.[last.after.id] ?? path;
        await noteHowToGetBack(cli, [{ cluster, system, path: savedPath, backup: last.after }]);
      }
      cli.out.document({
        cluster,
        path,
        versions: versions.map(versionDocument),
        unread,
        ...(notSearched.length > 0 && { notSearched }),
      });
    }),
  );
}

function versionsTable(versions: readonly ObjectVersion[]): Table {
  const titles = ['Backup of', 'Change', 'Size', 'Previous backup of', 'ID'];
  const rows = versions.map((version) => {
    const { change, id, after, size } = version;
    const [changeLabel, since] = after
      ? [CHANGE_LABELS[change], utcTimeText(after.created)]
      : ['first seen', ''];
    return {
      cells: [
        backupTimeText(version),
        changeLabel,
        size === undefined ? '' : bytesText(size),
        since,
        { text: id, short: shortIdText(id) },
      ],
    };
  });
  const columns = titles.map((title) => ({ title }));
  return { id: 'versions', title: '', noun: ['version', 'versions'], columns, rows };
}

function versionDocument({ shown: _, ...version }: ObjectVersion): object {
  return version;
}

/** Formats a version's change as a unified diff. */
function patchText(
  path: string,
  version: ObjectVersion,
  before: ObjectVersion | undefined,
): string {
  const { change, after, id } = version;
  const since = after === undefined ? '' : `, after ${utcTimeText(after.created)}`;
  const changeLabel = after === undefined ? 'first seen' : CHANGE_LABELS[change];
  const head = `${changeLabel} in the backup of ${backupTimeText(version)}${since} (${id})\n`;
  if ([before, version].some((one) => one?.kind !== undefined && one.shown === undefined)) {
    return `${head}A backup could not be read.\n`;
  }
  return head + changePatch(path, before?.shown, version.shown);
}
