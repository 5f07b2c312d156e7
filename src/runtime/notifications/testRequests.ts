// A test says nothing about an alert unless the schedules send it, with their user, variables and certificates. Private
// files in the state folder carry the request and the result.
import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import * as z from 'zod';
import { readRunners } from '../../backupFolder/runners';
import { agentErrors } from '../../core/agent/clusterProblem';
import { addressOrSecretSchema, notificationHookSchema } from '../../core/config/hooks';
import type { ClusterConfig } from '../../core/config/parse';
import { secretReferenceSchema } from '../../core/config/secrets';
import { policyKey } from '../../core/policy/effectivePolicy';
import { isRunByAgent } from '../../core/schedule/scheduleRunner';
import { succeeds } from '../../core/util/catchErrors';
import type { Environment } from '../../core/util/environment';
import { findInstalledAgent } from '../../host/environment/installedAgent';
import { startScheduleRun } from '../../host/environment/scheduleRun';
import { userFolders } from '../../host/environment/userFolders';
import { jsonRecordText, tryReadJsonRecord, writePrivateFile } from '../../host/fs/jsonRecord';
import { rm, unlink } from '../../host/fs/retryingFs';
import { withFileTimeout } from '../../host/fs/smallFile';
import { poll } from '../../core/util/poll';
import { hashOf } from './recipients';

const requestSchema = z.discriminatedUnion('of', [
  z.object({ of: z.literal('configured'), clusters: z.array(z.string()) }),
  z.object({
    of: z.literal('new'),
    // The cluster may not be in the configuration yet either.
    cluster: z.object({ name: z.string(), system: z.string(), backupFolder: z.string() }),
    hook: z.union([notificationHookSchema, z.object({ heartbeat: addressOrSecretSchema })]),
    typed: z.array(z.tuple([secretReferenceSchema, z.string()])),
  }),
]);
const envelopeSchema = z.object({ id: z.uuid(), at: z.number(), request: requestSchema });

/** Asks for a test of the recipients of clusters, or of one that is not in the configuration yet. */
export type TestRequest = z.infer<typeof requestSchema>;

/** `none`: no agent runs the schedules. `unreached`: one does, but as another user, on another machine, or it is stuck. */
export type ScheduleAnswer<T> = { result: T } | { missing: 'none' | 'unreached' };

export const NOT_BY_SCHEDULES =
  'The test is sent from here, because the schedules could not be asked. Repeat it on their machine, as their user.';

const TAKE_MS = 30_000;
/** An agent that was started by hand may be that of another user, who never gets the request. */
const TAKE_BY_OTHER_MS = 5_000;
/** Waiting notifications are sent too, and each attempt may take a minute. */
const REPLY_MS = 10 * 60_000;

export const testRequestFile = (state: string, config: string): string =>
  join(state, `notification-test.${hashOf(config)}`);

/**
 * Lets the schedules of these clusters send a test, and waits for the result.
 *
 * @param clusters of one configuration file
 * @throws `agent.undelivered` if the schedules take the request and report nothing; `core.cancelled`
 */
export async function askSchedules<T>(
  clusters: readonly ClusterConfig[],
  request: TestRequest,
  resultSchema: z.ZodType<T>,
  { state, env, signal }: { state: string; env: Environment; signal: AbortSignal },
): Promise<ScheduleAnswer<T>> {
  const config = clusters[0]?.file;
  if (config === undefined) return { missing: 'none' };
  const userConfigFile = userFolders(env).configFile;
  const installed = await findInstalledAgent(config, { userConfigFile, env });
  if (installed === undefined) {
    const agents = (await Promise.all(clusters.map(activeAgentsOf))).flat();
    if (!agents.some(({ isRunning, host }) => isRunning && host === hostname()))
      return { missing: agents.length === 0 ? 'none' : 'unreached' };
  }
  const id = randomUUID();
  const file = testRequestFile(state, config);
  const reply = `${file}.${id}`;
  const waitUntil = (isDone: () => boolean, limitMs: number) =>
    poll(isDone, { seconds: limitMs / 1000, signal });
  await writePrivateFile(file, jsonRecordText({ id, at: Date.now(), request }));
  try {
    if (installed !== undefined) await startScheduleRun(config, installed, env);
    await waitUntil(() => !existsSync(file), installed ? TAKE_MS : TAKE_BY_OTHER_MS);
    // Whoever deletes the request sends the test.
    if (await succeeds(unlink(file))) return { missing: 'unreached' };
    await waitUntil(() => existsSync(reply), REPLY_MS);
    const result = await tryReadJsonRecord(reply, resultSchema);
    if (result !== undefined) return { result };
    throw agentErrors.undelivered({
      message: 'The schedules have begun the test, but have reported no result.',
      next: 'Check the log of the agent, and try again.',
    });
  } finally {
    for (const path of [file, reply]) await rm(path, { force: true });
  }
}

async function activeAgentsOf(cluster: ClusterConfig) {
  const now = new Date();
  const folder = join(cluster.backupFolder, cluster.name);
  // A backup folder that can't be read must not prevent a test.
  const runners = await withFileTimeout(folder, () => readRunners(folder, now)).catch(() => []);
  const scheduled = { ...cluster, key: policyKey(cluster) };
  return runners.filter((runner) => isRunByAgent(scheduled, [runner], now));
}

/** The agent's side. Returns whether it has answered a request. */
export async function answerTestRequest(
  file: string,
  test: (request: TestRequest) => Promise<unknown>,
): Promise<boolean> {
  const envelope = await tryReadJsonRecord(file, envelopeSchema);
  if (envelope === undefined || !(await succeeds(unlink(file)))) return false;
  // Its sender was killed.
  if (Math.abs(Date.now() - envelope.at) > 2 * TAKE_MS) return false;
  let result: unknown = null;
  try {
    result = await test(envelope.request);
  } finally {
    await writePrivateFile(`${file}.${envelope.id}`, jsonRecordText(result));
  }
  return true;
}
