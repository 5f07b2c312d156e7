import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { shellScript } from '../../../text/script';
import type { Environment } from '../../shared/http/settings';
import { isolatedSocket, startIsolated } from '../../shared/isolatedProgram';
import { waitOrExplainFailure } from '../../shared/rehearsalProgram';
import { type KubernetesClient, openClient } from '../connection/client';
import { kubernetesErrors } from '../errors';
import { CONTROL_PLANE } from './programs';
import startServers from './startServers.sh';

const START_TIMEOUT_MS = 300_000;

const START_SCRIPT = shellScript([startServers]);

/** These need running servers, controllers, or classes that a backup of namespaces does not have. */
const DISABLED_ADMISSION = [
  'MutatingAdmissionWebhook',
  'ValidatingAdmissionWebhook',
  'ServiceAccount',
  'ResourceQuota',
  'Priority',
  'RuntimeClass',
];

const SERVER_FLAGS = [
  '--etcd-servers=http://127.0.0.1:2379',
  '--bind-address=127.0.0.1',
  '--cert-dir=memory/certificates',
  '--token-auth-file=tokens.csv',
  '--anonymous-auth=false',
  '--authorization-mode=RBAC',
  '--service-account-issuer=https://kubernetes.default.svc',
  '--service-account-key-file=accounts.key',
  '--service-account-signing-key-file=accounts.key',
  '--endpoint-reconciler-type=none',
  '--service-node-port-range=1-65535',
  '--allow-privileged',
  '--watch-cache=false',
  `--disable-admission-plugins=${DISABLED_ADMISSION.join(',')}`,
];

/** The server creates its namespaces in the background, and must not do so after the plan was made. */
const READY_PATHS = [
  '/readyz',
  ...['default', 'kube-system', 'kube-public', 'kube-node-lease'].map(
    (name) => `/api/v1/namespaces/${name}`,
  ),
];

/**
 * Starts etcd and an API server without a network, because restored objects can name real URLs.
 *
 * @param folder only this user may enter it
 */
export async function startControlPlane(
  folder: string,
  serviceRanges: readonly string[],
  env: Environment,
  signal: AbortSignal,
): Promise<{ client: KubernetesClient; stop: () => Promise<void> }> {
  const socketPath = isolatedSocket(CONTROL_PLANE, folder);
  const connection = { kubeconfig: await writeCredentials(folder), context: 'rehearsal' };
  const cluster = { name: 'rehearsal', system: 'kubernetes', connection, secrets: {} };
  const client = await openClient(cluster, {}, socketPath);
  const flags = [
    ...SERVER_FLAGS,
    `--service-cluster-ip-range=${serviceRanges.join(',')}`,
    // Required without a default route. These addresses are reserved for examples.
    `--advertise-address=${serviceRanges[0]?.includes(':') ? '2001:db8::1' : '192.0.2.1'}`,
  ];
  const program = startIsolated(
    CONTROL_PLANE,
    folder,
    { script: START_SCRIPT, args: flags, port: 6443 },
    env,
  );
  const stop = () => client.close().finally(program.stop);
  try {
    const probe = () => isReady(client, signal);
    const failure = await waitOrExplainFailure(probe, program.ended, signal, START_TIMEOUT_MS);
    if (failure === undefined) return { client, stop };
    throw kubernetesErrors.noRehearsal({
      message: `The control plane of the rehearsal did not start: ${failure}`,
      next: 'Check that kube-apiserver 1.25 or later and etcd 3.4 or later run on this machine.',
    });
  } catch (error) {
    await stop();
    throw error;
  }
}

async function isReady(client: KubernetesClient, signal: AbortSignal): Promise<boolean> {
  for (const path of READY_PATHS) {
    const response = await client.send({ path, signal }).catch(() => undefined);
    if (response?.status !== 200) return false;
  }
  return true;
}

/** Returns the path of the kubeconfig. */
async function writeCredentials(folder: string): Promise<string> {
  const name = 'rehearsal';
  const token = randomUUID();
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  // The private socket identifies the server.
  const cluster = { server: 'https://rehearsal.invalid', 'insecure-skip-tls-verify': true };
  const files = {
    'accounts.key': privateKey.export({ type: 'sec1', format: 'pem' }),
    'tokens.csv': `${token},${name},${name},system:masters\n`,
    kubeconfig: JSON.stringify({
      clusters: [{ name, cluster }],
      users: [{ name, user: { token } }],
      contexts: [{ name, context: { cluster: name, user: name } }],
    }),
  };
  for (const [file, text] of Object.entries(files))
    await writeFile(join(folder, file), text, { mode: 0o600 });
  return join(folder, 'kubeconfig');
}
