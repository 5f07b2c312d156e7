import * as vscode from 'vscode';
import { locationsOf } from '../../../core/copies/copyAddress';
import { defined } from '../../../core/util/defined';
import { changeTexts } from '../../../core/contents/changeTexts';
import { versionBefore } from '../../../core/contents/history';
import type { ObjectVersion } from '../../../core/contents/history';
import type { DecryptionSecrets } from '../../../core/ports';
import { notSearchedIn } from '../../../core/search/notSearched';
import { notSearchedText } from '../../../sheets/search';
import { counted } from '../../../text/figures';
import { configuredDecryption } from '../../secrets/decryption';
import { openReadOnlyText, withReadProgress } from '../../editors/definitionContent';
import { registerComparison } from '../../editors/comparisonTabs';
import type { Services } from '../../services';
import { shortTimeText } from '../../ui/text';
import type { ClusterArgument } from '../choose';
import { chooseCluster } from '../choose';
import { canBrowse } from '../contents/openContents';
import { objectDocument, formOf } from '../contents/objectDocuments';

export interface HistoryArgument extends ClusterArgument {
  path?: string;
  /** Secrets that the user has already entered. */
  decryption?: DecryptionSecrets;
}

/** Lists the versions of an object, newest first, and compares the selected one with the version before it. */
export async function showHistory(services: Services, argument?: HistoryArgument): Promise<void> {
  const { client, ui } = services;
  const entry = await chooseCluster(services, argument, 'Select a cluster', canBrowse);
  if (entry === undefined) return;
  const path = argument?.path ?? (await ui.input({ prompt: 'Enter the path of an object.' }));
  if (path === undefined) return;
  const decryption = argument?.decryption ?? (await configuredDecryption(services, entry));
  const {
    config: { backupFolder, name: cluster },
    backups,
  } = entry;
  const { versions, unread } = await withReadProgress(path, (options) =>
    client.call(
      'contentsHistory',
      {
        backupFolder,
        cluster,
        locations: locationsOf(entry.config),
        path,
        texts: true,
        decryption,
      },
      options,
    ),
  );
  const items = versions
    .map((version, at) => ({
      icon: VERSION_ICONS[version.change],
      label: versionText(version),
      description: version.undated
        ? ''
        : `in the backup of ${shortTimeText(version.created, new Date())}`,
      version,
      before: versionBefore(versions, at),
    }))
    .reverse();
  const missing =
    unread.length === 0 ? '' : `, ${counted(unread.length, 'backup')} could not be read`;
  const leftOut = notSearchedIn(entry).map(notSearchedText).join(', ');
  const picked = await ui.pick(items, {
    title: `${path}: ${counted(versions.length, 'version')}${missing}${leftOut && `; not searched: ${leftOut}`}`,
    placeHolder: 'Select a change to see the difference',
  });
  if (picked === undefined) return;
  const { version, before } = picked;
  const [oldText, newText] = changeTexts(before?.shown, version.shown);
  const fileOf = (id = '') => backups.find(({ ids }) => ids.includes(id))?.files[0].path;
  const loadSide = (one: ObjectVersion | undefined, text: string) => {
    if (one?.shown === undefined) {
      const state = one?.kind === undefined ? 'does not exist' : 'could not be read';
      return openReadOnlyText(`${path} (${state})`, { of: 'nothing' }, '');
    }
    const source = {
      name: shortTimeText(one.created, new Date()),
      ...defined({ file: fileOf(one.id) }),
    };
    const { title, query } = objectDocument(source, path, formOf(one.shown));
    return openReadOnlyText(title, query, text);
  };
  await vscode.commands.executeCommand(
    'vscode.diff',
    await loadSide(before, oldText),
    await loadSide(version, newText),
    registerComparison(
      `${path}: ${versionText(version)}, ${shortTimeText(version.created, new Date())}`,
      { files: [fileOf(version.after?.id), fileOf(version.id)], path },
    ),
  );
}

const VERSION_ICONS = { added: 'diff-added', changed: 'diff-modified', removed: 'diff-removed' };

/** `deleted after 3 December, 03:00`. */
function versionText({ change, after, undated }: ObjectVersion): string {
  if (undated) return 'in a backup of an unknown time';
  if (after === undefined) return 'already in the oldest backup';
  const words = { added: 'added', changed: 'changed', removed: 'deleted' } as const;
  return `${words[change]} after ${shortTimeText(after.created, new Date())}`;
}
