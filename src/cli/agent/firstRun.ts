import { createHash, randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import {
  notKnownBecause,
  type ScheduleTest,
  scheduleTestSchema,
} from '../../core/schedule/scheduleTest';
import { jsonRecordText, tryReadJsonRecord, writePrivateFile } from '../../host/fs/jsonRecord';
import { rm } from '../../host/fs/retryingFs';
import { poll } from '../../core/util/poll';
import type { Cli } from '../cli';

// A setup asks the next agent of its configuration for a test. Files carry the request and the result, so the
// scheduler starts the same command as on every other day.

const START_SECONDS = 60;
export const TEST_SECONDS = 90;

export interface FirstRun {
  /** Returns false if no agent takes the request in time, or once `mayStart` returns false. */
  hasStarted(mayStart?: () => Promise<boolean>): Promise<boolean>;
  /** @param seconds how long to wait for an agent that has started */
  result(seconds?: number): Promise<ScheduleTest>;
}

async function requestFileOf(cli: Cli): Promise<string> {
  const hash = createHash('sha256').update(await cli.configurationFile());
  const { state } = await cli.services.folders();
  return join(state, `schedule-test.${hash.digest('hex').slice(0, 12)}`);
}

/** The setup's side. @param start lets a scheduler start the agent */
export async function withFirstRun<T>(cli: Cli, start: (run: FirstRun) => Promise<T>): Promise<T> {
  const id = randomUUID();
  const request = await requestFileOf(cli);
  const reply = `${request}.${id}`;
  const waitWhile = (seconds: number, isPending: () => boolean | Promise<boolean>) =>
    poll(async () => !(await isPending()), { seconds, signal: cli.context.signal });
  await writePrivateFile(request, jsonRecordText(id));
  try {
    return await start({
      async hasStarted(mayStart) {
        await waitWhile(START_SECONDS, () => existsSync(request) && (mayStart?.() ?? true));
        return !existsSync(request);
      },
      async result(seconds = TEST_SECONDS + 10) {
        if (existsSync(request)) return notKnownBecause('no run has begun their test');
        await waitWhile(seconds, () => !existsSync(reply));
        const test = await tryReadJsonRecord(reply, scheduleTestSchema);
        return test ?? notKnownBecause('their first run has reported no result');
      },
    });
  } finally {
    for (const file of [request, reply]) await rm(file, { force: true });
  }
}

/** The agent's side. Returns whether a setup has asked. */
export async function answerSetup(cli: Cli, test: () => Promise<ScheduleTest>): Promise<boolean> {
  const request = await requestFileOf(cli);
  const id = await tryReadJsonRecord(request, z.uuid());
  if (id === undefined) return false;
  await rm(request);
  await writePrivateFile(`${request}.${id}`, jsonRecordText(await test()));
  return true;
}
