import { incrementalSettingsOf, RESTIC_IMAGE } from '../../../../core/incremental/settings';
import { DATA_ROOT } from '../../../../core/ports';
import { defined } from '../../../../core/util/defined';
import { SCRATCH_MOUNT } from '../../../shared/databases/restoreDatabase';
import type { Json, JsonObject } from '../../../shared/jsonValues';
import type { DatabaseDump } from '../../archive/storedData';
import type { ServerPod } from '../../objects/containers';
import { kubernetesErrors } from '../../errors';
import { Cluster, orRefusal, Refusal } from '../../cluster/cluster';
import type { Settings } from '../../settings';
import { HELPER_LABEL, PODS } from '../../objects/pods';
import type { ClaimUser } from '../../objects/pods';

export const MOUNT = `${DATA_ROOT}/volume`;
const NOBODY = 65_534;
/** The Pod Security level "baseline" allows these. */
const CAPABILITIES = {
  read: ['DAC_OVERRIDE'],
  write: ['DAC_OVERRIDE', 'CHOWN', 'FOWNER', 'FSETID', 'SETFCAP'],
  database: ['DAC_OVERRIDE', 'CHOWN', 'FOWNER', 'SETUID', 'SETGID', 'SYS_CHROOT'],
};

/** A container with the image of a database, which a helper has instead of restic's. */
export interface DatabaseContainer extends Omit<ServerPod, 'user'> {
  image: string;
  /** The server's own user, for a pod that names none and may not start as root. */
  owner: { uid: number; gid: number };
  mount: { path: string; target: string };
  env: Json[];
  envFrom: Json[];
  /** It has an empty volume at `SCRATCH_MOUNT`. */
  hasScratch?: boolean;
}

export interface HelperRequest {
  namespace: string;
  claim: string;
  access: 'read' | 'write';
  user: ClaimUser | undefined;
  /** Default: the scheduler decides. */
  node?: string | undefined;
  /** It has an empty volume instead of the claim. */
  isUnmounted?: boolean;
  database?: DatabaseContainer;
}

export const containerNameOf = ({ database }: HelperRequest) => (database ? 'database' : 'restic');

/** Returns the pod for a dump as its server ran when the backup was made. */
export function asSaved({ namespace, database, pod: { user, ...pod } }: DatabaseDump) {
  const { image, mount, uid, gid, folder, folderVariable: name } = database;
  const env = name === undefined ? [] : [{ name, value: folder }];
  const container = { ...pod, image: image.name, owner: { uid, gid }, mount, env, envFrom: [] };
  return { namespace, access: 'write', user, database: container as DatabaseContainer } as const;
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
  // A database whose pod never starts as root needs no root here either.
  for (const isRoot of request.database && request.user?.runAsUser ? [false] : [true, false]) {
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
      : /^namespaces .* not found/.test(reason)
        ? 'Create or restore the namespace first.'
        : undefined;
  return kubernetesErrors.helperRefused({
    message: `The helper pod was refused: ${reason}.`,
    ...defined({ next }),
  });
}

function helperPod(request: HelperRequest, settings: Settings, isRoot: boolean): JsonObject {
  const { claim, access, isUnmounted, database } = request;
  const needed = CAPABILITIES[database ? 'database' : access];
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
      imagePullSecrets: database?.pullSecrets.map((name) => ({ name })) ?? [],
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
        ...(database?.hasScratch ? [{ name: 'scratch', emptyDir: {} }] : []),
      ],
      containers: [
        {
          name: containerNameOf(request),
          ...(database ? databaseFields(database) : resticFields(request, settings)),
          command: ['sh', '-c', 'trap exit TERM; sleep 2000000 & wait'],
          resources: defined(settings.claims?.resources ?? {}),
          securityContext: {
            allowPrivilegeEscalation: false,
            readOnlyRootFilesystem: database?.isReadOnly ?? true,
            capabilities: { drop: ['ALL'], add: isRoot ? needed : [] },
          },
        },
      ],
    },
  };
}

const TMP_MOUNT = { name: 'tmp', mountPath: '/tmp' };

function resticFields({ access }: HelperRequest, { incremental }: Settings): JsonObject {
  return {
    image: incrementalSettingsOf(incremental)?.image ?? RESTIC_IMAGE,
    volumeMounts: [{ name: 'data', mountPath: MOUNT, readOnly: access === 'read' }, TMP_MOUNT],
  };
}

function databaseFields(container: DatabaseContainer): JsonObject {
  const { image, pullPolicy, mount, env, envFrom, hasScratch } = container;
  const volumeMounts = [
    { name: 'data', mountPath: mount.target, subPath: mount.path },
    TMP_MOUNT,
    ...(hasScratch ? [{ name: 'scratch', mountPath: SCRATCH_MOUNT }] : []),
  ];
  return { image, ...defined({ imagePullPolicy: pullPolicy }), env, envFrom, volumeMounts };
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

function identityOf({ user, access, database }: HelperRequest, isRoot: boolean): JsonObject {
  const { runAsUser, runAsGroup, fsGroup, supplementalGroups = [], seLinuxOptions } = user ?? {};
  if (isRoot) return defined({ runAsUser: 0, runAsGroup: 0, seLinuxOptions });
  return defined({
    runAsNonRoot: true,
    runAsUser: runAsUser || database?.owner.uid || NOBODY,
    runAsGroup: runAsGroup ?? database?.owner.gid,
    seLinuxOptions,
    supplementalGroups: supplementalGroups.concat(fsGroup ?? []),
    // An fsGroup makes the kubelet change the modes of all files, so a reader gets none.
    fsGroup: access === 'write' ? fsGroup : undefined,
  });
}
