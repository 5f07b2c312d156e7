/** The ID of the cluster type for a machine without a swarm. */
export const DOCKER_TYPE = 'docker';
/** The file ending of its backups. Their format is that of a swarm's. */
export const DOCKER_EXTENSION = '.docker.tar';
