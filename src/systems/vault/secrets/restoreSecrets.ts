import { finished } from 'node:stream/promises';
import { isDeepStrictEqual } from 'node:util';
import { coreErrors, messageOf } from '../../../core/errors';
import type { ChangeResult, ItemSelector } from '../../../core/model/model';
import { blocker } from '../../../core/model/planLines';
import type { PlannedChange } from '../../../core/model/plan';
import type { ItemisedPlan, ItemisedRequest, RunContext } from '../../../core/ports';
import { isActiveChange, SKIP_BY_DEFAULT } from '../../../core/model/restoreChoices';
import { defined } from '../../../core/util/defined';
import type { Environment } from '../../shared/http/settings';
import { cancelledAfter, CHANGED_SINCE_PLAN, failedWrite } from '../../shared/objects/outcomes';
import type { VaultClient } from '../api/client';
import type { VaultCluster } from '../api/cluster';
import { ifDenied, readSealStatus } from '../api/sys';
import { vaultErrors } from '../errors';
import { askSnapshotKeys } from '../rehearsal/keys';
import { checkServerHost } from '../rehearsal/server';
import { usesAutoUnseal, vaultFactsOf } from '../snapshot/facts';
import { KvMount } from '../api/kv';
import {
  differingParts,
  getsSettings,
  impossibleChange,
  planSecret,
  type SecretStep,
} from './planSecret';
import { readSavedSecrets, splitVersion } from './savedSecrets';

const AUTO_UNSEAL = blocker(
  'hashicorpVault.secretAutoUnseal',
  "A single secret can't be read from a snapshot with auto-unseal",
  'Restore the whole backup into a separate Vault that can reach only the key service, and read the secret there. A restored Vault revokes expired leases in each database that it can reach.',
);

/** Plans the restore of single KV secrets. Only its steps have their values. */
export async function planSecrets(
  cluster: VaultCluster,
  env: Environment,
  { content, choices, open }: ItemisedRequest,
  context: RunContext,
): Promise<ItemisedPlan> {
  const { signal } = context;
  const names = [...new Set(choices.only?.map(secretName))];
  if (Object.keys(choices.rename ?? {}).length > 0)
    throw coreErrors.unsupported({
      message: "A secret can't be restored under another name.",
      next: 'Restore it under its own name.',
    });
  const facts = vaultFactsOf(content);
  if (usesAutoUnseal(facts)) {
    const changes = names.map((name) =>
      impossibleChange(name, choices, 'autoUnseal', 'The snapshot uses auto-unseal'),
    );
    return { items: [AUTO_UNSEAL], changes };
  }
  const host = { system: cluster.target.product.id, env };
  await checkServerHost(host);
  const keys = await askSnapshotKeys(facts, context);
  if (keys === undefined)
    throw vaultErrors.keysNeeded({
      message: 'A secret can be read from a backup only with the unseal keys.',
    });
  const savedSecrets = await readSavedSecrets(host, { open, keys, names }, context);
  const leader = await cluster.leader(signal);
  const planned: PlannedSecret[] = [];
  for (const [name, saved] of savedSecrets) {
    const path = splitVersion(name).name;
    const now = await readLive(leader, path, signal);
    if (typeof saved === 'string')
      planned.push({ change: impossibleChange(name, choices, 'notInBackup', saved) });
    else if (typeof now === 'string')
      planned.push({ change: impossibleChange(name, choices, 'denied', now) });
    else {
      const step = { selector: name, name: path, saved, ...now };
      planned.push({ change: await planSecret(step, choices, keys, signal), step });
    }
  }
  const { clusterId } = await readSealStatus(leader, signal);
  return {
    items: [],
    changes: planned.map(({ change }) => change),
    conflictPolicies: SKIP_BY_DEFAULT,
    ...defined({ clusterId }),
    async apply(_, applying) {
      // The stream ends only if the backup is the one that was planned with.
      await finished((await open('verified')).resume());
      return writeSecrets(planned, applying.signal);
    },
  };
}

interface PlannedSecret {
  change: PlannedChange;
  /** Absent if the secret can't be read. */
  step?: SecretStep;
}

type Outcome = Omit<ChangeResult, 'id'>;

async function writeSecrets(
  planned: readonly PlannedSecret[],
  signal: AbortSignal,
): Promise<ChangeResult[]> {
  const results: ChangeResult[] = [];
  const equal: { result: ChangeResult; step: SecretStep }[] = [];
  for (const { change, step } of planned.filter(({ change: { chosen } }) => chosen)) {
    const { id, action, reason } = change;
    if (step === undefined || action === 'cannot')
      results.push({ id, result: 'failed', ...defined({ message: reason }) });
    else if (action === 'leave') {
      const result: ChangeResult = { id, result: 'left' };
      results.push(result);
      equal.push({ result, step });
    } else if (isActiveChange(change)) {
      results.push({ id, ...(await writeSecret(step).catch(failedWrite)) });
      if (signal.aborted) throw cancelledAfter(results);
    }
  }
  for (const { result, step } of equal) Object.assign(result, await compareSecret(step));
  return results;
}

function secretName({ kind, name: typed }: ItemSelector): string {
  const name = typed.replace(/\/$/, '');
  const parts = name.split('/');
  if (kind === 'secret' && parts.length > 1 && !parts.some((part) => /^\.{0,2}$/.test(part)))
    return name;
  throw coreErrors.unsupported({
    message: `"${kind}/${name}" does not name one KV secret.`,
    next: 'Name the mount and the path as for "vault kv get", such as secret/kv/shop/db.',
  });
}

/** A text says why the secret can't be read. */
async function readLive(
  leader: VaultClient,
  name: string,
  signal: AbortSignal,
): Promise<Pick<SecretStep, 'mount' | 'live'> | string> {
  const mount = await KvMount.find(leader, name, signal);
  if (mount === undefined || !name.startsWith(mount.path))
    return 'The cluster has no KV mount for this path that the token may use. Enable the mount, or give the token access to the secret';
  const live = await mount.read(name).catch(ifDenied);
  if (live !== undefined) return { mount, live };
  const paths = new Set([mount.apiPath('data', name), mount.apiPath('metadata', name)]);
  return `The token needs "read" on ${[...paths].join(' and ')}`;
}

async function writeSecret(step: SecretStep): Promise<Outcome> {
  const { name, mount, live, saved } = step;
  // Check-and-set covers neither KV 1 nor custom metadata.
  if (!isDeepStrictEqual(await mount.read(name), live)) return CHANGED_SINCE_PLAN;
  const parts = differingParts(step);
  if (parts.includes('data')) await mount.write(name, saved.data, live.version);
  if (parts.includes('metadata')) await mount.writeMetadata(name, saved.customMetadata);
  if (getsSettings(step)) await mount.writeSettings(name, saved.settings);
  return { result: 'done', ...(await compareSecret(step)) };
}

async function compareSecret(step: SecretStep): Promise<Pick<Outcome, 'difference'>> {
  try {
    const parts = differingParts({ ...step, live: await step.mount.read(step.name) });
    return parts.length === 0
      ? {}
      : { difference: `It differs from the backup: ${parts.join(', ')}.` };
  } catch (error) {
    return { difference: `It could not be compared. ${messageOf(error)}` };
  }
}
