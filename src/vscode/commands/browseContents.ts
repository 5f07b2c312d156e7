import { basename } from 'node:path';
import * as vscode from 'vscode';
import type { StoredBackup } from '../../core/backups/backup';
import { locationsOf } from '../../core/copies/copyAddress';
import { defined } from '../../core/util/defined';
import type { SourceRef } from '../../app/createClusterDependencies';
import { changeTexts, textOf } from '../../core/contents/changeTexts';
import type { ShownVersion } from '../../core/contents/changeTexts';
import { formatValue } from '../../core/contents/formatValue';
import type { FormattedValue } from '../../core/contents/formatValue';
import { countByKind, totalDifferences } from '../../core/contents/compare';
import { versionBefore } from '../../core/contents/history';
import type { ObjectVersion } from '../../core/contents/history';
import { coreErrors, isClusterBackupError } from '../../core/errors';
import { parseSelector } from '../../core/model';
import type { DecryptionSecrets } from '../../core/ports';
import { changesText } from '../../sheets/backup';
import { notSearchedIn } from '../../core/search/notSearched';
import { notComparedTexts, notSearchedText } from '../../sheets/search';
import { counted } from '../../text/figures';
import { configuredDecryption, withDecryption } from '../secrets/decryption';
import {
  readWithDecryption,
  cacheComparisonTexts,
  openReadOnlyText,
  withReadProgress,
} from '../editors/definitionContent';
import { registerComparison } from '../editors/comparisonTabs';
import type { ComparedDocument } from '../editors/comparisonTabs';
import { definitionUri } from '../editors/definitionUris';
import type { DefinitionQuery } from '../editors/definitionUris';
import { editorErrors } from '../editorErrors';
import { commands } from '../../ids';
import { findBackupByPath } from '../store/findByPath';
import { runCommand } from './runCommand';
import type { Services } from '../services';
import { shortTimeText } from '../ui/text';
import { backupSourceOf } from '../../app/clusterEntry';
import type { ClusterEntry, ListedBackup } from '../store/clusterStore';
import { backupName, hasFile } from '../tree/backupItem';
import { backupPicks, chooseBackup } from './choose';
import type { ClusterArgument } from './choose';
import { openBackup } from './manageBackup';
import { restoreBackup } from './restoreBackup';

/** The maximum number of differences in one comparison. */
const MAX_DIFFERENCES = 200;
/** The maximum number of objects in one exported document. */
const MAX_EXPORTED_OBJECTS = 5_000;
const SHOW_SECRETS = 'Show Secrets';

/** The browsable contents of a backup or a cluster. */
export interface BrowsableContents {
  /** The backup's file. Undefined for a live cluster. */
  readonly file?: string;
  readonly name: string;
  /** The secrets that decrypted the backup. */
  readonly decryption: DecryptionSecrets;
  withSession<T>(question: (session: number) => Promise<T>): Promise<T>;
}

interface OpenContents extends BrowsableContents {
  session: number;
  close(): void;
}

const canBrowse = ({ definition }: ClusterEntry) => definition.capabilities.inside !== undefined;

/** Opens a backup at its contents, where objects can be found, opened, compared and restored. */
export async function browseContents(
  services: Services,
  argument?: ClusterArgument,
): Promise<void> {
  const question = 'Select a backup to browse';
  const chosen = await chooseBackup(services, argument, question, hasFile, canBrowse);
  if (chosen === undefined) return;
  await openBackup(services, chosen);
  (await import('../editors/backupPanel')).revealContents(chosen.backup.files[0].path);
}

/** Shows the actions for an object or a folder of an open backup, and runs the selected one. */
export async function showObjectActions(
  services: Services,
  contents: BrowsableContents,
  { path, isFolder }: { path: string; isFolder: boolean },
): Promise<void> {
  // A file that belongs to no cluster can only be viewed.
  const owner =
    contents.file === undefined ? undefined : findBackupByPath(services.store, contents.file);
  const { live, restores } = owner?.entry.definition.capabilities.inside ?? {};
  const selector = restores === true ? parseSelector(path) : undefined;
  const item = (icon: string, label: string, run: () => unknown) => ({ icon, label, run });
  const items = [];
  if (owner && !isFolder) {
    const compare = () => compareObjectWithLive(services, owner.entry, contents, path);
    const history = () => showHistory(services, owner.entry, contents.decryption, path);
    if (live !== undefined) items.push(item('diff', 'Compare with Current Cluster', compare));
    items.push(item('versions', 'Show History across Backups', history));
  }
  if (owner && selector) {
    const options = { dryRun: false, choices: { only: [selector] } };
    items.push(
      item('history', 'Restore Only This…', () => restoreBackup(services, owner, options)),
    );
  }
  const share = () => exportFolderAsJson(services, contents, path);
  if (isFolder) items.push(item('export', 'Export as JSON, without Secrets', share));
  items.push(item('copy', 'Copy Path', () => vscode.env.clipboard.writeText(path)));
  await (await services.ui.pick(items, { title: path, placeHolder: 'Select an action' }))?.run();
}

/**
 * *Compare Backups…*: shows the differences between two backups, or between a backup and the live cluster, in VS Code's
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
  if (chosen === undefined) return;
  const { entry, backup } = chosen;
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
      : { other: services.store.entryOfBackup(second.backup.id).backup };
  if (picked === undefined) return;
  const first = await openBackupContents(services, entry, backup);
  if (first === undefined) return;
  const { other } = picked;
  let opened: OpenContents | undefined;
  try {
    opened = other
      ? await openBackupContents(services, second?.entry ?? entry, other)
      : await openLiveContents(services, entry);
    // The older one is on the left.
    const isOlder = other === undefined || other.created > backup.created;
    if (opened) await showDifferences(services, isOlder ? [first, opened] : [opened, first]);
  } finally {
    first.close();
    opened?.close();
  }
}

/** Reads an object's text again for a document that VS Code reopens, for example after a window reload. */
export async function reloadObjectText(
  services: Services,
  { file, path, secrets }: Extract<DefinitionQuery, { of: 'object' }>,
): Promise<string> {
  if (file === undefined) {
    throw coreErrors.unknownBackup({ message: 'The source of this document no longer exists.' });
  }
  const opened = await readWithDecryption(services, file, (decryption) =>
    openSource(services, { kind: 'file', path: file }, { file, name: basename(file), decryption }),
  );
  try {
    return (await readObject(services, opened, path, secrets))?.text ?? '';
  } finally {
    opened.close();
  }
}

async function showDifferences(services: Services, [before, after]: [OpenContents, OpenContents]) {
  const { client, ui } = services;
  const compared = await client.call('contentsCompare', {
    before: before.session,
    after: after.session,
    limit: MAX_DIFFERENCES,
  });
  const { differences, next } = compared;
  const leftOut = notComparedTexts(compared).join(' ');
  if (differences.length === 0) {
    const result = leftOut === '' ? 'are identical.' : `have no differences. ${leftOut}`;
    void ui.info(`${before.name} and ${after.name} ${result}`);
    return;
  }
  if (leftOut !== '') void ui.info(leftOut);
  const texts = new Map<string, string>();
  const documents: ComparedDocument[] = [];
  const changes: [vscode.Uri, vscode.Uri | undefined, vscode.Uri | undefined][] = [];
  for (const { path, kind } of differences) {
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
  const title = `${before.name} ↔ ${after.name}: ${changesText(totalDifferences(countByKind(differences)))}`;
  await vscode.commands.executeCommand(
    'vscode.changes',
    registerComparison(title, { files: [before.file, after.file], documents }),
    changes,
  );
  if (next !== undefined) {
    void ui.info(
      `The first ${MAX_DIFFERENCES} differences are shown. "cluster-backup diff" lists all of them.`,
    );
  }
}

/** Opens an object as a read-only document. Its secrets are masked until the user asks for them. */
export async function openObject(
  services: Services,
  contents: BrowsableContents,
  path: string,
  secrets?: true,
): Promise<void> {
  const object = await readObject(services, contents, path, secrets);
  if (object === undefined) return;
  const uri = await openReadOnlyText(object.title, object.query, object.text);
  await vscode.window.showTextDocument(uri, { preview: true });
  if (!object.isMasked) return;
  // Not awaited, because the user may never answer.
  void services.ui
    .info(`Secrets in ${path} are masked.`, SHOW_SECRETS)
    .then((answer) =>
      answer === undefined
        ? undefined
        : runCommand(services, commands.lookInside, () =>
            openObject(services, contents, path, true),
          ),
    );
}

/** Compares an object in a backup with the object in the cluster. Either may be missing. */
export async function compareBackupObjectWithLive(
  services: Services,
  { entry, backup }: ListedBackup,
  decryption: DecryptionSecrets,
  path: string,
): Promise<void> {
  const source = backupSourceOf(entry, backup.id);
  const details = { file: backup.files[0].path, name: backupName(backup), decryption };
  const contents = await openSource(services, source, details);
  try {
    await compareObjectWithLive(services, entry, contents, path);
  } finally {
    contents.close();
  }
}

/** Opens an object of a backup that is not open. The backup is read again if the user asks for its secrets. */
export async function openObjectOfBackup(
  services: Services,
  { entry, backup }: ListedBackup,
  path: string,
  decryption: DecryptionSecrets,
): Promise<void> {
  const details = { file: backup.files[0].path, name: backupName(backup), decryption };
  const source = backupSourceOf(entry, backup.id);
  const withSession: BrowsableContents['withSession'] = async (question) => {
    const opened = await readWithDecryption(
      services,
      backup.files[0].path,
      (secrets) => openSource(services, source, { ...details, decryption: secrets }),
      decryption,
    );
    return opened.withSession(question).finally(() => opened.close());
  };
  await openObject(services, { ...details, withSession }, path);
}

async function compareObjectWithLive(
  services: Services,
  entry: ClusterEntry,
  contents: BrowsableContents,
  path: string,
): Promise<void> {
  const now = await openLiveContents(services, entry);
  try {
    const [before, after] = await readChange(services, contents, now, path);
    const open = (object: typeof before, { name }: BrowsableContents) =>
      object === undefined
        ? openReadOnlyText(`${path} (not in ${name})`, { of: 'nothing' }, '')
        : openReadOnlyText(object.title, object.query, object.text);
    const [left, right] = [await open(before, contents), await open(after, now)];
    const title = `${path}: ${contents.name} ↔ ${now.name}`;
    await vscode.commands.executeCommand('vscode.diff', left, right, title);
  } finally {
    now.close();
  }
}

/** Exports everything in a folder, without secrets, as a new JSON document. */
async function exportFolderAsJson(
  { client, ui }: Services,
  contents: BrowsableContents,
  folder: string,
): Promise<void> {
  const query = { folder, limit: MAX_EXPORTED_OBJECTS, secrets: false };
  const { objects, next } = await withReadProgress(folder, (options) =>
    contents.withSession((session) => client.call('contentsShare', { session, ...query }, options)),
  );
  const content = `${JSON.stringify({ from: contents.name, things: objects }, null, 2)}\n`;
  const document = await vscode.workspace.openTextDocument({ content, language: 'json' });
  await vscode.window.showTextDocument(document);
  if (next !== undefined) {
    void ui.info(
      `The document contains the first ${MAX_EXPORTED_OBJECTS} objects. To export all of them, use "cluster-backup cat --all".`,
    );
  }
}

/** Lists the versions of an object, newest first, and compares the selected one with the version before it. */
async function showHistory(
  { client, ui }: Services,
  entry: ClusterEntry,
  decryption: DecryptionSecrets,
  path: string,
): Promise<void> {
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

function objectDocument(
  { file, name }: Pick<BrowsableContents, 'file' | 'name'>,
  path: string,
  form: FormattedValue['form'],
  secrets?: true,
) {
  const query = { ...({ of: 'object', path, form } as const), ...defined({ file, secrets }) };
  const title = `${path} (${name}${secrets === true ? ', with secrets' : ''})`;
  // The URI has the same name on both sides, or the diff would show a renamed file.
  return { title, query, uri: definitionUri(path, query) };
}

function formOf({ content }: ShownVersion): FormattedValue['form'] {
  return content === undefined ? 'text' : formatValue(Buffer.from(content.bytes)).form;
}

/** Reads both sides of a diff. A side is undefined if the object does not exist there. */
async function readChange(
  { client }: Services,
  left: BrowsableContents,
  right: BrowsableContents,
  path: string,
) {
  const { before, after, isSame } = await left.withSession((before) =>
    right.withSession((after) =>
      client.call('contentsVersions', { before, after, path, maxBytes: Infinity }),
    ),
  );
  const [oldText, newText] = isSame ? [textOf(before), textOf(after)] : changeTexts(before, after);
  return [
    before && { ...objectDocument(left, path, formOf(before)), text: oldText },
    after && { ...objectDocument(right, path, formOf(after)), text: newText },
  ];
}

/** Reads an object as text. Returns undefined if it does not exist. */
async function readObject(
  { client }: Services,
  contents: BrowsableContents,
  path: string,
  secrets?: true,
) {
  try {
    const query = { path, secrets: secrets === true };
    const { bytes, masked } = await contents.withSession((session) =>
      client.call('contentsRead', { session, ...query }),
    );
    const { form, text } = formatValue(Buffer.from(bytes));
    return { ...objectDocument(contents, path, form, secrets), text, isMasked: masked === true };
  } catch (error) {
    if (isClusterBackupError(error) && error.code === 'contents.notThere') return undefined;
    throw error;
  }
}

/** Returns undefined if the backup is encrypted and the user cancels. */
async function openBackupContents(
  services: Services,
  entry: ClusterEntry,
  backup: StoredBackup,
): Promise<OpenContents | undefined> {
  const [{ path }] = backup.files;
  const source = backupSourceOf(entry, backup.id);
  const configured = await configuredDecryption(services, entry);
  return withDecryption(services, path, configured, (decryption) =>
    openSource(services, source, { file: path, name: backupName(backup), decryption }),
  );
}

async function openSource(
  services: Services,
  source: SourceRef,
  details: Omit<BrowsableContents, 'withSession'>,
) {
  const session = await withReadProgress(details.file ?? details.name, (options) =>
    services.client.call('contentsOpen', { source, decryption: details.decryption }, options),
  );
  return toOpenContents(services, { ...details, session });
}

async function openLiveContents(services: Services, entry: ClusterEntry): Promise<OpenContents> {
  const { name } = entry.config;
  const cluster = await services.store.resolve(entry, services.secrets.storedOrPrompt);
  const session = await withReadProgress(name, (options) =>
    services.client.call('contentsOpenLive', { cluster }, options),
  );
  return toOpenContents(services, { session, name: `${name} now`, decryption: {} });
}

function toOpenContents(
  { client, log }: Services,
  details: Omit<OpenContents, 'withSession' | 'close'>,
): OpenContents {
  const { session } = details;
  return {
    ...details,
    withSession: (question) => question(session),
    close() {
      client
        .call('contentsClose', { session })
        .catch((error: unknown) => log.debug(`${details.name}: ${String(error)}`));
    },
  };
}
