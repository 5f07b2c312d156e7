import { SERVICE_NAME } from '../../../host/environment/schedulerFiles';
import { systemdSecretsFolder } from '../../../host/environment/userFolders';
import { commentText, shellWord, systemdArgument, systemdWord } from '../../../text/escape';
import { environmentFileSecrets, isAmongSecrets, type RequiredSecret } from './requirements';
import { restrictionLines, type RestrictionOptions } from './systemdRestrictions';

export interface SystemdOptions extends RestrictionOptions {
  /** The `host:port` for metrics and health, or undefined for no server. */
  listen: string | undefined;
  /** The service's environment variables, such as `CLUSTER_BACKUP_HOME`. Must not contain secrets. */
  environment: Readonly<Record<string, string>>;
  /** The proxy variables of the shell, which may contain passwords. */
  proxyVariables: readonly (readonly [name: string, value: string])[];
  /** Whether `runAs` differs from the current user. */
  isOtherUser: boolean;
  /** Passes secrets as systemd credentials instead of storing them. */
  credentials: boolean;
}

/** Returns a systemd unit file, with installation instructions as comments. */
export function renderSystemdUnit(options: SystemdOptions): string {
  const { program, config, listen, user, runAs } = options;
  const address = listen === undefined ? ['--no-listen'] : ['--listen', listen];
  // SELinux does not let systemd execute a file in a home folder, where the launcher is. A shell may read it.
  const shell = program.length === 1 ? ['/bin/sh'] : [];
  const command = [...shell, ...program, 'agent', '--config', config, ...address];
  const lines = [
    ...headerComment(options),
    '[Unit]',
    'Description=Cluster Backup agent',
    'Wants=network-online.target',
    'After=network-online.target',
    '',
    '[Service]',
    'Type=exec',
    `ExecStart=${command.map(systemdArgument).join(' ')}`,
    ...(user ? [] : [`User=${runAs}`]),
    ...variableLines(options),
    ...options.proxyVariables.filter((variable) => !hasProxyLogin(variable)).map(environmentLine),
    ...secretLines(options),
    'Restart=on-failure',
    'RestartSec=30s',
    '# Do not restart after wrong usage or a configuration error.',
    'RestartPreventExitStatus=2',
    '',
    '# Time to cancel a running backup and clean up.',
    'KillMode=mixed',
    'TimeoutStopSec=90s',
    '',
    'UMask=0077',
    ...restrictionLines(options),
    '',
    '[Install]',
    `WantedBy=${user ? 'default.target' : 'multi-user.target'}`,
  ];
  return `${lines.join('\n')}\n`;
}

function headerComment(options: SystemdOptions): string[] {
  const { needs, user, runAs, isOtherUser } = options;
  const systemctl = user ? 'systemctl --user' : 'systemctl';
  const folder = user ? '~/.config/systemd/user' : '/etc/systemd/system';
  return [
    '# The agent of Cluster Backup as a service of systemd.',
    `#   1. Save this as ${folder}/${SERVICE_NAME}.service`,
    `#   2. Create these folders${user ? '' : ` for ${runAs}`} if they do not exist.`,
    ...[...new Set([...needs.backupFolders, ...options.folders])].map(
      (path) => `#        ${commentText(path)}`,
    ),
    ...(isOtherUser ? otherUserLines(options) : []),
    secretLines(options).length === 0
      ? '#   3. There are no secrets left to set.'
      : '#   3. Set the secrets that are named below.',
    `#   4. ${systemctl} daemon-reload && ${systemctl} enable --now ${SERVICE_NAME}`,
    ...(user ? ['#   5. loginctl enable-linger: keeps the agent running after you log out.'] : []),
    ...(needs.clusters.length === 0
      ? ['# No cluster in the configuration has a policy yet, so the agent has nothing to do.']
      : [`# Clusters with a policy: ${needs.clusters.join(', ')}`]),
    ...(needs.usesRestic
      ? ['# Incremental backups need restic 0.18 or later in a folder of the PATH below.']
      : []),
    '# Print this file again if an update moves the program in ExecStart, or if you add a folder, a location or a variable.',
    '',
  ];
}

function otherUserLines({ needs, runAs, config, program, rcloneFolder }: SystemdOptions): string[] {
  const read = [
    config,
    ...program,
    ...Object.values(needs.shell.paths).filter((one) => one.startsWith('/')),
  ];
  const written = [...needs.copyFolders, ...(rcloneFolder === undefined ? [] : [rcloneFolder])];
  return [
    `${runAs} must be able to read ${read.join(', ')}`,
    ...(written.length === 0 ? [] : [`${runAs} must be able to write to ${written.join(', ')}`]),
    `The agent uses the settings for AWS, rclone, Docker and SSH in the home folder of ${runAs}, not yours.`,
  ].map((text) => `#      ${commentText(text)}`);
}

function environmentLine([name, value]: readonly [string, string]): string {
  return `Environment=${systemdWord(`${name}=${value}`)}`;
}

export function hasProxyLogin([, proxy]: readonly [string, string]): boolean {
  return proxy.includes('@');
}

/** Everybody can read a unit, so a proxy with a login counts as a secret. */
export function proxySecrets(variables: SystemdOptions['proxyVariables']): RequiredSecret[] {
  return variables.filter(hasProxyLogin).map(([variable]) => ({ variable, title: 'proxy' }));
}

/** With credentials, the shell's files of secrets are replaced. */
function variableLines({ needs, environment, credentials }: SystemdOptions): string[] {
  const { settings, paths, temporary } = needs.shell;
  const keptPaths = Object.entries(paths).filter(
    ([name]) => !credentials || !isAmongSecrets(name, needs),
  );
  return [
    ...[...Object.entries({ ...environment, ...settings }), ...keptPaths].map(environmentLine),
    ...temporary.map(
      (name) => `# ${name} of this shell expires. Give the agent keys of its own, or a role.`,
    ),
  ];
}

export function storeSecretsCommand({
  program,
  config,
  environment,
}: Pick<SystemdOptions, 'program' | 'config' | 'environment'>): string {
  const home = environment['CLUSTER_BACKUP_HOME'];
  const words = [...program, 'agent', 'secrets', '--config', config].map((word) => shellWord(word));
  return [...(home ? [`CLUSTER_BACKUP_HOME=${shellWord(home)}`] : []), ...words].join(' ');
}

function secretLines(options: SystemdOptions): string[] {
  const { needs, user, credentials, proxyVariables } = options;
  const folder = systemdSecretsFolder(user);
  const describe = ({ variable, title }: RequiredSecret) =>
    `#   ${commentText(`${variable}: ${title}`)}`;
  const loaded = credentials ? needs.secrets : [];
  const inFile = [...environmentFileSecrets(needs, credentials), ...proxySecrets(proxyVariables)];
  const credentialLines = [
    '# Secrets, one file each, readable by root only (systemd 250 or later). For files encrypted with',
    '# systemd-creds, use LoadCredentialEncrypted=.',
    ...loaded.map(describe),
    ...loaded.flatMap(({ variable }) => [
      `LoadCredential=${variable}:${folder}/secrets/${variable}`,
      `Environment=${systemdWord(`${variable}_FILE=`)}%d/${variable}`,
    ]),
  ];
  const isOptional = inFile.every((one) => one.isOptional);
  const fileLines = [
    `# Store these secrets${options.isOtherUser ? `, as ${options.runAs},` : ''} with: ${commentText(storeSecretsCommand(options))}`,
    ...inFile.map(describe),
    ...(isOptional
      ? ["# That is not needed if the keys are in the agent's ~/.aws, or come from a role."]
      : []),
  ];
  return [...(loaded.length > 0 ? credentialLines : []), ...(inFile.length > 0 ? fileLines : [])];
}
