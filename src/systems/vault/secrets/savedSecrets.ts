import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { rm } from '../../../host/fs/retryingFs';
import type { RunContext } from '../../../core/ports';
import { shellWord } from '../../../text/escape';
import { truncatedListText } from '../../../text/figures';
import type { VaultClient } from '../api/client';
import { isClosedNamespace } from '../api/namespaces';
import { loadSnapshot } from '../rehearsal/loadSnapshot';
import { openSnapshot } from '../rehearsal/openSnapshot';
import { type ServerHost, TemporaryServer } from '../rehearsal/server';
import { KvMount, type KvSecret } from '../api/kv';

export interface SavedSecret extends KvSecret {
  /** For the plan, if the version is deleted in the backup. */
  note?: string;
}

/** `kv/shop/db?version=3` selects an earlier version of a KV 2 secret. */
export function splitVersion(selector: string): { name: string; version?: number } {
  const [, name, version] = /^(.+)\?version=([1-9]\d{0,9})$/.exec(selector) ?? [];
  return name === undefined ? { name: selector } : { name, version: Number(version) };
}

/** Reads secrets through a temporary server. A text says why the backup does not have one. */
export async function readSavedSecrets(
  host: ServerHost,
  {
    open,
    keys,
    names,
  }: { open: () => Promise<Readable>; keys: readonly string[]; names: readonly string[] },
  context: RunContext,
): Promise<Map<string, SavedSecret | string>> {
  const folder = await mkdtemp(join(tmpdir(), 'cluster-backup-rehearsal-'));
  let server: TemporaryServer | undefined;
  try {
    server = new TemporaryServer(folder, host, context.signal);
    await loadSnapshot(server, open, context);
    const { client } = await openSnapshot(server, keys, context);
    const found = new Map<string, SavedSecret | string>();
    for (const name of names)
      found.set(name, await readSaved(client, name, context.signal).catch(ifClosedNamespace));
    return found;
  } finally {
    await server?.stop();
    await rm(folder, { recursive: true, force: true });
  }
}

async function readSaved(
  client: VaultClient,
  selector: string,
  signal: AbortSignal,
): Promise<SavedSecret | string> {
  const { name, version } = splitVersion(selector);
  const mount = await KvMount.find(client, name, signal);
  if (mount === undefined || !name.startsWith(mount.path))
    return 'The backup has no KV mount that contains this path';
  if (version !== undefined && !mount.isVersioned) return 'KV 1 has no versions';
  const secret = await mount.read(name, version);
  if (secret.data !== undefined) return secret;
  if (secret.version === 0)
    return `The backup has no such secret. ${await nearbyNames(mount, name)}`;
  const kept = await mount.keptVersions(name);
  const others = kept.filter((one) => one !== secret.version).map(String);
  const offer =
    others[0] &&
    `The backup also has these versions: ${truncatedListText(others, 10)}. To restore one of them instead, select ${shellWord(`secret/${name}?version=${others[0]}`)}`;
  if (!kept.includes(secret.version))
    return `Version ${secret.version} was destroyed before the backup, or never existed. ${offer ?? 'Use an older backup'}`;
  // With delete_version_after, a version also expires inside a backup.
  await mount.undelete(name, secret.version);
  const undeleted = await mount.read(name, version);
  if (undeleted.data === undefined)
    return `Version ${secret.version} has expired, and can't be undeleted. ${offer ?? 'Use an older backup'}`;
  const note = `In the backup, version ${secret.version} is deleted or has expired, but its value is still stored. That value is restored`;
  return { ...undeleted, note: offer ? `${note}. ${offer}` : note };
}

function ifClosedNamespace(error: unknown): string {
  if (!isClosedNamespace(error)) throw error;
  return 'Its namespace is sealed or locked in the backup. Restore the whole backup into a separate cluster without a network, and open the namespace there';
}

/** A backup can't be browsed, so this is how the user finds a name. */
async function nearbyNames(mount: KvMount, name: string): Promise<string> {
  for (
    let folder = `${name}/`;
    folder.startsWith(mount.path);
    folder = folder.replace(/[^/]*\/$/, '')
  ) {
    const names = await mount.list(folder);
    if (names.length > 0) return `It has ${truncatedListText(names, 20)}`;
  }
  return `${mount.path} is empty`;
}
