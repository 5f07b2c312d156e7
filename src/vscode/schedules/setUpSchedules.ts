import { access, constants } from 'node:fs/promises';
import { homedir } from 'node:os';
import { delimiter, dirname, isAbsolute, join } from 'node:path';
import * as vscode from 'vscode';
import { commands } from '../../ids';
import { cronSecretsFile, systemdSecretsFolder } from '../../runtime/environment/userFolders';
import type { ClusterArgument } from '../commands/choose';
import { askApproval } from '../secrets/approvals';
import type { Services } from '../services';
import { fitDialog } from '../ui/messages/dialog';
import { notify } from '../ui/messages/notify';
import { bucketVariables, findOutdatedSecrets, secretVariables } from './agentSecrets';

const INSTALL = 'npm pack && npm install --global --ignore-scripts ./cluster-*.tgz';

/** No interactive shell is left with the secrets in its environment. */
const SCRIPT = `"$1" agent setup --config "$2" | { shift 2; sh -s -- "$@"; }; printf '\\nPress Enter to close this terminal. '; read -r _`;

/** *Run Schedules with systemd or cron…*: runs `agent setup` in a terminal, with the secrets that VS Code has stored. */
export async function setUpSchedules(
  services: Services,
  argument?: ClusterArgument,
): Promise<void> {
  const { secrets, store, ui } = services;
  if (process.platform === 'win32') {
    void ui.info({
      text: `Windows has neither systemd nor cron, so install the command in a clone with "${INSTALL}", and keep "cluster-backup agent" running.`,
      next: 'The agent can’t read the secrets that VS Code has stored, so give it each one as a variable.',
    });
    return;
  }
  const file = argument?.entry?.config.file ?? (await pickFile(services));
  if (file === undefined) return;
  const clusters = store.entries.filter(({ config }) => config.file === file && config.policy);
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
    const cluster = await store.resolve(entry, secrets.stored);
    if (!(await askApproval(services, cluster, parts && { parts }))) return;
  }
  const outdated = (await findOutdatedSecrets(services, file, clusters))?.variables ?? [];
  if (!(await ui.confirm(setupDialog(file, store.folders.configFile, outdated)))) return;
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
async function pickFile({ store, ui }: Services): Promise<string | undefined> {
  const files = new Set(store.entries.flatMap(({ config }) => (config.policy ? config.file : [])));
  const items = [...files].map((label) => ({ label }));
  if (items.length === 0) return store.folders.configFile;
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
