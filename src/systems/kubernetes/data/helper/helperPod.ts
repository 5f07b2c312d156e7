import { incrementalSettingsOf, RESTIC_IMAGE } from '../../../../core/incremental/settings';
import { DATA_ROOT } from '../../../../core/ports';
import { defined } from '../../../../core/util/defined';
import { SCRATCH_MOUNT } from '../../../../databases/load/restoreDatabase';
import { shellScript } from '../../../../text/script';
import {
  isObject,
  type Json,
  type JsonObject,
  listAt,
  objectAt,
  omitKeys,
} from '../../../shared/jsonValues';
import type { DatabaseDump } from '../../archive/storedData';
import type { ServerPod } from '../../objects/containers';
import { kubernetesErrors } from '../../errors';
import type { Settings } from '../../settings';
import { PREFERRED, REQUIRED } from '../../objects/nodes';
import { type ClaimUser, HELPER_LABEL, type Owner } from '../../objects/pods';
import cutNetwork from './cutNetwork.sh';

export const NETWORK_CUTTER = 'cut-network';
export const MOUNT = `${DATA_ROOT}/volume`;
export const NOBODY = 65_534;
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
  /** The server's mounts of ConfigMaps, Secrets, images and shared claims, each with a volume of its own. */
  otherMounts?: { volume: JsonObject; mount: JsonObject }[];
}

/** Keeps a new volume away from those of other replicas. */
export interface Spread {
  /** Expressions for the labels of a node. */
  required: JsonObject[];
  /** Weighted terms of a node affinity. */
  preferred: JsonObject[];
}

/** `assigned`: it names no user, because OpenShift gives it one from the range of its namespace. */
export type Identity = 'root' | 'user' | 'assigned';

export interface HelperRequest {
  namespace: string;
  claim: string;
  access: 'read' | 'write';
  user: ClaimUser | undefined;
  /** Default: the scheduler decides. */
  node?: string | undefined;
  /** For a claim without a volume, if there is no `node`. */
  spread?: Spread | undefined;
  /** The volume is writable while it may be in use, so mounting it must change nothing. */
  isBeforeStop?: boolean;
  /** A writer replaces only some files, so mounting the volume must not change the others. */
  keepsFiles?: boolean;
  /** Of the files. It is the user if the pod has none. */
  owner?: Owner | undefined;
  /** It has an empty volume instead of the claim. */
  isUnmounted?: boolean;
  database?: DatabaseContainer;
  /** An init container turns off the pod's network. The Pod Security level "baseline" refuses that. */
  cutsNetwork?: boolean;
}

export const containerNameOf = ({ database }: HelperRequest) => (database ? 'database' : 'restic');

/** Returns the pod for a dump as its server ran when the backup was made. */
export function asSaved({ namespace, database, pod: { user, ...pod } }: DatabaseDump) {
  const { image, mount, uid, gid, folder, folderVariable: name } = database;
  const env = name === undefined ? [] : [{ name, value: folder }];
  const container = { ...pod, image: image.name, owner: { uid, gid }, mount, env, envFrom: [] };
  return { namespace, access: 'write', user, database: container as DatabaseContainer } as const;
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

/** @param level of SELinux, if the claim's pod has none */
export function helperPod(
  request: HelperRequest,
  settings: Settings,
  identity: Identity,
  level?: string,
): JsonObject {
  const { metadata = {}, spec = {} } = (settings.claims?.pod ?? {}) as JsonObject;
  const unfit = [
    // The files of a database need the user of its server, which needs no network.
    ...(request.database ? ['securityContext', 'hostNetwork'] : []),
    ...(request.node === undefined ? [] : ['nodeSelector']),
  ];
  return [
    { metadata, spec: omitKeys(objectAt(spec), ...unfit) },
    { metadata: { labels: { [HELPER_LABEL]: request.access } } },
  ].reduce(merged, ownPod(request, settings, identity, level));
}

/** Lists are joined. */
function merged(own: JsonObject, added: JsonObject): JsonObject {
  const entries = Object.entries(added).map(([key, value]): [string, Json] => {
    if (Array.isArray(value)) return [key, [...listAt(own, key), ...value]];
    return [key, isObject(value) ? merged(objectAt(own, key), value) : value];
  });
  return { ...own, ...Object.fromEntries(entries) };
}

function ownPod(
  request: HelperRequest,
  settings: Settings,
  identity: Identity,
  level: string | undefined,
): JsonObject {
  const { claim: claimName, access, isUnmounted, isBeforeStop, database } = request;
  const needed = CAPABILITIES[database ? 'database' : access];
  const readOnly = access === 'read' && isBeforeStop !== true;
  return {
    metadata: {
      labels: { 'sidecar.istio.io/inject': 'false', 'kuma.io/sidecar-injection': 'disabled' },
      annotations: {
        'linkerd.io/inject': 'disabled',
        'consul.hashicorp.com/connect-inject': 'false',
        'cluster-autoscaler.kubernetes.io/safe-to-evict': 'false',
        'karpenter.sh/do-not-disrupt': 'true',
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
        ...identityOf(request, identity, level),
      },
      volumes: [
        {
          name: 'data',
          ...(isUnmounted ? { emptyDir: {} } : { persistentVolumeClaim: { claimName, readOnly } }),
        },
        { name: 'tmp', emptyDir: {} },
        ...(database?.hasScratch ? [{ name: 'scratch', emptyDir: {} }] : []),
        ...(database?.otherMounts ?? []).map(({ volume }) => volume),
      ],
      ...(request.cutsNetwork && { initContainers: [networkCutter(settings)] }),
      containers: [
        {
          name: containerNameOf(request),
          ...(database ? databaseFields(database) : resticFields(request, settings)),
          command: ['sh', '-c', 'trap exit TERM; sleep 2000000 & wait'],
          resources: defined(settings.claims?.resources ?? {}),
          securityContext: {
            allowPrivilegeEscalation: false,
            readOnlyRootFilesystem: database?.isReadOnly ?? true,
            capabilities: { drop: ['ALL'], add: identity === 'root' ? needed : [] },
          },
        },
      ],
    },
  };
}

const TMP_MOUNT = { name: 'tmp', mountPath: '/tmp' };

function helperImage({ incremental }: Settings): string {
  const image = incrementalSettingsOf(incremental)?.image ?? RESTIC_IMAGE;
  // CRI-O refuses a name without a registry. For containerd, both are the same image.
  return image === RESTIC_IMAGE ? `docker.io/${image}` : image;
}

/** Only this container has NET_ADMIN, so nothing that runs later can turn the network on again. */
function networkCutter(settings: Settings): JsonObject {
  const variable = (name: string, fieldPath: string) => ({
    name,
    valueFrom: { fieldRef: { fieldPath } },
  });
  return {
    name: NETWORK_CUTTER,
    image: helperImage(settings),
    command: ['sh', '-c', shellScript([cutNetwork])],
    env: [variable('POD_IP', 'status.podIP'), variable('NODE_IP', 'status.hostIP')],
    resources: defined(settings.claims?.resources ?? {}),
    securityContext: {
      runAsUser: 0,
      runAsNonRoot: false,
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'], add: ['NET_ADMIN'] },
    },
  };
}

function resticFields({ access }: HelperRequest, settings: Settings): JsonObject {
  return {
    image: helperImage(settings),
    volumeMounts: [{ name: 'data', mountPath: MOUNT, readOnly: access === 'read' }, TMP_MOUNT],
  };
}

function databaseFields(container: DatabaseContainer): JsonObject {
  const { image, pullPolicy, mount, env, envFrom, hasScratch, otherMounts = [] } = container;
  const volumeMounts = [
    { name: 'data', mountPath: mount.target, subPath: mount.path },
    TMP_MOUNT,
    ...(hasScratch ? [{ name: 'scratch', mountPath: SCRATCH_MOUNT }] : []),
    ...otherMounts.map(({ mount: other }) => other),
  ];
  return { image, ...defined({ imagePullPolicy: pullPolicy }), env, envFrom, volumeMounts };
}

/** `nodeName` would skip the scheduler, without which a new claim may get no volume. */
function placementOf({ node, user, spread }: HelperRequest): JsonObject {
  const { nodeSelector = {}, nodeAffinity = {}, tolerations = [] } = user ?? {};
  if (node === undefined)
    return {
      nodeSelector,
      tolerations,
      affinity: { nodeAffinity: narrowed(nodeAffinity, spread) },
    };
  const nodeSelectorTerms = [
    { matchFields: [{ key: 'metadata.name', operator: 'In', values: [node] }] },
  ];
  return {
    tolerations: [...tolerations, { operator: 'Exists', effect: 'NoSchedule' }],
    affinity: { nodeAffinity: { [REQUIRED]: { nodeSelectorTerms } } },
  };
}

function narrowed(affinity: JsonObject, spread: Spread | undefined): JsonObject {
  if (spread === undefined) return affinity;
  const terms = listAt(affinity, REQUIRED, 'nodeSelectorTerms');
  const nodeSelectorTerms = (terms.length > 0 ? terms : [{}]).map((term) =>
    merged(objectAt(term), { matchExpressions: spread.required }),
  );
  return {
    ...merged(affinity, { [PREFERRED]: spread.preferred }),
    ...(spread.required.length > 0 && { [REQUIRED]: { nodeSelectorTerms } }),
  };
}

function identityOf(
  { user, access, database, owner, keepsFiles }: HelperRequest,
  identity: Identity,
  level: string | undefined,
): JsonObject {
  // With this, the pod's own fsGroup changes no file of a volume that the pod has had.
  const fsGroupChangePolicy = access === 'write' ? 'OnRootMismatch' : undefined;
  if (identity === 'assigned') return defined({ runAsNonRoot: true, fsGroupChangePolicy });
  const { runAsUser, runAsGroup, imageUser, fsGroup, supplementalGroups = [] } = user ?? {};
  const options = defined({ ...user?.seLinuxOptions, ...defined({ level }) });
  const seLinuxOptions = Object.keys(options).length > 0 ? options : undefined;
  if (identity === 'root') {
    // Policies add their own fsGroup to a pod without one.
    const group = keepsFiles ? { fsGroup, fsGroupChangePolicy } : {};
    return defined({ runAsUser: 0, runAsGroup: 0, seLinuxOptions, ...group });
  }
  const unnamed = runAsUser ? undefined : imageUser?.uid ? imageUser : owner;
  const { uid, gid } = database?.owner ?? unnamed ?? {};
  return defined({
    runAsNonRoot: true,
    runAsUser: runAsUser || uid || NOBODY,
    runAsGroup: runAsGroup ?? gid,
    seLinuxOptions,
    supplementalGroups: supplementalGroups.concat(fsGroup ?? []),
    // An fsGroup makes the kubelet change the modes of all files, so a reader gets none.
    fsGroup: access === 'write' ? fsGroup : undefined,
    fsGroupChangePolicy,
  });
}
