import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';

const HIDDEN_VARIABLES =
  /^(CONSUL_|DOCKER_|VAULT_|BAO_|NOMAD_|UPSUN_|DCOS_|KUBECONFIG$|KUBERNETES_|AWS_|CLUSTER_BACKUP_(?!CACHE$))/;
const CLOSED_PORT = 'http://127.0.0.1:1';

/** Points the search for servers at a missing socket, so that it never finds one of this machine. */
export function withoutLocalServers(folder: string): Record<string, string> {
  const nowhere = `unix://${join(folder, 'no-server.sock')}`;
  return { CONSUL_HTTP_ADDR: nowhere, NOMAD_ADDR: nowhere, VAULT_ADDR: nowhere };
}

/** Like `isolatedEnvironment`, for an editor window. */
export async function windowEnvironment(folder: string): Promise<NodeJS.ProcessEnv> {
  return {
    ...(await isolatedEnvironment(folder)),
    ...withoutLocalServers(folder),
    // A test that needs a download starts a stand-in. Any other must not reach the makers' sites.
    CLUSTER_BACKUP_NODE_MIRROR: CLOSED_PORT,
    CLUSTER_BACKUP_RESTIC_MIRROR: CLOSED_PORT,
  };
}

/** Returns an environment that hides the user's own configuration, clusters and keys. */
export async function isolatedEnvironment(folder: string): Promise<NodeJS.ProcessEnv> {
  const homeFolders: Record<string, string> = {
    HOME: join(folder, 'home'),
    XDG_CONFIG_HOME: join(folder, 'home', '.config'),
    XDG_DATA_HOME: join(folder, 'home', '.local', 'share'),
    XDG_STATE_HOME: join(folder, 'home', '.local', 'state'),
    XDG_CACHE_HOME: join(folder, 'home', '.cache'),
  };
  await Promise.all(Object.values(homeFolders).map((path) => mkdir(path, { recursive: true })));
  const hidden = Object.keys(process.env).filter((name) => HIDDEN_VARIABLES.test(name));
  return {
    ...homeFolders,
    ...Object.fromEntries(hidden.map((name) => [name, undefined])),
    // Each Node.js process would parse these certificates at its start, and tests reach only their own servers.
    NODE_EXTRA_CA_CERTS: undefined,
    // Without keys, the AWS client would query the cloud's metadata service.
    AWS_EC2_METADATA_DISABLED: 'true',
  };
}
