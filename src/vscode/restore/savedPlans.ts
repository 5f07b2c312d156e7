// What is needed to show a plan's page again after a reload. It has names and choices, but no values or secrets.
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import type * as vscode from 'vscode';
import { withoutValues } from '../../core/model/storedPlan';
import type { ShownPlan } from '../../runtime/messages/planMessages';
import type { ChosenSource } from './chosenSource';

/** What a plan was made from: a backup or a file, or for an undo the IDs of its backups. */
export type PlanOrigin = (
  { source: Omit<ChosenSource, 'configured'> } | { from: string; to: string | undefined }
) & {
  /** An encrypted backup hides the names of its objects, so its plan is stored encrypted too. */
  isEncrypted: boolean;
};

export interface SavedPlan {
  origin: PlanOrigin;
  shown: ShownPlan;
}

/** A restore that has started. Its record has all else. */
export interface SavedRestore extends Pick<ShownPlan, 'way'> {
  restoreId: string;
}

export interface PlanStorage {
  workspaceState: Pick<vscode.Memento, 'get' | 'update'>;
  secrets: Pick<vscode.SecretStorage, 'get' | 'store'>;
}

/** In base64. */
type Sealed = Record<'nonce' | 'tag' | 'data', string>;

const CIPHER = 'aes-256-gcm';
const KEY_NAME = 'plans';

const stateKey = (page: string) => `plan:${page}`;

/** Each write waits for the previous one, so that the last state of a page is the one that stays. */
let writing: Promise<unknown> = Promise.resolve();

/** A failure only means that the page is gone after a reload. */
function write({ workspaceState }: PlanStorage, page: string, valueOf: () => unknown) {
  writing = writing
    .then(async () => workspaceState.update(stateKey(page), await valueOf()))
    .catch(() => undefined);
  return writing;
}

export function savePlan(storage: PlanStorage, page: string, { origin, shown }: SavedPlan) {
  const saved = { origin, shown: { ...shown, plan: withoutValues(shown.plan) } };
  return write(storage, page, () => (origin.isEncrypted ? seal(storage, saved) : saved));
}

export function saveRestore(storage: PlanStorage, page: string, restore: SavedRestore) {
  return write(storage, page, () => restore);
}

export function forgetPlan(storage: PlanStorage, page: string) {
  return write(storage, page, () => undefined);
}

/** Returns undefined if there is none, or if VS Code has lost its secrets. */
export async function readSavedPlan(
  storage: PlanStorage,
  page: string,
): Promise<SavedPlan | SavedRestore | undefined> {
  const stored = storage.workspaceState.get<SavedPlan | SavedRestore | Sealed>(stateKey(page));
  if (stored === undefined || !('nonce' in stored)) return stored;
  return unseal(storage, stored).catch(() => undefined);
}

async function seal(storage: PlanStorage, saved: SavedPlan): Promise<Sealed> {
  const nonce = randomBytes(12);
  const cipher = createCipheriv(CIPHER, await keyOf(storage), nonce);
  const data = Buffer.concat([cipher.update(JSON.stringify(saved)), cipher.final()]);
  const tag = cipher.getAuthTag().toString('base64');
  return { nonce: nonce.toString('base64'), tag, data: data.toString('base64') };
}

async function unseal(storage: PlanStorage, { nonce, tag, data }: Sealed): Promise<SavedPlan> {
  const decipher = createDecipheriv(CIPHER, await keyOf(storage), Buffer.from(nonce, 'base64'));
  decipher.setAuthTag(Buffer.from(tag, 'base64'));
  const text = Buffer.concat([decipher.update(data, 'base64'), decipher.final()]).toString();
  return JSON.parse(text) as SavedPlan;
}

async function keyOf({ secrets }: PlanStorage): Promise<Buffer> {
  const stored = await secrets.get(KEY_NAME);
  if (stored !== undefined) return Buffer.from(stored, 'base64');
  const key = randomBytes(32);
  await secrets.store(KEY_NAME, key.toString('base64'));
  return key;
}
