import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import type { Failure } from '../../core/agent/clusterNotifier';
import { failureOf } from '../../core/agent/runs';
import type { Hook } from '../../core/config/hooks';
import type { ClusterConfig } from '../../core/config/parse';
import type { SecretLookup, SecretReference } from '../../core/config/secrets';
import { throwIfCancelled } from '../../core/errors';
import { defined } from '../../core/util/defined';
import { type RecipientReport, testNewRecipient, testNotifications } from './testNotifications';
import { askSchedules, NOT_BY_SCHEDULES, type TestRequest } from './testRequests';
import type { SenderOptions } from './readAsAgent';

const failureSchema = z.object({ code: z.string(), message: z.string(), next: z.string() });
const newResultSchema = z.object({ error: failureSchema.optional() });
const reportsSchema = z.array(
  z.object({
    recipient: z.string(),
    clusters: z.array(z.string()),
    arrived: z.boolean(),
    delivered: z.number(),
    dropped: z.number(),
    waiting: z.number(),
    error: failureSchema.exactOptional(),
  }),
);

export interface NewRecipientResult {
  error?: Failure | undefined;
  /** Set if the schedules have sent the test. */
  isBySchedules?: boolean;
  /** Set if schedules run, but this process had to send the test. */
  note?: string | undefined;
}

/** As `testNotifications`, but by the schedules if there are any. */
export async function testRecipientsBySchedules(
  configs: readonly ClusterConfig[],
  options: SenderOptions,
): Promise<RecipientReport[]> {
  const told = configs.filter(({ policy }) => policy?.notices?.length);
  const request = { of: 'configured' as const, clusters: configs.map(({ name }) => name) };
  const answer = await askSchedules(told, request, reportsSchema, options);
  if ('result' in answer) return answer.result;
  if (answer.missing === 'unreached') options.log.warn(NOT_BY_SCHEDULES);
  return testNotifications(configs, options);
}

/** @param typed the secrets that are not stored yet. The schedules look up the others themselves */
export async function testNewRecipientBySchedules(
  config: ClusterConfig,
  hook: Hook,
  typed: [SecretReference, string][],
  options: SenderOptions,
): Promise<NewRecipientResult> {
  const { name, system, backupFolder, file } = config;
  // The agent parses the hook again.
  const request = {
    of: 'new',
    cluster: { name, system, backupFolder },
    hook,
    typed,
  } as TestRequest;
  const answer = await askSchedules([config], request, newResultSchema, options);
  if ('result' in answer) return { ...answer.result, isBySchedules: true };
  const note = answer.missing === 'unreached' ? NOT_BY_SCHEDULES : undefined;
  return {
    ...(await sendToNewRecipient({ name, system, backupFolder, file }, hook, typed, options)),
    note,
  };
}

/** Sends a requested test from this process. Only a cancellation and an unreadable configuration are thrown. */
export async function runRequestedTest(
  request: TestRequest,
  { file, clusters }: { file: string; clusters: readonly ClusterConfig[] },
  options: SenderOptions,
): Promise<unknown> {
  if (request.of === 'new')
    return sendToNewRecipient({ ...request.cluster, file }, request.hook, request.typed, options);
  const named = clusters.filter(({ name }) => request.clusters.includes(name));
  return testNotifications(named, options);
}

async function sendToNewRecipient(
  cluster: Parameters<typeof testNewRecipient>[0],
  hook: Hook,
  typed: readonly [SecretReference, string][],
  options: SenderOptions,
): Promise<NewRecipientResult> {
  const lookup: SecretLookup = async (need) =>
    typed.find(([reference]) => isDeepStrictEqual(reference, need.reference))?.[1] ??
    options.lookup(need);
  const sending = testNewRecipient(cluster, hook, { ...options, lookup });
  const error = await sending.then(() => undefined, failureOf);
  throwIfCancelled(options.signal);
  return defined({ error });
}
