import * as z from 'zod';
import { scheduleTestSchema } from '../../core/schedule/scheduleTest';
import { hasScheduledWork } from '../../core/schedule/scheduledWork';
import { parseJson } from '../../core/util/parseJson';
import { commands } from '../../ids';
import { THIS_MACHINE } from '../../runtime/cluster/clusterEntry';
import { findInstalledAgent } from '../../host/environment/installedAgent';
import { storedSecretsFile } from '../../host/environment/userFolders';
import { installFromEditor, runAgentCommand } from '../../runtime/program/editorProgram';
import { type ClusterArgument, chooseCluster } from '../commands/choose';
import type { ServerMachine } from '../machines/serverMachine';
import { askApproval } from '../secrets/approvals';
import type { Services } from '../services';
import { editorProxyVariables } from '../settings';
import { fitDialog } from '../ui/messages/dialog';
import { notify } from '../ui/messages/notify';
import { withProgress } from '../ui/progress';
import { bucketVariables, findOutdatedSecrets, secretVariables } from './agentSecrets';
import { commandLineOf } from './programUpdates';
import { startServerSchedules } from './serverSchedules';
import { warnUnlessPassed } from './warnUnlessPassed';

const SLEEP_MENTIONED = 'schedules.sleepMentioned';
const STOP = 'Stop Schedules';

/** *Run Schedules in the Background…*: runs `agent start` with the secrets that VS Code has stored, or `agent stop`. */
export async function setUpSchedules(
  services: Services,
  argument?: ClusterArgument,
  { mayStop = true } = {},
): Promise<void> {
  const { store, ui } = services;
  const { secrets, folders } = services.machines.local;
  const hasServers = services.machines.servers.length > 0;
  const entry =
    argument?.entry ??
    (hasServers ? await chooseCluster(services, argument, 'Select a cluster') : undefined);
  if (entry?.server !== undefined)
    return setUpOnServer(services, services.machines.serverNamed(entry.server));
  const file = entry?.config.file ?? (await pickFile(services));
  const clusters = store
    .entriesOn(THIS_MACHINE)
    .filter(({ config }) => config.file === file && config.policy);
  const findOutdated = async () =>
    (await findOutdatedSecrets(services, file, clusters))?.variables ?? [];
  const agent = await findInstalledAgent(file, {
    userConfigFile: folders.configFile,
    env: process.env,
  });
  if (mayStop && agent !== undefined && (await findOutdated()).length === 0) {
    const answer = await ui.decide({
      ...fitDialog(
        'The schedules are set up on this machine.',
        ['If you stop them, your backups are kept.'],
        [`This applies to all clusters of ${file}.`],
      ),
      buttons: ['Set Up and Test Again', STOP],
    });
    if (answer === STOP) return stopSchedules(services, file);
  }
  if (clusters.length === 0) {
    notify(ui.info, 'There is no schedule yet.', [
      'Schedule Backups…',
      commands.editPolicy,
      argument,
    ]);
    return;
  }
  const scheduled = clusters.filter(({ config }) => hasScheduledWork(config));
  const variables = {
    ...editorProxyVariables(),
    ...bucketVariables(clusters, await secrets.buckets.all()),
    ...(await secretVariables(scheduled, secrets.storedOrPrompt)),
  };
  // An agent asks for no approval.
  for (const entry of clusters) {
    const { parts } = entry.config.policy ?? {};
    const cluster = await store.resolve(entry, 'storedOrPrompt');
    await askApproval(services, cluster, parts && { parts });
  }
  const outdated = await findOutdated();
  await ui.confirm(setupDialog(file, folders.configFile, outdated));
  const script = commandLineOf(services);
  const output = await withProgress('Starting and testing the schedules', async ({ signal }) => {
    await installFromEditor(script);
    const runAgent = (...args: string[]) =>
      runAgentCommand(script, [...args, '--config', file], { variables, signal });
    if (outdated.length > 0) await runAgent('secrets', ...outdated);
    return runAgent('start', '--no-install');
  }).finally(() => store.reload());
  const started = parseJson(output, z.object({ test: scheduleTestSchema }));
  if (warnUnlessPassed(ui, 'this machine', started?.test)) await reportStart(services);
}

async function reportStart({ ui, context: { globalState } }: Services): Promise<void> {
  const started = 'The schedules passed their test, and run without VS Code';
  if (globalState.get(SLEEP_MENTIONED)) {
    notify(ui.info, `${started}.`, ['Show Overview', commands.showOverview]);
    return;
  }
  notify(ui.info, `${started}, but not while this machine sleeps.`, [
    'Add Server…',
    commands.addServer,
  ]);
  await globalState.update(SLEEP_MENTIONED, true);
}

async function stopSchedules(services: Services, file: string): Promise<void> {
  await withProgress('Stopping the schedules', ({ signal }) =>
    runAgentCommand(commandLineOf(services), ['stop', '--config', file], { signal }),
  );
  await services.store.reload();
  notify(services.ui.info, 'The schedules no longer run in the background.');
}

async function setUpOnServer(services: Services, machine: ServerMachine): Promise<void> {
  const dialog = fitDialog(`Run the schedules on ${machine.server}?`, [
    'Its systemd or cron then runs all its policies and hooks.',
    'What is due starts now.',
  ]);
  await services.ui.confirm({ ...dialog, accept: 'Run Schedules' });
  await startServerSchedules(services, machine);
}

/** An agent runs the policies of one configuration file. */
async function pickFile({ machines, store, ui }: Services): Promise<string> {
  const files = new Set(
    store.entriesOn(THIS_MACHINE).flatMap(({ config }) => (config.policy ? config.file : [])),
  );
  const items = [...files].map((label) => ({ label }));
  if (items.length === 0) return machines.local.folders.configFile;
  return (await ui.pick(items, { placeHolder: 'Select a configuration file' })).label;
}

function setupDialog(file: string, userConfigFile: string, outdated: readonly string[]) {
  const isUpdate = outdated.length > 0;
  return {
    ...fitDialog(
      isUpdate
        ? 'Give the current secrets to the schedules?'
        : 'Run the schedules in the background?',
      [
        'Passphrases, tokens and keys are copied to an unencrypted file on this machine, which only you can read.',
      ],
      [
        isUpdate && `These get the value that VS Code has: ${outdated.join(', ')}.`,
        `The file is ${storedSecretsFile(userConfigFile)}.`,
        `All policies and hooks of ${file} are run, and you are not asked again if that file changes.`,
      ],
    ),
    accept: isUpdate ? 'Update Secrets' : 'Run Schedules',
  };
}
