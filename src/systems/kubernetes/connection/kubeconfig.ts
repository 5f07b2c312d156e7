import { isIPv6 } from 'node:net';
import { delimiter, join, resolve } from 'node:path';
import { readSmallFile, readSmallText, unreadableReasonText } from '../../../host/fs/smallFile';
import { homeFolder } from '../../../core/util/home';
import type { Environment } from '../../shared/http/settings';
import { kubeconfigErrors } from './errors';
import type { ConnectionEntry } from './fields';
import {
  type ClusterSettings,
  type ContextSettings,
  parseKubeconfig,
  type UserSettings,
} from './kubeconfigFile';

/** Enough for several hundred clusters with their certificates. */
const MAX_KUBECONFIG_BYTES = 4 * 1024 ** 2;
const SERVICE_ACCOUNT_FOLDER = '/var/run/secrets/kubernetes.io/serviceaccount';

/** Settings by name, with the file that they come from. */
type Named<Settings> = Map<string, Settings & { file: string }>;

export interface Kubeconfig {
  /** Including those that do not exist. */
  files: string[];
  currentContext?: string | undefined;
  clusters: Named<ClusterSettings>;
  users: Named<UserSettings>;
  contexts: Named<ContextSettings>;
}

/** A server, and who connects to it. */
export interface Target {
  context: string | undefined;
  /** The context is only the current one of several, which `kubectl config use-context` changes. */
  isByChance?: boolean;
  namespace: string | undefined;
  cluster: ClusterSettings;
  user: UserSettings;
}

export function homeIn(env: Environment): string | undefined {
  return env[process.platform === 'win32' ? 'USERPROFILE' : 'HOME'] || undefined;
}

export function defaultKubeconfig(env: Environment): string {
  return join(homeIn(env) ?? homeFolder(), '.kube', 'config');
}

/**
 * Reads the given file, or merges those that kubectl reads. The first file that has a name wins.
 *
 * @throws `kubeconfig.badFile`, `kubeconfig.invalid`
 */
export async function loadKubeconfig(
  path: string | undefined,
  env: Environment,
): Promise<Kubeconfig> {
  const usual = env['KUBECONFIG'] ? env['KUBECONFIG'].split(delimiter) : [defaultKubeconfig(env)];
  const files = (path === undefined ? usual : [path]).filter(Boolean).map((file) => resolve(file));
  const merged: Kubeconfig = { files, clusters: new Map(), users: new Map(), contexts: new Map() };
  for (const file of files) {
    const bytes = await readSmallFile(file, MAX_KUBECONFIG_BYTES).catch((cause: unknown) => {
      if (path === undefined && (cause as NodeJS.ErrnoException).code === 'ENOENT')
        return undefined;
      throw kubeconfigErrors.badFile({
        message: `The kubeconfig ${file} ${unreadableReasonText(cause)}.`,
        cause,
      });
    });
    if (bytes === undefined) continue;
    const config = parseKubeconfig(bytes, file);
    const add = <Settings>(named: Named<Settings>, settings: Settings, name = '') => {
      if (!named.has(name)) named.set(name, { ...settings, file });
    };
    merged.currentContext ??= config['current-context'];
    for (const { name, cluster } of config.clusters ?? [])
      add(merged.clusters, cluster ?? {}, name);
    for (const { name, user } of config.users ?? []) add(merged.users, user ?? {}, name);
    for (const { name, context } of config.contexts ?? [])
      add(merged.contexts, context ?? {}, name);
  }
  return merged;
}

/** @throws `kubeconfig.*` */
export async function resolveTarget(entry: ConnectionEntry, env: Environment): Promise<Target> {
  const config = await loadKubeconfig(entry.kubeconfig, env);
  const name = entry.context ?? config.currentContext;
  // A configured file or context never falls back to the pod's cluster, which may be another one.
  const pod = (name ?? entry.kubeconfig) === undefined ? await podTarget(env) : undefined;
  if (pod !== undefined) return pod;

  const files = config.files.join(', ');
  if (config.contexts.size === 0) {
    throw kubeconfigErrors.notFound({
      message: `There is no kubeconfig with a context at ${files}.`,
    });
  }
  const context = config.contexts.get(name ?? '');
  if (name === undefined || context === undefined) {
    const missing = name === undefined ? 'current context' : `context "${name}"`;
    throw kubeconfigErrors.unknownContext({ message: `There is no ${missing} in ${files}.` });
  }
  const cluster = config.clusters.get(context.cluster ?? '');
  const user = config.users.get(context.user ?? '');
  const lacks = (part: string) =>
    kubeconfigErrors.invalid({
      message: `The context "${name}" names the ${part}, which is not in ${files}.`,
    });
  if (cluster === undefined) throw lacks(`cluster "${context.cluster ?? ''}"`);
  if (user === undefined && context.user !== undefined && serverOf(cluster)?.protocol === 'https:')
    throw lacks(`user "${context.user}"`);
  const isByChance = entry.context === undefined && config.clusters.size > 1;
  const { namespace } = context;
  return { context: name, namespace, cluster, user: user ?? {}, ...(isByChance && { isByChance }) };
}

/** Returns the cluster of the pod that this program runs in, if it has a service account's token. */
async function podTarget(env: Environment): Promise<Target | undefined> {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = env;
  const file = (name: string) => join(SERVICE_ACCOUNT_FOLDER, name);
  const read = async (name: string) => (await readSmallText(file(name)).catch(() => '')).trim();
  if (!host || !port || (await read('token')) === '') return undefined;
  return {
    context: undefined,
    namespace: env['POD_NAMESPACE'] || (await read('namespace')) || undefined,
    cluster: {
      server: `https://${isIPv6(host) ? `[${host}]` : host}:${port}`,
      'certificate-authority': file('ca.crt'),
    },
    user: { tokenFile: file('token') },
  };
}

/** Returns undefined if the address is not valid. As in kubectl, an address without a scheme means http://. */
export function serverOf({ server = '' }: ClusterSettings): URL | undefined {
  const address = server.includes('://') ? server : `http://${server}`;
  return /^https?:/i.test(address) && URL.canParse(address) ? new URL(address) : undefined;
}
