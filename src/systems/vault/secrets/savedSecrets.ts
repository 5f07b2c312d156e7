import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { rm } from '../../../backupFolder/fs/retryingFs';
import type { RunContext } from '../../../core/ports';
import { truncatedListText } from '../../../text/figures';
import type { VaultClient } from '../api/client';
import { loadSnapshot } from '../rehearsal/loadSnapshot';
import { openSnapshot } from '../rehearsal/openSnapshot';
import { TemporaryServer } from '../rehearsal/server';
import type { ServerHost } from '../rehearsal/server';
import { KvMount } from '../api/kv';
import type { KvSecret } from '../api/kv';

export interface SavedSecret extends KvSecret {
  wasDeleted: boolean;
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
    const client = await openSnapshot(server, keys, context);
    const found = new Map<string, SavedSecret | string>();
    for (const name of names) found.set(name, await readSaved(client, name, context.signal));
    return found;
  } finally {
    await server?.stop();
    await rm(folder, { recursive: true, force: true });
  }
}

async function readSaved(
  client: VaultClient,
  name: string,
  signal: AbortSignal,
): Promise<SavedSecret | string> {
  const mount = await KvMount.find(client, name, signal);
  if (mount === undefined || !name.startsWith(mount.path))
    return 'The backup has no KV mount that contains this path';
  const secret = await mount.read(name);
  if (secret.data !== undefined) return { ...secret, wasDeleted: false };
  if (secret.version === 0)
    return `The backup has no such secret. ${await nearbyNames(mount, name)}`;
  // With delete_version_after, a version also expires inside a backup.
  await mount.undelete(name, secret.version);
  const undeleted = await mount.read(name);
  if (undeleted.data !== undefined) return { ...undeleted, wasDeleted: true };
  return 'Its newest version was destroyed before the backup. Use an older backup';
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
