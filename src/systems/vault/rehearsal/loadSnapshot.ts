import type { Readable } from 'node:stream';
import * as z from 'zod';
import type { RunContext } from '../../../core/ports';
import { succeeds } from '../../../core/util/catchErrors';
import type { VaultClient } from '../api/client';
import { readSealStatus, SNAPSHOT_PATH } from '../api/sys';
import { vaultErrors } from '../errors';
import { STEP_TIMEOUT_MS, type TemporaryServer } from './server';

const initSchema = z.object({ keys: z.array(z.string()), root_token: z.string() });
/** A server seals itself after a failed restore too, so only its log tells the two apart. */
const RESTORE_FAILED = /error while restoring raft snapshot.*/;
const SETUP_FAILED = /post-unseal setup failed.*/;

/** Starts the server and restores the snapshot, which leaves the server sealed. Returns the server's version. */
export async function loadSnapshot(
  server: TemporaryServer,
  open: () => Promise<Readable>,
  { signal, progress }: RunContext,
): Promise<string | undefined> {
  progress({ phase: 'Starting a temporary server' });
  await server.start();
  const client = server.connect();
  await server.waitForResponse(() => readSealStatus(client, signal));
  const request = {
    method: 'PUT',
    path: '/v1/sys/init',
    purpose: 'initialize',
    open: true,
    signal,
  } as const;
  const own = await client.send(
    { ...request, body: { secret_shares: 1, secret_threshold: 1 } },
    initSchema,
  );
  await unseal(server, client, own?.keys ?? []);

  progress({ phase: 'Restoring into the temporary server' });
  const body = await open();
  const path = `/v1/${SNAPSHOT_PATH}-force`;
  await server
    .connect(own?.root_token)
    .upload({
      path,
      body,
      headersTimeout: STEP_TIMEOUT_MS,
      purpose: 'restore the snapshot',
      signal,
    })
    .finally(() => body.destroy());
  await server.waitUntil(
    'finish the restore',
    async () => (await readSealStatus(client, signal)).sealed,
  );
  const { version } = await readSealStatus(client, signal);
  const failure = RESTORE_FAILED.exec(server.log)?.[0];
  if (failure === undefined) return version;
  throw vaultErrors.noTemporaryServer({
    message: `The temporary server did not restore the snapshot: ${failure}`,
    next: 'Check that TMPDIR has space for four times the unpacked snapshot.',
  });
}

/** Unseals the server, and waits until it serves requests. @throws `hashicorpVault.notUnsealed` */
export async function unseal(
  server: TemporaryServer,
  client: VaultClient,
  keys: readonly string[],
): Promise<void> {
  const request = { purpose: 'unseal', open: true, signal: server.signal };
  for (const key of keys)
    await client.send(
      { ...request, method: 'PUT', path: '/v1/sys/unseal', body: { key }, secrets: [key] },
      z.unknown(),
    );
  await server.waitUntil('become active', () => {
    const failure = SETUP_FAILED.exec(server.log)?.[0];
    if (failure !== undefined) {
      throw vaultErrors.notUnsealed({
        message: `The keys are right, but the server can't load the snapshot: ${failure}`,
        next: 'Use the version and edition of Vault that made the backup, or another backup.',
      });
    }
    // The usual status of a standby is 429, after which the client would wait.
    const path = '/v1/sys/health?standbycode=400&sealedcode=400';
    return succeeds(client.get({ ...request, path }, z.unknown()));
  });
}
