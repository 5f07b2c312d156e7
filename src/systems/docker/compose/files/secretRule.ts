import type { BackupRequest } from '../../../../core/ports';
import type { DockerConnections } from '../../cluster/connections';

/** Whether a backup contains the values of its projects' secrets. A request without `encryption` is never stored. */
export function includesProjectSecrets(
  { connection }: Pick<DockerConnections, 'connection'>,
  { scope, encryption }: Pick<BackupRequest, 'scope' | 'encryption'>,
): boolean {
  if (scope?.parts?.includes('secrets') === true) return true;
  return connection.projectSecrets ?? encryption?.kind !== 'none';
}

/** Says how later backups get to contain the values of secrets. */
export function includeSecretsText({
  connection,
  cluster,
}: Pick<DockerConnections, 'connection' | 'cluster'>): string {
  return connection.projectSecrets === false
    ? 'remove "projectSecrets": false from the configuration'
    : `turn encryption on: cluster-backup manage passphrase ${cluster.name} --turn-on`;
}
