import { unwatchFile, watchFile } from 'node:fs';
import { messageOf } from '../../core/errors';
import { answerTestRequest, testRequestFile } from '../../runtime/notifications/testRequests';
import type { Cli } from '../cli';
import { createSecretLookup } from '../secrets';
import { withCurrentConfiguration } from './prepareAgent';

const POLL_MS = 500;

async function requestFileOf(cli: Cli): Promise<string> {
  return testRequestFile((await cli.services.folders()).state, await cli.configurationFile());
}

/** Sends the test notification that a person has asked for. Returns whether there was a request. Never throws. */
export async function sendRequestedTest(cli: Cli): Promise<boolean> {
  const { log, signal } = cli.context;
  try {
    return await answerTestRequest(await requestFileOf(cli), async (request) => {
      const { runRequestedTest } = await import('../../runtime/notifications/scheduleTests');
      const { backupFolder: defaultBackupFolder, state } = await cli.services.folders();
      const current = withCurrentConfiguration(cli, await cli.configurationFile());
      const lookup = createSecretLookup(cli, false);
      const options = { lookup, env: cli.terminal.env, log, signal, defaultBackupFolder, state };
      return runRequestedTest(request, await current.configuration(), options);
    });
  } catch (error) {
    if (!signal.aborted) log.warn(`A test notification was not sent: ${messageOf(error)}`);
    return false;
  }
}

/** For a running agent. Returns a function that stops it. */
export async function keepSendingRequestedTests(cli: Cli): Promise<() => void> {
  const file = await requestFileOf(cli);
  const send = () => void sendRequestedTest(cli);
  watchFile(file, { interval: POLL_MS, persistent: false }, send);
  send();
  return () => unwatchFile(file, send);
}
