import { mkdir } from 'node:fs/promises';
import { defined } from '../../../src/core/util/defined';
import type { LabNode } from '../docker/labNode';
import { type Log, noLog } from '../log';
import { oneForAllTests } from '../sharing';
import { run } from '../processes';
import { type KubernetesApi, connectApi } from './api';
import { startApiServer, startControllers, startEtcd } from './controlPlane';
import { makeAuthority } from '../authority';
import { NODE_ADDRESS, SERVER_NAMES, writeKubeconfig } from './credentials';
import { type FurtherNode, joinNode, localFolderOf } from './furtherNode';
import { IMAGE, restartNodePrograms, startKubelet, startRuntime } from './kubelet';
import { type Machine, NODE_NAME, makeMachine } from './machine';
import {
  type KubernetesVersion,
  ensureEtcd,
  ensureHelm,
  ensureKubectl,
  ensureKubernetes,
  ensureNamespaces,
} from './programs';

export interface KubernetesOptions {
  /** Default: `newest`. Only that one can have a node. */
  version?: KubernetesVersion;
  /** Each includes the previous: etcd and API server; controllers and scheduler (the default); a node that runs pods. */
  parts?: 'api' | 'controllers' | 'node';
  apiServerArgs?: readonly string[];
  /** A resource that a second etcd stores, as `group/resource`: `/events`. */
  secondEtcdFor?: string;
  log?: Log;
}

/** Runs a program against the cluster, and returns its output. */
type Client = (
  args: readonly string[],
  options?: { input?: string; kubeconfig?: string; env?: NodeJS.ProcessEnv },
) => Promise<string>;

/** A private cluster, isolated from this machine's network and mounts. It has no kube-proxy and no DNS. */
export interface RunningKubernetes extends KubernetesApi {
  /** `https://127.0.0.1:PORT` */
  readonly address: string;
  readonly etcdAddress: string;
  /** Path of the administrator's kubeconfig. Its context is `test`. */
  readonly kubeconfig: string;
  /** A folder that is deleted with the cluster. */
  readonly folder: string;
  readonly caFile: string;
  /** The administrator's certificate, which etcd accepts too. */
  readonly certFile: string;
  readonly keyFile: string;
  /** The node's only image: busybox, which sleeps by default. */
  readonly image: string;
  /** The cluster's namespaces. The API server reaches a test's webhook only through a relay from `node.pid`. */
  readonly node: LabNode;
  /** Each node has other files at this path. This process sees those of the first node, `node1`. */
  readonly localFolder: string;
  /**
   * Adds a node with the same images, and waits until it accepts pods. It stays until the cluster stops, so don't add one
   * to `sharedKubernetes`. Pods on different nodes can't reach each other.
   */
  readonly addNode: (name: string, labels?: Record<string, string>) => Promise<FurtherNode>;
  readonly kubectl: Client;
  readonly helm: Client;
  readonly etcdctl: Client;
  /** Returns the path of a kubeconfig with a new client certificate. */
  readonly kubeconfigFor: (user: string, groups?: readonly string[]) => Promise<string>;
  /** Kills containerd and the kubelet, and starts them again. */
  readonly restartNodePrograms: () => Promise<void>;
  /** Returns the latest output of the cluster's programs. */
  readonly output: () => string;
  /** Stops all processes of the cluster and deletes its files. */
  readonly stop: () => Promise<void>;
}

/** Starts a cluster and waits until its parts work. Needs Linux and root. */
export async function startKubernetes(options: KubernetesOptions = {}): Promise<RunningKubernetes> {
  if (options.version === 'oldest' && options.parts === 'node') {
    throw new Error('Only the newest version can have a node');
  }
  const log = options.log ?? noLog;
  await ensureNamespaces(log);
  const [programs] = await Promise.all([ensureKubernetes(options.version), ensureEtcd()]);
  const machine = await makeMachine(log);
  try {
    return await startOn(machine, programs, options);
  } catch (error) {
    await machine.stop();
    throw error;
  }
}

/** Returns the newest version with a node. The test files of a process share it, so each uses names of its own. */
export const sharedKubernetes = oneForAllTests(() => startKubernetes({ parts: 'node' }));

async function startOn(
  machine: Machine,
  programs: string,
  options: KubernetesOptions,
): Promise<RunningKubernetes> {
  const { parts = 'controllers', apiServerArgs = [], secondEtcdFor, log = noLog } = options;
  const { folder, node } = machine;
  const machines = [machine];
  let lastIndex = 0;
  await mkdir(localFolderOf(machine));
  const { caFile, issue } = await makeAuthority(folder, SERVER_NAMES, log);
  const [server, admin] = await Promise.all([issue('server'), issue('admin', ['system:masters'])]);
  const plane = { machine, programs, caFile, server, admin };

  const etcdAddress = await startEtcd(plane, 'etcd');
  const args = [`--etcd-servers=${etcdAddress}`, ...apiServerArgs];
  if (secondEtcdFor !== undefined) {
    const resource = secondEtcdFor.includes('/') ? secondEtcdFor : `/${secondEtcdFor}`;
    args.push(`--etcd-servers-overrides=${resource}#${await startEtcd(plane, 'second-etcd')}`);
  }
  const address = await startApiServer(plane, args);
  if (parts === 'node') await startRuntime(machine, log);

  const kubeconfig = await writeKubeconfig(address, caFile, admin);
  const kubeconfigFor: RunningKubernetes['kubeconfigFor'] = async (user, groups) =>
    writeKubeconfig(address, caFile, await issue(user, groups));
  const api = await connectApi(address, { caFile, ...admin }, parts !== 'api');
  const untilFound = (path: string): Promise<void> =>
    machine.until(path, () => api.get(path).then(() => true));
  await untilFound('/readyz');
  await untilFound('/api/v1/namespaces/kube-system');
  await untilFound('/api/v1/namespaces/default/services/kubernetes');

  if (parts === 'node') {
    const ofNode = await kubeconfigFor(`system:node:${NODE_NAME}`, ['system:nodes']);
    await startKubelet(machine, ofNode, { caFile, ...server });
  }
  if (parts !== 'api') {
    await startControllers(plane, kubeconfig);
    await untilFound('/api/v1/namespaces/default/serviceaccounts/default');
  }
  if (parts === 'node')
    await machine.until('the node to accept pods', () => acceptsPods(api, NODE_NAME));
  log(`Kubernetes answers at ${address}`);

  const addNode: RunningKubernetes['addNode'] = async (name, labels = {}) => {
    const further = await makeMachine(log, ++lastIndex, name);
    machines.push(further);
    const ofNode = await writeKubeconfig(
      address.replace('127.0.0.1', NODE_ADDRESS),
      caFile,
      await issue(`system:node:${name}`, ['system:nodes']),
    );
    const added = await joinNode(machine, further, log);
    await startKubelet(further, ofNode, { caFile, ...server });
    await further.until(`${name} to accept pods`, () => acceptsPods(api, name));
    // A kubelet may not give itself every label.
    const reply = await api.request('PATCH', `/api/v1/nodes/${name}`, { metadata: { labels } });
    if (reply.status !== 200) throw new Error(reply.text);
    return added;
  };

  const client =
    (ensure: () => Promise<string>, ...first: string[]): Client =>
    async (rest, { input, env, kubeconfig: file = kubeconfig } = {}) =>
      run(await ensure(), [...first, ...rest], {
        env: { PATH: process.env['PATH'], HOME: folder, KUBECONFIG: file, ...env },
        ...defined({ input }),
      });
  return {
    ...api,
    ...admin,
    address,
    etcdAddress,
    kubeconfig,
    folder,
    caFile,
    node,
    localFolder: localFolderOf(machine),
    addNode,
    image: IMAGE,
    kubectl: client(ensureKubectl),
    helm: client(ensureHelm),
    etcdctl: client(
      () => ensureEtcd('etcdctl'),
      `--endpoints=${etcdAddress}`,
      `--cacert=${caFile}`,
      `--cert=${admin.certFile}`,
      `--key=${admin.keyFile}`,
      '--dial-timeout=3m',
      '--command-timeout=3m',
    ),
    kubeconfigFor,
    restartNodePrograms: () => restartNodePrograms(machine),
    output: () => machines.map((one) => one.output()).join('\n'),
    stop: async () => {
      for (const one of [...machines].reverse()) await one.stop();
    },
  };
}

/** A new node has a taint until it is ready. */
async function acceptsPods(api: KubernetesApi, name: string): Promise<boolean> {
  const { spec } = await api.get<{ spec: { taints?: unknown[] } }>(`/api/v1/nodes/${name}`);
  return spec.taints === undefined;
}
