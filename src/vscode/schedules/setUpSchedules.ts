import { access, constants } from 'node:fs/promises';
import { homedir } from 'node:os';
import { delimiter, dirname, isAbsolute, join } from 'node:path';
import * as vscode from 'vscode';
import { commands } from '../../ids';
import { THIS_MACHINE } from '../../runtime/cluster/clusterEntry';
import { cronSecretsFile, systemdSecretsFolder } from '../../runtime/environment/userFolders';
import { type ClusterArgument, chooseCluster } from '../commands/choose';
import type { ServerMachine } from '../machines/serverMachine';
import { askApproval } from '../secrets/approvals';
import type { Services } from '../services';
import { fitDialog } from '../ui/messages/dialog';
import { notify } from '../ui/messages/notify';
import { bucketVariables, findOutdatedSecrets, secretVariables } from './agentSecrets';
import { startServerSchedules } from './serverSchedules';

const INSTALL = 'npm pack && npm install --global --ignore-scripts ./cluster-*.tgz';

/** No interactive shell is left with the secrets in its environment. */
const SCRIPT = `"$1" agent setup --config "$2" | { shift 2; sh -s -- "$@"; }; printf '\\nPress Enter to close this terminal. '; read -r _`;

/** *Run Schedules with systemd or cron…*: runs `agent setup` in a terminal, with the secrets that VS Code has stored. */
export async function setUpSchedules(
  services: Services,
  argument?: ClusterArgument,
): Promise<void> {
  const { store, ui } = services;
  const { secrets, folders } = services.machines.local;
  const hasServers = services.machines.servers.length > 0;
  const entry =
    argument?.entry ??
    (hasServers ? await chooseCluster(services, argument, 'Select a cluster') : undefined);
  if (hasServers && entry === undefined) return;
  if (entry?.server !== undefined)
    return setUpOnServer(services, services.machines.serverNamed(entry.server));
  if (process.platform === 'win32') {
    void ui.info({
      text: `Windows has neither systemd nor cron, so install the command in a clone with "${INSTALL}", and keep "cluster-backup agent" running.`,
      next: 'The agent can’t read the secrets that VS Code has stored, so give it each one as a variable.',
    });
    return;
  }
  const file = entry?.config.file ?? (await pickFile(services));
  if (file === undefined) return;
  const clusters = store
    .entriesOn(THIS_MACHINE)
    .filter(({ config }) => config.file === file && config.policy);
  if (clusters.length === 0) {
    notify(ui.info, 'There is no schedule yet.', [
      'Schedule Backups…',
      commands.editPolicy,
      argument,
    ]);
    return;
  }
  const program = await findInstalledProgram();
  if (program === undefined) {
    notify(ui.warn, `To install the command cluster-backup first, run "${INSTALL}" in a clone.`, [
      'Try Again',
      commands.setUpSchedules,
      argument,
    ]);
    return;
  }
  const variables = {
    ...bucketVariables(clusters, await secrets.buckets.all()),
    ...(await secretVariables(clusters, secrets.storedOrPrompt)),
  };
  // An agent asks for no approval.
  for (const entry of clusters) {
    const { parts } = entry.config.policy ?? {};
    const cluster = await store.resolve(entry, 'stored');
    if (!(await askApproval(services, cluster, parts && { parts }))) return;
  }
  const outdated = (await findOutdatedSecrets(services, file, clusters))?.variables ?? [];
  if (!(await ui.confirm(setupDialog(file, folders.configFile, outdated)))) return;
  const { env, decode } = encodeVariables({ ...process.env, ...variables });
  const terminal = vscode.window.createTerminal({
    name: 'Run Schedules',
    shellPath: '/bin/sh',
    shellArgs: ['-c', decode + SCRIPT, 'sh', program, file, ...outdated],
    cwd: dirname(file),
    env,
    // Otherwise VS Code adds the variables of a workspace's settings.
    strictEnv: true,
    // Otherwise VS Code stores the environment, to restore the terminal.
    isTransient: true,
  });
  terminal.show();
  const closing = vscode.window.onDidCloseTerminal((closed) => {
    if (closed !== terminal) return;
    closing.dispose();
    void store.refreshBackups();
  });
}

async function setUpOnServer(services: Services, machine: ServerMachine): Promise<void> {
  const dialog = fitDialog(`Run the schedules on ${machine.server}?`, [
    'Its systemd or cron then runs all its policies and hooks.',
    'What is due starts now.',
  ]);
  if (await services.ui.confirm({ ...dialog, accept: 'Run Schedules' }))
    await startServerSchedules(services, machine);
}

/** VS Code replaces `${…}` in a terminal's variables. So such a value is passed with octal escapes, which the shell decodes. */
function encodeVariables(variables: NodeJS.ProcessEnv) {
  const env = { ...variables };
  let decode = '';
  for (const [name, value] of Object.entries(variables)) {
    if (!value?.includes('${') || !/^[a-z_]\w*$/i.test(name)) continue;
    env[name] = value.replaceAll('\\', '\\0134').replaceAll('$', '\\0044');
    decode += `${name}=$(printf %b "$${name}"); `;
  }
  return { env, decode };
}

/** An agent runs the policies of one configuration file. */
async function pickFile({ machines, store, ui }: Services): Promise<string | undefined> {
  const files = new Set(
    store.entriesOn(THIS_MACHINE).flatMap(({ config }) => (config.policy ? config.file : [])),
  );
  const items = [...files].map((label) => ({ label }));
  if (items.length === 0) return machines.local.folders.configFile;
  return (await ui.pick(items, { placeHolder: 'Select a configuration file' }))?.label;
}

/** The extension's own copy is of no use, because an update deletes its folder. */
async function findInstalledProgram(): Promise<string | undefined> {
  for (const folder of process.env['PATH']?.split(delimiter).filter(isAbsolute) ?? []) {
    const program = join(folder, 'cluster-backup');
    const isExecutable = await access(program, constants.X_OK).then(
      () => true,
      () => false,
    );
    if (isExecutable) return program;
  }
  return undefined;
}

function setupDialog(file: string, userConfigFile: string, outdated: readonly string[]) {
  const isUpdate = outdated.length > 0;
  const systemd = systemdSecretsFolder(process.getuid?.() !== 0, homedir());
  return {
    ...fitDialog(
      isUpdate
        ? 'Update the secrets of systemd or cron?'
        : 'Run the schedules with systemd or cron?',
      [
        'Passphrases, tokens and keys are copied to an unencrypted file on this machine, which only you can read.',
      ],
      [
        isUpdate && `These get the value that VS Code has: ${outdated.join(', ')}.`,
        `With systemd: ${join(systemd, 'agent.env')}\nWith cron: ${cronSecretsFile(userConfigFile)}`,
        `All policies and hooks of ${file} are run, and you are not asked again if that file changes.`,
      ],
    ),
    accept: isUpdate ? 'Update Secrets' : 'Run Schedules',
  };
}
