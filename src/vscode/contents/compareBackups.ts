import * as vscode from 'vscode';
import { countByKind, totalDifferences } from '../../core/contents/compare';
import { DATABASE_KIND } from '../../core/contents/databaseChanges';
import type { StatePosition } from '../../core/operations/undo/order';
import { THIS_MACHINE } from '../../runtime/cluster/clusterEntry';
import { changesText } from '../../sheets/backup';
import { tablesText } from '../../sheets/databaseChanges';
import { serverNameOf } from '../../sheets/databases';
import { notComparedTexts } from '../../sheets/search';
import { secondText, timeText } from '../../text/localTime';
import { cacheComparisonTexts, withReadProgress } from '../documents/definitionContent';
import { type ComparedDocument, registerComparison } from '../documents/comparisonTabs';
import { editorErrors } from '../editorErrors';
import { assertSameMachine } from '../machines/machines';
import type { Services } from '../services';
import { hasFile } from '../tree/backupItem';
import { backupPicks, chooseBackup, type ClusterArgument } from '../commands/choose';
import {
  canBrowse,
  openBackupContents,
  type OpenContents,
  openFileContents,
  openLiveContents,
} from '../documents/openContents';
import { pathOnDisk } from '../documents/pathOnDisk';
import { readChange, objectDocument } from '../documents/objectDocuments';

/** The maximum number of differences in one comparison. */
const MAX_DIFFERENCES = 200;

/**
 * *Compare Backups (Diff)…*: shows the differences between two backups, or between a backup and the live cluster, in VS Code's
 * diff editor.
 *
 * @param second the other backup, of any cluster; the user picks one if it is omitted
 */
export async function compareBackup(
  services: Services,
  argument?: ClusterArgument,
  second?: ClusterArgument,
): Promise<void> {
  const question = 'Select a backup to compare';
  const chosen = await chooseBackup(services, argument, question, hasFile, canBrowse);
  const { entry, backup } = chosen;
  assertSameMachine(entry, second?.entry ?? entry, 'The two backups');
  const { id } = backup;
  const now = {
    icon: 'pulse',
    label: `${entry.config.name} now`,
    detail: 'The cluster as it is now',
    other: undefined,
  };
  const others = backupPicks(entry, (one) => hasFile(one) && one.id !== id);
  const items = [
    ...(entry.definition.capabilities.inside?.live !== undefined ? [now] : []),
    ...others.map((pick) => ({ ...pick, other: pick.backup })),
  ];
  if (items.length === 0 && second?.backup === undefined) {
    throw editorErrors.noItems({
      message: `Cluster "${entry.config.name}" has no other backup to compare with, and its current contents can't be read.`,
    });
  }
  const picked =
    second?.backup === undefined
      ? await services.ui.pick(items, { placeHolder: 'Select what to compare the backup with' })
      : { other: services.store.entryOfBackup(entry, second.backup.id).backup };
  const first = await openBackupContents(services, entry, backup);
  const { other } = picked;
  let opened: OpenContents | undefined;
  try {
    opened = other
      ? await openBackupContents(services, second?.entry ?? entry, other)
      : await openLiveContents(services, entry);
    // The older one is on the left.
    const isOlder = other === undefined || other.created > backup.created;
    await showDifferences(services, isOlder ? [first, opened] : [opened, first]);
  } finally {
    first.close();
    opened?.close();
  }
}

/** *Compare as Backups*: compares the two files that are selected in the Explorer, the older one on the left. */
export async function compareFiles(
  services: Services,
  selected: readonly unknown[],
): Promise<void> {
  const paths = selected.filter((one) => one instanceof vscode.Uri).map(pathOnDisk);
  const [one, other, third] = paths;
  if (one === undefined || other === undefined || third !== undefined) {
    throw editorErrors.noItems({
      message: 'A comparison needs two backup files.',
      next: 'Select exactly two in the Explorer, and right-click one of them.',
    });
  }
  const first = await openFileContents(services, THIS_MACHINE, one);
  let second: OpenContents | undefined;
  try {
    second = await openFileContents(services, THIS_MACHINE, other, first.decryption);
    const sessions = { one: first.session, other: second.session };
    const order = await services.machines.of(first).call('contentsOrder', sessions);
    const left = { ...first, title: datedName(first.name, order?.positions[0]) };
    const right = { ...second, title: datedName(second.name, order?.positions[1]) };
    if (order?.isLater === undefined)
      void services.ui.info(
        `It is not known which file is older, so ${first.name} is on the left.`,
      );
    await showDifferences(services, order?.isLater ? [right, left] : [left, right]);
  } finally {
    first.close();
    second?.close();
  }
}

/** `old.snap (5 Jan 17:22:01)`. The name of a listed backup may have its time already. */
function datedName(name: string, { time, index }: StatePosition = {}): string {
  if (time === undefined) return index === undefined ? name : `${name} (index ${index})`;
  return name.includes(timeText(time)) ? name : `${name} (${secondText(time)})`;
}

/** `title` replaces the name in the tab */
type Side = OpenContents & { title?: string };

async function showDifferences(services: Services, [before, after]: [Side, Side]) {
  const { machines, ui } = services;
  const request = { before: before.session, after: after.session, limit: MAX_DIFFERENCES };
  // The files of an incremental backup are read only now.
  const compared = await withReadProgress('the differences', (options) =>
    machines.of(before).call('contentsCompare', request, options),
  );
  const { differences, next, databases = [] } = compared;
  const leftOut = notComparedTexts(compared).join(' ');
  if (differences.length === 0) {
    const result =
      leftOut === '' ? 'are identical.' : 'have no differences in what could be compared.';
    void ui.info({ text: `${before.name} and ${after.name} ${result}`, more: leftOut });
    return;
  }
  if (leftOut !== '') void ui.info({ text: 'Some objects were not compared.', more: leftOut });
  const texts = new Map<string, string>();
  const documents: ComparedDocument[] = [];
  const changes: [vscode.Uri, vscode.Uri | undefined, vscode.Uri | undefined][] = [];
  const changed = databases.filter(({ state }) => state === 'changed');
  for (const database of changed) {
    const show = (contents: OpenContents, side: 'before' | 'after') => {
      const { uri } = objectDocument(contents, `Tables of ${serverNameOf(database.id)}`, 'text');
      texts.set(uri.toString(), tablesText(database, side));
      return uri;
    };
    const right = show(after, 'after');
    changes.push([right, show(before, 'before'), right]);
  }
  for (const { path, kind } of differences) {
    if (kind === DATABASE_KIND) continue;
    const [left, right] = (await readChange(services, before, after, path)).map((side) => {
      if (side === undefined) return undefined;
      texts.set(side.uri.toString(), side.text);
      documents.push({ uri: side.uri, kind });
      return side.uri;
    });
    const label = right ?? left;
    if (label !== undefined) changes.push([label, left, right]);
  }
  cacheComparisonTexts(texts);
  const title = `${before.title ?? before.name} ↔ ${after.title ?? after.name}: ${changesText(totalDifferences(countByKind(differences)), 'object')}${next === undefined ? '' : ', and more'}`;
  await vscode.commands.executeCommand(
    'vscode.changes',
    registerComparison(title, {
      server: before.server,
      files: [before.file, after.file],
      documents,
    }),
    changes,
  );
  if (next !== undefined) {
    void ui.info({
      text: `The first ${MAX_DIFFERENCES} differences are shown.`,
      next: 'To list all of them, run "cluster-backup diff".',
    });
  }
}
