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
import { metadataYaml, roleDocuments } from './podAccount';
import { AGENT_FILES_NAME, AGENT_NAME as NAME } from '../../../core/agent/agentName';
import { commentText, shellWord, yamlBlock, yamlText } from '../../../text/escape';

export interface KubernetesOptions extends ContainerOptions {
  /** Size of the volume, e.g. `20Gi`. */
  storage: string;
  namespace?: string | undefined;
  /** OpenShift assigns the user and the groups, and refuses a pod that names others. */
  openshift?: boolean | undefined;
}

export const WEBHOOK_ADDRESS_WARNING =
  'The ConfigMap contains the address of a webhook. If it has a password or a token, write {"secret": "NAME"} in the configuration instead.';

const ACCOUNT_NAMESPACE = 'cluster-backup';
/** The account's token is mounted below /run/secrets, which fails if that is a read-only volume. */
const SECRETS_BESIDE_TOKEN = `${CONTAINER.secrets}/cluster-backup`;

/** Returns the Kubernetes manifests. By default they set a namespace only with an account, whose bindings need one. */
export function renderKubernetesManifests(given: KubernetesOptions): string {
  const { needs, namespace = ACCOUNT_NAMESPACE } = given;
  const hasAccount = needs.podClusters.length > 0;
  const options = hasAccount ? { ...given, namespace } : given;
  const documents = [
    configMapYaml(options),
    volumeClaimYaml(options),
    ...(hasAccount
      ? [serviceAccountYaml(options), ...roleDocuments({ name: NAME, namespace }, needs.podRoles)]
      : []),
    deploymentYaml(options),
    serviceYaml(options),
  ];
  return [headerComment(options), ...documents].join('---\n');
}

function headerComment(options: KubernetesOptions): string {
  const { needs, image, namespace } = options;
  const inNamespace = namespace === undefined ? '' : ` -n ${namespace}`;
  const { secrets } = needs;
  const files = mountedFiles(options);
  return `${[
    '# The agent of Cluster Backup in Kubernetes.',
    '#   1. Unless you have the image, build and push it as in docs/kubernetes-in-cluster.md.',
    `#      Without the source, use this Dockerfile: cluster-backup agent unit dockerfile --image ${commentText(shellWord(image))}`,
    ...(namespace === undefined
      ? []
      : [
          '#      Create the namespace, if it is missing:',
          `#        kubectl create namespace ${namespace}`,
        ]),
    ...(secrets.length === 0
      ? ['#   2. No secrets to create: the configuration refers to none.']
      : [
          '#   2. Create its secrets, each from a file:',
          ...secrets.map(({ variable, title }) => `#        ${variable}: ${commentText(title)}`),
          `#        kubectl create secret generic ${NAME}${inNamespace} \\`,
          `#          ${secrets.map(({ variable }) => `--from-file=${variable}=FILE`).join(' ')}`,
          '#      This file does not contain them.',
        ]),
    ...(files.length === 0
      ? []
      : [
          '#      Certificates and keys:',
          `#        kubectl create secret generic ${AGENT_FILES_NAME}${inNamespace} \\`,
          `#          ${files.map(({ name, here: hostPath }) => `--from-file=${commentText(shellWord(`${name}=${hostPath}`))}`).join(' ')}`,
        ]),
    '#   3. kubectl apply -f THIS-FILE; print and apply it again after each change of the configuration.',
    ...(needs.hasWebhookAddress ? [`# ${WEBHOOK_ADDRESS_WARNING}`] : []),
    ...clusterCommentLines(needs),
  ].join('\n')}\n`;
}

function configMapYaml({ config, namespace }: KubernetesOptions): string {
  return `apiVersion: v1
kind: ConfigMap
${metadataYaml(NAME, namespace)}
data:
  cluster-backup.jsonc: ${yamlBlock(config, 2)}
`;
}

function volumeClaimYaml({ storage, namespace, needs }: KubernetesOptions): string {
  const annotations = Object.entries(needs.ownVolumeAnnotations).map(
    ([name, value]) => `${yamlText(name)}: ${yamlText(value)}`,
  );
  const exclusion = `
  # The backups must not contain themselves. Keep a copy outside of this cluster.
  annotations: { ${annotations.join(', ')} }`;
  return `# Activity log, state and backup folders. Choose reliable storage: the backups are stored here.
apiVersion: v1
kind: PersistentVolumeClaim
${metadataYaml(NAME, namespace)}${annotations.length > 0 ? exclusion : ''}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: ${yamlText(storage)}
`;
}

function serviceAccountYaml({ namespace }: KubernetesOptions): string {
  return `# Its roles allow backups, which read Secrets. Whoever may create pods in this namespace can use them.
# "kubectl apply" keeps roles and bindings that are no longer printed: delete those yourself.
apiVersion: v1
kind: ServiceAccount
${metadataYaml(NAME, namespace)}
`;
}

function deploymentYaml(options: KubernetesOptions): string {
  const { needs, image, config } = options;
  const files = mountedFiles(options);
  const secretsFolder = needs.podClusters.length > 0 ? SECRETS_BESIDE_TOKEN : CONTAINER.secrets;
  const environment = Object.entries({
    // For commands in "kubectl exec".
    CLUSTER_BACKUP_CONFIG: CONTAINER.config,
    ...containerEnvironment(needs, secretsFolder),
  });
  const hasSecrets = needs.secrets.length > 0;
  const probe = (seconds: number) => [
    '            httpGet: { path: /healthz, port: metrics }',
    `            periodSeconds: ${seconds}`,
    '            timeoutSeconds: 10',
    '            failureThreshold: 3',
  ];
  return `${[
    'apiVersion: apps/v1',
    'kind: Deployment',
    metadataYaml(NAME, options.namespace),
    'spec:',
    '  replicas: 1',
    '  # The volume is for one pod at a time.',
    '  strategy: { type: Recreate }',
    '  selector:',
    `    matchLabels: { app.kubernetes.io/name: ${NAME} }`,
    '  template:',
    '    metadata:',
    `      labels: { app.kubernetes.io/name: ${NAME} }`,
    '      annotations:',
    '        # Changes with the configuration, so that the pod restarts and reads it.',
    `        cluster-backup/configuration: ${yamlText(configHash(config))}`,
    '    spec:',
    ...(needs.podClusters.length > 0
      ? [`      serviceAccountName: ${NAME}`]
      : [
          '      # The agent does not use the API of the Kubernetes cluster it runs in.',
          '      automountServiceAccountToken: false',
        ]),
    '      # Time to cancel a running backup and clean up.',
    `      terminationGracePeriodSeconds: ${STOP_GRACE_SECONDS}`,
    '      securityContext:',
    '        runAsNonRoot: true',
    ...(options.openshift === true ? [] : ['runAsUser', 'runAsGroup', 'fsGroup']).map(
      (field) => `        ${field}: ${CONTAINER.uid}`,
    ),
    '        # Avoids changing the owner of every file in the backup folder at each start.',
    '        fsGroupChangePolicy: OnRootMismatch',
    '        seccompProfile: { type: RuntimeDefault }',
    '      containers:',
    '        - name: agent',
    `          image: ${yamlText(image)}`,
    `          args: [${AGENT_ARGUMENTS.map((text) => quoteWithoutExpansion(text)).join(', ')}]`,
    '          # 0.0.0.0 above lets probes and Prometheus connect from outside the pod.',
    '          ports:',
    `            - { name: metrics, containerPort: ${CONTAINER.port}, protocol: TCP }`,
    '          env:',
    ...environment.flatMap(([name, value]) => [
      `            - name: ${yamlText(name)}`,
      `              value: ${quoteWithoutExpansion(value)}`,
    ]),
    '          securityContext:',
    '            allowPrivilegeEscalation: false',
    '            readOnlyRootFilesystem: true',
    '            capabilities: { drop: [ALL] }',
    '          resources:',
    '            requests: { cpu: 50m, memory: 128Mi }',
    '            limits: { memory: 1Gi }',
    '          startupProbe:',
    '            httpGet: { path: /healthz, port: metrics }',
    '            periodSeconds: 5',
    '            failureThreshold: 60',
    '          livenessProbe:',
    ...probe(30),
    '          readinessProbe:',
    ...probe(10),
    '          volumeMounts:',
    '            - name: configuration',
    `              mountPath: ${CONTAINER.config}`,
    '              subPath: cluster-backup.jsonc',
    '              readOnly: true',
    '            - { name: tmp, mountPath: /tmp }',
    ...persistentFolders(needs).flatMap(({ name, path }) => [
      '            - name: data',
      `              mountPath: ${yamlText(path)}`,
      `              subPath: ${name}`,
    ]),
    ...(hasSecrets
      ? [
          '            - name: secrets',
          `              mountPath: ${secretsFolder}`,
          '              readOnly: true',
        ]
      : []),
    ...files.flatMap(({ name, path }) => [
      '            - name: files',
      `              mountPath: ${yamlText(path)}`,
      `              subPath: ${yamlText(name)}`,
      '              readOnly: true',
    ]),
    '      volumes:',
    '        - name: configuration',
    `          configMap: { name: ${NAME} }`,
    '        - name: data',
    `          persistentVolumeClaim: { claimName: ${NAME} }`,
    '        - name: tmp',
    '          emptyDir: {}',
    ...(hasSecrets ? secretVolume('secrets', NAME) : []),
    ...(files.length > 0 ? secretVolume('files', AGENT_FILES_NAME) : []),
  ].join('\n')}\n`;
}

function secretVolume(name: string, secret: string): string[] {
  return [
    `        - name: ${name}`,
    '          # 288 is 0440 in decimal: readable by the group of the pod only.',
    `          secret: { secretName: ${secret}, defaultMode: 288 }`,
  ];
}

function serviceYaml({ namespace }: KubernetesOptions): string {
  return `# For Prometheus, if it is configured to use these annotations.
apiVersion: v1
kind: Service
${metadataYaml(NAME, namespace)}
  annotations:
    prometheus.io/scrape: "true"
    prometheus.io/path: /metrics
    prometheus.io/port: "${CONTAINER.port}"
spec:
  selector: { app.kubernetes.io/name: ${NAME} }
  ports:
    - { name: metrics, port: ${CONTAINER.port}, targetPort: metrics, protocol: TCP }
`;
}

/** Quotes an argument or value. Kubernetes expands `$(NAME)` as a variable, and `$$` to one dollar sign. */
function quoteWithoutExpansion(text: string): string {
  return yamlText(text.replaceAll('$(', '$$$$('));
}
