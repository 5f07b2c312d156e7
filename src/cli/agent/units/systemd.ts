import { commentText, systemdArgument, systemdWord } from '../../../text/escape';
import type { AgentRequirements } from './requirements';

export interface SystemdOptions {
  needs: AgentRequirements;
  /** The command line before `agent`, with absolute paths. */
  program: readonly string[];
  /** Absolute path of the configuration. */
  config: string;
  /** The `host:port` for metrics and health, or undefined for no server. */
  listen: string | undefined;
  /** The folders that the agent writes to besides the backup folders: activity log and state. */
  folders: readonly string[];
  /** The service's environment variables, such as `CLUSTER_BACKUP_HOME`. Must not contain secrets. */
  environment: Readonly<Record<string, string>>;
  /** The proxy variables of the shell, which may contain passwords. */
  proxyVariables: readonly (readonly [name: string, value: string])[];
  /** For the user's own service manager, without root. */
  user: boolean;
  /** The user that a system unit runs as. */
  runAs: string;
  /** Whether `runAs` differs from the current user. */
  isOtherUser: boolean;
  /** Passes secrets as systemd credentials instead of an environment file. */
  credentials: boolean;
}

const NAME = 'cluster-backup-agent';

/** Returns a systemd unit file, with installation instructions as comments. */
export function renderSystemdUnit(options: SystemdOptions): string {
  const { needs, program, config, listen, user, runAs, environment } = options;
  const writableFolders = [...new Set([...needs.backupFolders, ...options.folders])];
  const address = listen === undefined ? ['--no-listen'] : ['--listen', listen];
  const command = [...program, 'agent', '--config', config, ...address];
  const lines = [
    ...headerComment(options, writableFolders),
    '[Unit]',
    'Description=Cluster Backup agent',
    'Wants=network-online.target',
    'After=network-online.target',
    '',
    '[Service]',
    'Type=exec',
    `ExecStart=${command.map(systemdArgument).join(' ')}`,
    ...(user ? [] : [`User=${runAs}`]),
    ...Object.entries(environment).map(environmentLine),
    ...proxyLines(options),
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
    ...hardeningLines(options, writableFolders),
    '',
    '[Install]',
    `WantedBy=${user ? 'default.target' : 'multi-user.target'}`,
  ];
  return `${lines.join('\n')}\n`;
}

function headerComment(options: SystemdOptions, writableFolders: readonly string[]): string[] {
  const { needs, user, runAs, isOtherUser, config, program } = options;
  const systemctl = user ? 'systemctl --user' : 'systemctl';
  const folder = user ? '~/.config/systemd/user' : '/etc/systemd/system';
  return [
    '# The agent of Cluster Backup as a service of systemd.',
    `#   1. Save this as ${folder}/${NAME}.service`,
    `#   2. Create these folders${user ? '' : ` for ${runAs}`} if they do not exist. The agent does not start without them.`,
    ...writableFolders.map((path) => `#        ${commentText(path)}`),
    ...(isOtherUser
      ? [`#      ${runAs} must be able to read ${commentText([config, ...program].join(', '))}`]
      : []),
    needs.secrets.length === 0 && !options.proxyVariables.some(hasLogin)
      ? '#   3. No secrets to set: the configuration refers to none.'
      : '#   3. Set the secrets that are named below.',
    `#   4. ${systemctl} daemon-reload && ${systemctl} enable --now ${NAME}`,
    ...(user ? ['#   5. loginctl enable-linger: keeps the agent running after you log out.'] : []),
    ...(needs.clusters.length === 0
      ? ['# No cluster in the configuration has a policy yet, so the agent has nothing to do.']
      : [`# Clusters with a policy: ${needs.clusters.join(', ')}`]),
    '# If an update moves the program in ExecStart, print this file again.',
    '',
  ];
}

function environmentLine([name, value]: readonly [string, string]): string {
  return `Environment=${systemdWord(`${name}=${value}`)}`;
}

function secretsFolder(user: boolean): string {
  return user ? '%h/.config/cluster-backup' : '/etc/cluster-backup';
}

function hasLogin([, proxy]: readonly [string, string]): boolean {
  return proxy.includes('@');
}

/** A service does not inherit the shell's proxy. Everybody can read a unit, so a proxy with a login goes into a file. */
function proxyLines({ proxyVariables, user }: SystemdOptions): string[] {
  const lines = proxyVariables.filter((variable) => !hasLogin(variable)).map(environmentLine);
  const withLogin = proxyVariables.filter(hasLogin).map(([name]) => name);
  if (withLogin.length === 0) return lines;
  return [
    ...lines,
    `# The proxy has a login. Set ${withLogin.join(', ')} as NAME=value lines in this file, mode 600.`,
    `EnvironmentFile=${secretsFolder(user)}/proxy.env`,
  ];
}

function secretLines({ needs, user, credentials }: SystemdOptions): string[] {
  const { secrets } = needs;
  if (secrets.length === 0) return [];
  const folder = secretsFolder(user);
  const descriptions = secrets
    .map((one) => (credentials ? one : (one.inEnvironmentFile ?? one)))
    .map(({ variable, title }) => `#   ${variable}: ${commentText(title)}`);
  if (credentials) {
    return [
      '# Secrets, one file each, readable by root only (systemd 250 or later). For files encrypted with',
      '# systemd-creds, use LoadCredentialEncrypted=.',
      ...descriptions,
      ...secrets.flatMap(({ variable }) => [
        `LoadCredential=${variable}:${folder}/secrets/${variable}`,
        `Environment=${systemdWord(`${variable}_FILE=`)}%d/${variable}`,
      ]),
    ];
  }
  return [
    '# Secrets: NAME=value lines in this file, mode 600. To read a secret from a file, write NAME_FILE=path.',
    ...descriptions,
    `EnvironmentFile=${folder}/agent.env`,
  ];
}

/** Returns the restrictions that still let the agent connect to clusters and run the user's hooks. */
function hardeningLines(
  { user, runAs }: SystemdOptions,
  writableFolders: readonly string[],
): string[] {
  const commonRestrictions = [
    'NoNewPrivileges=yes',
    'LockPersonality=yes',
    'RestrictRealtime=yes',
    'RestrictSUIDSGID=yes',
    'SystemCallArchitectures=native',
  ];
  if (user)
    return [
      "# A user's service manager can't restrict more than this on every system.",
      ...commonRestrictions,
    ];
  return [
    '# This applies to hooks too: they can write only to these folders.',
    'ProtectSystem=strict',
    ...writableFolders.map((path) => `ReadWritePaths=${systemdWord(path)}`),
    'PrivateTmp=yes',
    'PrivateDevices=yes',
    'ProtectClock=yes',
    'ProtectControlGroups=yes',
    'ProtectHostname=yes',
    'ProtectKernelLogs=yes',
    'ProtectKernelModules=yes',
    'ProtectKernelTunables=yes',
    'RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6 AF_NETLINK',
    'RestrictNamespaces=yes',
    // Without capabilities, root could not read the files of other users, such as their backup folder.
    `CapabilityBoundingSet=${runAs === 'root' ? 'CAP_DAC_OVERRIDE CAP_FOWNER CAP_CHOWN' : ''}`,
    'SystemCallFilter=@system-service',
    'SystemCallErrorNumber=EPERM',
    ...commonRestrictions,
  ];
}
