import { basename } from 'node:path';
import * as vscode from 'vscode';
import type { OnMachine } from '../../runtime/cluster/clusterEntry';
import type { CallOptions } from '../../servers/workers/caller';
import { coreErrors } from '../../core/errors';
import type { DecryptionSecrets, TextForm } from '../../core/ports';
import { withNamesAsLabels, pruneDocument } from '../../sheets/prune';
import { fullTimeText } from '../../text/localTime';
import { configuredDecryption, withDecryption } from '../secrets/decryption';
import { notifyDocumentChanged } from './definitionDocuments';
import {
  backupObjectTitle,
  type DefinitionQuery,
  definitionUri,
  parseDefinitionUri,
} from './definitionUris';
import { findClusterByPath, sourceOfPath } from '../store/findByPath';
import { withProgress } from '../ui/progress';
import { progressAsText } from '../ui/progressText';
import { resolvePruneTarget, prunesOnPlatform } from '../store/pruning';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';

/** The texts of the open documents, by URI. */
const texts = new Map<string, string>();

/** The texts of the last comparison, whose documents VS Code opens and closes while the user scrolls. */
let comparisonTexts = new Map<string, string>();

/** Keeps the texts of a comparison until the next one. */
export function cacheComparisonTexts(all: Map<string, string>): void {
  comparisonTexts = all;
}

/** Opens a text as a read-only document, without reading its source again. */
export async function openReadOnlyText(
  title: string,
  query: DefinitionQuery,
  text: string,
): Promise<vscode.Uri> {
  const uri = definitionUri(title, query);
  texts.set(uri.toString(), text);
  notifyDocumentChanged(uri);
  await vscode.workspace.openTextDocument(uri);
  return uri;
}

/** Drops the text of a closed document. */
export function forgetText(uri: vscode.Uri): void {
  texts.delete(uri.toString());
}

/** Returns a document's text. Reads it from its source if it is not cached, for example after a window reload. */
export async function provideDefinitionText(services: Services, uri: vscode.Uri): Promise<string> {
  const cached = texts.get(uri.toString()) ?? comparisonTexts.get(uri.toString());
  if (cached !== undefined) return cached;
  const query = parseDefinitionUri(uri);
  if (query === undefined) throw sourceGoneError('Cluster Backup did not create this document.');
  if (query.of === 'nothing') return '';
  if (query.of === 'retention' || query.of === 'config') return query.text;
  const on = { server: 'server' in query ? query.server : undefined };
  // VS Code restores its tabs before the clusters are known.
  if (services.store.entriesOn(on).length === 0) await services.store.reload(on);
  if (query.of === 'object')
    return (await import('./objectDocuments')).reloadObjectText(services, query);
  if (query.of === 'backup' || query.of === 'export') {
    const { text = '' } = await readBackupText(services, on, query);
    return query.secrets ? text : withoutSecrets(text);
  }
  const entry = services.store.entries.find(({ key }) => key === query.cluster);
  if (entry === undefined) throw sourceGoneError('The cluster is no longer configured.');
  if (query.of === 'prune') return loadPrunePlanText(services, entry);
  const cluster = await services.store.resolve(entry, 'stored');
  const live = await services.machines.of(entry).call('liveText', { cluster, id: query.id });
  return withoutSecrets(live ?? '');
}

/** The masker is not loaded when the extension activates. */
async function withoutSecrets(text: string): Promise<string> {
  return (await import('../../core/masking/mask')).maskText(text);
}

async function loadPrunePlanText(services: Services, entry: ClusterEntry): Promise<string> {
  const { policy } = entry.config;
  if (policy === undefined) throw sourceGoneError('The cluster no longer has a policy.');
  const target = await resolvePruneTarget(services.store, entry, 'stored');
  const plan = await services.machines.of(entry).call('planPrune', { ...target, policy });
  return pruneDocument(prunesOnPlatform(entry) ? withNamesAsLabels(plan) : plan, fullTimeText);
}

/** Reads a definition from a backup, or a whole export if there is no ID. Asks for the passphrase if needed. */
export function readBackupText(
  services: Services,
  on: OnMachine,
  { path, id, as = 'json' }: { path: string; id?: string; as?: TextForm },
  knownSecrets?: DecryptionSecrets,
): Promise<{ text?: string; created?: string }> {
  const request = { source: sourceOfPath(services.store, on, path), id, as };
  const read = (decryption: DecryptionSecrets) =>
    withReadProgress(path, (options) =>
      services.machines.of(on).call('backupText', { ...request, decryption }, options),
    );
  return readWithDecryption(services, on, path, read, knownSecrets);
}

/** Opens a definition from an open backup as a separate document. */
export async function openBackupText(
  services: Services,
  { server, file: path, decryption }: OnMachine & { file: string; decryption: DecryptionSecrets },
  id: string,
  as: 'json' | 'compose',
): Promise<void> {
  const query = { server, path, id, as };
  const { text, created } = await readBackupText(services, { server }, query, decryption);
  if (text === undefined) throw sourceGoneError(`The backup does not contain ${id} in this form.`);
  await showMaskedText(services, backupObjectTitle(id, created), { of: 'backup', ...query }, text);
}

export const SHOW_SECRETS = 'Show Secrets';

/** Shows a text of a backup. Its secrets are masked until the user asks for them. */
export async function showMaskedText(
  { ui }: Services,
  title: string,
  query: Extract<DefinitionQuery, { of: 'backup' | 'export' }>,
  text: string,
  options: vscode.TextDocumentShowOptions = { preview: true },
): Promise<void> {
  const masked = await withoutSecrets(text);
  await vscode.window.showTextDocument(await openReadOnlyText(title, query, masked), options);
  if (masked === text) return;
  // Not awaited, because the user may never answer.
  void ui.info('Secrets in this document are masked.', SHOW_SECRETS).then(async (answer) => {
    if (answer === undefined) return;
    const uri = await openReadOnlyText(`${title}, with secrets`, { ...query, secrets: true }, text);
    await vscode.window.showTextDocument(uri, { preview: true });
  });
}

/**
 * Reads a file with its cluster's secrets, or with those that the user enters.
 *
 * @throws `core.cancelled`
 */
export async function readWithDecryption<T>(
  services: Services,
  on: OnMachine,
  path: string,
  read: (decryption: DecryptionSecrets) => Promise<T>,
  knownSecrets?: DecryptionSecrets,
): Promise<T> {
  const owner =
    knownSecrets === undefined ? findClusterByPath(services.store, on, path) : undefined;
  const configured =
    owner === undefined ? (knownSecrets ?? {}) : await configuredDecryption(services, owner);
  return withDecryption(services, on, path, configured, read);
}

/** Runs a read with a cancellable progress notification. */
export function withReadProgress<T>(
  path: string,
  read: (options: CallOptions) => Promise<T>,
): Promise<T> {
  return withProgress(`Opening ${basename(path)}`, ({ signal, report }) =>
    read({ signal, progress: progressAsText(report) }),
  );
}

function sourceGoneError(message: string): Error {
  return coreErrors.unknownBackup({ message });
}
