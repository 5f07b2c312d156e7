import { backupSourceOf, type ClusterEntry } from '../../runtime/cluster/clusterEntry';
import type { ComparedSide } from '../../runtime/indexing/tableOf';
import { isStored } from '../../core/backups/backup';
import type { BackupList } from '../../core/backups/backupList';
import { countByKind } from '../../core/contents/compare';
import { locationsOf } from '../../core/copies/copyAddress';
import { tools } from '../../ids';
import { findBackup, findCluster, listBackups, nameOf, notListed } from './lookup';
import { reportProblem } from './problems';
import { PAGING, firstOf, pageOf, shownBackupRef, shownPath, withoutDigest } from './results';
import { defineTool, inputError, inputText, type ToolContext } from './tool';

export const historyTool = defineTool(
  { path: inputText, cluster: inputText.optional(), ...PAGING },
  async (input, context) => {
    const { path } = input;
    const entry = findBrowsableCluster(input.cluster, context);
    if (withoutDigest(path) !== path) {
      throw inputError(
        'This path is derived from a secret.',
        'Ask the user to open the history in the editor.',
      );
    }
    const { name: cluster, backupFolder } = entry.config;
    const decryption = await context.decryptionOf(entry);
    const location = { cluster, backupFolder, locations: locationsOf(entry.config), decryption };
    const [{ versions, unread }, list] = await Promise.all([
      context.call(entry, 'contentsHistory', { ...location, path, texts: false }, { own: true }),
      listBackups(entry, 'ifNeeded', context),
    ]);
    return {
      cluster: nameOf(entry, context),
      path: shownPath(path),
      // Without sizes, which would give the length of a secret.
      versions: pageOf(versions.toReversed(), input, (version) => ({
        change: version.change === 'added' && !version.after ? 'present' : version.change,
        firstSeenIn: shownBackupRef(version, context),
        previousBackup: version.after && shownBackupRef(version.after, context),
      })),
      covers: 'Only the backups in the backup folder. The cluster may have changed since.',
      backupsNotRead: firstOf(unread, 5, ({ id, error }) => ({
        id,
        ...reportProblem(error, context),
      })),
      notRead: notListed(list, context),
    };
  },
);

export const compareTool = defineTool(
  {
    before: inputText,
    after: inputText.optional(),
    cluster: inputText.optional(),
    below: inputText.optional(),
    ...PAGING,
  },
  async (input, context) => {
    const { below = '', after: afterText = 'now' } = input;
    const entry = findBrowsableCluster(input.cluster, context);
    const list = await listBackups(entry, 'ifNeeded', context);
    const before = await storedSide(input.before, list, entry, context);
    const after =
      afterText === 'now'
        ? await liveSide(entry, context)
        : await storedSide(afterText, list, entry, context);
    if (before.time > after.time) {
      throw inputError('"before" is later than "after".', 'Swap them.');
    }
    const sides = { before: before.side, after: after.side };
    const compared = await context.call(entry, 'contentsDiff', sides, { own: true });
    const differences = compared.differences.filter(({ path }) =>
      withoutDigest(path).startsWith(below),
    );
    return {
      cluster: nameOf(entry, context),
      before: before.shown,
      after: after.shown,
      counts: countByKind(differences),
      ...(differences.length === 0 &&
        compared.differences.length > 0 && {
          note: `No difference is below "${below}", but there are others. A path starts with its kind, such as "${withoutDigest(compared.differences[0]?.path ?? '').split('/')[0] ?? ''}/".`,
        }),
      differences: pageOf(differences, input, ({ change, path }) => ({
        change,
        path: shownPath(path),
      })),
      objectsThatOneSideDoesNotCover: compared.notCompared || undefined,
      databasesNotFullyCompared: compared.databases?.flatMap(({ id, state }) =>
        state === 'same' || state === 'changed' ? [] : shownPath(id),
      ),
      secretsNotCompared: compared.valuesNotCompared,
      notRead: notListed(list, context),
    };
  },
);

function findBrowsableCluster(name: string | undefined, context: ToolContext): ClusterEntry {
  const entry = findCluster(name, context);
  if (entry.definition.capabilities.inside !== undefined) return entry;
  throw inputError(
    `The objects in backups of ${entry.definition.title} can’t be listed.`,
    `Use ${tools.backups} or ${tools.restorePlan} for this cluster.`,
  );
}

interface Side {
  side: ComparedSide;
  shown: object;
  time: number;
}

async function storedSide(
  text: string,
  list: BackupList,
  entry: ClusterEntry,
  context: ToolContext,
): Promise<Side> {
  const { backup, shown } = findBackup(text, list, entry, context, isStored);
  if (!isStored(backup)) {
    throw inputError(
      `Backup ${backup.id} is on the platform, so it can’t be compared.`,
      `Use the ID of a backup that ${tools.backups} shows in the backup folder.`,
    );
  }
  const source = backupSourceOf(entry, backup.id);
  return {
    side: { source, decryption: await context.decryptionOf(entry) },
    shown,
    time: backup.created,
  };
}

/** Reads only what an undo would read, because a full backup can run commands in the cluster. */
async function liveSide(entry: ClusterEntry, context: ToolContext): Promise<Side> {
  const { title, capabilities } = entry.definition;
  if (capabilities.inside?.live === undefined) {
    throw inputError(
      `The current contents of a ${title} cluster can’t be read.`,
      'Set "after" to a second backup.',
    );
  }
  const scope = capabilities.undo?.scope;
  return {
    side: { cluster: await context.resolve(entry), scope },
    shown: { time: 'now', onlyParts: scope?.parts },
    time: Infinity,
  };
}
