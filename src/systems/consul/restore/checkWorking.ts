// Whether a restored cluster does its job. Neither check changes anything.
import { randomUUID } from 'node:crypto';
import { coreErrors, hasCode, messageOf, throwIfCancelled } from '../../../core/errors';
import type { RestoreCheck, RunContext, SnapshotReport } from '../../../core/ports';
import { retry } from '../../../core/util/retry';
import { polling } from '../../../core/util/poll';
import { caRootsSchema } from '../api/apiSchemas';
import type { ConsulClient } from '../api/client';
import { hasExternalCa } from '../needs';
import { transact } from '../keys/transaction';

/** Errors that are temporary after a restore. */
export const TRANSIENT = /^(http\.(unreachable|reset|cut|timeout)|consul\.(noLeader|serverError))$/;
/** The token, or a proxy, does not allow the request. That says nothing about the cluster. */
const NOT_ALLOWED = /^consul\.(denied|notConsul)$/;
const MESH_DISABLED = /Connect must be enabled/i;
const RETRIES = polling(
  (error) => hasCode(error, TRANSIENT) && !MESH_DISABLED.test(messageOf(error)),
  5000,
);

export const REPAIR_CA =
  'The data is restored: do not repeat the restore. Check the log of the leader. Make the provider of the CA reachable, ' +
  'or give Consul working settings with "consul connect ca set-config".';

/** With the same paths, Consul accepts the settings, but signs no certificate. */
export const REPLACE_LOST_ROOT =
  'The data is restored, but the provider of the CA no longer has the root of the backup. ' +
  'With Vault, restore Vault with its PKI mounts, and then repeat this restore. ' +
  'Or create a new root: run "consul connect ca set-config" with a new RootPKIPath and a new IntermediatePKIPath, and again if the CA is still initializing.';

/**
 * Sends a check-and-set for a key that does not exist. Consul compares the index only after Raft has committed the
 * request (agent/consul/state/kvs.go, kvsSetCASTxn), so the refusal proves that writes work.
 *
 * @throws `core.checkAfterRestore`
 */
export async function checkWrite(
  client: ConsulClient,
  { signal, log }: RunContext,
): Promise<RestoreCheck> {
  const check = { name: 'Test write', expected: 1 };
  const write = async () => {
    const step = { Verb: 'cas', Key: `cluster-backup/${randomUUID()}`, Index: 1 } as const;
    const refusal = (await transact(client, [step], signal)).refused.get(0);
    if (refusal !== undefined) throw refusal;
  };
  try {
    await retry(write, RETRIES, signal);
    return { ...check, found: 1 };
  } catch (cause) {
    throwIfCancelled(signal);
    if (hasCode(cause, NOT_ALLOWED)) {
      log.warn(
        `It is not known whether the cluster accepts writes, because a test write below "cluster-backup/" was not allowed. ${messageOf(cause)}`,
      );
      return { ...check, found: undefined };
    }
    const repair = hasCode(cause, 'consul.rateLimited')
      ? 'Raise the limit for writes: `limits.request_limits`, or a configuration entry that the backup has brought back.'
      : 'Check the logs and the free disk space of the Consul servers.';
    throw coreErrors.checkAfterRestore({
      message: `The snapshot was restored, but the cluster accepts no writes. ${messageOf(cause)}`,
      next: `Do not repeat the restore. ${repair}`,
      cause,
    });
  }
}

/**
 * Checks that the cluster serves a valid root of its service mesh CA. It asks for no certificate, because the CA would
 * record it, and the agent would renew it for days.
 *
 * @throws `core.checkAfterRestore`
 */
export async function checkMeshCa(
  client: ConsulClient,
  { facts }: SnapshotReport,
  { signal, log, clock }: RunContext,
): Promise<void> {
  if (facts['caActiveRoot'] === undefined) return;
  const failure = (reason: string, next = REPAIR_CA) =>
    coreErrors.checkAfterRestore({
      message: `The snapshot was restored, but its service mesh CA does not work. ${reason}`,
      next,
    });
  const read = () =>
    client.json('/v1/connect/ca/roots', caRootsSchema, { purpose: 'show its CA', signal });
  const roots = await retry(read, RETRIES, signal).catch((error: unknown) => {
    throwIfCancelled(signal);
    if (MESH_DISABLED.test(messageOf(error))) {
      log.info('The service mesh CA was not tested, because `connect.enabled` is off.');
    } else if (hasCode(error, NOT_ALLOWED)) {
      log.warn(`It is not known whether the service mesh CA works. ${messageOf(error)}`);
    } else throw failure(messageOf(error));
  });
  if (roots === undefined) return;
  const active = roots.Roots?.find(({ ID }) => ID === roots.ActiveRootID);
  if (active === undefined) throw failure('It has no active root certificate.');
  const expires = new Date(active.NotAfter ?? Number.NaN);
  // Consul reports the year 1 for a root whose end it has not stored.
  if (expires.getTime() > 0 && expires < clock.now()) {
    throw failure(
      `Its root certificate expired at ${expires.toISOString()}.`,
      'The data is restored: do not repeat the restore. Replace the root with "consul connect ca set-config".',
    );
  }
  if (!hasExternalCa(facts)) return;
  log.warn(
    'It is not known whether the provider of the service mesh CA signs certificates, because only a new certificate shows that. ' +
      'Test it with GET /v1/agent/connect/ca/leaf/SERVICE.',
  );
}
