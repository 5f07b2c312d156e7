import * as vscode from 'vscode';
import type { SourceRef } from '../../runtime/storage/sourceRef';
import type { DecryptionSecrets } from '../../core/ports';
import { commands } from '../../ids';
import { maskedTexts } from '../../core/contents/changeTexts';
import { openReadOnlyText, readBackupText } from '../documents/definitionContent';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { withStatusBarProgress } from '../ui/progress';
import { readChange } from '../documents/objectDocuments';
import { type BrowsableContents, openLiveContents, openSource } from '../documents/openContents';

/** What a restore or an undo writes from, and into. */
export interface PlanSides {
  entry: ClusterEntry;
  source: SourceRef;
  /** The backup's file, and its short name. */
  file: string;
  name: string;
  decryption: DecryptionSecrets;
}

/** Opens the history of an object of a plan, or its diff: the cluster on the left, and what would be written on the right. */
export async function openPlanObject(
  services: Services,
  sides: PlanSides,
  view: 'diff' | 'history',
  path: string,
): Promise<void> {
  const { entry, source, file, name, decryption } = sides;
  if (view === 'history') {
    await vscode.commands.executeCommand(commands.showHistory, { entry, path });
    return;
  }
  if (await compareDefinitions(services, sides, path)) return;
  const { inside } = entry.definition.capabilities;
  const scope = inside?.liveScope?.(path)?.scope;
  if (inside?.liveScope && scope === undefined) {
    void services.ui.info(
      "This data can't be compared with the cluster, only with another backup.",
    );
    return;
  }
  const now = await openLiveContents(services, entry, scope);
  try {
    const planned = await openSource(services, source, {
      server: entry.server,
      file,
      name,
      decryption,
    });
    const [before, after] = await readChange(services, now, planned, path).finally(() =>
      planned.close(),
    );
    const open = (object: typeof before, side: BrowsableContents) =>
      object === undefined
        ? openReadOnlyText(`${path} (not in ${side.name})`, { of: 'nothing' }, '')
        : openReadOnlyText(object.title, object.query, object.text);
    const left = await open(before, now);
    const right = await open(after, planned);
    await showDiff(left, right, `${path}: ${now.name} ↔ ${name}`);
  } finally {
    now.close();
  }
}

/** Reads only one definition from the cluster, and not all its volumes. Returns false if the object is no definition. */
async function compareDefinitions(
  services: Services,
  { entry, file, name, decryption }: PlanSides,
  id: string,
): Promise<boolean> {
  const kinds = entry.definition.capabilities.contents?.compare?.kinds ?? [];
  if (!kinds.some((kind) => id.startsWith(`${kind}/`))) return false;
  const saved = { server: entry.server, path: file, id, as: 'portable' } as const;
  const { text } = await readBackupText(services, entry, saved, decryption);
  if (text === undefined) return false;
  const cluster = await services.store.resolve(entry, 'storedOrPrompt');
  const now = `${entry.config.name} now`;
  const live = await withStatusBarProgress(`Loading ${id}`, () =>
    services.machines.of(entry).call('liveText', { cluster, id }),
  );
  const [shownLive, shownSaved] = maskedTexts(live ?? '', text);
  const left = await (live === undefined
    ? openReadOnlyText(`${id} (not in ${now})`, { of: 'nothing' }, '')
    : openReadOnlyText(`${id} (${now})`, { of: 'live', cluster: entry.key, id }, shownLive));
  const right = await openReadOnlyText(`${id} (${name})`, { of: 'backup', ...saved }, shownSaved);
  await showDiff(left, right, `${id}: ${now} ↔ ${name}`);
  if (live === text)
    void services.ui.info(`The definition of ${id} is the same, so only its data can differ.`);
  return true;
}

async function showDiff(left: vscode.Uri, right: vscode.Uri, title: string): Promise<void> {
  await vscode.commands.executeCommand('vscode.diff', left, right, title, { preview: true });
}
