import { createHash } from 'node:crypto';
import { basename, join } from 'node:path';
import { parseConfig } from '../../../core/config/parse';
import { commentText, shellWord } from '../../../text/escape';
import type { Cli } from '../../cli';
import { agentRequirements, type AgentRequirements, isAmongSecrets } from './requirements';
import { requireConfigText } from './userSetup';
import { RESTIC_IMAGE } from '../../../core/incremental/settings';

/** The paths, port and user inside the agent's container. */
export const CONTAINER = {
  config: '/etc/cluster-backup/cluster-backup.jsonc',
  /** Contains the activity log, the state and the default backup folder. `~` expands to this folder. */
  home: '/var/lib/cluster-backup',
  secrets: '/run/secrets',
  program: '/opt/cluster-backup',
  port: 9745,
  /** The user `node` of the official Node images. */
  uid: 1000,
} as const;

/** How long a running backup may take to clean up when the container stops. */
export const STOP_GRACE_SECONDS = 90;

export interface ContainerOptions {
  image: string;
  /** The text of the configuration file. */
  config: string;
  /** With the paths inside the container. */
  needs: AgentRequirements;
  /** The paths of `needs.files` on this machine, in the same order. */
  filesHere: readonly string[];
}

/** A folder that outlives the container. */
export interface PersistentFolder {
  name: string;
  path: string;
}

export const AGENT_ARGUMENTS = [
  'agent',
  '--config',
  CONTAINER.config,
  '--listen',
  `0.0.0.0:${CONTAINER.port}`,
] as const;

/** Returns the agent's environment variables: its home folder, the shell's settings, and the file of each secret. */
export function containerEnvironment(
  { secrets, shell }: AgentRequirements,
  secretsFolder: string = CONTAINER.secrets,
): Record<string, string> {
  return {
    CLUSTER_BACKUP_HOME: CONTAINER.home,
    HOME: CONTAINER.home,
    ...shell.settings,
    ...Object.fromEntries(
      secrets.map(({ variable }) => [`${variable}_FILE`, `${secretsFolder}/${variable}`]),
    ),
  };
}

/** Returns the agent's home folder, and the backup folders and locations outside it. */
export function persistentFolders({
  backupFolders,
  copyFolders,
}: AgentRequirements): PersistentFolder[] {
  const externalBackupFolders = [...new Set([...backupFolders, ...copyFolders])].filter(
    (path) => path !== CONTAINER.home && !path.startsWith(`${CONTAINER.home}/`),
  );
  return [
    { name: 'home', path: CONTAINER.home },
    ...externalBackupFolders.map((path, index) => ({ name: `vault-${index + 1}`, path })),
  ];
}

/** Returns the certificate and key files without duplicates, each with a unique name. */
export function mountedFiles({ needs, filesHere }: ContainerOptions) {
  const hostPaths = new Map(needs.files.map((path, index) => [path, filesHere[index] ?? path]));
  return [...hostPaths].map(([path, from], index) => ({
    name: `${index + 1}-${basename(path).replace(/[^\w.-]/g, '_')}`,
    path,
    here: from,
  }));
}

/** Returns a short hash of the configuration, so that a change reaches a running service. */
export function configHash(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 12);
}

/** Returns comment lines that list the clusters with a policy, and what they need that the container lacks. */
export function clusterCommentLines(needs: AgentRequirements): string[] {
  const { clusters, shell } = needs;
  const missing = [
    ...needs.hostOnly,
    ...[...Object.keys(shell.paths), ...shell.secret, ...shell.temporary]
      .filter((name) => !isAmongSecrets(name, needs))
      .map((name) => `the variable ${name} of this shell`),
  ];
  return [
    clusters.length === 0
      ? '# No cluster in the configuration has a policy yet, so the agent has nothing to do.'
      : `# Clusters with a policy: ${clusters.join(', ')}`,
    ...needs.podClusters.map(
      (name) => `# "${name}" is the cluster in which the agent runs as a pod.`,
    ),
    ...(missing.length === 0
      ? []
      : [
          '# MISSING in the container: add it to the image, mount it, or use an address that the container can reach.',
          ...missing.map((what) => `#   ${commentText(what)}`),
        ]),
  ];
}

/**
 * Reads the configuration as the agent will read it in a container, where its paths resolve differently.
 *
 * @throws `config.unreadable`, and the errors of parsing the configuration
 */
export async function readContainerOptions(
  cli: Cli,
): Promise<Omit<ContainerOptions, 'image'> & { configHere: string }> {
  const [hostConfig, systems] = await Promise.all([cli.configuration(), cli.services.systems()]);
  const config = await requireConfigText(hostConfig.file);
  const containerConfig = parseConfig(config, CONTAINER.config, {
    systems,
    defaultBackupFolder: join(CONTAINER.home, 'vault'),
    home: CONTAINER.home,
  });
  return {
    config,
    configHere: hostConfig.file,
    needs: agentRequirements(containerConfig.clusters, systems, cli.terminal.env),
    // Both lists come from the same clusters and fields, so the files are in the same order.
    filesHere: agentRequirements(hostConfig.clusters, systems, cli.terminal.env).files,
  };
}

/**
 * Returns a Dockerfile for the agent, because no image is published.
 *
 * @param needs with the paths inside the container
 * @param folder the absolute folder of the installed program, which contains `dist`
 */
export function renderDockerfile(image: string, needs: AgentRequirements, folder: string): string {
  const { program, home, port, uid } = CONTAINER;
  const folders = persistentFolders(needs).map(({ path }) => shellWord(path));
  const restic = `
# Incremental backups need restic 0.18 or later, and restic needs certificates to reach a bucket.
COPY --from=${RESTIC_IMAGE} /usr/bin/restic /usr/bin/
COPY --from=${RESTIC_IMAGE} /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/restic.crt`;
  return `# An image of Cluster Backup. Build it with the program that printed this file:
#   docker build -t ${commentText(shellWord(image))} -f Dockerfile ${commentText(shellWord(folder))}
# Then push it to your registry.
ARG BASE=node:26-bookworm-slim
FROM \${BASE}
COPY dist ${program}/dist${needs.usesRestic ? restic : ''}
RUN ln -s ${program}/dist/cli.js /usr/local/bin/cluster-backup
# A new volume gets its owner and mode from these folders.
RUN for folder in ${folders.join(' ')}; do \\
      mkdir -p "$folder" && chown ${uid}:${uid} "$folder" && chmod 700 "$folder" || exit 1; \\
    done
USER ${uid}:${uid}
ENV CLUSTER_BACKUP_HOME=${home} HOME=${home}
EXPOSE ${port}
ENTRYPOINT ["node", "${program}/dist/cli.js"]
CMD ["agent"]
`;
}
