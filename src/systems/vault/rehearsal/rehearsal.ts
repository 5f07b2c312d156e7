import * as z from 'zod';
import { coreErrors, hasCode, messageOf } from '../../../core/errors';
import type {
  RehearsalResult,
  RunContext,
  SelfRestoringSystem,
  StartRehearsalSystem,
} from '../../../core/ports';
import { hasHttpStatus } from '../../shared/http/jsonApi';
import { compareVersions } from '../../shared/raft/versions';
import type { VaultClient } from '../api/client';
import { vaultErrors } from '../errors';
import { KvMount, mountSchema } from '../api/kv';
import { vaultFactsOf } from '../snapshot/facts';
import type { VaultFacts } from '../snapshot/facts';
import { askSnapshotKeys, usesAutoUnseal } from './keys';
import { loadSnapshot } from './loadSnapshot';
import { openSnapshot } from './openSnapshot';
import { checkServerHost, TemporaryServer } from './server';

const MAX_NAMES_PER_MOUNT = 1000;
const mountsSchema = z.object({ data: z.record(z.string(), mountSchema) });

/** @param system the ID of the cluster type */
export function rehearsalOf(system: string): StartRehearsalSystem<SelfRestoringSystem> {
  return async ({ folder, env, open, report, version }, context) => {
    await checkServerHost({ system, env });
    const server = new TemporaryServer(folder, { system, env }, context.signal);
    const facts = vaultFactsOf(report);
    const keys = usesAutoUnseal(facts) ? undefined : await askSnapshotKeys(facts, context);
    const restoreAndCompare = async (): Promise<RehearsalResult> => {
      const here = await loadSnapshot(server, open, context);
      if (keys === undefined) return { restored: {}, notes: [notProved(facts)], partial: true };
      try {
        return await readBack(await openSnapshot(server, keys, context), context);
      } catch (error) {
        throw blame(error, here, version ?? facts.version);
      }
    };
    return {
      title: 'a temporary server without a network',
      restoreAndCompare,
      stop: () => server.stop(),
    };
  };
}

function notProved(facts: VaultFacts): string {
  const reason = usesAutoUnseal(facts)
    ? "The snapshot uses auto-unseal, and a server without a network can't reach the key service. Recovery keys can't unseal it, so keep the key in that service."
    : 'To prove that, rehearse by hand and enter the unseal keys.';
  return `Not proved: that the snapshot unseals, and that its secrets can be read. ${reason}`;
}

/** Only the response of a server that is new enough counts against the backup. */
function blame(error: unknown, here: string | undefined, original: string | undefined): unknown {
  if (!hasCode(error, 'hashicorpVault.notUnsealed') && !hasHttpStatus(error, 500)) return error;
  const message = messageOf(error);
  if (here === undefined || original === undefined || compareVersions(here, original) >= 0)
    return coreErrors.checkAfterRestore({ message });
  return vaultErrors.notUnsealed({
    message: `${message} The rehearsal used version ${here}, and the backup is from ${original}.`,
    next: `Check the keys, put version ${original} on the PATH, and rehearse again.`,
  });
}

/** The snapshot is encrypted, so there is nothing to compare with. But Vault authenticates each value that it reads. */
async function readBack(
  client: VaultClient,
  { signal, progress }: RunContext,
): Promise<RehearsalResult> {
  progress({ phase: 'Reading the secrets' });
  const list = async (path: string) =>
    Object.entries(
      (await client.get({ path, purpose: 'list its mounts', signal }, mountsSchema)).data,
    );
  const mounts = await list('/v1/sys/mounts');
  const restored = {
    mount: mounts.length,
    'auth method': (await list('/v1/sys/auth')).length,
    secret: 0,
  };
  let isSample = false;
  for (const [path, mount] of mounts) {
    const kv = KvMount.of(client, { ...mount, path }, signal);
    if (kv === undefined) continue;
    let pending = [path];
    for (let count = 0; count < MAX_NAMES_PER_MOUNT; count++) {
      const name = pending.pop();
      if (name === undefined) break;
      if (name.endsWith('/')) pending = pending.concat(await kv.list(name));
      else if ((await kv.read(name)).data !== undefined) restored.secret++;
    }
    isSample ||= pending.length > 0;
  }
  const sample = isSample ? `, and more than ${MAX_NAMES_PER_MOUNT} names in a KV mount` : '';
  const note = `Not tested: logins, audit devices, plugins, secrets engines other than KV${sample}.`;
  return { restored, notes: [note] };
}
