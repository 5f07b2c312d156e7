import { realpath } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { delimiter, dirname, resolve } from 'node:path';
import { proxyVariables } from '../../../host/network/proxy';
import { startVariablesOf } from '../../../host/environment/secretStore';
import { readAgentSecrets } from '../../../servers/agentSecrets';
import { launcherOf } from '../../../runtime/program/placeProgram';
import type { Cli } from '../../cli';
import { type ListenAddress, listenAddressText } from '../listenAddress';
import { programFile } from '../programFile';
import { agentRequirements } from './requirements';
import { programFolders, userFolderVariables } from './shellVariables';
import type { SystemdOptions } from './systemd';
import { readUserSetup } from './userSetup';

export interface LocalChoices {
  user?: boolean;
  runAs?: string;
  credentials?: true;
  /** False with --no-listen. */
  listen: ListenAddress | false;
}

/** Returns what the agent needs on this machine, from the configuration and the shell. */
export async function readLocalOptions(cli: Cli, options: LocalChoices): Promise<SystemdOptions> {
  const [configuration, systems, folders] = await Promise.all([
    cli.configuration(),
    cli.services.systems(),
    cli.services.folders(),
  ]);
  const { file, clusters } = configuration;
  const { username, homedir } = userInfo();
  const stored = await readAgentSecrets(folders.configFile);
  const env = { ...startVariablesOf(stored), ...cli.terminal.env };
  const { runAs = username } = options;
  const otherUser = runAs === username ? undefined : await readUserSetup(cli, runAs);
  const home = env.CLUSTER_BACKUP_HOME || otherUser?.serviceHome;
  const needs = agentRequirements(otherUser?.clusters ?? clusters, systems, env);
  const rcloneConfig = needs.usesRclone ? needs.shell.paths['RCLONE_CONFIG'] : undefined;
  const PATH = programFolders({ PATH: [cli.terminal.env['PATH'], stored['PATH']].join(delimiter) });
  // One below /tmp or /run may belong to this login.
  const TMPDIR = /^\/(?!tmp|run\/)/.test(env['TMPDIR'] ?? '') ? env['TMPDIR'] : undefined;
  const script = await programFile();
  const launcher = launcherOf(script);
  return {
    needs,
    program: launcher === undefined ? [process.execPath, script] : [launcher],
    config: file,
    listen: options.listen === false ? undefined : listenAddressText(options.listen),
    folders: otherUser?.folders ?? [folders.activities, folders.state],
    environment: {
      ...(home && { CLUSTER_BACKUP_HOME: resolve(home) }),
      ...(PATH && { PATH }),
      ...(TMPDIR && { TMPDIR }),
      ...(otherUser === undefined && userFolderVariables(env, homedir)),
    },
    tempFolder: TMPDIR,
    rcloneFolder: rcloneConfig && dirname(await realpath(rcloneConfig).catch(() => rcloneConfig)),
    proxyVariables: proxyVariables(env),
    user: options.user === true,
    runAs,
    isOtherUser: otherUser !== undefined,
    credentials: options.credentials === true,
  };
}
