import { incrementalSettingsOf, RESTIC_IMAGE } from '../../../../core/incremental/settings';
import { DATA_ROOT } from '../../../../core/ports';
import { defined } from '../../../../core/util/defined';
import type { JsonObject } from '../../../shared/jsonValues';
import { kubernetesErrors } from '../../errors';
import { Cluster, orRefusal, Refusal } from '../../cluster/cluster';
import type { Settings } from '../../settings';
import { HELPER_LABEL, PODS } from '../../objects/pods';
import type { ClaimUser } from '../../objects/pods';

export const MOUNT = `${DATA_ROOT}/volume`;
export const CONTAINER = 'restic';
const NOBODY = 65_534;
/** The Pod Security level "baseline" allows these. */
const CAPABILITIES = {
  read: ['DAC_OVERRIDE'],
  write: ['DAC_OVERRIDE', 'CHOWN', 'FOWNER', 'FSETID', 'SETFCAP'],
};

export interface HelperRequest {
  namespace: string;
  claim: string;
  access: 'read' | 'write';
  user: ClaimUser | undefined;
  /** Default: the scheduler decides. */
  node?: string | undefined;
  /** It only reads the repository. */
  isUnmounted?: boolean;
}

/**
 * Returns a pod that the namespace admits: as root if it may, or else as the user of the claim.
 *
 * @throws `kubernetes.helperRefused`
 */
export async function admittedPod(
  { client, signal }: Cluster,
  request: HelperRequest,
  settings: Settings,
): Promise<{ pod: JsonObject; isRoot: boolean }> {
  const dryRun = new Cluster(client, signal, 'dryRun');
  const located = {
    resource: PODS,
    ref: { resource: PODS.id, namespace: request.namespace, name: '' },
  };
  let reason = '';
  for (const isRoot of [true, false]) {
    const pod = helperPod(request, settings, isRoot);
    const refusal = await orRefusal(
      dryRun.create(located, { apiVersion: 'v1', kind: 'Pod', ...pod }),
    );
    if (!(refusal instanceof Refusal)) return { pod, isRoot };
    // The generated name would make equal reasons differ.
    reason = refusal.message.replace(/^pods "[^"]*" is forbidden: /, '');
  }
  throw refusedError(reason);
}

export function refusedError(reason: string) {
  const next = reason.includes('quota')
    ? 'Raise the quota, or set "claims.resources" to fit it.'
    : reason.includes('cannot ')
      ? 'Grant the role in docs/kubernetes-volumes.md.'
      : undefined;
  return kubernetesErrors.helperRefused({
    message: `The helper pod was refused: ${reason}.`,
    ...defined({ next }),
  });
}

function helperPod(request: HelperRequest, settings: Settings, isRoot: boolean): JsonObject {
  const { claim, access, isUnmounted } = request;
  return {
    metadata: {
      generateName: 'cluster-backup-',
      labels: { [HELPER_LABEL]: access, 'sidecar.istio.io/inject': 'false' },
      annotations: {
        'linkerd.io/inject': 'disabled',
        'cluster-autoscaler.kubernetes.io/safe-to-evict': 'false',
      },
    },
    spec: {
      ...placementOf(request),
      restartPolicy: 'Never',
      terminationGracePeriodSeconds: 1,
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      securityContext: {
        seccompProfile: { type: 'RuntimeDefault' },
        ...identityOf(request, isRoot),
      },
      // Some drivers can't attach a disk read-only while it is in use, so only the mount is.
      volumes: [
        {
          name: 'data',
          ...(isUnmounted ? { emptyDir: {} } : { persistentVolumeClaim: { claimName: claim } }),
        },
        { name: 'tmp', emptyDir: {} },
      ],
      containers: [
        {
          name: CONTAINER,
          image: incrementalSettingsOf(settings.incremental)?.image ?? RESTIC_IMAGE,
          command: ['sh', '-c', 'trap exit TERM; sleep 2000000 & wait'],
          resources: defined(settings.claims?.resources ?? {}),
          volumeMounts: [
            { name: 'data', mountPath: MOUNT, readOnly: access === 'read' },
            { name: 'tmp', mountPath: '/tmp' },
          ],
          securityContext: {
            allowPrivilegeEscalation: false,
            readOnlyRootFilesystem: true,
            capabilities: { drop: ['ALL'], add: isRoot ? CAPABILITIES[access] : [] },
          },
        },
      ],
    },
  };
}

/** `nodeName` would skip the scheduler, without which a new claim may get no volume. */
function placementOf({ node, user }: HelperRequest): JsonObject {
  const { nodeSelector = {}, nodeAffinity = {}, tolerations = [] } = user ?? {};
  if (node === undefined) return { nodeSelector, tolerations, affinity: { nodeAffinity } };
  const nodeSelectorTerms = [
    { matchFields: [{ key: 'metadata.name', operator: 'In', values: [node] }] },
  ];
  return {
    tolerations: [...tolerations, { operator: 'Exists', effect: 'NoSchedule' }],
    affinity: {
      nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } },
    },
  };
}

function identityOf({ user, access }: HelperRequest, isRoot: boolean): JsonObject {
  const { runAsUser, runAsGroup, fsGroup, supplementalGroups = [], seLinuxOptions } = user ?? {};
  if (isRoot) return defined({ runAsUser: 0, runAsGroup: 0, seLinuxOptions });
  return defined({
    runAsNonRoot: true,
    runAsUser: runAsUser || NOBODY,
    runAsGroup,
    seLinuxOptions,
    supplementalGroups: supplementalGroups.concat(fsGroup ?? []),
    // An fsGroup makes the kubelet change the modes of all files, so a reader gets none.
    fsGroup: access === 'write' ? fsGroup : undefined,
  });
}
