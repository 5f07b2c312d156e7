import { basename } from 'node:path';
import * as vscode from 'vscode';
import { defined } from '../../core/defined';
import type { SourceRef } from '../../app/parts';
import { layOut } from '../../core/contents/layOut';
import { countByKind, total } from '../../core/contents/compare';
import type { Difference } from '../../core/contents/compare';
import type { Version } from '../../core/contents/history';
import { coreErrors, isClusterBackupError } from '../../core/errors';
import { parseSelector } from '../../core/model';
import type { Backup } from '../../core/model';
import type { DecryptionSecrets } from '../../core/ports';
import { changesText } from '../../sheets/backup';
import { counted } from '../../text/figures';
import { configuredDecryption, withDecryption } from '../decryption';
import { decrypted, keepCompared, openText, reading } from '../definitionTexts';
import { definitionUri } from '../definitionUris';
import type { DefinitionQuery } from '../definitionUris';
import { commands } from '../../ids';
import { backupAt } from '../ownerOf';
import { runCommand } from '../run';
import type { Services } from '../services';
import { momentText } from '../text';
import { sourceOf } from '../../app/clusterEntry';
import type { ClusterEntry } from '../store/clusterStore';
import { backupName } from '../tree/backupItem';
import { backupPick, chooseBackup } from './choose';
import type { ClusterArgument } from './choose';
import { openBackup } from './manageBackup';
import { restoreBackup } from './restoreBackup';

/** The maximum number of differences in one comparison. */
const COMPARED = 200;
/** The maximum number of objects in one exported document. */
const SHARED = 5_000;
const SHOW_SECRETS = 'Show Secrets';

/** The browsable contents of a backup or a cluster. */
export interface Inside {
  /** The backup's file. Undefined for a live cluster. */
  readonly file?: string;
  readonly name: string;
  /** The secrets that decrypted the backup. */
  readonly decryption: DecryptionSecrets;
  ask<T>(question: (session: number) => Promise<T>): Promise<T>;
}

interface Opened extends Inside {
  session: number;
  close(): void;
}

const canLookInside = ({ definition }: ClusterEntry) =>
  definition.capabilities.inside !== undefined;

/** Opens a backup at its contents, where objects can be found, opened, compared and restored. */
export async function lookInside(services: Services, argument?: ClusterArgument): Promise<void> {
  const question = 'Select a backup to browse';
  const chosen = await chooseBackup(services, argument, question, isPresent, canLookInside);
  if (chosen === undefined) return;
  await openBackup(services, chosen);
  (await import('../editors/backupPanel')).showContents(chosen.backup.path);
}

/** Shows the actions for an object or a folder of an open backup, and runs the selected one. */
export async function chooseForThing(
  services: Services,
  inside: Inside,
  { path, isFolder }: { path: string; isFolder: boolean },
): Promise<void> {
  // A file that belongs to no cluster can only be viewed.
  const of = inside.file === undefined ? undefined : backupAt(services.store, inside.file);
  const { live, restores } = of?.entry.definition.capabilities.inside ?? {};
  const selector = restores === true ? parseSelector(path) : undefined;
  const item = (icon: string, label: string, run: () => unknown) => ({ icon, label, run });
  const items = [];
  if (of && !isFolder) {
    const compare = () => compareThing(services, of.entry, inside, path);
    const history = () => showHistory(services, of.entry, inside.decryption, path);
    if (live !== undefined) items.push(item('diff', 'Compare with Current Cluster', compare));
    items.push(item('versions', 'Show History across Backups', history));
  }
  if (of && selector) {
    const options = { dryRun: false, choices: { only: [selector] } };
    items.push(item('history', 'Restore Only This…', () => restoreBackup(services, of, options)));
  }
  const share = () => shareFolder(services, inside, path);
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
  const chosen = await chooseBackup(services, argument, question, isPresent, canLookInside);
  if (chosen === undefined) return;
  const { entry, backup } = chosen;
  const { id } = backup.manifest;
  const now = { icon: 'pulse', label: `${entry.config.name} now`, other: undefined };
  const others = entry.backups.filter((one) => isPresent(one) && one.manifest.id !== id);
  const items = [
    ...(entry.definition.capabilities.inside?.live !== undefined ? [now] : []),
    ...others.map((other) => ({ ...backupPick(other), other })),
  ];
  const picked =
    second?.backup === undefined
      ? await services.ui.pick(items, { placeHolder: 'Select what to compare the backup with' })
      : { other: second.backup };
  if (picked === undefined) return;
  const first = await openInside(services, entry, backup);
  if (first === undefined) return;
  const { other } = picked;
  let opened: Opened | undefined;
  try {
    opened = other
      ? await openInside(services, second?.entry ?? entry, other)
      : await openCluster(services, entry);
    // The older one is on the left.
    const isOlder = other === undefined || other.manifest.created > backup.manifest.created;
    if (opened) await showDifferences(services, isOlder ? [first, opened] : [opened, first]);
  } finally {
    first.close();
    opened?.close();
  }
}

/** Reads an object's text again for a document that VS Code reopens, for example after a window reload. */
export async function readAgain(
  services: Services,
  { file, path, secrets }: Extract<DefinitionQuery, { of: 'thing' }>,
): Promise<string> {
  if (file === undefined) {
    throw coreErrors.unknownBackup({ message: 'The source of this document no longer exists.' });
  }
  const opened = await decrypted(services, file, (decryption) =>
    openSource(services, { kind: 'file', path: file }, { file, name: basename(file), decryption }),
  );
  try {
    return (await read(services, opened, path, secrets))?.text ?? '';
  } finally {
    opened.close();
  }
}

async function showDifferences(services: Services, [before, after]: [Opened, Opened]) {
  const { client, ui } = services;
  const { differences, next } = await client.call('contentsCompare', {
    before: before.session,
    after: after.session,
    limit: COMPARED,
  });
  if (differences.length === 0) {
    void ui.info(`${before.name} and ${after.name} are identical.`);
    return;
  }
  const texts = new Map<string, string>();
  const side = async ({ path }: Difference, of: Opened, isThere: boolean) => {
    const thing = isThere ? await read(services, of, path) : undefined;
    if (thing === undefined) return undefined;
    texts.set(thing.uri.toString(), thing.text);
    return thing.uri;
  };
  const changes: [vscode.Uri, vscode.Uri | undefined, vscode.Uri | undefined][] = [];
  for (const one of differences) {
    const left = await side(one, before, one.change !== 'added');
    const right = await side(one, after, one.change !== 'removed');
    const label = right ?? left;
    if (label !== undefined) changes.push([label, left, right]);
  }
  keepCompared(texts);
  const title = `${before.name} ↔ ${after.name}: ${changesText(total(countByKind(differences)))}`;
  await vscode.commands.executeCommand('vscode.changes', title, changes);
  if (next !== undefined) {
    void ui.info(
      `The first ${COMPARED} differences are shown. "cluster-backup diff" lists all of them.`,
    );
  }
}

/** Opens an object as a read-only document. Its secrets are masked until the user asks for them. */
export async function openThing(
  services: Services,
  inside: Inside,
  path: string,
  secrets?: true,
): Promise<void> {
  const thing = await read(services, inside, path, secrets);
  if (thing === undefined) return;
  const uri = await openText(thing.title, thing.query, thing.text);
  await vscode.window.showTextDocument(uri, { preview: true });
  if (!thing.isMasked) return;
  // Not awaited, because the user may never answer.
  void services.ui
    .info(`Secrets in ${path} are masked.`, SHOW_SECRETS)
    .then((answer) =>
      answer === undefined
        ? undefined
        : runCommand(services, commands.lookInside, () => openThing(services, inside, path, true)),
    );
}

async function compareThing(
  services: Services,
  entry: ClusterEntry,
  inside: Inside,
  path: string,
): Promise<void> {
  const now = await openCluster(services, entry);
  try {
    const [before, after] = [await read(services, inside, path), await read(services, now, path)];
    if (before === undefined) return;
    const left = await openText(before.title, before.query, before.text);
    const right =
      after === undefined
        ? await openText(`${path} (not in ${now.name})`, { of: 'nothing' }, '')
        : await openText(after.title, after.query, after.text);
    const title = `${path}: ${inside.name} ↔ ${now.name}`;
    await vscode.commands.executeCommand('vscode.diff', left, right, title);
  } finally {
    now.close();
  }
}

/** Exports everything in a folder, without secrets, as a new JSON document. */
async function shareFolder(
  { client, ui }: Services,
  inside: Inside,
  folder: string,
): Promise<void> {
  const query = { folder, limit: SHARED, secrets: false };
  const { things, next } = await reading(folder, (options) =>
    inside.ask((session) => client.call('contentsShare', { session, ...query }, options)),
  );
  const content = `${JSON.stringify({ from: inside.name, things }, null, 2)}\n`;
  const document = await vscode.workspace.openTextDocument({ content, language: 'json' });
  await vscode.window.showTextDocument(document);
  if (next !== undefined) {
    void ui.info(
      `The document contains the first ${SHARED} objects. To export all of them, use "cluster-backup cat --all".`,
    );
  }
}

/** Lists the versions of an object, newest first, and compares the selected one with the version before it. */
async function showHistory(
  { client, ui }: Services,
  { config: { vault, name: cluster }, backups }: ClusterEntry,
  decryption: DecryptionSecrets,
  path: string,
): Promise<void> {
  const { versions, unread } = await reading(path, (options) =>
    client.call('contentsHistory', { vault, cluster, path, texts: true, decryption }, options),
  );
  const items = versions
    .map((version, at) => ({
      icon: VERSION_ICONS[version.change],
      label: versionWords(version),
      description: `in the backup of ${momentText(version.created, new Date())}`,
      version,
      before: versions[at - 1],
    }))
    .reverse();
  const missing =
    unread.length === 0 ? '' : `, ${counted(unread.length, 'backup')} could not be read`;
  const picked = await ui.pick(items, {
    title: `${path}: ${counted(versions.length, 'version')}${missing}`,
    placeHolder: 'Select a change to see the difference',
  });
  if (picked === undefined) return;
  const { version, before } = picked;
  const side = async (one: Version | undefined) => {
    if (one?.content === undefined)
      return openText(`${path} (does not exist)`, { of: 'nothing' }, '');
    const { text, form } = layOut(Buffer.from(one.content.bytes));
    const file = backups.find(({ manifest }) => manifest.id === one.id)?.path;
    const query = { of: 'thing', path, form, ...defined({ file }) } as const;
    return openText(`${path} (${momentText(one.created, new Date())})`, query, text);
  };
  await vscode.commands.executeCommand(
    'vscode.diff',
    await side(before),
    await side(version),
    `${path}: ${versionWords(version)}, ${momentText(version.created, new Date())}`,
  );
}

const VERSION_ICONS = { added: 'diff-added', changed: 'diff-modified', removed: 'diff-removed' };

/** `deleted after 3 December, 03:00`. */
function versionWords({ change, after }: Version): string {
  if (after === undefined) return 'already in the oldest backup';
  const words = { added: 'added', changed: 'changed', removed: 'deleted' } as const;
  return `${words[change]} after ${momentText(after.created, new Date())}`;
}

/** Reads an object as text. Returns undefined if it does not exist. */
async function read({ client }: Services, inside: Inside, path: string, secrets?: true) {
  try {
    const query = { path, secrets: secrets === true };
    const { file, name } = inside;
    const { bytes, masked } = await inside.ask((session) =>
      client.call('contentsRead', { session, ...query }),
    );
    const { form, text } = layOut(Buffer.from(bytes));
    const of = { ...({ of: 'thing', path, form } as const), ...defined({ file, secrets }) };
    const title = `${path} (${name}${secrets === true ? ', with secrets' : ''})`;
    const isMasked = masked === true;
    // The URI has the same name on both sides, or the diff would show a renamed file.
    return { text, title, isMasked, query: of, uri: definitionUri(path, of) };
  } catch (error) {
    if (isClusterBackupError(error) && error.code === 'contents.notThere') return undefined;
    throw error;
  }
}

/** Returns undefined if the backup is encrypted and the user cancels. */
async function openInside(
  services: Services,
  entry: ClusterEntry,
  backup: Backup,
): Promise<Opened | undefined> {
  const { path, manifest } = backup;
  const source = sourceOf(entry, manifest.id);
  const configured = await configuredDecryption(services, entry);
  return withDecryption(services, path, configured, (decryption) =>
    openSource(services, source, { file: path, name: backupName(backup), decryption }),
  );
}

async function openSource(services: Services, source: SourceRef, of: Omit<Inside, 'ask'>) {
  const session = await reading(of.file ?? of.name, (options) =>
    services.client.call('contentsOpen', { source, decryption: of.decryption }, options),
  );
  return opened(services, { ...of, session });
}

async function openCluster(services: Services, entry: ClusterEntry): Promise<Opened> {
  const { name } = entry.config;
  const cluster = await services.store.resolve(entry, services.secrets.asking);
  const session = await reading(name, (options) =>
    services.client.call('contentsOpenLive', { cluster }, options),
  );
  return opened(services, { session, name: `${name} now`, decryption: {} });
}

function opened({ client, log }: Services, of: Omit<Opened, 'ask' | 'close'>): Opened {
  const { session } = of;
  return {
    ...of,
    ask: (question) => question(session),
    close() {
      client
        .call('contentsClose', { session })
        .catch((error: unknown) => log.debug(`${of.name}: ${String(error)}`));
    },
  };
}

function isPresent({ state }: Backup): boolean {
  return state === 'present';
}
