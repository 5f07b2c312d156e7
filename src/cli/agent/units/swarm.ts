import {
  AGENT_ARGUMENTS,
  clusterCommentLines,
  configHash,
  CONTAINER,
  containerEnvironment,
  type ContainerOptions,
  mountedFiles,
  persistentFolders,
  STOP_GRACE_SECONDS,
} from './container';
import { commentText, shellWord, yamlText } from '../../../text/escape';

export interface SwarmOptions extends ContainerOptions {
  /** The path of the configuration on this machine, where `docker stack deploy` reads it. */
  configHere: string;
  /** The host name of the node that stores the backup folder. Default: the node with the label. */
  node?: string | undefined;
}

const LABEL = 'cluster-backup';

/** Returns a stack file for a Docker Swarm. */
export function renderSwarmStack(options: SwarmOptions): string {
  const { needs, image, config, configHere, node } = options;
  const { secrets } = needs;
  const volumes = persistentFolders(needs);
  const files = mountedFiles(options);
  const secretName = (variable: string) =>
    `${LABEL}-${variable.toLowerCase().replace(/[^\w.-]/g, '_')}`;
  const lines = [
    '# The agent of Cluster Backup as a service of a Docker Swarm.',
    `#   1. Build the image and push it: cluster-backup agent unit dockerfile --image ${commentText(shellWord(image))}`,
    ...(secrets.length === 0
      ? ['#   2. No secrets to create: the configuration refers to none.']
      : [
          '#   2. Create its secrets, from a file without a newline at the end, or by typing them:',
          ...secrets.flatMap(({ variable, title }) => [
            `#        ${commentText(title)}:`,
            `#        docker secret create ${secretName(variable)} FILE`,
          ]),
        ]),
    ...(node === undefined
      ? [
          '#   3. Choose the node that stores the backup folder:',
          `#        docker node update --label-add ${LABEL}=true NODE`,
        ]
      : ['#   3. The backup folder is stored on the node named below.']),
    '#   4. docker stack deploy -c THIS-FILE cluster-backup. Repeat it after each change of the configuration.',
    ...clusterCommentLines(needs),
    'version: "3.8"',
    'services:',
    '  agent:',
    `    image: ${yamlText(image)}`,
    `    command: [${AGENT_ARGUMENTS.map(yamlText).join(', ')}]`,
    '    environment:',
    ...Object.entries(containerEnvironment(needs)).map(
      ([name, value]) => `      ${quoteWithoutExpansion(name)}: ${quoteWithoutExpansion(value)}`,
    ),
    '    configs:',
    '      - source: configuration',
    `        target: ${CONTAINER.config}`,
    '        mode: 0444',
    ...(secrets.length + files.length === 0 ? [] : ['    secrets:']),
    ...secrets.flatMap(({ variable }) => secretMount(secretName(variable), variable)),
    ...files.flatMap(({ name, path }) => secretMount(`file-${name}`, path)),
    '    # Volumes on one node. If you have shared storage, use that instead and remove the constraint below.',
    '    volumes:',
    ...volumes.map(
      ({ name, path }) =>
        `      - { type: volume, source: ${name}, target: ${quoteWithoutExpansion(path)} }`,
    ),
    '    tmpfs: [/tmp]',
    '    read_only: true',
    '    cap_drop: [ALL]',
    '    # Used inside the container. Publish the port if Prometheus is not on the same network.',
    '    healthcheck:',
    `      test: ["CMD", "node", "-e", ${quoteWithoutExpansion(HEALTH_CHECK_SCRIPT)}]`,
    '      interval: 30s',
    '      timeout: 10s',
    '      start_period: 60s',
    '      retries: 3',
    '    # Time to cancel a running backup and clean up.',
    `    stop_grace_period: ${STOP_GRACE_SECONDS}s`,
    '    deploy:',
    '      # One is enough: locks prevent a second agent from doing the same work.',
    '      replicas: 1',
    '      update_config: { order: stop-first }',
    '      restart_policy: { condition: any, delay: 30s }',
    '      placement:',
    '        constraints:',
    `          - ${quoteWithoutExpansion(node === undefined ? `node.labels.${LABEL} == true` : `node.hostname == ${node}`)}`,
    'configs:',
    '  configuration:',
    "    # Swarm configs can't be changed, so each version gets its own name.",
    `    name: ${LABEL}-${configHash(config)}`,
    `    file: ${quoteWithoutExpansion(configHere)}`,
    ...(secrets.length + files.length === 0 ? [] : ['secrets:']),
    ...secrets.flatMap(({ variable }) => [
      `  ${yamlText(secretName(variable))}:`,
      '    external: true',
    ]),
    ...files.flatMap(({ name, here: hostPath }) => [
      `  ${yamlText(`file-${name}`)}:`,
      `    file: ${quoteWithoutExpansion(hostPath)}`,
    ]),
    'volumes:',
    ...volumes.map(({ name }) => `  ${name}: {}`),
  ];
  return `${lines.join('\n')}\n`;
}

/** The health check uses Node, so that the image needs no other program. */
const HEALTH_CHECK_SCRIPT = `fetch('http://127.0.0.1:${CONTAINER.port}/healthz').then(r => process.exit(r.ok ? 0 : 1), () => process.exit(1))`;

function secretMount(source: string, target: string): string[] {
  return [
    `      - source: ${yamlText(source)}`,
    `        target: ${quoteWithoutExpansion(target)}`,
    `        uid: "${CONTAINER.uid}"`,
    `        gid: "${CONTAINER.uid}"`,
    '        mode: 0400',
  ];
}

/** Quotes a value. In a stack file, `$` starts a variable. */
function quoteWithoutExpansion(text: string): string {
  return yamlText(text.replaceAll('$', '$$$$'));
}
