// Requests that show whether a restored cluster works. None of them changes anything.
import * as z from 'zod';
import { coreErrors, hasCode, messageOf } from '../../../core/errors';
import type { RestoreCheck, RunContext } from '../../../core/ports';
import { retry } from '../../../core/util/retry';
import { polling } from '../../../core/util/poll';
import { HttpStatusError } from '../../shared/http/client';
import { ifNotFound } from '../../shared/http/jsonApi';
import type { NomadClient } from '../api/client';
import { COPY_KEYSTORE, keyringNeed, lackingProviders, resumeScheduling } from '../needs';
import { keyRemarks, schedulingStopsOf, type NomadFacts } from '../snapshot/facts';
import { DEFAULT_PROVIDER } from '../snapshot/keyring';
import { keyringLines } from './keyringLines';

const NAME = 'cluster-backup-check';
/** No object has this index, so Raft commits the write, and the servers then reject it. */
const NEVER_MATCHES = { cas: String(Number.MAX_SAFE_INTEGER) };
const SCHEDULER_PATH = '/v1/operator/scheduler/configuration';
const schedulerSchema = z.object({ SchedulerConfig: z.looseObject({}).nullable() });
/** A namespace's capabilities, a quota or a Sentinel policy can reject the job of the check. */
const BY_POLICY = /not allowed|quota|sentinel|Result: false/i;

const isServerError = (error: unknown) => hasCode(error, /^nomad\.(serverError|noLeader)$/);

/**
 * Uses the root keys: Nomad restores variables and lists them, even if it can't decrypt them.
 *
 * @throws `core.checkAfterRestore`
 */
export async function checkKeys(
  client: NomadClient,
  facts: NomadFacts,
  signal: AbortSignal,
): Promise<RestoreCheck[]> {
  // The servers unwrap the restored keys in the background. Keys that the snapshot lacks will not appear.
  const policy = polling(isServerError, keyRemarks(facts).length > 0 ? 1000 : 20_000);
  const attempt = async <T>(failure: string, probe: () => Promise<T>): Promise<T> => {
    try {
      return await retry(probe, policy, signal);
    } catch (cause) {
      if (!isServerError(cause)) throw cause;
      throw coreErrors.checkAfterRestore({
        message: `The snapshot was restored, but ${failure}. ${messageOf(cause)}`,
        next: /keyring|crypt|key/i.test(messageOf(cause))
          ? await keyAdvice(client, facts, signal)
          : 'Check the log of the Nomad servers, and the free space on their disks.',
        cause,
      });
    }
  };
  let found = 0;
  for (const name of facts.sampleVariables) {
    const [namespace, ...parts] = name.split('/');
    const request = { purpose: `decrypt the variable ${name}`, query: { namespace }, signal };
    const read = () =>
      client.find(`/v1/var/${encodeURIComponent(parts.join('/'))}`, z.object({}), request);
    if ((await attempt("its variables can't be read", read)) !== undefined) found++;
  }
  await attempt('the cluster accepts no write', () => tryWrite(client, signal));
  // This needs every key, also those that are no longer active. Nomad before 1.7 does not have the path.
  await attempt("workload identities don't work", () =>
    client
      .text('/.well-known/jwks.json', { purpose: 'list its signing keys', signal })
      .catch((error: unknown) => {
        // A proxy may pass on only the paths below /v1.
        if (!hasCode(error, /^nomad\.(refused|denied)$/)) throw error;
      }),
  );
  const expected = facts.sampleVariables.length;
  return expected === 0 ? [] : [{ name: 'Root keys that decrypt', expected, found }];
}

async function keyAdvice(client: NomadClient, facts: NomadFacts, signal: AbortSignal) {
  const [remark] = keyRemarks(facts);
  if (remark) return remark.code === 'nomad.missingKeys' ? `${COPY_KEYSTORE}.` : remark.detail;
  const [line] = await keyringLines(client, facts, [], signal);
  if (line?.severity === 'blocker') return `${line.title}. ${line.detail ?? ''}`;
  const services = lackingProviders(facts, [DEFAULT_PROVIDER]);
  if (services.length === 0) return 'Check the log of the Nomad servers for errors of the keyring.';
  const { title, detail } = keyringNeed(services);
  return `${title} may be unreachable, or have another key. ${detail}`;
}

/** Nomad encrypts a variable with the active key, which also signs identities, before it compares the index. */
async function tryWrite(client: NomadClient, signal: AbortSignal): Promise<void> {
  const request = { purpose: 'accept a write', query: NEVER_MATCHES, signal };
  try {
    await client.send('PUT', `/v1/var/${NAME}`, { Items: { check: 'none' } }, request);
  } catch (error) {
    const cause = error instanceof Error ? error.cause : undefined;
    if (cause instanceof HttpStatusError && cause.status === 409) return;
    ifNotFound(error);
    // Nomad before 1.4 has no variables.
    await client.send('PUT', SCHEDULER_PATH, await readScheduler(client, signal), request);
  }
}

/** Lets the scheduler plan a job. It does not have to find a client. @throws `core.checkAfterRestore` */
export async function checkJobPlan(
  client: NomadClient,
  { signal, log }: RunContext,
): Promise<void> {
  const TaskGroups = [{ Name: NAME, Tasks: [{ Name: NAME, Driver: 'exec' }] }];
  const Job = { ID: NAME, Type: 'batch', Datacenters: [NAME], TaskGroups };
  try {
    await client.send('POST', `/v1/job/${NAME}/plan`, { Job }, { purpose: 'plan a job', signal });
  } catch (cause) {
    if (hasCode(cause, /^nomad\.(refused|denied)$/) || BY_POLICY.test(messageOf(cause))) {
      log.warn(`It is not known whether the cluster can plan a job. ${messageOf(cause)}`);
      return;
    }
    if (!hasCode(cause, 'nomad.serverError')) throw cause;
    throw coreErrors.checkAfterRestore({
      message: `The snapshot was restored, but the scheduler does not work. ${messageOf(cause)}`,
      next: 'Check the log of the Nomad servers.',
      cause,
    });
  }
}

/** A plan succeeds even if scheduling is stopped. @throws `core.checkAfterRestore` */
export async function checkScheduling(client: NomadClient, signal: AbortSignal): Promise<void> {
  const stops = schedulingStopsOf(await readScheduler(client, signal));
  if (stops.length === 0) return;
  throw coreErrors.checkAfterRestore({
    message: `The snapshot was restored, but its scheduler settings keep jobs from being placed: ${stops.join(', ')}.`,
    next: `Do not repeat the restore. ${resumeScheduling(stops)}.`,
  });
}

async function readScheduler(client: NomadClient, signal: AbortSignal) {
  const request = { purpose: 'show the settings of its scheduler', signal };
  return (await client.json(SCHEDULER_PATH, schedulerSchema, request)).SchedulerConfig ?? {};
}
