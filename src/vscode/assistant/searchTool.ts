import * as z from 'zod';
import type { HistoryMatch, NotSearched } from '../../core/search/searchResults';
import { searchMachines } from '../store/searchMachines';
import { findClusters, nameOf } from './lookup';
import { reportProblem } from './problems';
import { PAGING, firstOf, pageOf, shownBackupRef, shownPath, withoutDigest } from './results';
import { defineTool, inputText } from './tool';

/** Limits the memory of the editor's process. */
const MAX_MATCHES = 2000;

const RAW_RECORDS =
  'Raw records, such as statuses and earlier versions. "cluster-backup find" searches them.';

const NOT_SEARCHED: Readonly<Record<NotSearched['reason'], string>> = {
  masked: 'Files, and values that may contain a secret, are never searched.',
  noValue: 'Secrets are never searched.',
  undecoded: 'Encrypted and compressed parts are not searched.',
  binary: 'Binary values are not searched.',
  large: 'Large files are not searched.',
  locked: 'Encrypted backups could not be opened.',
  unreadable: 'Backups could not be read.',
  onlyCopies: 'Backups that exist only as copies are not searched.',
  vanished: 'Backups have vanished from the backup folder.',
  location: 'A location of copies could not be listed.',
  notImported: 'Files in the backup folder are not imported yet.',
  onPlatform: 'Backups on the platform can’t be searched.',
  notBrowsable: 'Backups of this cluster type can’t be searched.',
  noBackups: 'The backup folder has no backup of this cluster.',
};

export const searchTool = defineTool(
  {
    text: inputText,
    // Never both, because the number of skipped values would then depend on the text.
    in: z.enum(['paths', 'values']).optional(),
    cluster: inputText.optional(),
    ...PAGING,
  },
  async (input, context) => {
    const { text } = input;
    const by = input.in === 'values' ? 'value' : 'path';
    const entries = findClusters(input.cluster, context);
    const names = entries.map((entry) => nameOf(entry, context));
    const matches = new Map<string, { at: number; match: HistoryMatch }>();
    const skipped: { at: number; part: NotSearched }[] = [];
    let tooMany: string | undefined;
    const isVisible = ({ path }: HistoryMatch) =>
      by === 'value' || withoutDigest(path).toLowerCase().includes(text.toLowerCase());

    const clusters = await Promise.all(
      entries.map(async (entry) => ({ entry, decryption: await context.decryptionOf(entry) })),
    );
    await searchMachines(
      clusters,
      {
        text,
        by,
        secrets: false,
        guarded: true,

        onFound: (at, found) => {
          for (const match of found.matches.filter(isVisible)) {
            const key = `${at} ${match.path}`;
            if (matches.size < MAX_MATCHES || matches.has(key)) matches.set(key, { at, match });
            else tooMany = `Only ${MAX_MATCHES} matches were kept. Search for a longer text.`;
          }
          return Promise.resolve();
        },
        onNotSearched: (at, parts) => {
          skipped.push(...parts.map((part) => ({ at, part })));
          return Promise.resolve();
        },
      },
      (on, params) => context.call(on, 'searchAllBackups', params, { own: true }),
    );

    const sorted = [...matches.values()].sort(
      (a, b) => a.at - b.at || (a.match.path < b.match.path ? -1 : 1),
    );
    return {
      matches: pageOf(sorted, input, ({ at, match: { path, kind, inNewest, periods } }) => ({
        cluster: names[at],
        path: shownPath(path),
        kind,
        inNewestBackup: inNewest ?? 'unknown',
        periods: firstOf(periods.toReversed(), 3, ({ first, last }) => ({
          first: shownBackupRef(first, context),
          last: shownBackupRef(last, context),
        })),
      })),
      tooMany,
      neverSearched: by === 'value' ? RAW_RECORDS : undefined,
      notSearched: firstOf(skipped, 50, ({ at, part }) => ({
        cluster: names[at],
        reason: NOT_SEARCHED[part.reason],
        objects: 'paths' in part ? part.paths.length : undefined,
        backups: 'backups' in part && part.backups.length > 0 ? part.backups.length : undefined,
        ...('error' in part && reportProblem(part.error, context)),
      })),
    };
  },
);
