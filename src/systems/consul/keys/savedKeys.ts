// The keys of a backup are read twice, so that no plan has their values: first to list them, and then to write them.
import { hash } from 'node:crypto';
import type { Readable } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import { coreErrors } from '../../../core/errors';
import type { RestoreChoices } from '../../../core/model/model';
import type { FileListings } from '../../../core/model/plan';
import type { WalkedObject } from '../../../core/ports';
import { Selection } from '../../shared/objects/selection';
import { KV_FOLDER } from '../contents/records';
import { selectedObjects } from '../contents/selectedObjects';
import type { KeyContent } from './writeKeys';

/** What is compared of a key. */
export interface KeySummary {
  bytes: number;
  flags: string;
  digest: string;
}

/** By path. Undefined for a key that a safety backup has recorded as missing. */
export type SavedKeys = Map<string, KeySummary | undefined>;

export function summaryOf({ value, flags }: KeyContent): KeySummary {
  return { bytes: value.length, flags, digest: hash('sha256', value, 'base64') };
}

const contentOf = ({ value, facts }: WalkedObject): KeyContent => ({
  value,
  flags: String(facts?.['Flags'] ?? 0),
});

/** The keys of other namespaces or partitions of Consul Enterprise are in other folders. */
export const isKeyPath = (path: string): boolean => path.startsWith(KV_FOLDER);

/** Identifies the keys that these choices select. It is empty if they select none. */
function keySelectors({ only = [], isExact = false }: RestoreChoices): string[] {
  return only.flatMap(({ kind, name }) => (kind === 'kv' ? `${isExact ? '=' : '/'}${name}` : []));
}

/** Lists the selected keys of a backup, for this plan and for later ones. */
export async function listKeys(
  open: () => Promise<Readable> | Readable,
  choices: RestoreChoices,
): Promise<FileListings> {
  const selectors = keySelectors(choices);
  const keys: string[] = [];
  if (selectors.length === 0) return { selectors, keys };
  const selection = new Selection(choices);
  const isWanted = (path: string) => isKeyPath(path) && selection.has(path);
  for await (const [path, object] of selectedObjects(await open(), isWanted)) {
    const { bytes = 0, flags = '', digest = '' } = object ? summaryOf(contentOf(object)) : {};
    keys.push([bytes, flags, digest, path].join(' '));
  }
  return { selectors, keys };
}

/** Whether a listing has all keys that these choices select. */
export function hasSelection(listings: FileListings, choices: RestoreChoices): boolean {
  const listed = new Set(listings['selectors']);
  return keySelectors(choices).every((selector) => listed.has(selector));
}

export function selectedKeys(listings: FileListings, choices: RestoreChoices): SavedKeys {
  const selection = new Selection(choices);
  const saved: SavedKeys = new Map();
  for (const line of listings['keys'] ?? []) {
    const [bytes = '', flags = '', digest = ''] = line.split(' ', 3);
    const path = line.slice(bytes.length + flags.length + digest.length + 3);
    if (!selection.has(path)) continue;
    saved.set(path, digest === '' ? undefined : { bytes: Number(bytes), flags, digest });
  }
  return saved;
}

/**
 * Yields these keys of a backup, each only if it is as listed. It reads no further than to the last.
 *
 * @throws `core.planChanged`
 */
export async function* readSavedKeys(
  open: () => Promise<Readable>,
  wanted: ReadonlyMap<string, KeySummary>,
): AsyncGenerator<[path: string, content: KeyContent]> {
  const pending = new Map(wanted);
  if (pending.size === 0) return;
  for await (const [path, object] of selectedObjects(await open(), (key) => wanted.has(key))) {
    const content = object && contentOf(object);
    if (content === undefined || !isDeepStrictEqual(summaryOf(content), pending.get(path))) break;
    pending.delete(path);
    yield [path, content];
    if (pending.size === 0) return;
  }
  throw coreErrors.planChanged({
    message: 'The backup has changed since the plan was made, so the restore was stopped.',
    next: 'Restore again, which verifies the backup and makes a new plan.',
  });
}
